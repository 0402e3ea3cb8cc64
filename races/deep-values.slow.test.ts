import { expect, it } from 'vitest'
import { checkRaces, controlled, RaceError } from '../api/races.ts'

const step = controlled(async () => {}, 'step')
const send = controlled(async (_: unknown) => {}, 'send', { effect: true })

function nest(depth: number, innermost: unknown = 0): unknown {
  let value = innermost
  for (let i = 0; i < depth; i++) value = { next: value }
  return value
}

const twice = (call: () => unknown) => ({ setup: () => ({}), calls: { a: call, b: call } })

it.each<[string, () => Promise<unknown>]>([
  ['the result of observe', () => checkRaces({ ...twice(step), observe: () => nest(20_000) })],
  ['the result of a', () => checkRaces(twice(() => nest(20_000)))],
  ['the result of b', () => checkRaces({ setup: () => ({}), calls: { a: step, b: () => '['.repeat(20_000) + ']'.repeat(20_000) } })],
  ['a thrown value', () => checkRaces(twice(() => Promise.reject(nest(20_000))))],
  ['an argument of send', () => checkRaces(twice(() => send(nest(20_000))))],
  ['the result of read', () => checkRaces({ setup: () => ({}), operations: { read: () => nest(20_000) } })],
])('refuses %s by name if it is nested too deeply', async (subject, search) => {
  await expect(search()).rejects.toThrow(`${subject} is nested more than 500 levels deep`)
})

it('reports a race in a value of the greatest depth', async () => {
  async function add(counter: { n: number }) {
    const { n } = counter
    await step()
    counter.n = n + 1
  }
  const search = checkRaces({ setup: () => ({ n: 0 }), calls: { a: add, b: add }, observe: ({ n }) => nest(500, n) })
  await expect(search).rejects.toThrow(RaceError)
})
