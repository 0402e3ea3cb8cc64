/** MySQL with InnoDB, and asynchronous or semisynchronous replication. */
import type { Configuration, Product } from './product.ts'
import {
  defineTimeout,
  describeTopology,
  failoverSettings,
  listReplicaGuarantees,
  readTarget,
  replicaCount,
  resolveTopology,
} from './replicas.ts'
import { rejectSetting, type Settings, switchSynonyms } from './settings.ts'
import { defineIsolationSetting, defineLogRecovery, listIsolationGuarantees, listIsolationLimits, workload } from './sql.ts'

const enabled = 'rpl_semi_sync_source_enabled'
const waitPoint = 'rpl_semi_sync_source_wait_point'
const waitCount = 'rpl_semi_sync_source_wait_for_replica_count'

export const mysql: Product = {
  title: 'MySQL 8.0 with InnoDB',
  source:
    'MySQL 8.0 Reference Manual: Transaction Isolation Levels, Configuring Semisynchronous Replication; mysqld --help; worklog 6355; Kleppmann, Hermitage',
  settings: {
    transaction_isolation: defineIsolationSetting('MySQL'),
    workload,
    innodb_flush_log_at_trx_commit: { about: 'whether a commit syncs the log (1) or not (0, 2)', default: '1', oneOf: ['0', '1', '2'] },
    [enabled]: {
      about: 'whether a commit waits until replicas have received it',
      default: 'OFF',
      oneOf: ['OFF', 'ON'],
      aliases: ['rpl_semi_sync_master_enabled'],
      synonyms: switchSynonyms('ON', 'OFF'),
    },
    [waitPoint]: {
      about: 'whether other clients see a commit only after that wait (AFTER_SYNC), or during it',
      default: 'AFTER_SYNC',
      oneOf: ['AFTER_SYNC', 'AFTER_COMMIT'],
      aliases: ['rpl_semi_sync_master_wait_point'],
    },
    [waitCount]: {
      about: 'how many replicas a commit waits for',
      default: '1',
      oneOf: ['1', '2', '3'],
      aliases: ['rpl_semi_sync_master_wait_for_slave_count'],
    },
    replicas: replicaCount,
    reads: readTarget,
    ...failoverSettings,
  },
  configure,
}

function configure(settings: Settings): Configuration {
  const isSemiSync = settings.get(enabled) === 'ON'
  const replicas = Number(settings.get('replicas'))
  const acks = isSemiSync ? Number(settings.get(waitCount)) : 1
  if (acks > replicas) throw rejectSetting(waitCount, `every wait for ${acks} replicas would time out; lower it, or set replicas=${acks}`)
  const topology = resolveTopology(settings, replicas)
  const mode = !isSemiSync ? 'async' : settings.get(waitPoint) === 'AFTER_SYNC' ? 'semi-sync' : 'wait'
  return {
    inactive: isSemiSync ? [] : [waitPoint, waitCount],
    guarantees: [
      ...listIsolationGuarantees('MySQL', settings),
      defineLogRecovery(settings.get('innodb_flush_log_at_trx_commit') === '1'),
      ...listReplicaGuarantees({
        ...topology,
        mode,
        acks,
        hazards: isSemiSync ? [defineTimeout('no wait times out around a failover')] : [],
      }),
    ],
    assumptions: ['transactions run on the primary, with sync_binlog=1', ...describeTopology(topology)],
    limits: [
      ...listIsolationLimits(settings),
      ...(isSemiSync ? ['After rpl_semi_sync_source_timeout, 10 seconds by default, the primary goes on asynchronously.'] : []),
      'Not modelled: availability, Group Replication, Galera, NDB Cluster, MariaDB, and how long a replica lags.',
    ],
    warnings: [waitPoint, waitCount].flatMap((name) =>
      settings.isSet(name) && !isSemiSync ? [`${name} has no effect without ${enabled}=ON.`] : [],
    ),
  }
}
