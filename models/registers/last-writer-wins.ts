/**
 * A last-writer-wins register. Every replica accepts writes without coordination and spreads them by anti-entropy. Timestamps are Lamport
 * clocks with ties broken by replica ID, so a write wins over every write that its replica has seen.
 *
 * Messages may be duplicated, reordered or delayed by partitions. Loss is omitted: anti-entropy retransmits, so a lost message is
 * equivalent to a late one.
 *
 * Source: Shapiro, Preguiça, Baquero & Zawirski, A comprehensive study of convergent and commutative replicated data types, INRIA RR-7506,
 * 2011, specification 8 (LWW-register); Lamport, Time, clocks, and the ordering of events, CACM 21(7), 1978.
 */
import { cells, defineModel, ids, type Model, network, set } from '../../checker/index.ts'
import { converged } from '../../properties/in-models/convergence.ts'
import type { Content } from '../parts/clients.ts'
import { others } from '../parts/links.ts'
import { type Gossiper, gossip, isQuiet } from './anti-entropy.ts'

interface Version {
  readonly clock: number
  readonly replica: number
  readonly value: Content
}

interface Replica extends Gossiper {
  /** The replica's Lamport clock. */
  clock: number
  version: Version
  /** Number of writes remaining. */
  left: number
}

/** Replicas accept writes independently, and agree on the newest one in the background. */
export const lastWriterWinsRegister: Model = defineModel({
  name: 'last-writer-wins-register',
  about: 'Replicas accept writes independently, and agree on the newest one in the background',
  source: 'Shapiro, Preguiça, Baquero & Zawirski, INRIA RR-7506, 2011, specification 8; Lamport, CACM 21(7), 1978',
  covers: [
    'Replicas that accept writes independently, with logical timestamps and ties broken by replica number',
    'Delayed, duplicated and reordered messages; partitions that heal',
    'Anti-entropy that eventually sends every change (weak fairness)',
  ],
  omits: {
    'lost messages': 'anti-entropy resends its messages, so a lost message is equivalent to a delayed one',
    reads: 'a read only returns the current value of a replica, which the properties check directly',
  },
  constants: {
    replicas: { default: 3, min: 1, max: 4, isBound: true },
    writes: { default: 1, min: 1, max: 3, isBound: true, about: 'writes per replica' },
    partitions: { default: 1, min: 0, max: 2, isBound: true },
    duplicates: { default: 0, min: 0, max: 2, isBound: true, about: 'duplicated messages' },
  },
  bugs: {
    'ties-unbroken': {
      about: 'If two writes have the same timestamp, a replica keeps the one that it already has',
      source: 'Shapiro et al. 2011, specification 8: timestamps must be unique and totally ordered',
      violates: 'convergence',
      constants: { replicas: 2, writes: 1, partitions: 0 },
    },
    'clock-not-advanced': {
      about: 'A replica does not advance its clock to received timestamps, so its next write is older than the one that it replaces',
      source: 'Lamport 1978, rule IR2; Cassandra with client clocks that differ (Kingsbury, Jepsen: Cassandra, 2013)',
      violates: 'durability',
      constants: { replicas: 2, writes: 1, partitions: 0 },
    },
    'last-message-wins': {
      about: 'A replica keeps the write that it received last, regardless of its timestamp',
      source: 'Shapiro et al. 2011, specification 8: merging takes the maximum',
      violates: 'convergence',
      constants: { replicas: 2, writes: 1, partitions: 0 },
    },
  },
  valueSemantics: true,
  state: (c) => ({
    replica: cells<Replica>(c.replicas, { clock: 0, version: { clock: 0, replica: 0, value: null }, left: c.writes, untold: [] }),
    /** Values overwritten by a local write. None of them may win in the end. */
    replaced: set<Content>(),
    net: network<Version>({
      nodes: c.replicas,
      partitions: c.partitions,
      duplicates: c.duplicates,
      heals: true,
      narrate: (version) => `value ${formatVersion(version)}`,
    }),
  }),
  display: (s) => ({ node: s.replica.map(({ version, clock }) => ({ value: formatVersion(version), clock })) }),
  actions: (on, c, bug) => {
    return {
      /** Enabled iff the replica has writes left. It acknowledges at once, without coordination. */
      write: on.action({
        each: ids(c.replicas),
        when: (s, i) => s.replica[i].left > 0,
        then: (s, i) => {
          const replica = s.replica[i]
          s.replaced.add(replica.version.value)
          replica.clock += 1
          replica.version = { clock: replica.clock, replica: i, value: i * c.writes + (c.writes - replica.left) + 1 }
          replica.left -= 1
          replica.untold = others(i, c.replicas)
        },
        narrate: (before, after, i) => `node ${i} writes ${describeChange(before.replica[i], after.replica[i])}`,
      }),
      gossip: on.action({
        ...gossip(c.replicas, ({ version }: Replica) => version),
        narrate: (before, _, [i, j]) => `node ${i} sends ${formatVersion(before.replica[i].version)} to node ${j}`,
      }),
      /** Enabled iff a message is in flight and not blocked by a partition. */
      receive: on.receive('net', {
        fair: 'weak',
        then: (s, i, version, from) => {
          const replica = s.replica[i]
          if (!bug('clock-not-advanced')) replica.clock = Math.max(replica.clock, version.clock)
          if (!bug('last-message-wins') && !wins(version, replica.version, bug('ties-unbroken'))) return
          if (version.value === replica.version.value) return
          replica.version = version
          replica.untold = others(i, c.replicas).filter((other) => other !== from)
        },
        narrate: (before, after, i, version) => {
          const [was, now] = [before.replica[i], after.replica[i]]
          if (was.version.value === version.value) return `node ${i} already has ${formatVersion(version)}`
          if (now.version.value !== version.value)
            return `node ${i} discards ${formatVersion(version)} and keeps ${formatVersion(now.version)}`
          return `node ${i} stores ${describeChange(was, now)}${version.clock > was.clock ? `; its clock ${now.clock > was.clock ? 'advances to' : 'stays at'} ${now.clock}` : ''}`
        },
      }),
    }
  },
  properties: (on, c) => ({
    durability: on.always('after all messages are sent and delivered, no replica holds an overwritten value', (s) => {
      if (!isQuiet(s)) return true
      const stale = s.replica.find(({ version }) => s.replaced.has(version.value))
      return stale === undefined || `a replica ends up with ${stale.version.value}, which a later write had overwritten`
    }),
    convergence: on.always(
      'after all messages are sent and delivered, all replicas hold the same value',
      (s) => !isQuiet(s) || converged(s.replica.map(({ version }) => version.value)),
    ),
    eventualConsistency: on.stabilizes(
      'all replicas eventually hold the same value forever',
      (s) => converged(s.replica.map(({ version }) => version.value)) === true,
    ),
    ...(c.replicas > 1 && {
      divergence: on.sometimes(
        'two replicas hold different writes',
        (s) => converged(s.replica.map(({ version }) => version.value)) !== true,
      ),
    }),
    ...(c.partitions > 0 &&
      c.replicas > 1 && {
        availability: on.sometimes('all replicas have accepted all their writes while partitioned from each other', (s) =>
          s.replica.every(({ left, version }, i) => left === 0 && version.replica === i && !s.net.connected(0, c.replicas - 1)),
        ),
      }),
  }),
  done: (s) => s.replica.every(({ left, untold }) => left === 0 && untold.length === 0),
  instances: [
    { constants: { replicas: 2, writes: 1, partitions: 0 }, expect: 'holds', distinct: 21, generated: 28, depth: 7 },
    { constants: { replicas: 2, writes: 2, partitions: 0 }, expect: 'holds', distinct: 292, generated: 617, depth: 12 },
    { constants: { replicas: 2, writes: 2 }, expect: 'holds', distinct: 876, generated: 1_964, depth: 14 },
    { constants: { replicas: 2, writes: 2, duplicates: 1 }, expect: 'holds', distinct: 3_729, generated: 9_788, depth: 16 },
    { constants: { partitions: 0 }, expect: 'holds', distinct: 61_662, generated: 261_650, depth: 24 },
    { bugs: ['ties-unbroken'], expect: 'convergence', depth: 7 },
    { bugs: ['clock-not-advanced'], expect: 'durability', depth: 7 },
    { bugs: ['last-message-wins'], expect: 'convergence', depth: 7 },
  ],
})

function wins(incoming: Version, other: Version, areTiesUnbroken: boolean): boolean {
  return incoming.clock > other.clock || (incoming.clock === other.clock && !areTiesUnbroken && incoming.replica > other.replica)
}

function describeChange({ version: was }: Replica, { version: now }: Replica): string {
  return `${formatVersion(now)}${was.value === null ? '' : ` in place of ${formatVersion(was)}`}`
}

function formatVersion({ clock, value }: Version): string {
  return value === null ? 'none' : `${value} (timestamp ${clock})`
}
