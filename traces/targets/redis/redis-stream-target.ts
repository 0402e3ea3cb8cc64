/** The `redis-stream` target, which replays traces of the `sqs` and `consumer-offsets` models. */

import { describeKeys, keyPrefixOf, redisFor, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { consumerPlan } from '../../replay/queues/consumer-plan.ts'
import { sqsPlan } from '../../replay/queues/sqs-plan.ts'
import { openInSandbox, rejectKeepOption, type Target } from '../../replay/target.ts'
import { RedisStream, streamLevels } from './redis-stream.ts'

export const redisStreamTarget: Target = {
  name: 'redis-stream',
  about: 'a stream with a consumer group in Redis: a private server, or your own',
  models: ['sqs', 'consumer-offsets'],
  levels: streamLevels,
  acceptsUrl: true,
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: (replayed) => (replayed.trace.model === 'sqs' ? sqsPlan(replayed) : consumerPlan(replayed)),
  open: (options) =>
    openInSandbox('redis-stream', options, async ({ sandbox, name }) => {
      rejectKeepOption('redis-stream', options)
      const { keep = false } = options
      const level = streamLevels.find((one) => one === options.level) ?? streamLevels[0]
      const { address, warnings } = await redisFor(options, sandbox)
      return { adapter: new RedisStream(address, { level, root: keyPrefixOf(name), keep }), where: describeKeys(name, options), warnings }
    }),
}
