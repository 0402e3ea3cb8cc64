/** Which CASE an arm belongs to. The expected values are computed in JavaScript, following the grammar of SANY. */
import { describe, expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { specification } from './testing/specification.ts'

type Reference = (p: boolean, q: boolean, r: boolean) => number

const booleans = [false, true] as const
const assignments = booleans.flatMap((p) => booleans.flatMap((q) => booleans.map((r) => [p, q, r] as const)))

/** Checks `F(p, q, r) == expression` against the reference for all arguments. Lines after the first keep their relative indentation. */
function expectValues(expression: string, reference: Reference): void {
  const claims = assignments.map((args) => `F(${args.join(', ').toUpperCase()}) = ${reference(...args)}`)
  const body = `F(p, q, r) ==\n${expression.replaceAll(/^/gm, '  ')}\n${claims.map((claim) => `ASSUME ${claim}`).join('\n')}`
  expect(check(specification(body, '')).verdict).toBe('holds')
}

const inner = 'CASE q -> 1 [] OTHER -> 2'

/** Expressions that end with the inner CASE and have its value. */
const contexts = [
  inner,
  `(${inner})`,
  `0 + ${inner}`,
  `IF FALSE THEN 9 ELSE ${inner}`,
  `IF TRUE THEN ${inner} ELSE 9`,
  `LET unused == 9 IN ${inner}`,
  `LET value == ${inner} IN value`,
  `CHOOSE n \\in 1..9 : n = ${inner}`,
  `CASE FALSE -> 9 [] OTHER -> ${inner}`,
  `CASE TRUE -> ${inner} [] OTHER -> 9`,
  `<<${inner}>>[1]`,
  `[n \\in {0} |-> ${inner}][0]`,
]

describe.each(contexts)('an inner CASE ends at its OTHER in %s', (context) => {
  it('before the outer OTHER', () => expectValues(`CASE p -> ${context} [] OTHER -> 4`, (p, q) => (p ? (q ? 1 : 2) : 4)))

  it('before further outer arms', () =>
    expectValues(`CASE p -> ${context} [] r -> 3 [] OTHER -> 4`, (p, q, r) => (p ? (q ? 1 : 2) : r ? 3 : 4)))

  it('in a guard', () => expectValues(`CASE p -> 5 [] 2 = ${context} -> 6 [] OTHER -> 7`, (p, q) => (p ? 5 : q ? 7 : 6)))
})

it.each(['\\E', '\\A'])('an inner CASE ends at its OTHER in the body of %s', (quantifier) => {
  const formula = `CASE p -> ${quantifier} n \\in {1} : CASE q -> n = 1 [] OTHER -> n = 2 [] OTHER -> r`
  expectValues(`IF ${formula} THEN 1 ELSE 0`, (p, q, r) => Number(p ? q : r))
})

it('an inner CASE without OTHER takes the following arms, whatever their indentation', () => {
  expectValues('CASE TRUE -> CASE q -> 1\n  [] r -> 3\n  [] OTHER -> 4', (_, q, r) => (q ? 1 : r ? 3 : 4))
  expect(() => expectValues('CASE p -> CASE q -> 1\n  [] OTHER -> 4', () => 4)).toThrow('no CASE arm is true')
})

it('parentheses end an inner CASE without OTHER', () => {
  expectValues('CASE p -> (CASE q -> 1 [] ~q -> 2) [] OTHER -> 4', (p, q) => (p ? (q ? 1 : 2) : 4))
})

describe.each(['/\\', '\\/'])('in a list bulleted with %s', (bullet) => {
  const reference: Reference = (p, q, r) => Number(p ? q : r)

  it('an arm left of the bullet belongs to the outer CASE', () =>
    expectValues(`IF CASE p -> ${bullet} CASE q -> TRUE [] ~q -> FALSE\n     [] OTHER -> r\nTHEN 1 ELSE 0`, reference))

  it('an arm after the inner OTHER belongs to the outer CASE, also right of the bullet', () =>
    expectValues(`IF CASE p -> ${bullet} CASE q -> TRUE [] OTHER -> FALSE [] OTHER -> r\nTHEN 1 ELSE 0`, reference))

  it('the next bullet ends nested CASEs', () =>
    expectValues(
      `IF ${bullet} CASE p -> CASE q -> TRUE [] OTHER -> FALSE [] OTHER -> r\n   ${bullet} ${bullet === '/\\' ? 'TRUE' : 'FALSE'}\nTHEN 1 ELSE 0`,
      reference,
    ))
})

it('nested CASEs in an action choose the right step', () => {
  const next = "CASE x = 0 -> CASE x > 0 -> x' = 9 [] OTHER -> x' = 1 [] x = 1 -> x' = 2 [] OTHER -> x' = 0"
  const model = specification(`VARIABLE x\nInit == x = 0\nNext == ${next}\nSmall == x < 3`, 'INIT Init NEXT Next INVARIANT Small')
  expect(check(model)).toMatchObject({ verdict: 'holds', distinct: 3 })
})

it.each([
  'F == CASE FALSE -> 1 [] OTHER -> 2 [] OTHER -> 3',
  'F == CASE FALSE -> 1 [] OTHER -> 2 [] TRUE -> 3',
  'F == (CASE FALSE -> 1 [] OTHER -> 2 [] TRUE -> 3)',
  'F == LET G == CASE FALSE -> 1 [] OTHER -> 2 [] TRUE -> 3 IN G',
  'ASSUME CASE FALSE -> TRUE [] OTHER -> TRUE [] TRUE -> FALSE',
])('rejects an arm after the outermost OTHER: %s', (body) => {
  expect(() => specification(body, '')).toThrow(/Test\.tla:3:\d+: .*OTHER must be the last arm/)
})
