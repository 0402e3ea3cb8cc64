/** Tests the Redis targets through the same calls as the command line. */
import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { check, type Model } from '../../../checker/index.ts'
import { chubby, chubbyCell, dynamo, transactions } from '../../../models/index.ts'
import { RedisConnection, RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { type Replay, replay } from '../../document/replay.ts'
import { replayOn } from '../../replay/replayer.ts'
import type { TargetOptions } from '../../replay/target.ts'
import { targetNamed } from '../targets.ts'

const program = redisProgram()

function traceOf(
  model: Model,
  property: string,
  bugs: readonly string[],
  constants: Readonly<Record<string, number | string>> = {},
): Replay {
  const [violation] = check(model, { bugs, properties: [property], constants }).violations
  if (violation === undefined) throw new Error(`${property} is not violated`)
  return replay(model, { ...violation.trace, part: violation.part })
}

const twoHolders = traceOf(chubby, 'ordered', ['no-sequencer-check'])
const twoMasters = traceOf(chubbyCell, 'oneMaster', ['promise-forgotten'])
const newThenOld = traceOf(dynamo, 'linearizable', [], { reads: 2 })
const skews = ['lost-update', 'write-skew', 'phantom-constraint', 'read-skew-by-cursor'].map((workload) =>
  traceOf(transactions, 'isolated', [], { control: 'mvcc-read-committed', workload, check: 'serializable' }),
)
const [lostUpdate] = skews as [Replay]

describe.skipIf(program === null)(`targets of Redis${program === null ? ` (${redisRemedy})` : ''}`, () => {
  const run = async (name: string, replayed: Replay, options: TargetOptions = {}): Promise<{ verdict: string; where: string }> => {
    const target = targetNamed(name, options)
    const scenario = target.plan(replayed)
    const { adapter, where, close } = await target.open(options, scenario, replayed)
    try {
      return { verdict: (await replayOn(adapter, scenario)).verdict, where }
    } finally {
      await close()
    }
  }

  it.each([
    ['redis-lock', 'SET NX PX', 'reproduced', twoHolders],
    ['redis-lock', 'SET NX PX with fencing token', 'prevented', twoHolders],
    ['redis-lock', 'Redlock', 'reproduced', twoHolders],
    ['redlock', 'appendonly no', 'reproduced', twoMasters],
    ['redlock', 'appendfsync always', 'prevented', twoMasters],
    ['redis-quorum', 'as in the trace', 'reproduced', newThenOld],
    ['redis-quorum', 'write-back', 'prevented', newThenOld],
    ...skews.flatMap(
      (anomaly) =>
        [
          ['redis-transactions', 'MULTI, EXEC', 'reproduced', anomaly],
          ['redis-transactions', 'WATCH, MULTI, EXEC', 'prevented', anomaly],
        ] as const,
    ),
  ] as const)('%s at level %s is %s and removes its directory', async (name, level, expected, replayed) => {
    const { verdict, where } = await run(name, replayed, { level })
    expect(verdict).toBe(expected)
    const [, folder = ''] = /in (\S+)$/.exec(where) ?? []
    expect(folder).not.toBe('')
    expect(existsSync(folder)).toBe(false)
  })

  it('redlock rejects --keep', async () => {
    await expect(run('redlock', twoMasters, { keep: true })).rejects.toThrow('remove --keep')
  })

  it('redis-transactions rejects a trace in which a lock wait times out', () => {
    const replayed = traceOf(transactions, 'isolated', ['timeout-aborts-statement-only'])
    expect(() => targetNamed('redis-transactions').plan(replayed)).toThrow('Redis transactions take no locks')
  })

  describe('with --target', () => {
    let sandbox: ServerSandbox
    let url = ''
    beforeAll(async () => {
      sandbox = new ServerSandbox('redis-targets-test')
      const { port } = await RedisServer.start(sandbox, program ?? '')
      url = `redis://127.0.0.1:${port}/0`
    })
    afterAll(() => sandbox?.close())

    it.each([
      ['redis-lock', 'reproduced', twoHolders],
      ['redis-transactions', 'prevented', lostUpdate],
    ] as const)('%s leaves other keys untouched', async (name, verdict, replayed) => {
      const connection = await RedisConnection.open({ url })
      await connection.commandOrThrow('SET', 'lock', 'mine')
      expect(await run(name, replayed, { url })).toMatchObject({ verdict })
      expect(await connection.commandOrThrow('KEYS', '*')).toEqual(['lock'])
      expect(await connection.commandOrThrow('GET', 'lock')).toBe('mine')
      connection.close()
    })

    it.each([
      ['redis-lock', { level: 'Redlock' }, twoHolders, 'Redlock needs five private servers'],
      ['redlock', {}, twoMasters, 'redlock crashes servers'],
      ['redis-quorum', {}, newThenOld, 'redis-quorum crashes servers'],
    ] as const)('%s %j is rejected because it needs private servers', async (name, options, replayed, why) => {
      await expect(run(name, replayed, { ...options, url })).rejects.toThrow(why)
    })
  })
})
