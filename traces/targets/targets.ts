/** The registry of built-in replay targets. */
import { UserError } from '../../checker/index.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { suggest } from '../../core/names.ts'
import { validateOptions } from '../../core/options.ts'
import { type Target, type TargetOptions, targetOptionNames } from '../replay/target.ts'
import { consulTarget } from './consul/consul-target.ts'
import { couchdbTarget } from './couchdb/couchdb-target.ts'
import { etcdTarget } from './etcd/etcd-target.ts'
import { garageTarget } from './garage/garage-target.ts'
import { mariadbTarget, mysqlTarget } from './innodb/innodb-targets.ts'
import { memcachedTarget } from './memcached/memcached-target.ts'
import { postgresRecoveryTarget } from './postgres/postgres-recovery-target.ts'
import { postgresReplicationTarget } from './postgres/postgres-replication-target.ts'
import { postgresTarget } from './postgres/postgres-target.ts'
import { coatyRaftTarget, liferaftTarget } from './raft/raft-targets.ts'
import { redisClusterTarget } from './redis/redis-cluster-target.ts'
import { redisLockTarget } from './redis/redis-lock-target.ts'
import { redisQuorumTarget } from './redis/redis-quorum-target.ts'
import { redisReplicationTarget } from './redis/redis-replication-target.ts'
import { redisStreamTarget } from './redis/redis-stream-target.ts'
import { redisTransactionsTarget } from './redis/redis-transactions-target.ts'
import { redlockTarget } from './redis/redlock-target.ts'
import { yjsTarget } from './yjs/yjs-target.ts'
import { zookeeperTarget } from './zookeeper/zookeeper-target.ts'

/** The built-in systems on which a trace can be replayed. `targetNamed` finds one by name. */
export const targets: readonly Target[] = [
  postgresTarget,
  mariadbTarget,
  mysqlTarget,
  liferaftTarget,
  coatyRaftTarget,
  yjsTarget,
  postgresReplicationTarget,
  postgresRecoveryTarget,
  redisReplicationTarget,
  etcdTarget,
  zookeeperTarget,
  redisLockTarget,
  redlockTarget,
  redisQuorumTarget,
  redisTransactionsTarget,
  redisClusterTarget,
  redisStreamTarget,
  memcachedTarget,
  couchdbTarget,
  consulTarget,
  garageTarget,
]

/**
 * Looks up a built-in target.
 *
 * @throws UserError `bad-option` if the name or level is unknown
 */
export function targetNamed(name: string, options: TargetOptions = {}): Target {
  validateOptions('targetNamed', options, targetOptionNames, badHistoryOption)
  const { level } = options
  const target = targets.find((one) => one.name === name)
  if (target === undefined)
    throw new UserError(
      'bad-option',
      `unknown target "${name}"${suggest(
        name,
        targets.map((one) => one.name),
      )}`,
    )
  if (level !== undefined && !target.levels.includes(level))
    throw new UserError('bad-option', `${name}: unknown level ${JSON.stringify(level)}${suggest(level, target.levels)}`)
  return target
}
