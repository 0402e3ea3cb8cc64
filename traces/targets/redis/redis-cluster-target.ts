/** The `redis-cluster` target, which replays traces of slot migration. */

import { RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { openInSandbox, rejectKeepOption, requirePrivate, type Target } from '../../replay/target.ts'
import { clusterSettings, RedisCluster } from './redis-cluster.ts'
import { redisClusterPlan } from './redis-cluster-plan.ts'

export const redisClusterTarget: Target = {
  name: 'redis-cluster',
  about: 'slot migration between two nodes of a Redis Cluster (private servers)',
  models: ['redis-cluster'],
  levels: [],
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: redisClusterPlan,
  open: (options) =>
    openInSandbox('redis-cluster', options, async ({ sandbox }) => {
      rejectKeepOption('redis-cluster', options)
      requirePrivate(options, 'redis-cluster moves slots, which needs private servers')
      const program = requireInstalled(redisProgram(), redisRemedy)
      const servers = [
        await RedisServer.start(sandbox(), program, clusterSettings(await sandbox().freePort())),
        await RedisServer.start(sandbox(), program, clusterSettings(await sandbox().freePort())),
      ]
      return { adapter: new RedisCluster(servers), where: `${servers.length} servers` }
    }),
}
