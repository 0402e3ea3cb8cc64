/**
 * Istanbul BFT, with rounds that discard their messages when they end. With the bug, validators that are locked on different blocks never
 * decide. After https://github.com/Consensys-Incorporated/quorum/issues/305, and fixed as in pull request 366 of celo-blockchain.
 */
import { defineModel, type Id, ids, type Model, type StateView } from 'counterpoint'
import { mapNodes, type PerNode } from './per-node.ts'

/** A rank orders the rounds in which validators have prepared. It replaces the round's number, so that endless rounds form a loop. */
type Message = { kind: 'change' | 'propose' | 'prepare' | 'commit'; from: number; block: number; rank: number }
type Round = { inbox: Message[]; changes: Message[]; accepted: number; prepares: number; commits: number; hasCommitted: boolean }
type State = { proposer: Id; early: number; node: PerNode<{ up: boolean; locked: number; rank: number; decided: number } & Round> }

const N = 4
const quorum = 3
const currentRank = 9
const createRound = (): Round => ({ inbox: [], changes: [], accepted: -1, prepares: 0, commits: 0, hasCommitted: false })
const isDecided = (s: StateView<State>): boolean => s.node.some((n) => n.decided >= 0)

function send(s: State, to: Id, message: Message): void {
  if (!s.node[to].up) return
  s.node[to].inbox.push(message)
  s.node[to].inbox.sort((a, b) => a.kind.localeCompare(b.kind) || a.from - b.from)
}

function broadcast(s: State, kind: Message['kind'], from: Id, block: number): void {
  for (const to of ids(N)) send(s, to, { kind, from, block, rank: 0 })
}

function nextRound(s: State): void {
  s.proposer = ((s.proposer + 1) % N) as Id
  const ranks = [...new Set([0, ...s.node.map((n) => n.rank)])].sort()
  for (const n of s.node) Object.assign(n, createRound(), { rank: ranks.indexOf(n.rank) })
  for (const [from, n] of s.node.entries()) if (n.up) send(s, s.proposer, { kind: 'change', from, block: n.locked, rank: n.rank })
}

export const ibftLocks: Model = defineModel({
  name: 'ibft-locks',
  about: 'Four Istanbul BFT validators decide one block, with early timeouts and one fail-stop',
  constants: { early: { default: 3, isBound: true } },
  bugs: { b: 'A validator that has prepared a block refuses all others, and proposes only its own lock' },
  state: () => {
    const s: State = { proposer: 0, early: 0, node: mapNodes(N, () => ({ up: true, locked: -1, rank: 0, decided: -1, ...createRound() })) }
    broadcast(s, 'propose', 0, 0)
    return s
  },
  actions: (on, c, bug) => ({
    earlyTimeout: on.action({
      when: (s) => s.early < c.early,
      then: (s) => {
        s.early++
        nextRound(s)
      },
    }),
    timeout: on.action({ fair: 'weak', when: (s) => !isDecided(s) && s.node.every((n) => n.inbox.length === 0), then: nextRound }),
    crash: on.action({
      each: ids(N),
      when: (s) => s.node.every((n) => n.up),
      then: (s, i) => {
        Object.assign(s.node[i], createRound(), { up: false, locked: -1, rank: 0 })
      },
    }),
    receive: on.action({
      each: ids(N),
      fair: 'weak',
      over: (s, i) => s.node[i].inbox,
      then: (s, i, m) => {
        const n = s.node[i]
        n.inbox = n.inbox.filter((o) => o.kind !== m.kind || o.from !== m.from)
        if (m.kind === 'change' && n.changes.length < quorum) {
          n.changes = [...n.changes, m].sort((a, b) => b.rank - a.rank || a.from - b.from)
          if (n.changes.length < quorum) return
          const block = bug('b') ? n.locked : (n.changes[0] as Message).block
          broadcast(s, 'propose', i, block < 0 ? i : block)
        }
        if (m.kind === 'propose') {
          if (bug('b') && n.locked >= 0 && n.locked !== m.block) return
          n.accepted = m.block
          broadcast(s, 'prepare', i, m.block)
        }
        if (m.kind === 'prepare') n.prepares++
        if (m.kind === 'commit' && ++n.commits >= quorum && n.decided < 0) n.decided = m.block
        if (n.accepted >= 0 && n.prepares >= quorum && !n.hasCommitted) {
          Object.assign(n, { hasCommitted: true, locked: n.accepted, rank: currentRank })
          broadcast(s, 'commit', i, n.accepted)
        }
      },
    }),
  }),
  properties: (on) => ({
    agreement: on.always('validators decide the same block', (s) => new Set(s.node.map((n) => n.decided).filter((b) => b >= 0)).size <= 1),
    decides: on.eventually('a validator decides', isDecided),
  }),
})
