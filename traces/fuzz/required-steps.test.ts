import { describe, expect, it } from 'vitest'
import { check, defineModel, type Model, network } from '../../checker/index.ts'
import type { TraceDocument } from '../document/format.ts'
import { fuzzDriver } from '../drivers/implementation/run-implementation.ts'
import { scriptDriver } from '../drivers/implementation/testing/script-driver.ts'
import type { Target } from '../replay/target.ts'
import { fuzz } from './fuzz.ts'
import { implementation } from './implementation.ts'
import { replayOnTarget } from './walked-target.ts'

const orders: Model = defineModel({
  name: 'orders',
  about: 'A shop sends an order to its warehouse',
  // Only `repeats` is a fix. The other flags change the message, disable an earlier step, or leave the message in the network.
  constants: { repeats: false, isExpress: false, isOpen: true, ships: true },
  bugs: { twice: { about: 'The order is sent twice' } },
  state: () => ({ isSent: false, shipped: 0, net: network<string>({ nodes: 2, drops: 1 }) }),
  actions: (on, c, bug) => ({
    order: on.action({
      when: (s) => c.isOpen && !s.isSent,
      then: (s) => {
        const message = c.isExpress ? 'ship today' : 'ship'
        s.isSent = true
        s.net.send(0, 1, message)
        if (bug('twice') || c.repeats) s.net.send(0, 1, message)
      },
    }),
    receive: on.receive('net', { when: () => c.ships, then: (s) => void s.shipped++ }),
  }),
  properties: (on) => ({ once: on.always('it ships at most once', (s) => s.shipped <= 1) }),
})

type Shop = { inFlight: number; shipped: number }

/** Returns a shop that sends each order `copies` times. */
function createShop(copies: number, faults: object = { drop: null }): Target {
  return implementation<Shop, Shop>({
    name: 'shop',
    model: orders,
    start: () => ({ inFlight: 0, shipped: 0 }),
    actions: {
      order: (shop) => Object.assign(shop, { inFlight: copies }),
      receive: (shop) => {
        if (shop.inFlight-- === 0) throw new Error('not sent')
        shop.shipped++
      },
      ...faults,
    },
    isRefusal: () => true,
    see: { real: (shop) => shop.shipped, model: (s) => s.shipped },
  })
}

describe('a message that the code never sent', () => {
  it('makes a walk diverge, also when it is replayed', async () => {
    const { verdict, reason, divergence } = await fuzz(orders, createShop(0))
    expect(verdict).toBe('diverged')
    expect(reason).toContain('the code did not send it')
    const trace = divergence?.trace as TraceDocument
    expect(await replayOnTarget(orders, trace, createShop(0))).toMatchObject({ verdict: 'diverged' })
    expect(await replayOnTarget(orders, trace, createShop(1))).toMatchObject({ verdict: 'conforms' })
  })

  it('makes a walk on a driver diverge', { tags: 'slow' }, async () => {
    const driver = scriptDriver("({ action }) => (action === 'receive' ? { refused: 'not sent' } : { state: { shipped: 0 } })")
    expect(await fuzzDriver(orders, { driver })).toMatchObject({ verdict: 'diverged' })
  })

  it.each([{ bugs: ['twice'] }, { constants: { repeats: true } }])(
    'prevents the counterexample of %j only if the correct design omits it too',
    async (options) => {
      const trace = check(orders, options).violations[0]?.trace as TraceDocument
      const runs = await Promise.all([0, 1, 2].map((copies) => replayOnTarget(orders, trace, createShop(copies))))
      expect(runs.map(({ verdict }) => verdict)).toEqual(['inconclusive', 'prevented', 'reproduced'])
    },
  )
})

describe('an action without a mapping', () => {
  it('is named by the verdict if it ends most walks, and otherwise by a gap', async () => {
    const results = await Promise.all([1, 5, 9, 13, 17, 21, 25, 29].map((seed) => fuzz(orders, createShop(1, {}), { seed, runs: 4 })))
    for (const { verdict, reason } of results) expect([verdict, reason]).toEqual(['inconclusive', expect.stringContaining('drop')])
    expect(new Set(results.map(({ gaps }) => gaps[0]?.name))).toEqual(new Set([undefined, 'never-compared:drop']))
  })

  it('is listed as untested if it is skipped', async () => {
    expect(await fuzz(orders, createShop(1, {}), { runs: 10, skipActions: ['drop'] })).toMatchObject({
      verdict: 'conforms',
      runs: { conforming: 10 },
      warnings: [],
      untested: [expect.stringContaining('drop')],
    })
  })

  it('cannot be skipped under a wrong name', async () => {
    await expect(fuzz(orders, createShop(1), { skipActions: ['drops'] })).rejects.toThrow('did you mean "drop"')
  })
})
