/** Generates small TLA+ specifications as text. */
import type { Random } from '../../../core/random.ts'
import { generateExpression, pickAlternative, pickOne, stringOrder } from './expressions.ts'

const tla = String.raw

export interface GeneratedSpecification {
  /** Definitions of the module `Test` that mutations must not change, since the state count under an unsound VIEW depends on search order. */
  readonly preamble: string
  readonly body: string
  readonly configuration: string
  /** Configuration lines that each name an invariant or a property, which may or may not hold. */
  readonly claims: readonly string[]
}

/** The body of the module `Cell`, which every specification instantiates. */
export const cellModule: string = tla`CONSTANT Top
VARIABLE c
Stride == 1
Up == c < Top /\ c' = (c + Stride) % 3
Reset == c = Top /\ c' = 0
Put(n) == c' = n
CanRise == ENABLED Up
Fair == WF_c(Up)
Safe == [][Up \/ Reset]_c`

/** Ways to assign the variable `$v`. `$N` is a number in 0..2, `$G` a guard, and `$A` another assignment to the same variable. */
const assignments = tla`$v' = $N ; $v' = $N ; $v' \in {$N, $N} ; UNCHANGED $v ; UNCHANGED <<$v>> ; Set($v, $N) ; Is($v', $N) ; (LET ?same == $v IN ?same)' = $N
  Both(LAMBDA n : $v' = n, $N, $N) ; Down($v', $N) ; $v' \in 0..2 /\ $v' # $N ; $v' \in {n \in 0..2 : n >= $v} ; Of($v)!Put($N)
  \E ?k \in 0..$N : $v' = ?k ; LET ?after == $v' IN ?after = $N ; IF $G THEN $A ELSE $A ; CASE $G -> $A [] OTHER -> $A ; $A \/ $A ; $A /\ $A
  ($v = 0 => $A) /\ ($v # 0 => $A) ; \A ?k \in {1, 2} : IF ?k = 1 THEN $A ELSE $v' >= 0 ; (ENABLED $A) /\ $A ; [$A]_$v ; <<$A>>_$v ; Id($A) ; Of($v)!Up \/ Of($v)!Reset`
const guards = tla`x = $N ; y # $N ; x < y ; x + y > 1 ; x = 0 ; y = 2 ; s = {} ; s # Proc ; \E ?p \in s : f[?p] = 1 ; X!CanRise ; CanRise ; ~ENABLED X!Reset
  Of(y)!CanRise ; ENABLED (x' = $N /\ x' > y) ; Limit(x) ; ENABLED <<Of(y)!Put($N)>>_y ; x \in {$N, $N}`
const formulas = tla`[]$T ; <>$T ; []<>$T ; <>[]$T ; $T ~> $T ; $T => $T ; $T \/ $T ; $T /\ $T ; ~$T ; []($G => <>$T) ; []($G => []$T)
  \A ?k \in 0..1 : <>(x = ?k) \/ $T ; \E ?k \in 0..2 : [](y = ?k => $T) ; IF $G THEN $T ELSE $T ; Often($G)`
const actionFormulas = tla`[]<><<A1>>_vars ; <>[][A2]_x ; WF_vars(A1) ; SF_vars(A2) ; X!Safe ; X!Fair ; [][x' >= x \/ $G]_vars ; []<>$G => []<><<A3>>_vars`
const fairness = tla`WF_vars(Next) ; WF_vars(A1) ; SF_vars(A2) ; WF_x(A3) ; SF_<<x, y>>(A1 \/ A3) ; \A p \in Proc : WF_vars(Join(p)) ; []<>$G ; X!Fair`
const setSteps = tla`s' = s \cup {p} /\ UNCHANGED f ; s' \in SUBSET {p} /\ f' = [f EXCEPT ![p] = 1 - @]
  s' = Proc \ s /\ f' \in {g \in [Proc -> 0..1] : g[p] = 0} ; s' = {o \in Proc : f[o] = 1} /\ f' = (p :> 1) @@ f`
const asymmetricSteps = tla`s' = {CHOOSE o \in Proc : o \in s => f[o] = 0 \/ o = p} /\ f' = [f EXCEPT ![p] = x % 2]
  f' = (CHOOSE g \in [Proc -> 0..1] : g # f /\ g[p] = 1) /\ s' = (CHOOSE t \in SUBSET Proc : t # s /\ t # {})`
const typeInvariants = tla`s \subseteq Proc /\ f \in [Proc -> 0..1] /\ x \in 0..2 ; s \in SUBSET Proc /\ <<x, y>> \in Nat \X Nat`

export function generateSpecification(random: Random): GeneratedSpecification {
  let names = 0
  const expand = (alternatives: string, depth: number, variable = ''): string => {
    const text = pickAlternative(random, alternatives).replace(/\?(\w+)/g, `$1_${names++}`)
    return text.replace(/\$(\w)/g, (_, kind: string) => {
      if (kind === 'v') return variable
      if (kind === 'N') return pickAlternative(random, '0 ; 1 ; 2 ; x ; y ; ((x + 1) % 3) ; ((y + Top) % 3) ; (2 - x)')
      if (kind === 'E') return generateExpression(random, pickOne(random, [...'ISPQFRV']), 2, ['x', 'y'])
      if (kind === 'A') return `(${expand(depth === 0 ? "$v' = $N" : assignments, depth - 1, variable)})`
      return `(${expand(kind === 'T' && depth > 0 && random(3) > 0 ? formulas : guards, depth - 1)})`
    })
  }
  // TLC's liveness checking is unsound under SYMMETRY, so reductions are combined with safety only.
  const isTemporal = random(3) > 0
  const actions = [1, 2, 3].map(
    (n) => tla`A${n} == /\ guard${n} :: ${expand('TRUE ; $G', 0)}
      /\ ${expand('$A', 2, 'x')}
      /\ ${expand('$A', 1, 'y')}
      /\ UNCHANGED <<s, f>>
      /\ h' = ${expand(isTemporal ? '0' : "x' + y ; $E ; $E ; <<s, x>>", 0)}`,
  )
  const isSymmetric = !isTemporal && random(2) === 0
  const invariants = [tla`$G \/ $G \/ $G`, typeInvariants].map((alternatives, i) => `I${i + 1} == ${expand(alternatives, 0)}`)
  const properties = [1, 2, 3, 4, 5, 6].map(
    (n) => `P${n} == ${expand(isTemporal ? (n > 4 ? actionFormulas : formulas) : tla`[][$G \/ $G']_vars ; X!Safe ; []($G \/ $G)`, 1)}`,
  )
  const premises = isTemporal ? Array.from({ length: random(4) }, () => tla` /\ (${expand(fairness, 0)})`) : []
  const body = tla`Id(e) == e
Set(v, e) == v' = e
Is(l, r) == l = r
Both(Op(_), m, n) == Op(m) \/ Op(n)
RECURSIVE Down(_, _)
Down(v, n) == IF n <= 0 THEN v = 0 ELSE v = n \/ Down(v, n - 1)
Often(F) == []<>F
Limit(n) == n < 2
Other(n) == n # 1
Two == 2
X == INSTANCE Cell WITH c <- x
Of(v) == INSTANCE Cell WITH c <- v, Top <- 2
INSTANCE Cell WITH c <- y
${actions.join('\n')}
Join(p) == ${expand('$G', 0)} /\ ${expand(isSymmetric ? setSteps : `${setSteps} ; ${asymmetricSteps}`, 0)} /\ UNCHANGED <<x, y, h>>
Init == ${expand(tla`x = 0 /\ y = 0 ; x \in 0..1 /\ y = x ; \E n \in 1..2 : Is(x, n) /\ y \in {0, n} ; (x = 0 \/ x = 2) /\ Id(y = 1)`, 0)}
        /\ s = {} /\ f = [p \in Proc |-> 0] /\ h = 0
Next == A1 \/ A2 \/ A3 \/ \E p \in Proc : Join(p)
Spec == Init /\ [][Next]_vars${premises.join('')}
Bound == ${expand(tla`x + y < 4 ; x # 2 \/ $G ; Cardinality(s) < 2`, 0)}
StepBound == ${expand(tla`x' >= x \/ y' # y ; x' + y' < 4`, 0)}
${[...invariants, ...properties].join('\n')}
THEOREM Safety == ASSUME NEW n \in Nat PROVE Spec => []I1
<1>1. Init => I1 BY DEF Init
<1>2. CASE n = 0
  <2> QED OBVIOUS
<1> QED BY <1>1, <1>2`
  const optional = ['CONSTANT Limit <- Other', 'CONSTANT Stride <- [Cell] Two', 'CONSTRAINT Bound', 'ACTION_CONSTRAINT StepBound']
  const configuration = [
    `SPECIFICATION Spec\nCONSTANTS Proc = {p1, p2} Top ${pickAlternative(random, '= 1 ; = 2 ; <- Two')}`,
    `CHECK_DEADLOCK ${random(6) === 0 ? 'TRUE' : 'FALSE'}`,
    ...optional.filter(() => random(5) === 0),
    ...(isSymmetric ? ['SYMMETRY Symmetry'] : []),
    ...(!isTemporal && random(3) === 0 ? ['VIEW View'] : []),
  ]
  return {
    preamble: `${stringOrder}
CONSTANTS Proc, Top
VARIABLES x, y, s, f, h
vars == <<x, y, s, f, h>>
View == <<x, y, s, f>>
Symmetry == Permutations(Proc)`,
    body,
    configuration: configuration.join('\n'),
    claims: [...invariants.map((_, i) => `INVARIANT I${i + 1}`), ...properties.map((_, i) => `PROPERTY P${i + 1}`)],
  }
}
