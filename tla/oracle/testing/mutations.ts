import type { Random } from '../../../core/random.ts'
import { pickOne } from './expressions.ts'

const token = /"\w*"|\\[a-zA-Z]+|[WS]F_|\w+|<=>|\|->|\/\\|\\\/|<<|>>|==|=>|>=|->|<-|~>|<>|\[\]|\.\.|::|:>|@@|\S/g

/** Groups of tokens that can stand in the same position, so that most mutants still parse. */
const groups = String.raw`0 1 2 3 TRUE FALSE "a" {} <<>> x y
= # < >= \in \notin \subseteq
+ - * % \div .. \cup \cap \ \o @@ :> \X
/\ \/ => <=> ~>
\A \E CHOOSE
[] <> ~ ENABLED UNCHANGED
SUBSET UNION DOMAIN
Nat Int STRING BOOLEAN
Len Head Tail Cardinality Seq
WF_ SF_`
  .split('\n')
  .map((line) => line.split(' '))

/** Replaces, deletes or primes one token of `text`. */
export function mutateToken(random: Random, text: string): string {
  const tokens = [...text.matchAll(token)]
  const replaceable = tokens.filter(([word]) => groups.some((group) => group.includes(word)))
  const replaces = replaceable.length > 0 && random(5) > 0
  const { 0: word, index } = pickOne(random, replaces ? replaceable : tokens)
  const others = groups.find((group) => group.includes(word))?.filter((other) => other !== word) ?? []
  const replacement = pickOne(random, replaces ? others : ['', '', `${word}'`])
  return `${text.slice(0, index)} ${replacement} ${text.slice(index + word.length)}`
}
