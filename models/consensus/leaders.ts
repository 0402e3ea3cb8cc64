/**
 * Leader change in Multi-Paxos, Viewstamped Replication and ZAB. A new leader builds its log from a majority in one atomic step, and
 * followers then copy it entry by entry.
 */
import { cell, cells, defineModel, everyOf, type Id, ids, type Model, perId } from '../../checker/index.ts'
import { instancesOf, violating } from '../parts/bugs.ts'
import { links } from '../parts/links.ts'

type ReplicaLog = { readonly term: number; readonly value: number }[]

interface Replica {
  /** The last term in which the replica voted. */
  promised: number
  /** The term of the leader whose log the replica has adopted. */
  followed: number
  log: ReplicaLog
}

const follower = (term: number, log: ReplicaLog): Replica => ({ promised: term, followed: term, log })

const bugs = violating('agreement', {
  'holes-as-own-values': {
    about: 'A new leader fills an empty slot with its own value, although an acceptor has voted for another',
    source: 'Lamport, Paxos Made Simple, 2001, section 3',
    constants: { protocol: 'multi-paxos', terms: 2, slots: 1 },
  },
  'longest-log': {
    about: 'A new leader adopts the longest log instead of the log with the latest term',
    source: 'Liskov & Cowling 2012: the latest normal view takes precedence over the length',
    constants: { protocol: 'viewstamped', slots: 1 },
  },
  'recovers-alone': {
    about: 'A replica that has lost its state rejoins without running recovery',
    constants: { protocol: 'viewstamped', terms: 2, slots: 1, losses: 1 },
  },
  'epoch-before-history': {
    about: "A follower persists the new epoch before it has received the leader's history",
    source: 'ZOOKEEPER-4643',
    constants: { protocol: 'zab', slots: 1 },
  },
  'elected-by-last-entry': {
    about: 'The replica with the latest last entry is elected, although another replica has followed a later leader',
    source: 'ZOOKEEPER-335 and ZOOKEEPER-1081: elections have compared the current epoch since 2011',
    constants: { protocol: 'zab', terms: 4, slots: 1 },
  },
})
type Bugs = (name: keyof typeof bugs) => boolean

/** Leaders of numbered terms replicate a log; each new leader recovers the log from a majority. */
export const leaders: Model = defineModel({
  name: 'leaders',
  about: 'Leaders of numbered terms replicate a log; each new leader recovers the log from a majority',
  source: 'Lamport, Paxos Made Simple, 2001, section 3; Liskov & Cowling, Viewstamped Replication Revisited, 2012; Apache ZooKeeper (ZAB)',
  covers: [
    'How a new leader recovers the log from a majority',
    'Followers that lag or follow an old leader',
    'Replicas that lose their state',
  ],
  omits: { 'Deposed leaders that keep running': 'two of the three replicas have voted for a new leader, so the old one has no followers.' },
  constants: {
    protocol: { default: 'zab', oneOf: ['multi-paxos', 'viewstamped', 'zab'] },
    terms: { default: 3, min: 1, max: 4, isBound: true },
    slots: { default: 2, min: 1, max: 2, isBound: true, about: 'log entries' },
    losses: { default: 0, min: 0, max: 1, about: 'diskless replicas that lose their state' },
  },
  bugs,
  valueSemantics: true,
  state: (c) => ({
    replica: cells(3, follower(0, [])),
    leader: cell<Id | null>(null),
    term: cell(0),
    /** The values that a follower has copied from a leader, for each log slot. A follower and its leader form a majority. */
    chosen: cell(Array.from({ length: c.slots }, (): number[] => [])),
    losses: cell(c.losses),
  }),
  actions: (on, c, bug) => ({
    /** Replica i becomes the leader with its own vote and that of j. */
    lead: on.action({
      each: links(3),
      when: (s) => s.term < c.terms,
      then: (s, [i, j]) => {
        s.term += 1
        s.leader = i
        s.replica[i] = follower(s.term, (c.protocol === 'multi-paxos' ? latestVotes : latestLog)(s.replica[i], s.replica[j], bug, s.term))
        s.replica[j].promised = s.term
      },
    }),
    /** ZAB's leader waits until a majority has its history. */
    write: on.action({
      by: (s) => ['replica', s.leader ?? 0],
      when: (s) =>
        s.leader !== null &&
        s.replica[s.leader].log.length < c.slots &&
        (c.protocol !== 'zab' || s.replica.count(({ followed }) => followed === s.term) >= 2),
      then: (s) => {
        const { log } = s.replica[s.leader as Id]
        log.push({ term: s.term, value: 10 * s.term + log.length })
      },
    }),
    copy: on.action({
      each: ids(3),
      when: (s, i) => s.leader !== null && (s.replica[i].followed < s.term || s.replica[i].log.length < s.replica[s.leader].log.length),
      then: (s, i) => {
        const { followed, log } = s.replica[i]
        const leading = s.replica[s.leader as Id].log
        const isLate = followed < s.term && bug('epoch-before-history')
        const copied = followed < s.term ? leading : leading.slice(0, log.length + 1)
        s.replica[i] = follower(s.term, isLate ? log : copied)
        if (!isLate) for (const [at, { value }] of copied.entries()) if (!s.chosen[at]?.includes(value)) s.chosen[at]?.push(value)
      },
    }),
    /** The replica recovers its state from the leader before it participates again. */
    loseMemory: on.action({
      each: ids(3),
      when: (s, i) => s.losses > 0 && i !== s.leader,
      then: (s, i) => {
        s.losses = 0
        s.replica[i] = s.leader === null || bug('recovers-alone') ? follower(0, []) : s.replica[s.leader]
      },
    }),
  }),
  symmetry: () => ({ ids: ids(3), in: { replica: perId(), leader: 'id' } }),
  roles: () => ({ replica: 3 }),
  calls: ({ leader }, _, { action, args: [to] }) => {
    const [receiver, sender] = action === 'lead' ? (to as readonly [number, number]) : [to as number, leader ?? 0]
    return action === 'lead' || action === 'copy' ? [{ from: ['replica', sender], to: ['replica', receiver] }] : []
  },
  properties: (on) => ({
    agreement: on.always('at most one value is chosen for each slot', (s) =>
      everyOf(s.chosen, (values) => values.length < 2 || `${values.join(' and ')} are both chosen`),
    ),
    allChosen: on.sometimes('a value is chosen for every slot', (s) => s.chosen.every((values) => values.length > 0)),
  }),
  instances: instancesOf({ distinct: 4_498, generated: 13_885, depth: 12 }, bugs, {
    'holes-as-own-values': { found: 6, distinct: 418, generated: 1_147, depth: 6 },
    'longest-log': { found: 8, distinct: 1_765, generated: 5_878, depth: 8 },
    'recovers-alone': { found: 8, distinct: 950, generated: 3_370, depth: 7 },
    'epoch-before-history': { found: 11, distinct: 1_393, generated: 4_510, depth: 9 },
    'elected-by-last-entry': { found: 11, distinct: 4_309, generated: 16_021, depth: 10 },
  }),
})

/** Multi-Paxos: takes the highest-term vote for each slot and proposes it again in the new term. */
function latestVotes(leader: Replica, other: Replica, bug: Bugs, term: number): ReplicaLog {
  return ids(Math.max(leader.log.length, other.log.length)).map((at) => {
    const [latest] = [leader, other].flatMap(({ log }) => log[at] ?? []).sort((a, b) => b.term - a.term)
    return { term, value: leader.log[at] === undefined && bug('holes-as-own-values') ? 10 * term : (latest?.value ?? 0) }
  })
}

/** Viewstamped Replication and ZAB: returns the log of the replica that followed the later leader, or the longer log on a tie. */
function latestLog(leader: Replica, other: Replica, bug: Bugs): ReplicaLog {
  const latest = ({ followed, log }: Replica): number => (bug('elected-by-last-entry') ? (log.at(-1)?.term ?? 0) : followed)
  const terms = bug('longest-log') ? 0 : latest(other) - latest(leader)
  return (terms || other.log.length - leader.log.length) > 0 ? other.log : leader.log
}
