/** The guarantees of a primary and its replicas, as checks of the model `replication`. */
import type { Variant } from '../../checker/index.ts'
import { plural } from '../../core/text/quantities.ts'
import { type CommonGuarantee, defineGuarantee } from './guarantees.ts'
import type { ProductGuarantee, Situation } from './product.ts'
import type { Setting, Settings } from './settings.ts'

/** A design of replication. The fields other than `hazards` are constants of the model. */
export interface ReplicaSet {
  readonly servers: number
  readonly mode: 'async' | 'wait' | 'semi-sync' | 'sync'
  readonly acks: number
  readonly reads: string
  readonly failover: string
  readonly failoverQuorum: number
  readonly hazards?: readonly Hazard[]
}

/** A way in which the product can fall short of its design around a failover, as a variant of the check. */
export interface Hazard extends Variant {
  /** A clause that rules it out, and that can follow "only if". */
  readonly absence: string
  /** The guarantees on which it has no effect in the product, although the variant may have. */
  readonly spares?: readonly CommonGuarantee[]
}

/** Returns the hazard of a primary that stops waiting for its replicas. */
export function defineTimeout(absence: string): Hazard {
  return { absence, bugs: ['semi-sync-timeout'] }
}

/** The client programs that violate each guarantee in every design that lacks it. A model derives none if a bug is switched on. */
const clientsOf: Readonly<Record<CommonGuarantee, string>> = {
  durable: 'w w',
  onePrimary: 'w w',
  readYourWrites: 'wr',
  monotonicReads: 'w rr',
  linearizable: 'w rr',
}

export function listReplicaGuarantees(design: ReplicaSet): readonly ProductGuarantee[] {
  return (Object.keys(clientsOf) as CommonGuarantee[]).map((name) => defineReplicaGuarantee(name, design))
}

/**
 * Returns a guarantee with its situations: without a failover, with one, and with each hazard too.
 * @param calmReads where clients read if there is no failover
 */
export function defineReplicaGuarantee(name: CommonGuarantee, design: ReplicaSet, calmReads: string = design.reads): ProductGuarantee {
  const { hazards = [], ...given } = design
  const isAboutFailover = name === 'durable' || name === 'onePrimary'
  const constants = { ...given, ...(isAboutFailover && { reads: 'primary' }), clients: clientsOf[name], check: name }
  const calm: Situation = { constants: { ...constants, reads: calmReads, failover: 'none' }, condition: 'without a failover' }
  const relevant = hazards.filter(({ spares = [] }) => !spares.includes(name))
  // Each situation has at most one hazard, so its condition rules out all later ones.
  const failovers = [{}, ...relevant].map(({ constants: changes, bugs }: Variant, i): Situation => {
    const absences = relevant.slice(i).map(({ absence }) => absence)
    return {
      constants: { ...constants, ...changes },
      ...(bugs && { bugs }),
      ...(absences.length > 0 && { condition: `if ${absences.join(', and ')}` }),
    }
  })
  return defineGuarantee(name, 'replication', isAboutFailover ? failovers : [calm, ...failovers])
}

/** The faults of all rows in the table of a primary and its replicas. */
export const replicaFaults = 'one failover at most, and no server restarts, except in crashSafe'

export const replicaCount: Setting = { about: 'the number of replicas; the default is an assumption', default: '2', oneOf: ['1', '2', '3'] }

export const readTarget: Setting = {
  about: 'where clients read: at the primary, at any replica, or at any server',
  default: 'primary',
  oneOf: ['primary', 'replica', 'any'],
  synonyms: { master: 'primary', source: 'primary', standby: 'replica', slave: 'replica', secondary: 'replica' },
}

/** Returns the model's constant `reads` for the setting `reads`. */
export function resolveReads(settings: Settings): string {
  return settings.get('reads') === 'any' ? 'any-replica' : settings.get('reads')
}

/** The settings of a product that leaves failovers to another tool. Their defaults describe a careful one. */
export const failoverSettings: Readonly<Record<string, Setting>> = {
  failover: {
    about: 'whether your failover tool stops the old primary before it promotes a replica',
    default: 'fenced',
    oneOf: ['fenced', 'unfenced'],
  },
  promote: {
    about: 'whether that tool compares all replicas, or may promote any that it reaches',
    default: 'most-advanced',
    oneOf: ['most-advanced', 'any'],
  },
}

/** Returns the servers, reads and failovers that `failoverSettings` and `reads` select. */
export function resolveTopology(settings: Settings, replicas: number): Omit<ReplicaSet, 'mode' | 'acks'> {
  return {
    servers: replicas + 1,
    reads: resolveReads(settings),
    failover: settings.get('failover'),
    failoverQuorum: settings.get('promote') === 'any' ? 1 : replicas,
  }
}

export function describeTopology({ servers, failover, failoverQuorum }: Omit<ReplicaSet, 'mode' | 'acks'>): readonly string[] {
  const fencing = failover === 'fenced' ? 'stops the old primary first' : 'leaves the old primary running'
  const choice = failoverQuorum === servers - 1 ? 'promotes the most advanced of all replicas' : 'may promote any replica'
  return [
    `a primary and ${plural(servers - 1, 'replica')}, which may lag`,
    `your failover tool ${fencing}, and ${choice}`,
    `${replicaFaults}, which has no failover`,
  ]
}
