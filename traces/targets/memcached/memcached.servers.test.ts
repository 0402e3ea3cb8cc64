/** Replays cache-aside races on memcached, with and without leases. */
import { describe, expect, it } from 'vitest'
import { cacheAside } from '../../../models/index.ts'
import { fuzz } from '../../fuzz/fuzz.ts'
import { traceOf } from '../../replay/registers/testing/cluster-traces.ts'
import { replayOn } from '../../replay/replayer.ts'
import { memcachedTarget } from './memcached-target.ts'

const missing = memcachedTarget.missing()
const noLeases = { constants: { leases: false } }

describe.skipIf(missing !== null)(`memcached${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
  it.each([
    ['a stale set', 'fresh', noLeases, 'as in the trace', 'reproduced', 'at the end, the cache holds 0 and the database holds 1'],
    ['a stale set', 'fresh', noLeases, 'leases', 'prevented', 'reader 0: cache 0: error NF: the lease is no longer valid'],
    [
      'a thundering herd',
      'oneAsks',
      noLeases,
      'as in the trace',
      'reproduced',
      'reader 0 and reader 1 missed the cache and will query the database',
    ],
    ['a thundering herd', 'oneAsks', noLeases, 'leases', 'prevented', 'reader 1: get: error Z: another reader holds the lease'],
    [
      'deleted first',
      'fresh',
      { bugs: ['deleted-first'] },
      'leases',
      'reproduced',
      'at the end, the cache holds 0 and the database holds 1',
    ],
    [
      'two writers that set',
      'fresh',
      { constants: { writes: 2, onWrite: 'set' } },
      'leases',
      'reproduced',
      'at the end, the cache holds 1 and the database holds 2',
    ],
  ] as const)('%s, %s, %j, %s: %s', async (_, property, options, level, expected, why) => {
    const replayed = traceOf(cacheAside, property, options)
    const scenario = memcachedTarget.plan(replayed)
    const { adapter, close } = await memcachedTarget.open({ level }, scenario, replayed)
    const { verdict, reason } = await replayOn(adapter, scenario)
    await close()
    expect([verdict, reason]).toEqual([expected, why])
  })

  it('conforms on random walks of the model', async () => {
    const { verdict, runs } = await fuzz(cacheAside, memcachedTarget, { constants: { readers: 3, writes: 2 }, runs: 50 })
    expect([verdict, runs.conforming]).toEqual(['conforms', 50])
  })
})
