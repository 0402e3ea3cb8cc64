/** Runs the Redis targets with only Valkey in the PATH. */
import { dirname } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { chubby, chubbyCell, dynamo, transactions } from '../../../models/index.ts'
import { addedProgram, addedRemedy } from '../../../servers/testing/added-servers.ts'
import { traceOf } from '../../replay/registers/testing/cluster-traces.ts'
import { replayOn } from '../../replay/replayer.ts'
import { traceNamed } from '../../replay/replication/testing/traces.ts'
import { targetNamed } from '../targets.ts'

const valkey = addedProgram('valkey', 'valkey-server')
const lostUpdate = { control: 'mvcc-read-committed', workload: 'lost-update', check: 'serializable' }

describe.skipIf(valkey === null)(`Valkey${valkey === null ? ` (skipped: ${addedRemedy})` : ''}`, () => {
  beforeAll(() => void vi.stubEnv('PATH', dirname(valkey ?? '')))
  afterAll(() => void vi.unstubAllEnvs())

  it.each([
    ['redis-lock', 'SET NX PX', 'reproduced', traceOf(chubby, 'ordered', { bugs: ['no-sequencer-check'] })],
    ['redlock', 'appendfsync always', 'prevented', traceOf(chubbyCell, 'oneMaster', { bugs: ['promise-forgotten'] })],
    ['redis-quorum', 'as in the trace', 'reproduced', traceOf(dynamo, 'linearizable', { constants: { reads: 2 } })],
    ['redis-replication', 'as in the trace', 'reproduced', traceNamed('an acknowledged write that a failover loses')],
    ['redis-transactions', 'WATCH, MULTI, EXEC', 'prevented', traceOf(transactions, 'isolated', { constants: lostUpdate })],
  ] as const)('%s, %s: %s', async (name, level, expected, replayed) => {
    const target = targetNamed(name, { level })
    const scenario = target.plan(replayed)
    const { adapter, close } = await target.open({ level }, scenario, replayed)
    const { verdict } = await replayOn(adapter, scenario)
    await close()
    expect([adapter.name, verdict]).toEqual([expect.stringMatching(/Valkey \d/), expected])
  })
})
