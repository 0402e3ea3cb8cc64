/**
 * Raft with pre-votes. With the bug, a candidate with a short log and a node that asks for pre-votes block each other forever.
 * After https://github.com/rabbitmq/ra/issues/439.
 */
import { defineModel, type Id, ids, type Model, network, type StateDraft, type StateView } from 'counterpoint'
import { mapNodes } from './per-node.ts'
import { isUpToDate } from './raft-log.ts'

type Reply = 'preOk' | 'vote' | 'no'
type Message = { kind: 'pre' | 'ask' | 'append'; term: number; log: number[] } | { kind: Reply; term: number }
type Role = 'follower' | 'pre' | 'candidate' | 'leader' | 'down'
type View = StateView<ReturnType<typeof createState>>
type Draft = StateDraft<ReturnType<typeof createState>>

const createState = (c: { nodes: number; drops: number }) => ({
  node: mapNodes(c.nodes, (i) => ({
    role: (i ? 'follower' : 'leader') as Role,
    term: 1,
    voted: 0,
    votes: [] as Id[],
    log: [] as number[],
  })),
  writes: 0,
  early: 0,
  net: network<Message>({ nodes: c.nodes, order: 'fifo', drops: c.drops }),
})

const isLed = (s: View): boolean => s.node.some((n) => n.role === 'leader' && s.node.every((o) => o.term <= n.term))
const canTimeOut = (s: View, i: Id): boolean => s.node[i].role !== 'leader' && s.node[i].role !== 'down'
const expire = (s: Draft, i: Id): void => campaign(s, i, s.node[i].role === 'candidate' ? 'candidate' : 'pre')
const replicate = (s: Draft, i: Id): void => s.net.broadcast(i, { kind: 'append', term: s.node[i].term, log: s.node[i].log })

function campaign(s: Draft, i: Id, role: 'pre' | 'candidate'): void {
  const n = s.node[i]
  if (role === 'candidate') {
    n.term++
    n.voted = i
  }
  n.role = role
  n.votes = [i]
  s.net.broadcast(i, { kind: role === 'candidate' ? 'ask' : 'pre', term: n.term, log: n.log })
}

/** Shrinks the gaps between terms to at most 2, so that endless elections form a loop. No message may be in flight. */
function renumber(s: Draft): void {
  const terms = [...new Set([0, ...s.node.flatMap((n) => [n.term, ...n.log])])].sort((a, b) => a - b)
  const rename = (term: number): number => terms.reduce((sum, t, k) => (t <= term ? sum + Math.min(2, t - (terms[k - 1] ?? 0)) : sum), 0)
  for (const n of s.node) {
    n.term = rename(n.term)
    n.log = n.log.map(rename)
  }
}

export const raPrevote: Model = defineModel({
  name: 'ra-prevote',
  about: 'Raft with a pre-vote state, in which a candidate that times out stays a candidate',
  constants: {
    nodes: 3,
    writes: { default: 2, isBound: true },
    early: { default: 2, isBound: true },
    drops: { default: 2, isBound: true },
  },
  bugs: { b: 'A candidate ignores pre-votes of its own term' },
  state: createState,
  actions: (on, c, bug) => ({
    earlyTimeout: on.action({
      each: ids(c.nodes),
      when: (s, i) => canTimeOut(s, i) && s.early < c.early,
      then: (s, i) => {
        s.early++
        expire(s, i)
      },
    }),
    timeout: on.action({
      each: ids(c.nodes),
      fair: 'strong',
      when: (s, i) => canTimeOut(s, i) && s.net.size === 0 && !isLed(s),
      then: (s, i) => {
        renumber(s)
        expire(s, i)
      },
    }),
    heartbeat: on.action({
      each: ids(c.nodes),
      fair: 'strong',
      when: (s, i) => s.node[i].role === 'leader' && s.net.size === 0,
      then: replicate,
    }),
    write: on.action({
      each: ids(c.nodes),
      when: (s, i) => s.node[i].role === 'leader' && s.writes < c.writes,
      then: (s, i) => {
        s.writes++
        s.node[i].log.push(s.node[i].term)
        replicate(s, i)
      },
    }),
    crash: on.action({
      each: ids(c.nodes),
      when: (s) => s.node.filter((n) => n.role === 'down').length < (c.nodes - 1) >> 1,
      then: (s, i) => {
        s.node[i] = { role: 'down', term: 0, voted: -1, votes: [], log: [] }
      },
    }),
    receive: on.receive('net', {
      fair: 'weak',
      then: (s, to, m, from) => {
        const n = s.node[to]
        if (n.role === 'down') return
        const reply = (kind: Reply): void => s.net.send(to, from, { kind, term: n.term })
        if (m.term > n.term) {
          n.term = m.term
          n.role = 'follower'
          n.voted = -1
          n.votes = []
        }
        if (m.term < n.term) {
          if ('log' in m) reply('no')
          return
        }
        if (m.kind === 'append') {
          n.role = 'follower'
          n.votes = []
          if (isUpToDate(m.log, n.log)) n.log = [...m.log]
        }
        if (m.kind === 'pre') {
          if (n.role === 'leader' || (n.role === 'candidate' && bug('b'))) return
          reply(isUpToDate(m.log, n.log) ? 'preOk' : 'no')
        }
        if (m.kind === 'ask') {
          if ((n.voted < 0 || n.voted === from) && isUpToDate(m.log, n.log)) {
            n.voted = from
            reply('vote')
          } else reply('no')
        }
        if ((m.kind === 'preOk' && n.role === 'pre') || (m.kind === 'vote' && n.role === 'candidate')) {
          n.votes = [...new Set([...n.votes, from])].sort()
          if (n.votes.length * 2 <= c.nodes) return
          if (n.role === 'pre') campaign(s, to, 'candidate')
          else {
            n.role = 'leader'
            n.votes = []
            replicate(s, to)
          }
        }
      },
    }),
  }),
  properties: (on) => ({ led: on.alwaysEventually('a live node leads the highest term', isLed) }),
})
