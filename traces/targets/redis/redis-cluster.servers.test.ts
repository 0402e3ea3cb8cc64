/** Replays the slot migration counterexamples on a Redis Cluster. */
import { describe, expect, it, onTestFinished } from 'vitest'
import { redisCluster } from '../../../models/index.ts'
import { RedisConnection, RedisServer, redisProgram } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { traceOf } from '../../replay/registers/testing/cluster-traces.ts'
import { replayOn } from '../../replay/replayer.ts'
import { clusterSettings, RedisCluster } from './redis-cluster.ts'
import { admin } from './redis-cluster-plan.ts'
import { redisClusterTarget } from './redis-cluster-target.ts'

const missing = redisClusterTarget.missing()

async function readEpoch({ address }: RedisServer): Promise<number> {
  const connection = await RedisConnection.open(address)
  const info = await connection.commandOrThrow('CLUSTER', 'INFO').finally(() => connection.close())
  return Number(/^cluster_my_epoch:(\d+)/m.exec(String(info))?.[1])
}

describe.skipIf(missing !== null)(`a Redis Cluster${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
  it.each([
    ['asking-kept', 'linearizable', 'reproduced', /read null, but client 0 had already overwritten the initial value null with 1/],
    ['asking-not-needed', 'linearizable', 'prevented', /error MOVED: node 0$/],
    ['importing-last', 'served', 'reproduced', /^client 0: redirected repeatedly and never served$/],
    ['given-up-midway', 'linearizable', 'reproduced', /read null, but client 0 had already overwritten the initial value null with 1/],
  ] as const)('%s: %s is %s', async (bug, property, expected, why) => {
    const replayed = traceOf(redisCluster, property, { bugs: [bug] })
    const scenario = redisClusterTarget.plan(replayed)
    const { adapter, close } = await redisClusterTarget.open({}, scenario, replayed)
    const { verdict, reason } = await replayOn(adapter, scenario)
    await close()
    expect([verdict, reason]).toEqual([expected, expect.stringMatching(why)])
  })

  it('completes each migration after a reset in a new epoch, so that delayed gossip cannot undo it', async () => {
    const sandbox = new ServerSandbox('redis-cluster-test')
    onTestFinished(() => sandbox.close())
    const start = async () => RedisServer.start(sandbox, redisProgram() ?? '', clusterSettings(await sandbox.freePort()))
    const [source, destination] = [await start(), await start()]
    const cluster = new RedisCluster([source, destination])
    onTestFinished(() => cluster.teardown())
    await cluster.setup()
    for (let run = 0; run < 5; run++) {
      for (const operation of ['importSlot', 'migrateSlot', 'finish'])
        await cluster.step({ kind: 'operation', actor: admin, operation, argument: null })
      expect(await readEpoch(destination)).toBeGreaterThan(await readEpoch(source))
      await cluster.reset()
    }
  })
})
