/**
 * Raft's replication to a changing membership. Node 0 leads one term throughout, so a log is its length. With the bug, a late
 * acknowledgement stops a wiped follower from catching up. After https://github.com/tikv/raft-rs/issues/571.
 */
import { defineModel, type Id, ids, type Model, network, type StateDraft, type StateView } from 'counterpoint'
import { mapNodes } from './per-node.ts'

type Message =
  | { kind: 'append'; session: number; prev: number; last: number }
  | { kind: 'ack'; session: number; index: number }
  | { kind: 'reject'; session: number; prev: number; hint: number }
type Progress = { session: number; matched: number; next: number }
type View = StateView<ReturnType<typeof createState>>

const followers = ids(3, 1)

const createState = (c: { drops: number }) => ({
  log: mapNodes(4, (i): number => (i === 0 ? 1 : 0)),
  progress: mapNodes(4, (i): Progress | null => (i === 1 || i === 2 ? { session: 0, matched: 0, next: 1 } : null)),
  commit: 0,
  lastChange: 1,
  writes: 0,
  changes: 0,
  net: network<Message>({ nodes: 4, drops: c.drops }),
})

const membersOf = (s: View): Id[] => followers.filter((f) => s.progress[f] !== null)
const countOutstanding = (s: View, f: Id): number =>
  [...s.net.pending(f), ...s.net.pending(0).filter((e) => e.from === f)].filter((e) => e.message.session === s.progress[f]?.session).length

function advanceCommit(s: StateDraft<ReturnType<typeof createState>>): void {
  const held = [s.log[0], ...membersOf(s).map((f) => (s.progress[f] as Progress).matched)].sort((a, b) => b - a)
  s.commit = Math.max(s.commit, held[held.length >> 1] as number)
}

export const raftRejoin: Model = defineModel({
  name: 'raft-rejoin',
  about: 'A Raft leader replicates to followers that are removed, wiped and added again',
  constants: {
    writes: { default: 2, isBound: true },
    changes: { default: 3, isBound: true },
    window: 2,
    drops: { default: 1, isBound: true },
  },
  bugs: { b: 'Responses from before a removal update the progress of the node that is added again' },
  state: createState,
  actions: (on, c, bug) => ({
    write: on.action({
      when: (s) => s.writes < c.writes,
      then: (s) => {
        s.writes++
        s.log[0]++
      },
    }),
    remove: on.action({
      each: followers,
      when: (s, f) => s.changes < c.changes && s.commit >= s.lastChange && s.progress[f] !== null && membersOf(s).length > 1,
      then: (s, f) => {
        s.changes++
        s.lastChange = ++s.log[0]
        s.progress[f] = null
      },
    }),
    add: on.action({
      each: followers,
      when: (s, f) => s.changes < c.changes && s.commit >= s.lastChange && s.progress[f] === null,
      then: (s, f) => {
        s.changes++
        s.lastChange = ++s.log[0]
        s.log[f] = 0
        s.progress[f] = { session: s.lastChange, matched: 0, next: s.log[0] }
      },
    }),
    replicate: on.action({
      each: followers,
      fair: 'weak',
      when: (s, f) => s.progress[f] !== null && countOutstanding(s, f) < c.window,
      then: (s, f) => {
        const p = s.progress[f] as Progress
        s.net.send(0, f, { kind: 'append', session: p.session, prev: p.next - 1, last: Math.min(p.next, s.log[0]) })
      },
    }),
    receive: on.receive('net', {
      fair: 'each',
      then: (s, to, m, from) => {
        if (m.kind === 'append') {
          if (m.prev > s.log[to]) return s.net.send(to, 0, { kind: 'reject', session: m.session, prev: m.prev, hint: s.log[to] })
          s.log[to] = Math.max(s.log[to], m.last)
          return s.net.send(to, 0, { kind: 'ack', session: m.session, index: m.last })
        }
        const p = s.progress[from]
        if (!p || (m.session !== p.session && !bug('b'))) return
        if (m.kind === 'ack') {
          p.matched = Math.max(p.matched, m.index)
          p.next = Math.max(p.next, m.index + 1)
          advanceCommit(s)
        } else if (m.prev > p.matched && m.prev === p.next - 1) p.next = Math.max(p.matched, m.hint) + 1
      },
    }),
  }),
  properties: (on) => ({
    caughtUp: on.stabilizes('every member has the whole log', (s) => membersOf(s).every((f) => s.log[f] === s.log[0])),
  }),
})
