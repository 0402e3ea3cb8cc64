import { describe, expect, it } from 'vitest'
import { type CheckOptions, check, type Trace } from '../../../checker/index.ts'
import { dynamo } from '../../../models/dynamo/dynamo.ts'
import { checkDriver } from '../check-driver.ts'
import { replayOnDriver } from '../replay-driver.ts'
import { caseSeeds } from '../testing/driver-case.ts'
import { cases, exampleStore } from './testing/known-bugs.ts'

const missing = exampleStore.missing()
const driver = exampleStore.build('')
const traceOf = (options: CheckOptions): Trace => check(dynamo, options).violations[0]?.trace as Trace
const two = { nodes: 2, N: 2, R: 1, W: 2 }
const sloppy = { nodes: 3, N: 2, R: 1, W: 1, quorum: 'sloppy' }

describe.skipIf(missing !== null)(`the example Dynamo store${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
  it.each(cases)('shows $bug only with its switch on', async ({ bug, switches, expect: expected }) => {
    const trace = traceOf({ bugs: [bug] })
    for (const seed of caseSeeds) {
      const { property, foundBy } = await replayOnDriver(trace, { driver: [driver, ...switches].join(' '), seed })
      expect({ violates: property, foundBy }).toEqual({ ...expected, foundBy: 'trace' })
    }
    expect(await replayOnDriver(trace, { driver, maxStates: 2_000_000 })).toMatchObject({ verdict: 'prevented', limit: null })
  })

  it.each([
    ['freshReads', { R: 1, W: 2, check: 'freshness' }],
    ['freshReads', { ...sloppy, nodes: 2, N: 1, suspicions: 1, check: 'freshness' }],
    ['linearizable', { reads: 2 }],
    ['monotonicReads', { ...two, reads: 2, check: 'sessions' }],
    ['readYourWrites', { ...two, W: 1, versions: 'vector', writes: 2, context: true, readers: 0, check: 'sessions' }],
    ['durability', { ...two, writes: 2, readers: 0, skew: 2, check: 'durability' }],
    ['convergence', { ...sloppy, readers: 0, partitions: 1, check: 'convergence' }],
  ])('violates %s like the model if it is configured with %j', async (property, constants) => {
    const trace = traceOf({ constants, properties: [property] })
    expect(await replayOnDriver(trace, { driver })).toMatchObject({ verdict: 'reproduced', property })
  })

  it.each([
    {},
    { nodes: 3, N: 3, W: 2, writes: 1, deletes: false, crashes: 0 },
    { ...two, writers: 2, writes: 1, deletes: false, skew: 1, readers: 0, crashes: 0, losses: 1 },
    { ...two, W: 1, readers: 0, crashes: 0, drops: 1, syncs: 1, collections: 2 },
    { ...two, versions: 'vector', readers: 0, writers: 2, writes: 1, deletes: false, crashes: 0, duplicates: 1 },
    { ...sloppy, versions: 'vector', deletes: false, readers: 0, crashes: 0, suspicions: 1 },
    { ...two, R: 2, writes: 1, deletes: false, reads: 2, readRepair: 'sync', stamps: 'query', check: 'linearizability' },
  ])('violates nothing in any execution with %j', async (constants) => {
    const { verdict, violations } = await checkDriver('dynamo', { driver, constants, strategy: 'bfs' })
    expect([verdict, violations]).toEqual(['holds', []])
  })

  it('is checked with vector clocks and contexts by default if it declares only update', async () => {
    const withoutWrite = `${driver} | { read -r greeting; echo "$greeting" | sed 's/"write", //'; cat; }`
    const result = await checkDriver('dynamo', { driver: withoutWrite, walks: 20 })
    expect(result).toMatchObject({ verdict: 'holds', constants: { versions: 'vector', context: true, deletes: true } })
  })

  it('shows buffered-writes with the default constants and no guide', async () => {
    const { violations } = await checkDriver('dynamo', { driver: `${driver} buffered-writes`, strategy: 'bfs' })
    expect(violations.map(({ property }) => property)).toEqual(['freshReads'])
  })
})
