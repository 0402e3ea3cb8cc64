/** PostgreSQL with streaming replication. */
import { plural } from '../../core/text/quantities.ts'
import type { Configuration, Product, ProductGuarantee } from './product.ts'
import {
  describeTopology,
  failoverSettings,
  type Hazard,
  listReplicaGuarantees,
  type ReplicaSet,
  readTarget,
  replicaCount,
  resolveTopology,
} from './replicas.ts'
import { rejectSetting, type Settings, switchSynonyms } from './settings.ts'
import { defineIsolationSetting, defineLogRecovery, listIsolationGuarantees, listIsolationLimits, workload } from './sql.ts'

export const postgresql: Product = {
  title: 'PostgreSQL 10 and later',
  source:
    'PostgreSQL documentation: Synchronous Replication, Failover, synchronous_commit, synchronous_standby_names; the announcement of version 10; Kleppmann, Hermitage',
  settings: {
    transaction_isolation: defineIsolationSetting('PostgreSQL'),
    workload,
    synchronous_commit: {
      about: 'what a commit waits for',
      default: 'on',
      oneOf: ['off', 'local', 'remote_write', 'on', 'remote_apply'],
      synonyms: switchSynonyms('on', 'off'),
    },
    synchronous_standby_names: { about: "the standbys that a commit waits for, such as s1 or 'ANY 1 (s1, s2)'", default: '' },
    standbys: { ...replicaCount, about: 'the number of standbys; unless set, those that are named, or else two', aliases: ['replicas'] },
    reads: readTarget,
    ...failoverSettings,
  },
  configure,
}

/** Each server has its own `synchronous_standby_names`, and that of a standby is usually empty. */
const promotedAlone: Hazard = {
  absence: 'a promoted standby also waits for standbys',
  constants: { promotedWaits: false },
  spares: ['durable', 'onePrimary'],
}

/** A write that a standby has confirmed and then lost is one that it never received. The old primary gets no further confirmations by that. */
const powerLoss: Hazard = { absence: 'the standbys keep their power', constants: { mode: 'async' }, spares: ['onePrimary'] }

function configure(settings: Settings): Configuration {
  const commit = settings.get('synchronous_commit')
  const { required, named } = parseStandbyNames(settings.get('synchronous_standby_names'))
  const standbys = countStandbys(settings, required, named)
  const isWaiting = required > 0 && commit !== 'off' && commit !== 'local'
  const isApplied = isWaiting && commit === 'remote_apply'
  // Of the model's modes, only `sync` waits until standbys have applied a write, and it waits for all. If a commit waits for fewer, a read
  // at another standby can be stale, exactly as in `semi-sync`.
  const mode = !isWaiting ? 'async' : isApplied && required === standbys ? 'sync' : 'semi-sync'
  const topology = resolveTopology(settings, standbys)
  const acks = isWaiting ? required : 1
  // A standby that is not named cannot take the place of one that is down.
  const candidates = isWaiting ? countCandidates(standbys, named) : standbys
  const isUnfenced = topology.failover === 'unfenced'
  const hazards = isWaiting ? [...(isUnfenced ? [promotedAlone] : []), ...(commit === 'remote_write' ? [powerLoss] : [])] : []
  return {
    derived: { standbys: `${standbys}` },
    guarantees: [
      ...listIsolationGuarantees('PostgreSQL', settings),
      defineLogRecovery(commit !== 'off'),
      ...listReplicaGuarantees({ ...topology, mode, acks, hazards }),
      defineAvailability({ servers: candidates + 1, mode, acks }),
    ],
    assumptions: [
      'transactions run on the primary',
      ...describeTopology(topology),
      ...(isWaiting ? [`a commit waits for any ${required} of them, and nobody cancels that wait`] : []),
      ...(isWaiting && !isUnfenced ? ['a promoted standby waits likewise'] : []),
    ],
    limits: [
      ...listIsolationLimits(settings),
      ...(isWaiting ? ['toleratesOneDown assumes that no tool changes which standbys, or how many, a commit waits for.'] : []),
      ...(isApplied && mode !== 'sync' && topology.reads !== 'primary'
        ? ['Reads may go to a standby that the commit did not wait for. For reads at synchronous standbys only, name only those.']
        : []),
      ...(isWaiting && commit === 'remote_write'
        ? ['With remote_write, a standby that loses power can lose a write that it confirmed. A counterexample shows it as never received.']
        : []),
      'Not modelled: logical and cascading replication, fsync=off, and how long a standby lags.',
    ],
    warnings: [
      ...(required === 0 && commit.startsWith('remote')
        ? [`synchronous_commit=${commit} waits for no standby while synchronous_standby_names is empty.`]
        : []),
    ],
  }
}

/** Returns the guarantee of availability. The model stops a server only by fencing it, which leaves as few standbys as the failure of one. */
function defineAvailability(design: Pick<ReplicaSet, 'servers' | 'mode' | 'acks'>): ProductGuarantee {
  const constants = { ...design, failover: 'fenced', failoverQuorum: design.servers - 1, clients: 'w', check: 'available' }
  return {
    name: 'toleratesOneDown',
    sentence: 'commits succeed with any 1 server down',
    model: 'replication',
    property: 'available',
    situations: [{ constants }],
  }
}

/** Returns how many standbys a commit waits for, and how many are named. `named` is 0 if the list is empty or has the wildcard. */
function parseStandbyNames(text: string): { readonly required: number; readonly named: number } {
  if (text.trim() === '') return { required: 0, named: 0 }
  const [, count = '1', list = text] = /^\s*(?:(?:any|first)\s+)?(\d+)\s*\((.*)\)\s*$/i.exec(text) ?? []
  const names = list.split(',').map((name) => name.trim())
  if (Number(count) === 0 || !names.every((name) => /^(\*|[\w$-]+|"[^"]+")$/.test(name) && !/^(any|first)$/i.test(name)))
    throw rejectSetting('synchronous_standby_names', `cannot parse "${text}"; write s1, 'FIRST 1 (s1, s2)' or 'ANY 2 (s1, s2, s3)'`)
  return { required: Number(count), named: names.includes('*') ? 0 : new Set(names).size }
}

/** Returns the number of standbys whose confirmation can end the wait of a commit. */
function countCandidates(standbys: number, named: number): number {
  return named === 0 ? standbys : Math.min(standbys, named)
}

function countStandbys(settings: Settings, required: number, named: number): number {
  const standbys = settings.isSet('standbys') || named === 0 ? Number(settings.get('standbys')) : named
  const candidates = countCandidates(standbys, named)
  if (!replicaCount.oneOf?.includes(`${standbys}`))
    throw rejectSetting('synchronous_standby_names', `${standbys} standbys are not modelled; name at most 3`)
  if (required > candidates)
    throw rejectSetting(
      'synchronous_standby_names',
      `a commit would wait forever for ${required} of ${plural(candidates, 'standby')}; wait for fewer, or add standbys`,
    )
  return standbys
}
