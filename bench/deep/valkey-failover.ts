/**
 * The failover of a shard in a cluster that gossips. With the bug, a replica that has missed a new epoch is denied its votes forever.
 * After https://github.com/valkey-io/valkey/pull/2178.
 */
import { defineModel, type Id, ids, type Model, network, type StateView } from 'counterpoint'
import { mapNodes } from './per-node.ts'

type Message =
  | { kind: 'ping' | 'update'; shard: Id; owner: Id; epoch: number }
  | { kind: 'ask'; shard: Id; epoch: number }
  | { kind: 'vote' }
type View = StateView<ReturnType<typeof createState>>

/** Nodes `i` and `i + 3` serve shard `i`. */
const N = 6
const shardOf = (node: Id): Id => (node % 3) as Id
const pairs = ids(N).flatMap((a) => ids(N).flatMap((b) => (b === a ? [] : [[a, b] as const])))

const createState = (c: { drops: number }) => ({
  node: mapNodes(N, () => ({ up: true, owner: mapNodes(3, (k) => k), epoch: mapNodes(3, (k) => k + 1), failed: -1, votes: [] as Id[] })),
  bumps: 0,
  net: network<Message>({ nodes: N, order: 'fifo', drops: c.drops }),
})

const isPrimary = (s: View, i: Id): boolean => s.node[i].owner[shardOf(i)] === i
const isInFlight = (s: View, from: Id, to: Id, kind: Message['kind']): boolean =>
  s.net.pending(to).some((e) => e.from === from && e.message.kind === kind)
const isElecting = (s: View, i: Id): boolean => ids(N).some((j) => isInFlight(s, i, j, 'ask') || isInFlight(s, j, i, 'vote'))

export const valkeyFailover: Model = defineModel({
  name: 'valkey-failover',
  about: 'A replica takes over the slots of its failed primary with the votes of the other primaries',
  constants: { bumps: { default: 2, isBound: true }, drops: { default: 2, isBound: true } },
  bugs: { b: 'A primary that denies a vote for a stale epoch does not tell the replica the newer one' },
  state: createState,
  actions: (on, c, bug) => ({
    ping: on.action({
      each: pairs,
      fair: 'weak',
      when: (s, [a, b]) => s.node[a].up && s.node[b].up && isPrimary(s, a) && !isInFlight(s, a, b, 'ping'),
      then: (s, [a, b]) => s.net.send(a, b, { kind: 'ping', shard: shardOf(a), owner: a, epoch: s.node[a].epoch[shardOf(a)] }),
    }),
    bumpEpoch: on.action({
      each: ids(N),
      when: (s, i) => s.node[i].up && isPrimary(s, i) && s.bumps < c.bumps,
      then: (s, i) => {
        s.bumps++
        s.node[i].epoch[shardOf(i)] = Math.max(...s.node[i].epoch) + 1
      },
    }),
    crash: on.action({
      each: ids(N),
      when: (s) => s.node.every((n) => n.up),
      then: (s, i) => {
        s.node[i].up = false
      },
    }),
    detect: on.action({
      each: ids(N),
      fair: 'weak',
      when: (s, i) => s.node[i].up && s.node[i].failed < 0 && s.node.some((n) => !n.up),
      then: (s, i) => {
        s.node[i].failed = s.node.findIndex((n) => !n.up)
      },
    }),
    campaign: on.action({
      each: ids(N),
      fair: 'weak',
      when: (s, i) => s.node[i].up && s.node[i].failed === s.node[i].owner[shardOf(i)] && !isElecting(s, i),
      then: (s, i) => {
        const n = s.node[i]
        n.votes = []
        for (const p of n.owner) if (s.node[p].up) s.net.send(i, p, { kind: 'ask', shard: shardOf(i), epoch: n.epoch[shardOf(i)] })
      },
    }),
    receive: on.receive('net', {
      fair: 'weak',
      then: (s, to, m, from) => {
        const n = s.node[to]
        if (!n.up) return
        if (m.kind === 'ask') {
          if (!isPrimary(s, to) || n.failed !== n.owner[m.shard]) return
          if (m.epoch >= n.epoch[m.shard]) s.net.send(to, from, { kind: 'vote' })
          else if (!bug('b') && !isInFlight(s, to, from, 'update'))
            s.net.send(to, from, { kind: 'update', shard: m.shard, owner: n.owner[m.shard], epoch: n.epoch[m.shard] })
        } else if (m.kind === 'vote') {
          if (isPrimary(s, to) || n.votes.includes(from)) return
          n.votes = [...n.votes, from].sort()
          if (n.votes.length >= 2) {
            n.owner[shardOf(to)] = to
            n.epoch[shardOf(to)] = Math.max(...n.epoch) + 1
            n.votes = []
          }
        } else if (m.epoch > n.epoch[m.shard]) {
          n.epoch[m.shard] = m.epoch
          n.owner[m.shard] = m.owner
        }
      },
    }),
  }),
  properties: (on) => ({
    served: on.alwaysEventually('every shard has a live primary', (s) =>
      ids(3).every((k) => [k, (k + 3) as Id].some((i) => s.node[i].up && isPrimary(s, i))),
    ),
  }),
})
