import { describe, expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { parseModule } from '../syntax/parser.ts'
import type { Unit } from '../syntax/tree.ts'
import { listDifferences } from './compare.ts'
import { parseAlgorithm } from './parser.ts'
import { printUnit } from './printer.ts'
import { type AlgorithmSource, findAlgorithm, parseOptions } from './source.ts'
import { checkBody } from './testing/algorithms.ts'
import { generateAlgorithm } from './testing/random-algorithm.ts'
import { translateAlgorithm } from './translate.ts'
import { listNames } from './tree.ts'

function translate(text: string): Unit[] {
  const source = findAlgorithm(text, 'Test.tla') as AlgorithmSource
  return translateAlgorithm(parseAlgorithm(source), parseOptions(source))
}

const parseUnits = (text: string): readonly Unit[] => parseModule(`---- MODULE Test ----\n${text}\n====`, 'Test.tla').units

describe('an algorithm ends in the state that the language defines', () => {
  it.each([
    ['later statements of a step see earlier assignments', 'x, y; { x := 1; y := x + 1 }', '<<x, y>> = <<1, 2>>'],
    ['a multiple assignment reads the old values', 'x = 1, y = 2; { x := y || y := x }', '<<x, y>> = <<2, 1>>'],
    ['components are assigned from left to right', 'x = <<[f |-> 0]>>; { x[1].f := 1 || x[1].f := @ + 2 }', 'x[1].f = 3'],
    ['a macro argument keeps its precedence', 'x; macro M(e) { x := 2 * e } { M(1 + 2) }', 'x = 6'],
    ['a macro parameter is not a record field', 'x; macro M(f) { x := [f |-> f].f } { M(7) }', 'x = 7'],
    ['a macro parameter can be an operator', 'x; macro M(Op) { x := Op(<<5>>) } { M(Len) }', 'x = 1'],
    ['a macro parameter can be a bound name', 'x; macro M(i, e) { x := {e : i \\in 1..2} } { M(k, k + 1) }', 'x = {2, 3}'],
    ['a macro can use the names of its call site', 'x; macro M() { x := i } macro N() { M() } { with (h = 2; i = h + 1) N() }', 'x = 3'],
    [
      'a macro can start with a loop, which takes the label of the call',
      'x = 0; macro M(n) { while (x < n) x := x + 1 } { a: M(2); b: M(3) }',
      'x = 3',
    ],
    ['a loop later in a macro gets an added label', 'x; macro M() { x := 1; while (x < 5) x := 2 * x } { M() }', 'x = 8'],
    ['a LET definition sees an assignment', 'x, y; { x := 1; y := LET f[i \\in {0}] == x  g(a) == a + x IN g(f[0]) }', 'y = 2'],
    ['an else belongs to the nearest if', 'x = 0; { if (TRUE) if (FALSE) x := 1; else x := 2 }', 'x = 2'],
    ['a blocked clause of an either is not taken', 'x; { either { x := 1; await x = 2 } or x := 3 }', 'x = 3'],
    ['a loop continues with the next statement', 'x = 0, y; { while (x < 3) x := x + 1; y := x }', 'y = 3'],
    ['goto skips statements', 'x = 0; { a: goto c; b: x := 1; c: x := x + 2 }', 'x = 2'],
    ['a variable without a value has the default', 'x; { skip }', 'x = defaultInitValue'],
    [
      'a return restores the parameters and variables',
      'x = 1; procedure F(n) variable m = n; { if (n > 1) { call F(n - 1); x := x * m * n }; return } { call F(3) }',
      'x = 36',
    ],
    [
      'a tail call does not grow the stack',
      'x; procedure F(n) { if (n > 0) { call F(n - 1); return } else { x := Len(stack); return } } { call F(3) }',
      'x = 1',
    ],
    [
      'a tail call to another procedure restores the parameters of an outer call',
      `x = <<>>; procedure Q() { return }
       procedure P(n) { if (n > 0) call P(n - 1); x := Append(x, n); call Q(); return } { call P(1) }`,
      'x = <<0, 1>>',
    ],
    [
      'a call returns to the target of a goto after it',
      'x = 0; procedure P() { p: return } { a: call P(); goto c; b: x := 1; c: skip }',
      'x = 0',
    ],
  ])('%s', (_, algorithm, expected) => {
    const body = `(* --fair algorithm A { variables ${algorithm} } *)\nEnds == <>[](pc = "Done" /\\ ${expected})`
    expect(checkBody(body, 'PROPERTY Ends').verdict).toBe('holds')
  })
})

it('a bulleted list keeps its structure when names in it are replaced by longer text', () => {
  const body = String.raw`(* --algorithm A { variable r = [p \in 1..2 |-> TRUE];
macro Set(e) { r[self] := e = 0 /\ /\ e = 1
                                   /\ \/ e = 2
                                      \/ TRUE }
process (P \in 1..2) variable v = 1; { a: v := 0; Set(v + v) } } *)
Inv == \A p \in 1..2 : r[p] = (pc[p] = "a")`
  expect(checkBody(body, 'INVARIANT Inv')).toMatchObject({ verdict: 'holds', distinct: 4 })
})

it('each process of a set chooses its initial value from its own set', () => {
  const body = String.raw`(* --algorithm A { process (P \in 1..2) variables n = self, v \in 0..n; { a: await FALSE } } *)`
  expect(checkBody(body, 'CHECK_DEADLOCK FALSE').distinct).toBe(2 * 3)
})

it('self is the identifier of a single process', () => {
  const body = '(* --algorithm A { process (P = 1 + 2) variable v = self; { a: v := v * self } } *)\nInv == v \\in {3, 9}'
  expect(checkBody(body, 'INVARIANT Inv')).toMatchObject({ verdict: 'holds', distinct: 2 })
})

it('clashing names are renamed, and an endless step needs no pc', () => {
  const namesOf = (text: string): string =>
    translate(text)
      .flatMap((unit) => listNames(unit).map(({ name }) => name))
      .join(' ')
  const processes = [1, 2, 3].map((id) => `process (P${id} = ${id}) variable v = 0; { a: skip }`).join(' ')
  expect(namesOf(`--algorithm A { ${processes} }`)).toBe(
    'pc v_ v_P v vars ProcSet Init a_ P1 a_P P2 a P3 Terminating Next Spec Termination',
  )
  expect(namesOf('--algorithm A { variable x = 0; { while (TRUE) x := 1 - x } }')).toBe('x vars Init Next Spec')
})

describe('fairness', () => {
  // The waiter is enabled only in every other state, so it needs strong fairness.
  it.each([
    ['', 'fair', 'fair', ':', 'violated'],
    ['', 'fair', 'fair', ':+', 'holds'],
    ['', 'fair', 'fair+', ':', 'holds'],
    ['', 'fair', 'fair+', ':-', 'violated'],
    ['', 'fair', '', ':+', 'violated'],
    ['', '', 'fair+', ':', 'violated'],
    ['-sf', '', '', ':', 'holds'],
    ['wf', '', '', ':', 'violated'],
    ['-termination', '', '', ':+', 'holds'],
    ['-wfNext', '', 'fair+', ':', 'holds'],
    ['-nof', 'fair', 'fair+', ':', 'violated'],
  ])(
    'with options "%s", a "%s" process that blinks and a "%s" one that waits at a%s, a wake-up is %s',
    (options, blinker, waiter, label, verdict) => {
      const body = `(* PlusCal options (${options}) --algorithm A { variable on = FALSE;
      procedure Wait() { a${label} await on; return }
      ${blinker} process (Blinker = 1) { b: while (TRUE) on := ~on }
      ${waiter} process (Waiter = 2) { c: call Wait() } } *)
      Wakes == <>(pc[2] = "Done")`
      expect(checkBody(body, 'PROPERTY Wakes').verdict).toBe(verdict)
    },
  )
})

it('termination is a deadlock only with -noDoneDisjunct', () => {
  const algorithm = '(* --algorithm A { { skip } } *)'
  expect(checkBody(algorithm).verdict).toBe('holds')
  expect(checkBody(`\\* PlusCal options (-noDoneDisjunct)\n${algorithm}`).verdict).toBe('violated')
})

it('a failed assertion and an evaluation error name their PlusCal lines', () => {
  const withStatement = (statement: string): string => `(* --algorithm A { variable x = <<1>>; {\na: skip;\nb: ${statement} } } *)`
  expect(checkBody(withStatement('assert x = <<>>')).violations[0]?.message).toContain('assertion at line 5, column 4')
  expect(() => checkBody(withStatement('x := x[2]'))).toThrow('Test.tla:5:10')
})

it.each([
  ['{ a: skip; while (x) skip }', 'Test.tla:4:12: this statement needs a label, because it is a while loop'],
  ['process (P = 1) { skip }', 'because it is the first of its process'],
  ['{ a: x := 1; if (x) x := 2 }', 'Test.tla:4:21: this statement needs a label, because it assigns to x a second time'],
  ['{ a: x := 1; with (i = 1) x := i }', 'Test.tla:4:14: this statement needs a label'],
  ['{ a: goto a; skip }', 'because it follows the goto at line 4'],
  ['{ a: if (x) { b: skip }; skip }', 'because it follows the if at line 4, which contains'],
  ['procedure P(n) { p: n := 1; return } { a: skip }', 'it assigns to n a second time'],
  ['{ with (i = 1) { x := 1; x := 2 } }', 'but a with statement cannot contain one'],
  ['{ a: with (i = 1) { b: skip } }', 'a with statement cannot contain a label'],
  ['{ a: skip; a: skip }', 'Test.tla:4:12: a is declared twice'],
  ['{ a: { b: skip } }', 'already has the label a'],
  ['{ Done: skip }', 'the label Done is reserved'],
  ['{ Init: skip }', 'Test.tla:4:3: the name Init is also defined by the translation'],
  ['{ start: goto stat }', 'the algorithm has no label stat; did you mean "start"?'],
  ['{ y := 1 }', 'y is assigned to, but is not a variable'],
  ['{ x := 1 || x[1] := 2 }', 'assigns to x twice'],
  ['{ with (x = 1) x := 2 }', 'x is bound by a with statement'],
  ['{ return }', 'only a procedure can return'],
  ['{ call P() }', 'P is not a procedure'],
  ['procedure P(n) { return } { P(1) }', 'P is not a macro; write call P(...)'],
  ['procedure P(n) { return } { call P() }', 'procedure P(n) is called with the wrong number'],
  ['procedure P() variable v \\in {1}; { return } { skip }', 'cannot initialize v with \\in'],
  ['macro M(v) { v := 1 } { M(1 + 1) }', 'Test.tla:4:27: this expression is assigned to'],
  ['macro M() { M() } { M() }', 'macro M calls itself'],
  ['macro M() { a: skip } { M() }', 'macro M cannot contain a label'],
  ['macro M() { while (FALSE) skip } { a: skip; M() }', 'needs a label, because it is a while loop'],
  ['{ x := 1 x := 2 }', 'Test.tla:4:10: expected ;, found x'],
  ['{ x = 1 }', 'Test.tla:4:5: expected :=, found ='],
  ['{ await; }', 'expected an expression'],
  ['{ skip', 'found the end of the algorithm'],
  ['{ skip } } PlusCal options (-termnation) {', 'unknown PlusCal option termnation; did you mean "termination"?'],
  ['{ skip } } PlusCal options (-wf -sf) {', 'wf and sf exclude each other'],
])('%s is rejected', (text, message) => {
  expect(() => checkBody(`(* --algorithm A { variable x = 0;\n${text} } *)`)).toThrow(message)
})

it('generated algorithms have the same translation in both syntaxes, and it survives printing', { tags: 'slow' }, () => {
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
  for (let i = 0; i < effort(30); i++) {
    const [c, p] = generateAlgorithm(random)
    expect(listDifferences(translate(c), parseUnits(translate(p).map(printUnit).join('\n'))), c).toEqual([])
  }
})

it.each([
  'a - (b - c) - -d ^ (e * f)',
  String.raw`(IF a THEN b ELSE c)[1] + (CHOOSE x \in S : x) + (DOMAIN f)[1]`,
  'CASE a -> (CASE b -> 1 [] c -> 2) [] d -> 3 [] OTHER -> 4',
  String.raw`{(x \in S) : x \in T} \cup {<<x, y>> \in (S \X T) \X U : ~(x /\ y)}`,
  String.raw`[f EXCEPT ![1, 2].g = @, !["IF"]["a b"] = "q\"\\\n"]`,
  'LET RECURSIVE F(_)  a ++ b == a  F(G(_)) == I(1)!G(2)  J == INSTANCE M WITH c <- 1 IN Fold( + , LAMBDA x : x)',
  String.raw`(\E x \in S : x) => [a : [S -> T]] = [x, y \in S |-> ENABLED <<x'>>_y]`,
])('%s is printed with the same meaning', (expression) => {
  const units = parseUnits(`A == ${expression}`)
  expect(listDifferences(units, parseUnits(units.map(printUnit).join()))).toEqual([])
})
