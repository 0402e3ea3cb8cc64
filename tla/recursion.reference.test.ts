/** Compares random mutually recursive operators that prime their arguments with evaluation by substitution. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { check } from '../checker/index.ts'
import { effort } from '../core/testing/effort.ts'
import { specification } from './testing/specification.ts'

/** A numeric expression, as a function of the current and next value of x. */
type InStep = (now: number, next: number) => number

interface Invocation {
  readonly a: InStep
  readonly b: InStep
  readonly n: number
  readonly of: (operator: number, a: InStep, b: InStep, n: number) => InStep
}

interface Written {
  readonly text: string
  readonly value: (call: Invocation) => InStep
}

const sum = (one: Written, other: Written): Written => ({
  text: `(${one.text} + ${other.text})`,
  value: (call) => (now, next) => one.value(call)(now, next) + other.value(call)(now, next),
})
const name = fc.constantFrom<Written>(
  { text: 'a', value: ({ a }) => a },
  { text: 'b', value: ({ b }) => b },
  { text: 'x', value: () => (now) => now },
  { text: '1', value: () => () => 1 },
)
const unprimed = fc.oneof(
  name,
  fc.tuple(name, name).map(([one, other]) => sum(one, other)),
)
const primed = unprimed.map(({ text, value }): Written => ({ text: `${text}'`, value: (call) => (_, next) => value(call)(next, next) }))
const end = fc.oneof({ arbitrary: unprimed, weight: 3 }, primed)
const further = fc.tuple(fc.nat(2), unprimed, unprimed).map(
  ([operator, a, b]): Written => ({
    text: `F${operator}(${a.text}, ${b.text}, n - 1)`,
    value: (call) => call.of(operator, a.value(call), b.value(call), call.n - 1),
  }),
)
const body = fc.oneof(
  further,
  fc.tuple(further, fc.oneof(further, end)).map(([one, other]) => sum(one, other)),
  further.map((one): Written => ({ ...sum(one, one), text: `(LET v == ${one.text} IN v + v)` })),
)

it('recursive operators have the expected value in Next and in an action property', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(end, body), { minLength: 3, maxLength: 3 }), fc.nat(2), fc.nat(2), (operators, first, second) => {
      const of: Invocation['of'] = (operator, a, b, n) =>
        (operators[operator] as [Written, Written])[n === 0 ? 0 : 1].value({ a, b, n, of })
      const [x, two]: [InStep, InStep] = [(now) => now, () => 2]
      const values = [0, 1, 2].map((now) => of(first, x, two, 3)(now, (now + 1) % 3) + 1000 * of(second, two, x, 2)(now, (now + 1) % 3))
      const text = `VARIABLE x
RECURSIVE F0(_, _, _), F1(_, _, _), F2(_, _, _)
${operators.map(([last, rest], i) => `F${i}(a, b, n) == IF n = 0 THEN ${last.text} ELSE ${rest.text}`).join('\n')}
IsRight == F${first}(x, 2, 3) + 1000 * F${second}(2, x, 2) = <<${values}>>[x + 1]
Init == x = 0
Next == x' = (x + 1) % 3 /\\ IsRight
Right == [][IsRight]_x`
      expect(check(specification(text, 'INIT Init NEXT Next PROPERTY Right')), text).toMatchObject({ verdict: 'holds', distinct: 3 })
    }),
    { numRuns: effort(300) },
  )
})
