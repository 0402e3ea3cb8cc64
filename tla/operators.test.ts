/** Tests of operators with action-level or temporal arguments, and of name errors. */
import { describe, expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { specification } from './testing/specification.ts'

const counter = `
VARIABLE x
Init == x = 0
Next == x' = (x + 1) % 3
Safe == Init /\\ [][Next]_x
Spec == Safe /\\ WF_x(Next)
`

describe('an action property', () => {
  const recursive = (end: string) => `RECURSIVE Same(_, _)\nSame(a, n) == IF n = 0 THEN ${end} ELSE Same(a, n - 1)`
  it.each([
    ['a recursive operator', recursive("a' = a"), 'Same(x, 2)'],
    ['UNCHANGED in one', recursive('UNCHANGED a'), 'Same(x, 2)'],
    ['a LET in one', recursive("LET b == a + 1 IN b' = b"), 'Same(x, 2)'],
    ['an operator that one uses', `Stays(v) == v' = v\n${recursive('Stays(a)')}`, 'Same(x, 2)'],
    [
      'operators that use each other',
      "RECURSIVE Even(_, _), Odd(_, _)\nEven(a, n) == IF n = 0 THEN a' = a ELSE Odd(a, n - 1)\nOdd(a, n) == Even(a, n - 1)",
      'Even(x, 2) /\\ Odd(x, 3)',
    ],
    [
      'an operator that one is given',
      'RECURSIVE Do(_, _, _)\nDo(Op(_), a, n) == IF n = 0 THEN Op(a) ELSE Do(Op, a, n - 1)',
      "Do(LAMBDA v : v' = v, x, 2)",
    ],
    ['an operator that goes through a set', "Same(a) == \\A i \\in {1} : a' = a", 'Same(x)'],
  ])('primes an argument through %s', (_, definitions, same) => {
    const model = specification(
      `${counter}${definitions}\nStill == [][${same}]_x\nMoves == [][~(${same})]_x`,
      'SPECIFICATION Spec PROPERTY Still Moves',
    )
    const { properties } = check(model, { maxViolations: Number.POSITIVE_INFINITY })
    expect(properties).toMatchObject({ Still: { verdict: 'violated' }, Moves: { verdict: 'holds' } })
  })

  it.each([
    ['Next \\cdot Next', 'violated'],
    ['Next \\cdot Next \\cdot Next \\cdot Next', 'holds'],
  ])('can be a composition: %s', (action, verdict) => {
    expect(check(specification(`${counter}P == [][${action}]_x`, 'SPECIFICATION Spec PROPERTY P')).verdict).toBe(verdict)
  })
})

describe('the reachable states are found', () => {
  it.each([
    [
      'behind a recursive guard',
      "RECURSIVE Moves(_, _)\nMoves(a, n) == IF n = 0 THEN a' # a ELSE Moves(a, n - 1)",
      'x = 0',
      "x' = 1 /\\ Moves(x, 1)",
      2,
    ],
    ['by a recursive action', "RECURSIVE UpTo(_)\nUpTo(n) == x' = n \\/ (n > x /\\ UpTo(n - 1))", 'x = 0', 'UpTo(4)', 5],
    [
      'by one that is given the variable',
      "RECURSIVE Set(_, _)\nSet(v, n) == IF n < 3 THEN Set(v, n + 1) ELSE v' = n",
      'x = 0',
      'Set(x, 0)',
      2,
    ],
    [
      'where one is enabled',
      "RECURSIVE Below(_)\nBelow(n) == n > 0 /\\ ((x = n - 1 /\\ x' = n) \\/ Below(n - 1))",
      'x = 0',
      "ENABLED Below(3) /\\ x' = x + 1",
      4,
    ],
    ['by a recursive Init', 'RECURSIVE From(_)\nFrom(n) == x = n \\/ (n < 3 /\\ From(n + 1))', 'From(1)', 'UNCHANGED x', 3],
    [
      'where a primed definition is asked for each of them',
      'Even == \\E half \\in 0..4 : x = 2 * half',
      'x = 0',
      "x' \\in 0..5 /\\ Even' /\\ (Even /\\ Even)'",
      3,
    ],
    [
      'behind guards that end by a disjunction',
      "RECURSIVE Not(_, _)\nNot(v, s) == s = <<>> \\/ (~(v = Head(s)) /\\ Not(v, Tail(s)))\nRECURSIVE Up(_)\nUp(n) == n = 0 \\/ (x' = 3 /\\ Up(n - 1))",
      'x \\in 0..2 /\\ Not(x, <<1, 2>>)',
      "x' \\in 0..4 /\\ Not(x', <<1>>) /\\ Up(2)",
      2,
    ],
    [
      'behind a guard that uses an argument twice in each of many calls',
      "RECURSIVE Most(_, _)\nMost(n, a) == IF n = 0 THEN a ELSE Most(n - 1, IF a > x' THEN a ELSE a + x' - x')",
      'x = 0',
      "x' = (x + 1) % 3 /\\ Most(60, 0) = 0",
      3,
    ],
    ['by an action that is an argument', "To(i) == x' = i\nDo(Op(_)) == Op(1)", 'x = 0', 'Do(To)', 2],
  ])('%s', (_, definitions, init, next, distinct) => {
    const model = specification(`VARIABLE x\n${definitions}\nInit == ${init}\nNext == ${next}`, 'INIT Init NEXT Next CHECK_DEADLOCK FALSE')
    expect(check(model)).toMatchObject({ verdict: 'holds', distinct })
  })
})

describe('liveness', () => {
  it.each([
    ['Safe /\\ (1 < 2 => WF_x(Next))', '<>(x = 2)', 'holds'],
    ['Safe /\\ (2 < 1 => WF_x(Next))', '<>(x = 2)', 'violated'],
    ['Safe /\\ IF 2 < 1 THEN TRUE ELSE WF_x(Next)', '<>(x = 2)', 'holds'],
    ['LET Fair == WF_x(Next) IN Safe /\\ Fair', '<>(x = 2)', 'holds'],
    ['Safe /\\ WF_x(Next \\cdot Next \\cdot Next \\cdot Next)', '<>(x = 2)', 'holds'],
    ['Spec', 'Both(<>(x = 1), <>(x = 2))', 'holds'],
    ['Spec', 'Both(<>(x = 1), <>(x = 7))', 'violated'],
    ['Spec', 'x = 0 => <>(x = 2)', 'holds'],
    ['Spec', '[](x = 1 => <>(x = 7))', 'violated'],
  ])('with %s, checking %s: %s', (spec, property, verdict) => {
    const model = specification(`${counter}Both(p, q) == p /\\ q\nS == ${spec}\nP == ${property}`, 'SPECIFICATION S PROPERTY P')
    expect(check(model).verdict).toBe(verdict)
  })
})

it('accepts a module with translated PlusCal and theorems', () => {
  const algorithm = '(* --algorithm count { variable x = 0; { while (TRUE) { x := (x + 1) % 3 } } } *)'
  const text = `${algorithm}\n\\* BEGIN TRANSLATION${counter}\\* END TRANSLATION\nLow == x < 3\nTHEOREM Spec => []Low\n  BY DEF Spec`
  expect(check(specification(text, 'SPECIFICATION Spec INVARIANT Low ACTION-CONSTRAINT Next'))).toMatchObject({
    verdict: 'holds',
    distinct: 3,
  })
})

describe('invalid names are reported', () => {
  const others = { One: 'Inv == FALSE', Other: 'Inv == TRUE', Alike: 'Inv == FALSE', Sized: 'CONSTANT Size\nIsLarge == Size > 1' }

  it.each([
    ['CONSTANT N', 'CONSTANT N <- Nope', 'the configuration names Nope, which is not defined'],
    ['', 'CONSTANT x = 1', 'the configuration assigns a value to x, which is a variable'],
    ['CONSTANT N', 'CONSTANT N = 1 N = 5', 'Test.cfg:1:35: N is assigned twice'],
    ['__proto__ == x < 2', 'INVARIANT __proto__', 'Test.tla: a property cannot be named __proto__'],
    ['Size == 1\nINSTANCE Sized WITH Sise <- 2', '', 'Test.tla:10:1: module Sized has no constant or variable Sise; did you mean "Size"?'],
  ])('%s %s', (text, configuration, message) => {
    expect(() => check(specification(`${counter}${text}`, `SPECIFICATION Spec ${configuration}`, others))).toThrow(message)
  })

  it('when two extended modules define a name differently, or a module is missing', () => {
    const extending = (...names: string[]) => check(specification(counter, 'SPECIFICATION Spec INVARIANT Inv', others, { Test: names }))
    expect(extending('One', 'Other').warnings).toContainEqual(expect.stringContaining('module Other defines Inv again'))
    expect(extending('One', 'Alike').verdict).toBe('violated')
    expect(() => extending('Nope')).toThrow('Test.tla:2:53: module Nope not found')
  })
})
