/** Tests of the rule that assigns primed variables. The state counts are TLC's, unless a title says that TLC fails. */
import { expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { specification } from './testing/specification.ts'

const tla = String.raw

it.each([
  [tla`LET after == x' IN after = (x + 1) % 3`, 3],
  [tla`(LET y == x' IN y) \in 0..3`, 4],
  [tla`(x = 0 => x' \in {1, 2}) /\ (x # 0 => x' = 3)`, 4],
  [tla`\A i \in {1, 2} : i = 2 => x' \in {i, 5}`, 3],
  [tla`Either!1`, 3],
  [tla`move[1] \/ move[2]`, 3],
  [tla`Down(2)`, 3],
])('Next == %s has %i states', (next, distinct) => {
  const body = tla`VARIABLE x
Either == (x' = 1 \/ x' = 2) /\ FALSE
move[i \in {1, 2}] == x' = i
RECURSIVE Down(_)
Down(n) == IF n = 0 THEN x' \in {7, 8} ELSE Down(n - 1)
Init == x = 0
Next == ${next}`
  expect(check(specification(body, 'INIT Init NEXT Next'))).toMatchObject({ verdict: 'holds', distinct })
})

it.each([
  [tla`Id(x') = 1`, 2],
  [tla`Id(x)' \in {1, 2}`, 3],
  [tla`UNCHANGED Id(x)`, 1],
  [tla`UNCHANGED (LET y == <<x>> IN y)`, 1],
])('Next == %s, which TLC cannot evaluate, has %i states and fails only in strict mode', (next, distinct) => {
  const body = `VARIABLE x Id(e) == e Init == x = 0 Next == ${next}`
  const run = (strict: boolean) => check(specification(body, 'INIT Init NEXT Next', {}, {}, { strict }))
  expect(run(false)).toMatchObject({ verdict: 'holds', distinct })
  expect(() => run(true)).toThrow("x'")
})

it('assigns with \\subseteq in the initial predicate and in actions', () => {
  const body = tla`VARIABLE s Init == s \subseteq {1} Next == s' \subseteq {1, 2, 3}`
  expect(check(specification(body, 'INIT Init NEXT Next')).levels).toEqual([2, 6])
})

it('gives a step to the right of => an outcome only if it has several', () => {
  const body = tla`VARIABLE x Init == x = 0 Next == (x = 0 => x' \in {1}) /\ (x > 0 => x' \in {2, 3}) Inv == x < 3`
  const [violation] = check(specification(body, 'INIT Init NEXT Next INVARIANT Inv')).violations
  expect(violation?.trace.steps.map(({ args }) => args)).toEqual([[], [['3']]])
})
