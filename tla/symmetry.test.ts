/** Tests of SYMMETRY, which explores one state per orbit under permutations of model values. */
import { describe, expect, it } from 'vitest'
import { check, type Model, type Trace } from '../checker/index.ts'
import { program } from '../checker/language/program.ts'
import { isUserError } from '../core/errors.ts'
import { replay } from '../traces/document/replay.ts'
import { specification } from './testing/specification.ts'

/** Processes in `P` send each other requests. The domain of `last` shrinks to the latest recipient. */
const asking = String.raw`CONSTANTS P, p1, p2
VARIABLES sent, count, last, held
Message == [from : P, to : P]
Known == sent \subseteq Message
Init == sent = {} /\ count = [p \in P |-> 0] /\ last = [p \in P |-> {}] /\ held = {}
Partly == sent = {} /\ count = [p \in P |-> 0] /\ last = [p \in {p1, p2} |-> {}] /\ held = {}
Ask(p, q) == /\ p # q /\ count[p] = 0
             /\ sent' = sent \cup {[from |-> p, to |-> q]}
             /\ count' = [count EXCEPT ![p] = 1]
             /\ last' = [r \in {q} |-> {p}]
             /\ UNCHANGED held
Answer == \E m \in sent : /\ sent' = sent \ {m}
                          /\ held' = {<<m.to, m.from>>}
                          /\ UNCHANGED <<count, last>>
Next == (\E p, q \in P : Ask(p, q)) \/ Answer
All == Permutations(P)
Round == {(p1 :> p2 @@ p2 :> p1)}
Strings == Permutations({"a", "b"})
FromFirst == sent \subseteq [from : {p1}, to : P]
Few == Cardinality(sent) < 2
Seven == 7
Counted == (CHOOSE n \in 0..9 : n = Cardinality(sent)) < 9
Everyone == {p1, p2}
Asked(S) == S = {} \/ \E m \in S : m.from \in Everyone
RECURSIVE Size(_)
Size(S) == IF S = {} THEN 0 ELSE LET one == CHOOSE x \in S : TRUE IN 1 + Size(S \ {one})
Sized == Size(sent) < 9
Listed == LET all == SetToSeq(sent) IN Len(all) = 0 \/ all[1].from \in P
Spelt == \A p \in P : count[p] = 0 \/ ToString(p) # "p9"
Paired == \A <<p, q>> \in P \X P : [x \in P |-> count[x]][p] >= 0 /\ Asked({m \in sent : m.to = q})
Answered == <>(held # {})
InTurn == count[p2] = 0 \/ count[p1] = 1`

const asked = (configuration: string, names = 'p1, p2', init = 'Init'): Model =>
  specification(asking, `CONSTANTS P = {${names}} p1 = p1 p2 = p2 INIT ${init} NEXT Next CHECK_DEADLOCK FALSE ${configuration}`)

function refusal(model: Model): string {
  try {
    check(model, { symmetry: true })
  } catch (error) {
    if (isUserError(error)) return error.message
    throw error
  }
  return 'accepted'
}

describe('SYMMETRY', () => {
  it.each([
    ['p1, p2', ''],
    ['p1, p2', 'INVARIANT Known'],
    ['p1, p2, p3', ''],
    ['p1, p2, p3', 'INVARIANT Known'],
    ['p1, p2, p3', 'INVARIANT Counted'],
  ])('over {%s} represents every state, with the configuration %s', { tags: 'slow' }, (names, invariant) => {
    const model = asked(`SYMMETRY All ${invariant}`, names)
    const [whole, reduced] = [check(model, { symmetry: false }), check(model)]
    expect(whole).toMatchObject({ symmetry: null, unreduced: null })
    expect(reduced).toMatchObject({ verdict: 'holds', depth: whole.depth, symmetry: { states: whole.distinct } })
    expect(reduced.distinct).toBeLessThan(whole.distinct)
  })

  it.each([
    ['Known', 'never'],
    ['Few', 'never'],
    ['Paired', 'never'],
    ['Counted', 'after a tie'],
    ['Sized', 'now'],
    ['Spelt', 'now'],
    ['InTurn', 'now'],
    ['FromFirst', 'now'],
  ])('after a search, the invariant %s needs verification %s', (name, expected) => {
    const model = asked(`SYMMETRY All INVARIANT ${name}`)
    check(model)
    const isSuspect = program(model).symmetry?.().ofValues?.watch({ kind: 'property', name })
    expect(isSuspect === null ? 'never' : isSuspect?.() ? 'now' : 'after a tie').toBe(expected)
  })

  it('accepts a set of permutations that generates only part of the full group', () => {
    const model = asked('SYMMETRY Round INVARIANT Known', 'p1, p2, p3')
    const { distinct, symmetry } = check(model)
    expect(symmetry?.states).toBe(check(model, { symmetry: false }).distinct)
    expect(distinct).toBeGreaterThan(check(asked('SYMMETRY All INVARIANT Known', 'p1, p2, p3')).distinct)
  })

  it('accepts a function that is initially defined for only some of the values', () => {
    const [partly, whole] = ['Partly', 'Init'].map((init) => check(asked('SYMMETRY All INVARIANT Known Sized', 'p1, p2, p3', init)))
    expect(partly).toMatchObject({ verdict: 'holds', distinct: whole?.distinct, symmetry: { isLowerBound: true } })
  })

  it('yields shortest counterexamples that replay', () => {
    const model = asked('SYMMETRY All INVARIANT Few')
    const [trace] = check(model).violations.map((violation) => violation.trace)
    expect(trace?.steps).toHaveLength(2)
    expect(replay(model, trace as Trace).finding).toMatchObject({ property: 'Few' })
  })

  it('is disabled, with a reason, for an asymmetric specification or a liveness property', () => {
    const [wrong, whole] = [asked('SYMMETRY All INVARIANT InTurn'), asked('SYMMETRY All PROPERTY Answered')]
    expect(check(wrong)).toMatchObject({
      distinct: check(wrong, { symmetry: false }).distinct,
      symmetry: null,
      unreduced: expect.stringContaining('property InTurn behaves differently when p1 and p2 are swapped; --trust-symmetry') as string,
    })
    expect(check(whole)).toMatchObject({
      verdict: 'violated',
      symmetry: null,
      unreduced: expect.stringContaining(
        'cannot decide Answered of model Test: liveness depends on the identity of each process',
      ) as string,
    })
  })

  it.each([
    // No representative state violates this invariant.
    ['an invariant names a model value', 'SYMMETRY All INVARIANT InTurn', 'property InTurn behaves differently when p1 and p2'],
    [
      'an invariant names a model value in the range of a set',
      'SYMMETRY All INVARIANT FromFirst',
      'property FromFirst behaves differently',
    ],
    ['it is not about model values', 'SYMMETRY Strings', 'SYMMETRY Strings is not supported'],
    ['it is not a set', 'SYMMETRY Seven', 'SYMMETRY Seven is not supported'],
    ['there is none', '', 'model Test declares no SYMMETRY'],
  ])('is rejected when %s', (_, configuration, message) => {
    expect(refusal(asked(configuration, 'p1, p2, p3'))).toContain(message)
  })
})
