import { expect, it } from 'vitest'
import { createCheck } from '../checker/testing/settings.ts'
import { specification } from './testing/specification.ts'

const check = createCheck({ pollIntervalMs: 0 })

/** Returns a signal that counts as aborted once it has been read this many times. */
function abortAfter(reads: number): AbortSignal {
  let left = reads
  return Object.defineProperty(new AbortController().signal, 'aborted', { get: () => left-- <= 0 })
}

const definitions = `VARIABLE x
Endless(n) == \\A a, b, c, d \\in 1..1000 : a + b + c + d + n > 0
RECURSIVE Fib(_), Leaves(_, _)
Leaves(n, path) == IF n = 0 THEN 1 ELSE Leaves(n - 1, 2 * path) + Leaves(n - 1, 2 * path + 1)
Fib(n) == IF n < 2 THEN n ELSE Fib(n - 1) + Fib(n - 2)
Spec == x = 0 /\\ [][x' = 1]_x`

it.each([
  ['an assumption', 'ASSUME Endless(0)', 'SPECIFICATION Spec'],
  ['the initial predicate', 'Init == x = 0 /\\ Endless(x)\nNext == UNCHANGED x', 'INIT Init NEXT Next'],
  ['an action', "Init == x = 0\nNext == x' = 1 /\\ Endless(x)", 'INIT Init NEXT Next'],
  ['a recursive operator', 'Inv == Leaves(45, x) > 0', 'SPECIFICATION Spec INVARIANT Inv'],
  ['the enumeration of subsets', 'Inv == \\A s \\in SUBSET (x..22) : 99 \\notin s', 'SPECIFICATION Spec INVARIANT Inv'],
  ['the enumeration of functions', 'Inv == \\A f \\in [1..7 -> x..9] : f[1] < 99', 'SPECIFICATION Spec INVARIANT Inv'],
  ['AssertError', 'Inv == AssertError("any", Endless(x))', 'SPECIFICATION Spec INVARIANT Inv'],
  ['a liveness property', 'Live == <>Endless(x)', 'SPECIFICATION Spec PROPERTY Live'],
  ['a postcondition', 'Post == Endless(TLCGet("distinct"))', 'SPECIFICATION Spec POSTCONDITION Post'],
])('an interruption inside %s gives an inconclusive result', { tags: 'slow' }, (_, body, configuration) => {
  const model = specification(`${definitions}\n${body}`, configuration, {}, { Test: ['TLCExt'] })
  expect(check(model, { signal: abortAfter(100) })).toMatchObject({ verdict: 'inconclusive', limit: 'interrupted' })
})

it('checks a specification correctly after earlier checks of it were interrupted', () => {
  const body = `${definitions}\nInit == x = 0\nNext == \\E d \\in 1..3 : x' = (x + d * Fib(12 + (x % 2))) % 7\nInv == Fib(10 + x) > 0`
  const model = specification(body, 'INIT Init NEXT Next INVARIANT Inv')
  for (const reads of [0, 2, 5, 9]) expect(check(model, { signal: abortAfter(reads) }).limit).toBe('interrupted')
  expect(check(model)).toMatchObject({ verdict: 'holds', distinct: 7, generated: 22 })
})
