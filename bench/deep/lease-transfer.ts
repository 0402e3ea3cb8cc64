/**
 * Raft with leases and exact clocks. With the bug, a leader serves a stale read after its successor has been elected early.
 * After https://github.com/databendlabs/openraft/pull/1749.
 */
import { defineModel, type Id, ids, type Model, network, type StateDraft, type StateView } from 'counterpoint'
import { mapNodes } from './per-node.ts'
import { isUpToDate } from './raft-log.ts'

type Message =
  | { kind: 'ask'; term: number; log: number[] }
  | { kind: 'vote'; term: number }
  | { kind: 'append'; term: number; log: number[]; at: number }
  | { kind: 'ack'; term: number; at: number; length: number }
  | { kind: 'transfer'; term: number; target: Id; log: number[] }
type View = StateView<ReturnType<typeof createState>>
type Draft = StateDraft<ReturnType<typeof createState>>

const N = 3
const leaseTicks = 2
const leaderState = () => ({ match: mapNodes(N, () => 0), acked: mapNodes(N, () => -9), transferTo: -1 })

const createState = () => ({
  node: mapNodes(N, (i) => ({
    role: i ? 'follower' : 'leader',
    term: 1,
    voted: 0,
    log: [1],
    commit: 1,
    leaseUntil: leaseTicks,
    ...leaderState(),
  })),
  now: 0,
  writes: 0,
  beats: 0,
  acknowledged: 1,
  stale: false,
  net: network<Message>({ nodes: N, drops: 1 }),
})

const replicate = (s: Draft, i: Id): void => s.net.broadcast(i, { kind: 'append', term: s.node[i].term, log: s.node[i].log, at: s.now })
const isWritable = (s: View, i: Id): boolean => s.node[i].role === 'leader' && s.node[i].transferTo < 0
const hasLease = (s: View, i: Id): boolean => s.node[i].acked.some((at) => s.now < at + leaseTicks)

function campaign(s: Draft, i: Id): void {
  const n = s.node[i]
  Object.assign(n, leaderState(), { role: 'candidate', term: n.term + 1, voted: i })
  s.net.broadcast(i, { kind: 'ask', term: n.term, log: n.log })
}

export const leaseTransfer: Model = defineModel({
  name: 'lease-transfer',
  about: 'Raft with leader leases, lease reads and leadership transfer',
  constants: {
    terms: { default: 3, isBound: true },
    writes: { default: 2, isBound: true },
    ticks: { default: 5, isBound: true },
    beats: { default: 3, isBound: true },
  },
  bugs: { b: 'A leader that is transferring leadership still serves lease reads' },
  state: createState,
  actions: (on, c, bug) => ({
    tick: on.action({
      when: (s) => s.now < c.ticks,
      then: (s) => {
        s.now++
      },
    }),
    timeout: on.action({
      each: ids(N),
      when: (s, i) => s.node[i].role !== 'leader' && s.now >= s.node[i].leaseUntil && s.node[i].term < c.terms,
      then: campaign,
    }),
    heartbeat: on.action({
      each: ids(N),
      when: (s, i) => isWritable(s, i) && s.beats < c.beats,
      then: (s, i) => {
        s.beats++
        replicate(s, i)
      },
    }),
    write: on.action({
      each: ids(N),
      when: (s, i) => isWritable(s, i) && s.writes < c.writes,
      then: (s, i) => {
        s.writes++
        s.node[i].log.push(s.node[i].term)
        replicate(s, i)
      },
    }),
    transfer: on.action({
      each: ids(N),
      over: (_, i) => ids(N).filter((j) => j !== i),
      when: (s, i) => isWritable(s, i) && s.node[i].term < c.terms,
      then: (s, i, target) => {
        s.node[i].transferTo = target
        s.net.broadcast(i, { kind: 'transfer', term: s.node[i].term, target, log: s.node[i].log })
      },
    }),
    leaseRead: on.action({
      each: ids(N),
      when: (s, i) =>
        (bug('b') ? s.node[i].role === 'leader' : isWritable(s, i)) &&
        hasLease(s, i) &&
        s.node[i].log[s.node[i].commit - 1] === s.node[i].term,
      then: (s, i) => {
        if (s.node[i].commit < s.acknowledged) s.stale = true
      },
    }),
    receive: on.receive('net', {
      then: (s, to, m, from) => {
        const n = s.node[to]
        if (m.term < n.term || (m.kind === 'ask' && (s.now < n.leaseUntil || (isWritable(s, to) && hasLease(s, to))))) return
        if (m.term > n.term) Object.assign(n, leaderState(), { role: 'follower', term: m.term, voted: -1 })
        if (m.kind === 'ask' && (n.voted < 0 || n.voted === from) && isUpToDate(m.log, n.log)) {
          n.voted = from
          s.net.send(to, from, { kind: 'vote', term: n.term })
        }
        if (m.kind === 'vote' && n.role === 'candidate') {
          n.role = 'leader'
          n.log.push(n.term)
          replicate(s, to)
        }
        if (m.kind === 'append') {
          n.role = 'follower'
          n.leaseUntil = s.now + leaseTicks
          if (isUpToDate(m.log, n.log)) n.log = [...m.log]
          s.net.send(to, from, { kind: 'ack', term: n.term, at: m.at, length: m.log.length })
        }
        if (m.kind === 'ack' && n.role === 'leader') {
          n.acked[from] = Math.max(n.acked[from], m.at)
          n.match[from] = Math.max(n.match[from], m.length)
          n.commit = Math.max(n.commit, n.match[from])
          s.acknowledged = Math.max(s.acknowledged, n.commit)
        }
        if (m.kind === 'transfer') {
          n.leaseUntil = 0
          if (m.target === to && isUpToDate(n.log, m.log)) campaign(s, to)
        }
      },
    }),
  }),
  properties: (on) => ({ fresh: on.always('a read sees every committed entry', (s) => !s.stale) }),
})
