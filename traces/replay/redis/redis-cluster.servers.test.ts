/** Replays the slot migration counterexamples on a Redis Cluster. */
import { describe, expect, it } from 'vitest'
import { redisCluster } from '../../../models/index.ts'
import { traceOf } from '../registers/testing/cluster-traces.ts'
import { replayOn } from '../replayer.ts'
import { redisClusterTarget } from './redis-cluster-target.ts'

const missing = redisClusterTarget.missing()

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
})
