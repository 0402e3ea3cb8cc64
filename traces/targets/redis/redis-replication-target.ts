/** The `redis-replication` target, which replays traces of the `replication` model on a primary and its replicas. */
import { UserError } from '../../../checker/index.ts'
import { redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { ReplicationGroup } from '../../replay/replication/replication-group.ts'
import { asInTheTrace, type ReplicationLevel, settingsOf } from '../../replay/replication/replication-levels.ts'
import { replicationPlan } from '../../replay/replication/replication-plan.ts'
import { openInSandbox, rejectKeepOption, requirePrivate, type Target } from '../../replay/target.ts'
import { RedisReplication } from './redis-replication.ts'

const levels: Readonly<Record<string, ReplicationLevel>> = {
  [asInTheTrace]: {},
  asynchronous: { acks: 0 },
  'WAIT 1': { acks: 1, ignoresTooFew: false },
  'WAIT 1, unchecked': { acks: 1, ignoresTooFew: true },
  'WAIT all': { acks: 'all', ignoresTooFew: false },
  'WAIT 1 after reads, too': { acks: 1, ignoresTooFew: false, readsWait: true },
  'reads at the primary': { readsAtPrimary: true },
  'old primary stopped': { fencesOldPrimary: true },
}

export const redisReplicationTarget: Target = {
  name: 'redis-replication',
  about: 'a Redis primary and its replicas (private servers)',
  models: ['replication'],
  levels: Object.keys(levels),
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: replicationPlan,
  open: (options, _, { trace }) =>
    openInSandbox('redis-replication', options, async ({ sandbox }) => {
      rejectKeepOption('redis-replication', options)
      const { level = asInTheTrace } = options
      requirePrivate(options, 'redis-replication blocks links and promotes replicas, which needs private servers')
      const { mode } = trace.constants
      if (mode !== 'async' && mode !== 'wait' && !('acks' in (levels[level] ?? {})))
        throw new UserError(
          'bad-option',
          `Redis does not support mode ${mode}, because writes are visible immediately; replay a trace with mode async or wait, or add --level`,
        )
      const settings = settingsOf(trace, levels[level] ?? {})
      const system = new RedisReplication(sandbox(), requireInstalled(redisProgram(), redisRemedy), settings)
      return { adapter: new ReplicationGroup(system, settings, level), where: `${settings.servers} servers` }
    }),
}
