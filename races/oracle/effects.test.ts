import { describe, expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import type { OutgoingEffect } from '../scheduler/types.ts'
import { dropPayloads, groupEffects } from './effects.ts'
import { type RaceOutcome, unorderedKey } from './outcome.ts'

type Sent = readonly [name: string, payload: number, more?: { idempotencyKey?: string; resource?: string }]

const key = { idempotencyKey: 'k' }
const resource = { resource: '/a' }

it.each<[string, Sent[], Record<string, number[]>]>([
  [
    'groups effects by their name',
    [
      ['mail', 1],
      ['charge', 2],
      ['mail', 3],
    ],
    { 'effect mail': [1, 3], 'effect charge': [2] },
  ],
  [
    'keeps the first effect with an idempotency key',
    [
      ['mail', 1, key],
      ['mail', 2, key],
    ],
    { 'effect mail': [1] },
  ],
  [
    'keeps effects with different keys',
    [
      ['mail', 1, key],
      ['mail', 2, { idempotencyKey: 'l' }],
    ],
    { 'effect mail': [1, 2] },
  ],
  [
    'keeps different effects with one key',
    [
      ['mail', 1, key],
      ['charge', 2, key],
    ],
    { 'effect mail': [1], 'effect charge': [2] },
  ],
  [
    'takes an empty key for none',
    [
      ['mail', 1, { idempotencyKey: '' }],
      ['mail', 2, { idempotencyKey: '' }],
    ],
    { 'effect mail': [1, 2] },
  ],
  [
    'keeps the last write to a resource',
    [
      ['PUT', 1, resource],
      ['DELETE', 2, resource],
    ],
    { 'effect DELETE': [2] },
  ],
  [
    'leaves out harmless effects',
    [
      ['search', 1],
      ['search', 2],
      ['research', 3],
    ],
    { 'effect research': [3] },
  ],
])('groupEffects %s', async (_, sent, expected) => {
  const effects = sent.map(([name, payload, more]): OutgoingEffect => ({ name, text: name, read: async () => ({ payload, ...more }) }))
  const groups = Object.entries(await groupEffects(effects, /^search/g))
  expect(Object.fromEntries(groups.map(([name, payloads]) => [name, [...payloads]]))).toEqual(expected)
})

it('dropPayloads keeps only the number of the named effects, and the existence of the named files', () => {
  const state = { 'effect mail': { [unorderedKey]: ['a', 'b'] }, 'file note': 'text', observed: 1 }
  const outcome: RaceOutcome = { results: { a: 1 }, state, clock: { firstMs: 0, lastMs: 0, virtualMs: 0 } }
  expect(dropPayloads(outcome, new Set(['effect mail', 'file note', 'effect unsent']))).toEqual({
    ...outcome,
    state: { 'effect mail': { [unorderedKey]: [null, null] }, 'file note': { [unorderedKey]: [] }, observed: 1 },
  })
})

describe('beside check', () => {
  const charge = controlled(async (_cents: number) => {}, 'charge', { effect: true })
  const refund = controlled(async () => {}, 'refund', { effect: true })
  const wait = controlled(async () => {}, 'wait')
  type Order = { paid: number; cents?: number }
  const search = (pay: (order: Order, cents: number) => unknown, options: object = {}, count = 2) => {
    const calls = Object.fromEntries(Array.from({ length: count }, (_, i) => [`c${i}`, (order: Order) => pay(order, 100 + i)]))
    return checkRaces({ setup: (): Order => ({ paid: 0 }), calls, check: () => true, schedules: 60, ...options })
  }
  async function payTwice(order: Order) {
    if (order.paid === 0) await charge(100)
    order.paid = 1
  }

  it.each([2, 5])('a repeated effect of %i calls is a race, unless it is harmless', { tags: 'slow' }, async (count) => {
    await expect(search(payTwice, {}, count)).rejects.toThrow(/effect charge/)
    await search(payTwice, { harmless: /charge/ }, count)
    await search(async (order, cents) => void (order.paid++ === 0 && (await charge(cents))), {}, count)
  })

  it('an effect with the wrong content is a race', async () => {
    const pay = async (order: Order, cents: number) => {
      order.cents = cents
      await wait()
      await charge(order.cents)
    }
    await expect(search(pay)).rejects.toThrow(/effect charge/)
  })

  it('a call that gives up may omit its effect, or make up for it', async () => {
    await search(async (order, cents) => {
      const version = order.paid
      await charge(cents)
      if (order.paid !== version) return refund().then(() => 'lost')
      order.paid++
      return 'won'
    })
  })
})
