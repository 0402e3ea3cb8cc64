import { expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { specification } from '../testing/specification.ts'

const modules = {
  Deep: 'D == 7',
  Inner: 'Limit == 100  Twice == 2 * Limit  F(a) == a + 1  K == INSTANCE Deep  UseK == K!D',
  Par: 'CONSTANT C  Limit == C',
}

function checkValues(constant: string, values: string): ReturnType<typeof check> {
  const body = `I == INSTANCE Inner
    J == INSTANCE Inner
    Q(c) == INSTANCE Par WITH C <- c
    Small == 2
    G(a) == a + 50
    ASSUME <<I!Limit, I!Twice, J!Limit, I!F(1), I!K!D, I!UseK, Q(5)!Limit>> = <<${values}>>`
  return check(specification(body, `CONSTANT ${constant}`, modules))
}

// The values are those that TLC prints.
it.each([
  ['I!Limit <- Small', '2, 200, 100, 2, 7, 7, 5'],
  ['I!Limit = 3', '3, 200, 100, 2, 7, 7, 5'],
  ['I!F <- G', '100, 200, 100, 51, 7, 7, 5'],
  ['I!F(1) = 9', '100, 200, 100, 9, 7, 7, 5'],
  ['I!K!D <- Small', '100, 200, 100, 2, 2, 7, 5'],
  ['Q!Limit <- G', '100, 200, 100, 2, 7, 7, 55'],
  ['I!Limit <- [Test] Small', '2, 4, 2, 2, 7, 7, 5'],
  ['K!D <- [Inner] Small', '100, 200, 100, 2, 2, 2, 5'],
])('the override %s replaces the same references as in TLC', (constant, values) => {
  expect(checkValues(constant, values)).toMatchObject({ verdict: 'holds', warnings: [] })
})

it('rejects the override of a name that an instance does not define', () => {
  expect(() => checkValues('I!Limt <- Small', '')).toThrow('replaces I!Limt, which is not defined; did you mean "I!Limit"?')
  expect(() => checkValues('Q!C <- G', '')).toThrow('replaces Q!C, which is not defined')
})
