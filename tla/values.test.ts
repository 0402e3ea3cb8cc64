/** Tests of lazy values, the order of values, strict type errors and the warning for EXCEPT. */
import { describe, expect, it } from 'vitest'
import { check, type Model } from '../checker/index.ts'
import { runWalkBatches } from '../checker/thread-tasks.ts'
import { finish } from '../core/generators.ts'
import { writeTrace } from '../traces/document/format.ts'
import { readTrace } from '../traces/document/read-trace.ts'
import { replay } from '../traces/document/replay.ts'
import { specification } from './testing/specification.ts'

const constants = 'CONSTANTS Nil = Nil Node = {primary, backup} Left = {a_1, a_2} Right = {b_1}'

/** Checks `formula` as an invariant in the states x = 0 and x = 1. */
function verdictOf(formula: string, strict = false): string {
  const body = `CONSTANTS Nil, Node, Left, Right\nVARIABLE x\nInit == x = 0\nNext == x' = 1 - x\nInv == ${formula}`
  return check(specification(body, `INIT Init NEXT Next INVARIANT Inv ${constants}`, {}, {}, { strict })).verdict
}

describe('a large or infinite value', () => {
  it.each([
    String.raw`[i \in 1..8 |-> x] \in [1..8 -> 0..9] \cup {Nil}`,
    String.raw`[i \in 1..8 |-> x] \notin [1..8 -> 0..9] \ {[i \in 1..8 |-> 0], [i \in 1..8 |-> 1]}`,
    String.raw`{x} \in (SUBSET (0..40)) \cap SUBSET Nat`,
    String.raw`<<x, 7>> \in UNION {[1..n -> 0..99] : n \in 1..9}`,
    String.raw`\A k \in 1..2 : LET S == {n \in Nat : n > k + x} IN k + x + 1 \in S /\ k + x \notin S`,
    String.raw`{x} \in [ids |-> SUBSET (0..40)].ids /\ x \in <<Nat, Int>>[1]`,
    String.raw`\A S \in {Nat, Int} : x \in S`,
    String.raw`SUBSET (1..30) \subseteq SUBSET (x..30) /\ ~(SUBSET (x..31) \subseteq SUBSET (1..30))`,
    String.raw`[1..9 -> 1..9] \subseteq [1..9 -> Nat] /\ ~([1..9 -> 0..9] \subseteq [1..9 -> 1..10])`,
    String.raw`SUBSET (x..40) = SUBSET (x..40) /\ SUBSET (1..40) # SUBSET (2..41) /\ SUBSET (1..40) # {}`,
    String.raw`Cardinality([1..8 -> 0..9]) = 100000000 /\ Cardinality((1..5000) \cup (2..5001)) = 5001`,
    String.raw`IsFiniteSet(SUBSET (1..5000)) /\ ~IsFiniteSet(Nat \ {1}) /\ {} \X Nat = {}`,
    String.raw`(CHOOSE S \in SUBSET (1..40) : Cardinality(S) = 2 /\ 3 \in S) = {1, 3}`,
    String.raw`[n \in Nat |-> n + x][5] = 5 + x /\ DOMAIN [n \in Nat |-> x] = Nat`,
    String.raw`LET f == [[n \in Nat |-> [m \in Nat |-> n * m]] EXCEPT ![2][3] = @ + x] IN f[2][3] = 6 + x /\ f[3][2] = 6`,
    String.raw`LET fs == [k \in 1..3 |-> [n \in Nat |-> n + k]] IN fs[1][x] = x + 1 /\ fs[3][x] = x + 3`,
    String.raw`LET f[n \in Nat] == n + x  At(g) == g[4] IN At(f) = 4 + x /\ 7 \in DOMAIN f`,
    String.raw`LET RECURSIVE Has(_, _)  Has(S, n) == IF n = 0 THEN x \in S ELSE Has(S \ {n + 1}, n - 1) IN Has(Nat, 3)`,
    String.raw`LET f[i \in 0..2] == [j \in 0..2 |-> IF j = 0 THEN i + x ELSE f[i][j - 1] + 1] IN f[2] = [j \in 0..2 |-> 2 + x + j]`,
    String.raw`LET share == [n \in 0..2 |-> 6 \div n] IN share[x + 1] > 2`,
    String.raw`{x} \in SUBSET {0, 1} \cup {"none"}`,
  ])('is not enumerated in %s', (formula) => {
    expect([verdictOf(formula), verdictOf(`~(${formula})`)]).toEqual(['holds', 'violated'])
  })

  it.each([
    [String.raw`[n \in Nat |-> n][-1] = x`, 'outside its domain'],
    [String.raw`[n \in Nat |-> n] = [n \in Nat |-> x]`, 'Nat is infinite'],
    [String.raw`[n \in 0..2 |-> 6 \div n] # <<>> /\ [n \in 0..2 |-> 6 \div n][x] > 0`, 'divided by 0'],
    [String.raw`{n \in 0..2 : 6 \div n > x} # {}`, 'divided by 0'],
  ])('reports the error in %s', (formula, message) => {
    expect(() => verdictOf(formula)).toThrow(message)
  })

  it('cannot be stored in a state if it is infinite', () => {
    const model = specification("VARIABLE x\nInit == x = <<>>\nNext == x' = [ids |-> Nat]", 'INIT Init NEXT Next')
    expect(() => check(model)).toThrow(/Test.tla:5:.*Nat is infinite/)
  })
})

describe('CHOOSE', () => {
  it.each([
    ['model values as the configuration lists them', String.raw`ToString(CHOOSE n \in Node : TRUE) = "primary"`],
    ['strings by first appearance', String.raw`(CHOOSE s \in {"prepare", "finish"} : TRUE) = "prepare"`],
    ['a string that is also an identifier first', String.raw`(CHOOSE s \in {"other", "Inv"} : TRUE) = "Inv"`],
    ['a parameter name of a library module before other strings', String.raw`(CHOOSE s \in {"other", "b", "a"} : TRUE) = "a"`],
    ['the bound set of a comprehension before its body', String.raw`(CHOOSE s \in UNION {{"body", t} : t \in {"set"}} : TRUE) = "set"`],
    ['model values before other values', String.raw`(CHOOSE v \in {1, Nil} : TRUE) = Nil`],
    [
      'records by their fields in order of appearance',
      String.raw`(CHOOSE r \in {[zz |-> 1, yy |-> 2], [zz |-> 2, yy |-> 1]} : TRUE).zz = 1`,
    ],
    ['sets by size, then by elements', String.raw`(CHOOSE S \in SUBSET {"west", "east"} : S # {}) = {"west"}`],
    ['strings that are built at run time last', String.raw`(CHOOSE s \in {"n" \o ToString(i) : i \in 9..10} : TRUE) = "n" \o "9"`],
  ])('orders %s', (_, formula) => {
    expect(verdictOf(formula)).toBe('holds')
  })

  const choosing = (nodes: string): Model =>
    specification(
      "CONSTANT Node\nVARIABLE x\nInit == x = {}\nNext == x' = {CHOOSE n \\in Node : TRUE}\nInv == x = {}",
      `INIT Init NEXT Next INVARIANT Inv CONSTANT Node = ${nodes}`,
    )
  const traceOf = (model: Model) => readTrace(writeTrace(check(model).violations[0]?.trace as never), 'trace.json')

  it('keeps a separate order for each specification in a process', () => {
    const models = [choosing('{n2, n1}'), choosing('{n1, n2}')]
    expect(models.map((model) => replay(model, traceOf(model)).states[1])).toEqual([['{n2}'], ['{n1}']])
  })

  it('uses the alphabetical order to replay a trace that records no order', () => {
    const model = choosing('{n2, n1}')
    const { valueOrder, ...older } = traceOf(model)
    expect([valueOrder, replay(model, older).states[1]]).toEqual(['tlc', ['{n1}']])
  })
})

describe('strict mode', () => {
  it.each([
    String.raw`[slot |-> x] \notin {[slot |-> "3"]}`,
    '<<x>> # <<"one">>',
    '{x} # {"one"}',
    String.raw`"one" \notin Nat`,
    String.raw`x \notin STRING`,
    String.raw`x \notin Seq(Nat)`,
    String.raw`x \notin [slot : Nat]`,
    String.raw`<<"one">> \notin [{1} -> Nat]`,
    String.raw`~({"one"} \subseteq Int)`,
    'Cardinality({<<x>>, <<"one">>}) = 2',
    String.raw`\A l \in Left, r \in Right : l # r`,
    String.raw`\A l \in Left : l # x`,
    String.raw`\A r \in Right : DOMAIN [[l \in Left |-> x] EXCEPT ![r] = 1] = Left`,
    '2147483647 + x > 0',
    '65536 * 65536 > x',
  ])('rejects %s, which otherwise holds', (formula) => {
    expect(verdictOf(formula)).toBe('holds')
    expect(() => verdictOf(formula, true)).toThrow(/Test.tla:7:\d+: .*(cannot be compared|overflows)/)
  })

  it.each([
    '<<x, 1>> # <<2, "one">>',
    '<<x>> # <<"one", "two">>',
    String.raw`[kind |-> "put", arg |-> x] \notin {[kind |-> "get", arg |-> "key"]}`,
    String.raw`Nil \notin Nat /\ Nil \in SUBSET Nat \cup {Nil} /\ <<Nil>> # <<x>>`,
    String.raw`\A l \in Left : l # Nil /\ \E k \in Left : k # l`,
    '-2147483647 - x < 0',
  ])('accepts %s', (formula) => {
    expect(verdictOf(formula, true)).toBe('holds')
  })
})

describe('EXCEPT', () => {
  const warningsOf = (update: string): readonly string[] =>
    check(
      specification(
        `VARIABLE job\nInit == job = [tries |-> <<0, 0>>, on |-> TRUE]\nNext == job' = [job EXCEPT !.on = ~@, ${update} = 5]`,
        'INIT Init NEXT Next',
      ),
    ).warnings.filter((warning) => warning.includes('EXCEPT'))

  it.each([
    ['!.deadline', 'the record has no field deadline'],
    ['!.tries[3]', "3 is outside the function's domain"],
  ])('warns once, with the location, that %s does not exist', (update, reason) => {
    expect(warningsOf(update)).toEqual([expect.stringMatching(new RegExp(`^Test.tla:5:\\d+: EXCEPT has no effect, because ${reason}`))])
  })

  it('rejects a misspelt field', () => {
    expect(() => warningsOf('!.trys')).toThrow(/Test.tla:5:\d+: .* no field trys; did you mean "tries"/)
  })

  it('warns about a step that only another thread evaluated', () => {
    const load = (): Model =>
      specification("VARIABLE job\nInit == job = [tries |-> 0]\nNext == job' = [job EXCEPT !.deadline = 1]", 'INIT Init NEXT Next')
    const options = { strategy: 'random', walks: 1, maxDepth: 2, checkPurity: false } as const
    const blocks = [0]
    const batches = finish(runWalkBatches(load(), options, { next: () => blocks.pop() ?? null, end: () => {} }))
    expect(check(load(), { ...options, walked: { threads: [batches], ms: 0 } }).warnings).toContainEqual(
      expect.stringContaining('no field deadline'),
    )
  })

  it('does not warn if the path exists', () => {
    expect(warningsOf('!.tries[2]')).toEqual([])
  })
})
