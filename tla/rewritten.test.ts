/** Formulas that look like those for which there are shortcuts, but mean something else. Each is held against one that says the same more plainly. */
import { describe, expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { specification } from './testing/specification.ts'

const tla = String.raw
const modules = { Stays: "VARIABLE v\nA == v' = v", Goes: tla`CONSTANT k VARIABLE x Go == x = 0 /\ k = 1 /\ x' = 1` }

function found(body: string, configuration: string) {
  const { verdict, levels } = check(specification(body, `${configuration} CHECK_DEADLOCK FALSE`, modules))
  return { verdict, levels }
}

describe('an action has the same steps as its twin', () => {
  it.each([
    [
      'with two quantifiers that bind one name',
      tla`(\E i \in {1, 2} : x' = i) /\ (\E i \in {1, 2} : y' = i)`,
      tla`x' \in 1..2 /\ y' \in 1..2`,
    ],
    [
      'with three of them',
      tla`(\E i \in {1, 2} : x' = i) /\ (\E i \in {3, 4} : y' = i) /\ (\E i \in {2, 5} : x' + y' = i)`,
      tla`x' \in 1..2 /\ y' = 5 - x'`,
    ],
    [
      'with a set that only its guard lets exist',
      tla`\E i \in 0..2 : i > 0 /\ \E j \in 1..(2 \div i) : x' = j /\ y' = i`,
      tla`\E i, j \in 1..2 : i + j < 4 /\ x' = j /\ y' = i`,
    ],
    ['with a primed ENABLED', tla`Inc /\ (ENABLED Inc)'`, tla`Inc /\ x = 0`],
    ['with UNCHANGED of an argument', tla`x < 2 /\ x' = x + 1 /\ Keep(<<y>>)`, 'Inc'],
    ['with next values behind =>', tla`(x = 0 => x' = 1) /\ (x # 0 => x' = 2) /\ y' = y`, tla`Inc \/ (x = 2 /\ UNCHANGED <<x, y>>)`],
    ['with a choice behind =>', tla`y' \in {y} /\ x = 0 /\ (y = 0 => x' \in {1, 2})`, tla`x = 0 /\ x' \in {1, 2} /\ y' = y`],
    ['with @ in the path of EXCEPT', tla`x < 2 /\ y' = y /\ x' = [<<<<0, 0>>>> EXCEPT ![1] = [@ EXCEPT ![Len(@)] = x + 1]][1][2]`, 'Inc'],
  ])('%s', (_, action, twin) => {
    const body = tla`VARIABLES x, y
Inc == x < 2 /\ x' = x + 1 /\ y' = y
Keep(v) == UNCHANGED v
Init == x = 0 /\ y = 0
Next == ${action}
Twin == ${twin}
Spec == Init /\ [][Next]_<<x, y>>
Other == Init /\ [][Twin]_<<x, y>>`
    const one = found(body, 'SPECIFICATION Spec PROPERTY Other')
    expect(one).toEqual(found(body, 'SPECIFICATION Other'))
    expect(one.levels.length).toBeGreaterThan(1)
  })
})

describe('where x goes from 0 to 1, violated is a property', () => {
  const mutual = 'RECURSIVE A(_), B(_)\nA(n) == IF n = 0 THEN x ELSE B(n - 1)\nB(n) == A(n)'
  it.each([
    ['that ENABLED remains true', 'Can == ENABLED Next', '[](Can => []Can)'],
    ['with ENABLED outside of an instance', 'I == INSTANCE Stays WITH v <- x % 2', tla`[](ENABLED (x' = x + 1 /\ I!A))`],
    ['of operators that use each other', `${mutual}\nSame(e) == e' = e\nFirst == A(1)`, tla`[][First >= 0 /\ Same(B(1))]_x`],
    ['of such operators in a LET', `Zero == LET ${mutual.replaceAll('\n', ' ')} u == A(1) IN B(1) = 0`, '[]Zero'],
    [
      'of a function and an operator that do',
      'Zero == LET RECURSIVE B(_) f[n \\in Nat] == IF n = 0 THEN x ELSE B(n - 1) B(n) == f[n] u == f[1] IN B(1) = 0',
      '[]Zero',
    ],
    [
      'whose recursion primes an operator that it was given',
      "RECURSIVE R(_, _)\nR(F(_), n) == IF n = 0 THEN F(0)' = F(0) ELSE R(F, n - 1)",
      '[][R(LAMBDA a : x + a, 1)]_x',
    ],
  ])('%s', (_, definitions, property) => {
    const body = tla`VARIABLE x
Next == x = 0 /\ x' = 1
${definitions}
Spec == x = 0 /\ [][Next]_x
Property == ${property}`
    expect(found(body, 'SPECIFICATION Spec PROPERTY Property').verdict).toBe('violated')
  })
})

describe('fairness promises nothing for an action that only looks like one of Next', () => {
  it.each([
    ['by its guard', tla`\E t \in {1} : A(t)`, tla`WF_x(\E t \in {1} \ {x + 1} : A(t))`, tla`WF_x(\E t \in {1} \ {x} : A(t))`],
    [
      'by the argument of an outer operator',
      tla`\E i \in {1, 2} : A(i)`,
      tla`\A i \in {1} : WF_x(A(i + 1))`,
      tla`\A i \in {0} : WF_x(A(i + 1))`,
    ],
    ['by that of an instance', tla`\E i \in {1, 2} : I(i)!Go`, tla`\A i \in {1} : WF_x(I(i + 1)!Go)`, tla`\A i \in {1} : WF_x(I(i)!Go)`],
  ])('%s', (_, next, idle, fair) => {
    const verdicts = [idle, fair].map((fairness) => {
      const body = tla`VARIABLE x
I(n) == INSTANCE Goes WITH k <- n
A(k) == LET Go == x = 0 /\ k = 1 /\ x' = 1 IN Go
Spec == x = 0 /\ [][${next}]_x /\ ${fairness}
Comes == <>(x = 1)`
      return found(body, 'SPECIFICATION Spec PROPERTY Comes').verdict
    })
    expect(verdicts).toEqual(['violated', 'holds'])
  })
})

it('a choice that would be lost is refused', () => {
  const body = tla`VARIABLE x Init == x = 0 Next == x = 0 => x' \in {1, 2}`
  expect(() => found(body, 'INIT Init NEXT Next')).toThrow('chooses among next states behind =>')
})

it('a property that is asked for by its name is checked in all its parts', () => {
  const body = tla`VARIABLE x Spec == x = 0 /\ [][x' = (x + 1) % 3]_x Safe == [](x < 9) /\ [](x < 2) Other == [](x < 1)`
  const result = check(specification(body, 'SPECIFICATION Spec PROPERTIES Safe Other'), { properties: ['Safe'] })
  expect(result).toMatchObject({ verdict: 'violated', unchecked: ['Other', 'noDeadlock'] })
  expect(result.properties['Safe.2']).toMatchObject({ verdict: 'violated', sentence: expect.stringMatching(/^part 2 of 2: /) })
})
