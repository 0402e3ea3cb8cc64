/** Tests of the front end. The expected values, and which modules are rejected, are TLC's. */
import { describe, expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { specification } from '../testing/specification.ts'

const tla = String.raw
const modules = {
  Quota: 'Allowed == 2\nFits(n) == n <= Allowed',
  Window: 'CONSTANT Width\nEdge == 1\nInside(n) == n < Width + Edge\nNone == CHOOSE n : n \\notin Nat\nIsNone(n) == n = None',
  Pair: tla`VARIABLES left, right
CanDiffer == ENABLED (left' = 0 /\ right' = 1)`,
  Prices: tla`cost[n \in 0..3] == n`,
  Steps: tla`VARIABLE n
Size == 1
Step == n' = n + Size`,
}

function run(body: string, configuration = '', { extended = [] as string[], strict = false } = {}) {
  return check(specification(body, configuration, modules, { Test: extended }, { strict }))
}

/** Checks that a module is accepted in strict mode, and that its assumptions hold. */
function accepts(body: string, configuration = '', extended: string[] = []) {
  expect(run(body, configuration, { extended, strict: true }).verdict).toBe('holds')
}

describe('subexpression references', () => {
  const definitions = tla`
Sum(a) == \E x \in {1, 2}, y \in {3} : inner(x, y) :: LET Twice(n) == 2 * n + a IN x + Twice(y) > 0
Pick == CASE FALSE -> 10 [] TRUE -> 20 [] OTHER -> 30
Apply(F(_, _, _)) == F(1, 2, 3)
W(w) == INSTANCE Window WITH Width <- w
THEOREM Fact == side :: 4 > 3
`
  it.each([
    'Sum(0)!1 = {1, 2}',
    'Sum(5)!(1, 2)!1!<< = 10',
    'Sum(5)!inner(1, 2)!:!Twice(7) = 19',
    'Sum(5)!(1, 2)!Twice(7)!>> = 5',
    'Apply(Sum!@!1!<<) = 9',
    'Pick!2!2 = 20 /\\ Pick!3!2 = 30',
    'W(7)!Inside(0)!2!1 = 7',
    'Fact!side /\\ Fact!: /\\ Fact!<< = 4',
    '+(1, 2) = 3 /\\ %(5, 2) = 1',
  ])('%s', (formula) => {
    accepts(`${definitions}ASSUME ${formula}`)
    expect(() => run(`${definitions}ASSUME ~(${formula})`)).toThrow('this assumption is false')
  })
})

describe('proofs', () => {
  const proof = tla`
Even(n) == n % 2 = 0
LEMMA Double == ASSUME NEW n \in Nat, ASSUME NEW m \in Nat PROVE m >= 0 PROVE Even(2 * n)
<1> DEFINE k == 2 * n
<1>1. PICK h \in Nat : k = 2 * h OBVIOUS
<1>2. SUFFICES ASSUME NEW j, j = h PROVE Even(k)
  <2>a. CASE n = 0 BY <1>1, <2>a DEF Even
  <2> QED OMITTED
<1> HIDE DEF k
<1>3. QED BY ONLY <1>1, j = h DEF Even
`
  it('are parsed, and the assumption after them is checked', () => {
    accepts(`${proof}ASSUME Even(2)`)
    expect(() => run(`${proof}  ASSUME Even(3)`)).toThrow('this assumption is false')
  })

  it('do not hide later definitions after a syntax error', () => {
    const { warnings } = run('THEOREM TRUE\n<1>1. TRUE BY (\nLater == 1\nASSUME Later = 1')
    expect(warnings).toEqual([
      expect.stringMatching(/^Test.tla:5:7: expected \), found ==; the text from there to Test.tla:5:1 is skipped/),
    ])
  })
})

describe('a module that TLC rejects is checked with a warning, and rejected in strict mode', () => {
  it.each([
    ['Unused == usde', 'Test.tla:4:11: usde is not defined; did you mean used?'],
    ['Unused == Max({1})', 'Max is not in scope; add FiniteSetsExt to the EXTENDS of module Test'],
    [tla`Unused == \A used \in {1} : used > 0`, 'used is already declared at Test.tla:3:10'],
    ['First == Second\nSecond == 1\nASSUME First = 1', 'Second is used before it is defined at Test.tla:5:1'],
    ['Unused(n) == Unused(n)', 'Unused refers to itself'],
    ['RECURSIVE Unused(_)', 'Unused is declared RECURSIVE but never defined'],
    ['Unused == Len(<<>>, 1)', 'Len takes 1 argument, not 2'],
    ['Unused == SelectSeq(<<>>, 1)', 'expected an operator with 1 argument'],
    ['Unused == @', '@ is allowed only in'],
    ['W == INSTANCE Window', 'Width is not defined; declare it, or give module Window a value for it'],
    ['Q == INSTANCE Quota\nUnused == Q!Nothing', 'Nothing is not defined; module Quota does not export'],
    ['Two == 2\nUnused == Two!1', 'Two has no part 1'],
    [tla`Unused == \E i \in {1} : here :: i > 0`, 'write here(i)'],
    [tla`f[i \in {1}] == i${'\n'}Unused == f[1, 1]`, 'this function takes 1 argument, not 2'],
    ["Unused == (used')'", 'the operand of a prime is an action'],
    ["Primed(e) == e'\nUnused == Primed(used')", 'argument 1 of Primed is an action'],
    ["Unused == [](used' = 1)", 'an action under [] needs a subscript'],
    [tla`Unused == used' = 1 /\ [](used = 1)`, 'an action is combined with a temporal formula'],
    ['Unused == ([](used = 1)) = TRUE', 'argument 1 of = is a temporal formula'],
    ["P == INSTANCE Pair WITH left <- used', right <- used", 'the substitute for left is an action'],
    ['ASSUME -(5, 2) = 3', 'Test.tla:4:8: - cannot precede two arguments'],
    ['ASSUME LET INSTANCE Quota IN Fits(1)', 'Test.tla:4:12: an INSTANCE in a LET needs a name'],
    ['CONSTANT Unused', 'constant Unused has no value'],
    ['THEOREM TRUE BY Lemma', 'Lemma is not defined'],
  ])('%s', (text, message) => {
    const body = `VARIABLE used\n${text}\nInit == used = 0\nNext == used' = 1\nInv == used < 2`
    const configuration = 'INIT Init NEXT Next INVARIANT Inv'
    expect(run(body, configuration)).toMatchObject({ verdict: 'holds', distinct: 2, warnings: [expect.stringContaining(message)] })
    expect(() => run(body, configuration, { strict: true })).toThrow(message)
  })
})

describe('a module that would be misread is always rejected', () => {
  it.each([
    ['Q == INSTANCE Quota WITH Allowed <- 3', '', [], 'module Quota has no constant or variable Allowed'],
    ['W == INSTANCE Window WITH Width <- 1, Width <- 2', '', [], 'Width is substituted twice'],
    [tla`cost[n \in 0..3] == 0`, '', ['Prices'], 'cost is already defined at Prices.tla:3:1'],
    ['Width == 3', '', ['Window'], 'Width is already declared at Window.tla:3:10'],
    ['CONSTANT Cap\nCurrent == used', 'CONSTANT Cap <- Current', [], 'constant Cap is replaced by Current, which depends on variables'],
    ["Up == used' > used", 'PROPERTY Up', [], 'PROPERTY Up is an action'],
    ['A == 1\nB == 2', 'CONSTANTS A <- B B <- A', [], 'A <- B <- A is circular'],
  ])('%s', (text, configuration, extended, message) => {
    const body = `VARIABLE used\n${text}\nInit == used = 0\nNext == used' = 1`
    expect(() => run(body, `INIT Init NEXT Next ${configuration}`, { extended })).toThrow(message)
  })
})

describe('overrides', () => {
  it('replace inner references, but not the definition that an instance names', () => {
    accepts('Q == INSTANCE Quota\nASSUME Allowed = 9 /\\ Q!Allowed = 2 /\\ Q!Fits(9)', 'CONSTANT Allowed = 9', ['Quota'])
  })

  it('can wrap the original through an instance', () => {
    const body = tla`S == INSTANCE Steps
Bounded == n < 6 /\ S!Step
Init == n = 0`
    const result = run(body, 'CONSTANTS Step <- Bounded Size = 2 INIT Init NEXT Step CHECK_DEADLOCK FALSE', { extended: ['Steps'] })
    expect(result.distinct).toBe(4)
  })

  it('apply inside an unnamed instance only with a module prefix', () => {
    const body = 'INSTANCE Window WITH Width <- 0\nASSUME Edge = 5'
    expect(run(`${body} /\\ ~Inside(3)`, 'CONSTANT Edge = 5').warnings).toEqual([
      expect.stringContaining('does not apply inside module Window'),
    ])
    accepts(`${body} /\\ Inside(3)`, 'CONSTANT Edge = [Window] 5')
  })

  it('of an unbounded CHOOSE apply inside an unnamed instance, except in strict mode', () => {
    const body = 'INSTANCE Window WITH Width <- 0\nASSUME IsNone(None)'
    expect(run(body, 'CONSTANT None = None').verdict).toBe('holds')
    expect(() => run(body, 'CONSTANT None = None', { strict: true })).toThrow('unbounded CHOOSE')
  })

  it.each([
    ['F <- FALSE', 'F(1) = FALSE'],
    ['F = 7', 'F(1) = 7'],
    ['F(1) = 5 F(2) = 6', 'F(1) + F(2) = 11'],
    ['F <- Factorial', 'F(4) = 24'],
  ])('give an operator constant a meaning: %s', (statement, formula) => {
    accepts(`CONSTANT F(_)\nFactorial(k) == IF k = 0 THEN 1 ELSE k * F(k - 1)\nASSUME ${formula}`, `CONSTANT ${statement}`)
  })

  it('can replace an infix operator', () => {
    accepts('a ++ b == 0\nASSUME 1 ++ 2 = 3', 'CONSTANT ++ <- +')
  })

  it('of an undeclared name produce a warning, or an error if it resembles a definition', () => {
    const body = 'Most == 1\nASSUME Most = 1'
    expect(run(body, 'CONSTANTS Replicas = 2 a = a').warnings).toEqual([expect.stringMatching(/^Test.cfg:1:11: Replicas is not declared/)])
    expect(() => run(body, 'CONSTANTS Mots = 2')).toThrow(/Test.cfg:1:11: Mots is not declared.*"Most"/)
  })
})

describe('instances', () => {
  it('have independent variables inside ENABLED, even if the substitutes are the same', () => {
    const body = 'VARIABLE x\nP == INSTANCE Pair WITH left <- x, right <- x\nInit == x = 0\nNext == UNCHANGED x\nInv == P!CanDiffer'
    accepts(body, 'INIT Init NEXT Next INVARIANT Inv')
  })

  it('can be local to a LET, and passed as operators', () => {
    accepts(tla`ASSUME \A w \in 1..2 : LET L == INSTANCE Window WITH Width <- w IN L!Inside(w) /\ ~L!Inside(w + 1)
W(w) == INSTANCE Window WITH Width <- w
Both(F(_, _)) == F(3, 3) /\ ~F(3, 4)
ASSUME Both(W!Inside)`)
  })
})

describe('a state predicate as a PROPERTY', () => {
  const check = (definitions: string, property: string) =>
    run(`VARIABLE x\nInit == x = 0\nNext == x' = 1\n${definitions}`, `INIT Init NEXT Next PROPERTY ${property}`)

  it.each([
    ['Zero', 'Zero == x = 0'],
    ['FiniteQueue', 'FiniteQueue == x < 1'],
    ['OtherInit', 'OtherInit == x < 1'],
    ['Inv', 'Inv == x < 1\nInductive == Inv /\\ [][Next]_x'],
  ])('is a gap if it begins no specification of its own, like %s', (name, definitions) => {
    expect(check(definitions, name)).toMatchObject({ verdict: 'inconclusive', gaps: [{ name: `initial-states-only:${name}` }] })
  })

  it.each([
    ['the module', "Start == x < 1\nCoarse == Start /\\ [][x' > x]_x /\\ WF_x(Next)"],
    [
      'an instance',
      "---- MODULE Coarse ----\nVARIABLE y\nLow == y < 1\nSpec == Low /\\ [][y' > y]_y\n====\nC == INSTANCE Coarse WITH y <- x\nStart == C!Low",
    ],
  ])('is no gap if it is the initial predicate of a specification of %s', (_, definitions) => {
    expect(check(definitions, 'Start')).toMatchObject({ verdict: 'holds', gaps: [], warnings: [] })
  })
})
