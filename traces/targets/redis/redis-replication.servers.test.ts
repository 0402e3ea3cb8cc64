/** Replays replication traces on a Redis primary and its replicas, with and without the settings that prevent them. */
import { describe, expect, it } from 'vitest'
import { type RealRun, replayOn } from '../../replay/replayer.ts'
import { traceNamed } from '../../replay/replication/testing/traces.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { redisReplicationTarget as target } from './redis-replication-target.ts'

const missing = target.missing()

async function run(name: string, level?: string): Promise<RealRun> {
  const replayed = traceNamed(name)
  const scenario = target.plan(replayed)
  const { adapter, close } = await target.open(level === undefined ? {} : { level }, scenario, replayed)
  try {
    return await replayOn(adapter, scenario)
  } finally {
    await close()
  }
}

const formatVerdict = ({ verdict, reason }: RealRun): string => `${verdict}: ${reason}`

describe.skipIf(missing !== null)(`Redis replication${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
  it.each<[string, string | undefined, RegExp]>([
    ['a stale read', undefined, /stale read: client 1 read null/],
    ['reads that go backwards over two replicas', undefined, /read null, the initial value, after it had read\s+1/],
    ['an acknowledged write that a failover loses', undefined, /^reproduced: acknowledged write 1 is lost$/],
    ['a write whose predecessor a failover loses', undefined, /reordered writes: server 1 did not find 1\b/],
    ['two sides that accept writes', undefined, /server 0 acknowledged write 1 and server 1 write 2, but neither has the other's write/],
    ['a read of a write that has too few acknowledgements', undefined, /the register would need two values at once/],
    ['a write with enough acknowledgements that is lost', undefined, /^reproduced: acknowledged write 1 is lost$/],
    [
      'a lost write that a second failover restores',
      undefined,
      /write 1 was lost when server \d became the primary, but the later primary/,
    ],
    ['a replica promoted that lags', 'WAIT 1', /^reproduced: acknowledged write 1 is lost$/],
    ['a wait for acknowledgements that is given up', 'WAIT 1, unchecked', /^reproduced: acknowledged write 1 is lost$/],
    ['a write that is acknowledged by its primary alone', 'asynchronous', /^reproduced: acknowledged write 1 is lost$/],
    ['two sides that accept writes, each with a replica', 'WAIT 1', /server 0 acknowledged write 1 and server 1 write 2/],
    ['a client that waits for a replica that is down', 'WAIT all', /client 0 is still waiting for a response to its write of 1/],
  ])('reproduces %s (level: %s)', { repeats }, async (name, level, reason) => {
    const done = await run(name, level)
    expect(formatVerdict(done)).toMatch(/^reproduced/)
    expect(formatVerdict(done)).toMatch(reason)
  })

  it.each<[string, string, string]>([
    ['a stale read', 'reads at the primary', 'client 1: read at 1: observed 1, but the model predicts nothing'],
    ['a stale read', 'WAIT all', 'client 0: write 1 at 0: waits for WAIT 1 0'],
    [
      'reads that go backwards over two replicas',
      'reads at the primary',
      'client 1: read at 2: observed 1, but the model predicts nothing',
    ],
    ['an acknowledged write that a failover loses', 'WAIT 1', 'client 0: write 1 at 0: waits for WAIT 1 0'],
    ['two sides that accept writes', 'old primary stopped', 'client 0: write 1 at 0: error not connected: the server is down'],
    ['two sides that accept writes', 'WAIT all', 'client 0: write 1 at 0: waits for WAIT 1 0'],
    ['a read of a write that has too few acknowledgements', 'WAIT 1 after reads, too', 'client 1: read at 0: waits for WAIT 1 0'],
    ['a write with enough acknowledgements that is lost', 'WAIT all', 'client 0: await response: waits for WAIT 2 0'],
    [
      'a wait for acknowledgements that is given up',
      'WAIT 1',
      'client 0: stop waiting: error too few replicas: 0 of 1 replicas have acknowledged',
    ],
  ])('prevents %s with %s', { repeats }, async (name, level, reason) => {
    expect(formatVerdict(await run(name, level))).toBe(`prevented: ${reason}`)
  })

  it('makes a write visible on the primary before it is acknowledged, so no replica is ahead', { repeats }, async () => {
    expect(formatVerdict(await run('a write seen at a replica first', 'WAIT all'))).toBe(
      'prevented: client 1: read at 0: observed 1, but the model predicts nothing',
    )
  })
})

describe('the redis-replication target', () => {
  it('rejects unsupported modes, properties and --target before starting servers', async () => {
    const replayed = traceNamed('a replica promoted that lags')
    const scenario = target.plan(replayed)
    await expect(target.open({}, scenario, replayed)).rejects.toThrow(/does not support mode semi-sync/)
    await expect(target.open({ url: 'redis://127.0.0.1' }, scenario, replayed)).rejects.toThrow(/needs private servers/)
    const { trace, ...rest } = replayed
    expect(() => target.plan({ ...rest, trace: { ...trace, property: 'noDivergence' } })).toThrow(/this one violates noDivergence/)
  })
})
