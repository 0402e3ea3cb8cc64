import { describe, expect, it } from 'vitest'
import { type CheckOptions, check, type Model, type Trace } from '../../../checker/index.ts'
import { chubby, chubbyCache, chubbyCell } from '../../../models/index.ts'
import { checkDriver } from '../check-driver.ts'
import { replayOnDriver } from '../replay-driver.ts'
import { caseSeeds } from '../testing/driver-case.ts'
import { cases, lockService } from './testing/known-bugs.ts'

const models: Readonly<Record<string, Model>> = { chubby, 'chubby-cache': chubbyCache, 'chubby-cell': chubbyCell }
const missing = lockService.missing()
const driver = lockService.build('')

function counterexample(model: string, options: CheckOptions): Trace {
  return check(models[model] as Model, options).violations[0]?.trace as Trace
}

/** Returns the command of a driver that answers every input with the same state. */
function idleDriver(requests: readonly string[], state: object): string {
  const greeting = JSON.stringify({ driver: 1, name: 'idle', network: 'fifo', requests })
  return `echo '${greeting}'; while read line; do echo '${JSON.stringify({ state, key: 0 })}'; done`
}

describe.skipIf(missing !== null)(`the example lock service${missing === null ? '' : ` (needs ${missing})`}`, () => {
  it.each(cases)('reproduces $bug of $model only if its switch is on', async ({ model, bug, switches, expect: expected }) => {
    const trace = counterexample(model, { bugs: [bug] })
    for (const seed of caseSeeds) {
      const planted = await replayOnDriver(trace, { driver: `${driver} ${switches.join(' ')}`, seed })
      expect({ violates: planted.property, foundBy: planted.foundBy }).toEqual({ ...expected, foundBy: 'trace' })
    }
    expect(await replayOnDriver(trace, { driver, maxStates: 15_000 })).toMatchObject({ verdict: 'prevented', limit: null })
  })

  it('does not call a second master prevented if there never is a first', async () => {
    const masterless = `${driver} | sed -u 's/"isMaster": *true/"isMaster": false/'`
    const result = await replayOnDriver(counterexample('chubby-cell', { bugs: ['lease-from-receipt'] }), { driver: masterless, runs: 20 })
    expect(result).toMatchObject({ verdict: 'not-reproduced', reason: expect.stringContaining('no master was elected') })
  })

  it.each([
    ['chubby', {}],
    ['chubby', { instantDelivery: true, ticks: 1, failovers: 1 }],
    ['chubby-cache', {}],
    ['chubby-cache', { instantDelivery: true, ticks: 1, failovers: 1, events: true }],
    ['chubby-cell', {}],
    ['chubby-cell', { instantDelivery: true, lease: 1, ticks: 1, restarts: 1 }],
  ])('is exhausted without a violation as %s with %j', async (model, constants) => {
    expect(await checkDriver(model, { driver, constants, strategy: 'bfs' })).toMatchObject({
      verdict: 'holds',
      limit: null,
      driver: { trustsKeys: true },
    })
  })

  it('shows a planted bug without a guide', async () => {
    const { violations } = await checkDriver('chubby-cache', { driver: `${driver} late-fill`, strategy: 'bfs' })
    expect(violations.map(({ property }) => property)).toEqual(['linearizable'])
  })

  it.each([
    ['sequencer-not-persisted', 'failover'],
    ['resource-forgets-sequencer', 'restart'],
  ])('shows %s in the default search of a %s, and prevents it once fixed', async (bug, fault) => {
    const result = await checkDriver('chubby', { driver: `${driver} ${bug}`, walks: 1, properties: ['ordered'] })
    expect([result.verdict, result.driver.searches?.at(-1)?.fault]).toEqual(['violated', fault])
    expect(await replayOnDriver(result.violations[0]?.trace as Trace, { driver })).toMatchObject({ verdict: 'prevented' })
  })

  it('shows a forgotten promise in the default search of a restart', async () => {
    const result = await checkDriver('chubby-cell', { driver: `${driver} promise-forgotten`, walks: 1 })
    expect([result.violations[0]?.property, result.driver.searches?.at(-1)?.fault]).toEqual(['oneMaster', 'restart'])
  })

  it('elects two masters only if clocks drift further than it assumes', async () => {
    const constants = { ticks: 1, drifts: 1 }
    const { violations } = await checkDriver('chubby-cell', { driver, constants })
    expect(violations.map(({ property }) => property)).toEqual(['oneMaster'])
    expect(await checkDriver('chubby-cell', { driver, constants: { ...constants, maxDrift: 1 } })).toMatchObject({ verdict: 'holds' })
  })
})

describe('the Chubby families', () => {
  it('reject a driver that lacks a request of the workload', async () => {
    await expect(checkDriver('chubby', { driver: idleDriver(['acquire'], {}) })).rejects.toThrow('does not declare the request "release"')
    const cell = checkDriver('chubby-cell', { driver: idleDriver([], { isMaster: false }), constants: { reads: 1 } })
    await expect(cell).rejects.toThrow('does not declare the request "read"')
  })

  it('reject a client that does not report events if they are checked', async () => {
    const result = checkDriver('chubby-cache', { driver: idleDriver(['read', 'write'], {}), constants: { events: true } })
    await expect(result).rejects.toThrow('state.notified')
  })

  it.each([
    ['chubby', 'used'],
    ['chubby-cache', 'answered'],
    ['chubby-cell', 'elected'],
  ])('do not pass a %s driver that does nothing', async (model, property) => {
    const idle = idleDriver(['acquire', 'release', 'use', 'read', 'write'], { holdsLock: false, holder: null, served: [], isMaster: false })
    const { verdict, properties } = await checkDriver(model, { driver: idle, walks: 3 })
    expect([verdict, properties[property]?.verdict]).toEqual(['violated', 'violated'])
  })

  it('reject a counterexample to a property that real nodes cannot show', async () => {
    const trace = counterexample('chubby', { constants: { clients: 1, lease: 4, grace: 1, driftEvery: 3 } })
    const result = replayOnDriver(trace, { driver: idleDriver(['acquire', 'release', 'use'], {}) })
    await expect(result).rejects.toThrow('cannot check conservative')
  })
})
