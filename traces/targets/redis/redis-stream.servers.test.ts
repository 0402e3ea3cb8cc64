/** Replays traces with slow workers, crashes and resent messages on a Redis stream. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { consumerOffsets, sqs } from '../../../models/index.ts'
import { RedisConnection, RedisServer, redisProgram } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { fuzz } from '../../fuzz/fuzz.ts'
import { traceOf } from '../../replay/registers/testing/cluster-traces.ts'
import { replayOn } from '../../replay/replayer.ts'
import { streamLevels } from './redis-stream.ts'
import { redisStreamTarget } from './redis-stream-target.ts'

const missing = redisStreamTarget.missing()
const [plain, checked] = streamLevels
const took = (order: string): string => `messages that took effect: ${order}`
const refused = 'error XACK: already acknowledged by another consumer'

describe.skipIf(missing !== null)(`a stream in Redis${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
  let sandbox: ServerSandbox
  let url = ''
  beforeAll(async () => {
    sandbox = new ServerSandbox('redis-stream-test')
    const { port } = await RedisServer.start(sandbox, redisProgram() ?? '')
    url = `redis://127.0.0.1:${port}`
  })
  afterAll(() => sandbox?.close())

  it.each([
    ['work that takes too long', sqs, 'ordered', { constants: { timeouts: 1 } }, plain, 'reproduced', took('1, 2, 1')],
    ['work that takes too long', sqs, 'ordered', { constants: { timeouts: 1 } }, checked, 'prevented', `worker 0: finish: ${refused}`],
    [
      'late, but not redelivered',
      sqs,
      'once',
      { constants: { timeouts: 1 } },
      plain,
      'prevented',
      'worker 0: receive: observed nothing, but the model predicts message 1',
    ],
    ['sent again with another number', sqs, 'once', { constants: { lateResends: true } }, plain, 'reproduced', took('1, 1')],
    ['two workers at once', sqs, 'ordered', { constants: { kind: 'standard' } }, plain, 'reproduced', took('2, 1')],
    ['acknowledged too early', sqs, 'atLeastOnce', { bugs: ['deleted-before-done'] }, plain, 'reproduced', took('none; 1 is lost')],
    ['crash after the work', consumerOffsets, 'once', { constants: { commits: 'after' } }, plain, 'reproduced', took('1, 1')],
    ['crash before the work', consumerOffsets, 'all', { constants: { commits: 'before' } }, plain, 'reproduced', took('none; 1 is lost')],
    ['presumed dead', consumerOffsets, 'once', { bugs: ['zombie-not-fenced'] }, plain, 'reproduced', took('1, 1')],
    ['presumed dead', consumerOffsets, 'once', { bugs: ['zombie-not-fenced'] }, checked, 'prevented', `consumer 0: finish: ${refused}`],
  ] as const)('%s: %s, %s, %j, %s: %s', async (_, model, property, options, level, expected, why) => {
    const replayed = traceOf(model, property, options)
    const scenario = redisStreamTarget.plan(replayed)
    const { adapter, close } = await redisStreamTarget.open({ level, url }, scenario, replayed)
    const { verdict, reason } = await replayOn(adapter, scenario)
    await close()
    expect([verdict, reason]).toEqual([expected, why])
  })

  it('conforms on random walks without timeouts', async () => {
    for (const [model, constants] of [
      [sqs, { messages: 3 }],
      [sqs, { kind: 'standard', workers: 1 }],
      [consumerOffsets, { commits: 'after', crashes: 2 }],
      [consumerOffsets, { commits: 'before', producer: 'plain' }],
    ] as const) {
      const { verdict, runs } = await fuzz(model, redisStreamTarget, { constants, runs: 20, url })
      expect([model.name, constants, verdict, runs.conforming]).toEqual([model.name, constants, 'conforms', 20])
    }
  })

  it('leaves no keys behind', async () => {
    const connection = await RedisConnection.open({ url })
    expect(await connection.commandOrThrow('KEYS', '*')).toEqual([])
    connection.close()
  })
})
