/**
 * The migration of a replicated log through a joint configuration. With the bug, the new member copies a log that lacks committed records.
 * After https://github.com/neondatabase/neon/pull/12778.
 */
import { defineModel, type Id, ids, type Model, network, type StateDraft } from 'counterpoint'
import { mapNodes, type PerNode } from './per-node.ts'

type Message =
  | { kind: 'ask'; gen: number; term: number }
  | { kind: 'vote'; gen: number; log: number[] }
  | { kind: 'append'; gen: number; term: number; log: number[] }
  | { kind: 'ack'; gen: number; length: number }
  | { kind: 'switch'; gen: number }
  | { kind: 'switched'; gen: number; position: number }
type Keeper = { exists: boolean; gen: number; term: number; log: number[] }
type Compute = { gen: number; elected: boolean; log: number[]; votes: PerNode<boolean>; acks: PerNode<number> }
type Draft = StateDraft<ReturnType<typeof createState>>

/** The safekeepers are nodes 0 to 3. The computes follow the controller, one for each term. */
const controller = 4
const oldSet: readonly Id[] = [0, 1, 2]
const newSet: readonly Id[] = [0, 1, 3]
const donorSets: readonly (readonly Id[])[] = [[0, 1], [0, 2], [1, 2], oldSet]
const setsOf = (gen: number): (readonly Id[])[] => (gen === 1 ? [oldSet] : gen === 2 ? [oldSet, newSet] : [newSet])
const membersOf = (gen: number): Id[] => [...new Set(setsOf(gen).flat())]
const isQuorum = (sets: readonly (readonly Id[])[], has: (k: Id) => boolean): boolean => sets.every((set) => set.filter(has).length >= 2)
const positionOf = (log: readonly number[]): number => (log.at(-1) ?? 0) * 100 + log.length

const createState = (c: { computes: number }) => ({
  keeper: mapNodes(4, (k): Keeper => ({ exists: k < 3, gen: 1, term: 0, log: [] })),
  compute: [] as Compute[],
  ctl: { phase: 'idle', gen: 1, sync: 0, seen: mapNodes(4, () => -1), polls: 0 },
  writes: 0,
  committed: [] as number[],
  net: network<Message>({ nodes: 5 + c.computes, order: 'fifo', drops: 1 }),
})

function append(s: Draft, p: number): void {
  const w = s.compute[p] as Compute
  w.log.push(p + 1)
  for (const k of membersOf(w.gen)) s.net.send(5 + p, k, { kind: 'append', gen: w.gen, term: p + 1, log: w.log })
}

function poll(s: Draft, set: readonly Id[]): void {
  for (const k of set) s.net.send(controller, k, { kind: 'switch', gen: 2 })
}

export const safekeeperMigration: Model = defineModel({
  name: 'safekeeper-migration',
  about: 'Computes write WAL to a quorum of safekeepers, while a controller moves the timeline from {0,1,2} to {0,1,3}',
  constants: { computes: { default: 3, isBound: true }, writes: { default: 2, isBound: true }, polls: { default: 2, isBound: true } },
  bugs: { b: 'Safekeepers are ranked by their current term, and not by the term of their last record' },
  state: createState,
  actions: (on, c, bug) => {
    const rank = (k: Keeper): number => (bug('b') ? k.term * 100 + k.log.length : positionOf(k.log))
    return {
      startCompute: on.action({
        when: (s) => s.compute.length < c.computes,
        then: (s) => {
          const term = s.compute.push({
            gen: s.ctl.gen,
            elected: false,
            log: [],
            votes: mapNodes(4, () => false),
            acks: mapNodes(4, () => 0),
          })
          for (const k of membersOf(s.ctl.gen)) s.net.send(4 + term, k, { kind: 'ask', gen: s.ctl.gen, term })
        },
      }),
      write: on.action({
        each: ids(c.computes, 5),
        when: (s, p) => s.writes < c.writes && s.compute[p - 5]?.elected === true,
        then: (s, p) => {
          s.writes++
          append(s, p - 5)
        },
      }),
      migrate: on.action({
        each: [controller],
        when: (s) => s.ctl.phase === 'idle',
        then: (s) => {
          s.ctl.phase = 'joint'
          s.ctl.gen = 2
          poll(s, oldSet)
        },
      }),
      pull: on.action({
        each: ids(1, 3),
        over: () => donorSets,
        when: (s) => s.ctl.phase === 'pull',
        then: (s, k, donors) => {
          const best = donors.map((d) => s.keeper[d]).sort((a, b) => rank(b) - rank(a))[0] as Keeper
          s.keeper[k] = { exists: true, gen: 2, term: best.term, log: [...best.log] }
          s.ctl.phase = 'wait'
        },
      }),
      pollNew: on.action({
        each: [controller],
        when: (s) => s.ctl.phase === 'wait' && s.ctl.polls < c.polls,
        then: (s) => {
          s.ctl.polls++
          poll(s, newSet)
        },
      }),
      receive: on.receive('net', {
        then: (s, to, m, from) => {
          if (m.kind === 'switch' || m.kind === 'ask' || m.kind === 'append') {
            const k = s.keeper[to]
            if (!k.exists || m.gen < k.gen) return
            k.gen = m.gen
            if (m.kind === 'switch') return s.net.send(to, from, { kind: 'switched', gen: 2, position: rank(k) })
            if (m.term < k.term) return
            k.term = m.term
            if (m.kind === 'ask') return s.net.send(to, from, { kind: 'vote', gen: m.gen, log: k.log })
            k.log = [...m.log]
            s.net.send(to, from, { kind: 'ack', gen: m.gen, length: k.log.length })
          } else if (m.kind === 'switched') {
            const t = s.ctl
            t.seen[from] = m.position
            if (t.phase === 'joint' && isQuorum([oldSet], (k) => t.seen[k] >= 0)) {
              t.sync = Math.max(...t.seen)
              t.phase = 'pull'
            }
            if (t.phase === 'wait' && isQuorum([newSet], (k) => t.seen[k] >= t.sync)) {
              t.phase = 'done'
              t.gen = 3
            }
          } else {
            const w = s.compute[to - 5] as Compute
            if (m.kind === 'vote' && !w.elected) {
              w.votes[from] = true
              if (positionOf(m.log) > positionOf(w.log)) w.log = [...m.log]
              if (isQuorum(setsOf(w.gen), (k) => w.votes[k])) {
                w.elected = true
                append(s, to - 5)
              }
            }
            if (m.kind !== 'ack') return
            w.acks[from] = m.length
            if (m.length > s.committed.length && isQuorum(setsOf(w.gen), (k) => w.acks[k] >= m.length))
              s.committed = w.log.slice(0, m.length)
          }
        },
      }),
    }
  },
  properties: (on) => ({
    durable: on.always('a later compute starts with all committed WAL', (s) =>
      s.compute.every((w, p) => !w.elected || p + 1 < (s.committed.at(-1) ?? 0) || s.committed.every((t, k) => w.log[k] === t)),
    ),
  }),
})
