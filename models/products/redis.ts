/** Redis with replicas and Sentinel. */
import { plural } from '../../core/text/quantities.ts'
import { defineCrashSafety, listLockGuarantees } from './guarantees.ts'
import type { Configuration, Omission, Product, ProductGuarantee } from './product.ts'
import { defineTimeout, listReplicaGuarantees, type ReplicaSet, readTarget, replicaCount, replicaFaults, resolveReads } from './replicas.ts'
import { rejectSetting, type Settings, switchSynonyms } from './settings.ts'

const counts = ['0', '1', '2', '3']

export const redis: Product = {
  title: 'Redis 5 and later, with Sentinel',
  source: 'Redis documentation: WAIT, SLAVEOF; the comments of redis.conf',
  settings: {
    WAIT: { about: 'how many replicas a client waits for after each write; 0 if it does not call WAIT', default: '0', oneOf: counts },
    'min-replicas-to-write': {
      about: 'how many replicas a primary must have heard from recently to accept writes',
      default: '0',
      oneOf: counts,
      aliases: ['min-slaves-to-write'],
    },
    appendonly: { about: 'whether writes are logged', default: 'no', oneOf: ['no', 'yes'], synonyms: switchSynonyms('yes', 'no') },
    appendfsync: { about: 'when that log is synced', default: 'everysec', oneOf: ['always', 'everysec', 'no'] },
    replicas: replicaCount,
    reads: readTarget,
  },
  configure,
}

/** A client that reads a key and then writes it. WATCH makes EXEC fail if the key has changed since, which is optimistic validation. */
const noLostUpdate: ProductGuarantee = {
  name: 'noLostUpdate',
  sentence: 'a GET and then a SET lose no other update',
  model: 'transactions',
  property: 'isolated',
  situations: [
    { constants: { control: 'optimistic-validation', workload: 'lost-update', check: 'serializable' }, condition: 'with WATCH and MULTI' },
    { constants: { control: 'mvcc-read-committed', workload: 'lost-update', check: 'serializable' } },
  ],
}

/** A primary that restarts quickly is not replaced, so this needs no failover. */
const lossyRestart: Omission = {
  undermines: 'holds',
  reason: 'the model omits that a primary can restart without its latest writes, and that replicas then drop them too',
}

function configure(settings: Settings): Configuration {
  const replicas = Number(settings.get('replicas'))
  for (const name of ['WAIT', 'min-replicas-to-write'])
    if (Number(settings.get(name)) > replicas) throw rejectSetting(name, `it exceeds replicas=${replicas}; lower it, or add replicas`)
  const acks = Number(settings.get('WAIT'))
  const isLogged = settings.get('appendonly') === 'yes'
  const isSynced = isLogged && settings.get('appendfsync') === 'always'
  // Sentinel cannot stop a primary that it cannot reach, and it promotes the best replica among those that it can.
  const design: ReplicaSet = {
    servers: replicas + 1,
    mode: acks === 0 ? 'async' : 'wait',
    acks: Math.max(acks, 1),
    reads: resolveReads(settings),
    failover: 'unfenced',
    failoverQuorum: 1,
    ...(acks > 0 && { hazards: [defineTimeout('no WAIT times out and no server restarts around a failover')] }),
  }
  return {
    inactive: isLogged ? [] : ['appendfsync'],
    guarantees: [
      // A write stays if its WAIT times out, so only the primary is sure to have it.
      defineCrashSafety(isSynced ? 'synced' : 'flushed', 'async'),
      ...listReplicaGuarantees(design).map((guarantee) => (isSynced ? guarantee : { ...guarantee, omission: lossyRestart })),
      noLostUpdate,
      ...listLockGuarantees('async'),
    ],
    assumptions: [
      `a primary and ${plural(replicas, 'replica')}, which may lag`,
      'Sentinel leaves the old primary running, and may reach only one replica',
      'keys are not evicted, and clocks run at the same rate',
      replicaFaults,
    ],
    limits: [
      ...(acks > 0
        ? ['WAIT does not make Redis durable: a write stays if WAIT times out, and a replica that restarts can lose what it confirmed.']
        : []),
      ...(acks === replicas && design.reads !== 'primary'
        ? [
            'WAIT promises only that replicas have received a write. Redis also applies it first, so reads at replicas can be fresher than the model allows.',
          ]
        : []),
      ...(settings.get('min-replicas-to-write') === '0'
        ? []
        : [
            'min-replicas-to-write changes no answer. It only limits the writes that an isolated primary loses to about min-replicas-max-lag seconds.',
          ]),
      `noLostUpdate is about one server. A lock is a key with a time to live${acks > 0 ? ', taken without WAIT' : ''}.`,
      'Not modelled: availability, WAITAOF, Redlock, and Redis Cluster, whose resharding "counterpoint check redis-cluster" covers.',
    ],
    warnings: settings.isSet('appendfsync') && !isLogged ? ['appendfsync has no effect without appendonly=yes.'] : [],
  }
}
