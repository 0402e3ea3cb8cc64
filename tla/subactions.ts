/** Compiles the disjuncts of Next into subactions, which become the actions of the model. */
import type { Actions } from './semantics/actions.ts'
import { type Alternative, alternativesOf } from './semantics/alternatives.ts'
import { FailedAssert, failure, type Go } from './semantics/code.ts'
import type { Compiler } from './semantics/expressions.ts'
import { afresh } from './semantics/locals.ts'
import type { TlaMachine } from './semantics/machine.ts'
import type { Formula } from './semantics/scope.ts'
import { answers, type Cells, type Storage, type StoreReads } from './semantics/store.ts'
import type { SourcePlace } from './syntax/tree.ts'
import { textOf } from './values/value.ts'

/** The compiled alternatives of Next that share a name and arguments. */
export interface Way {
  readonly args: readonly string[]
  readonly alternatives: readonly Alternative[]
  /** The source of the first alternative. */
  readonly written: Pick<Alternative, 'name' | 'body' | 'parameters'>
  /** True if the subaction can have several successors in one state. */
  readonly isChoice: boolean
  /** Returns one label per successor, made of the choices that lead to it. `take` applies the successor with a given label. */
  outcomes(s: Cells): string[][]
  take(s: Cells, outcome: readonly string[]): void
  /** Returns the message of a failing `Assert`, or true if none fails. */
  keepsAsserts(s: Cells): true | string
}

/** The successors of a subaction, valid for every state that matches `reads`. */
interface Found {
  readonly reads: StoreReads
  readonly outcomes: string[][]
  readonly changes: ReadonlyMap<string, TlaMachine['next']>
}

interface Context {
  readonly compiler: Compiler
  readonly search: Actions
  readonly storage: Storage
  /** Returns true if the step just generated should be explored. */
  readonly isKept: () => boolean
}

/** Returns the subactions of Next, grouped by operator name. */
export function waysOf(next: Formula, context: Context): ReadonlyMap<string, readonly Way[]> {
  const byName = new Map<string, Map<string, Alternative[]>>()
  for (const alternative of alternativesOf(context.compiler, next, { name: 'Next', args: [] })) {
    const named = byName.get(alternative.name) ?? new Map<string, Alternative[]>()
    byName.set(alternative.name, named)
    const args = alternative.args.join(', ')
    named.set(args, [...(named.get(args) ?? []), alternative])
  }
  return new Map([...byName].map(([name, instances]) => [name, [...instances.values()].map((all) => wayOf(all, context))]))
}

function wayOf(alternatives: readonly Alternative[], { compiler: { machine }, search, storage, isKept }: Context): Way {
  const { names } = machine
  const { choices } = search
  let found: () => boolean = () => false
  const end =
    (place: SourcePlace): Go =>
    () => {
      for (const [variable, name] of names.entries())
        if (machine.next[variable] === undefined) throw failure(place, `this action gives ${name}' no value; add UNCHANGED ${name}`)
      return isKept() && found()
    }
  const before = choices.count
  const gos = alternatives.map(({ body, scope, fresh, guards }) => {
    const go = guards.reduceRight(
      (then, guard) => search.search(guard.body, guard.scope, 'now', then),
      search.search(body, scope, 'now', end(body.place)),
    )
    return afresh(machine, fresh, go)
  })
  const isChoice = alternatives.length > 1 || choices.count > before
  let last: Found | null = null
  const lookAt = (s: Cells): Found => {
    const outcomes: string[][] = []
    const changes = new Map<string, TlaMachine['next']>()
    const state = storage.of(s)
    machine.store = state
    machine.after = null
    machine.next = names.map(() => undefined)
    choices.made.length = 0
    found = () => {
      // Successors with identical choices get a numeric suffix.
      const made = isChoice ? choices.made.map(textOf) : []
      let outcome = made
      for (let time = 2; changes.has(keyOf(outcome)); time++) outcome = [...made, `#${time}`]
      outcomes.push(outcome)
      changes.set(keyOf(outcome), [...machine.next])
      return false
    }
    for (const go of gos) go()
    if (!isChoice && outcomes.length > 1) throw failure(alternatives[0]?.body.place, hiddenChoice)
    last = { reads: state.reads, outcomes, changes }
    return last
  }
  return {
    args: alternatives[0]?.args ?? [],
    alternatives,
    written: alternatives[0] as Alternative,
    isChoice,
    outcomes: (s) => {
      try {
        return lookAt(s).outcomes
      } catch (error) {
        throw error instanceof FailedAssert ? failure(undefined, `${error.message}; ${beyondAssert}`) : error
      }
    },
    keepsAsserts: (s) => {
      try {
        lookAt(s)
      } catch (error) {
        // Other errors are reported when the action itself runs.
        if (error instanceof FailedAssert) return error.message
      }
      return true
    },
    // Performs the same reads in the same order on a cache hit and on a miss.
    take: (s, outcome) => {
      const known = last !== null && answers(s, last.reads) ? last : lookAt(s)
      storage.write(s, known.changes.get(keyOf(outcome)) as TlaMachine['next'])
    },
  }
}

const beyondAssert = 'nothing is defined beyond it, and a check without --property and --max-violations shows the trace'

const hiddenChoice =
  'this action chooses among next states behind =>, in a part such as A!1 or deep in a recursion, which is not supported; choose outside of it, or write IF for =>'

/** Joins with a newline, which the text of a value never contains. */
function keyOf(outcome: readonly string[]): string {
  return outcome.join('\n')
}
