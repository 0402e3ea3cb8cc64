/**
 * Kafka's replication, where a record is the epoch in which it was written. With the bug, a follower serves records that it is about to
 * truncate. After https://github.com/apache/kafka/pull/13245.
 */
import { defineModel, type Id, ids, type Model, network, type StateDraft, type StateView } from 'counterpoint'
import { mapNodes } from './per-node.ts'

type Message =
  | { kind: 'lead'; epoch: number; leader: number }
  | { kind: 'fetch'; epoch: number; offset: number; lastEpoch: number }
  | { kind: 'data'; epoch: number; offset: number; records: number[]; hw: number; diverges?: { epoch: number; end: number } }
type Layout = ReturnType<typeof createState>

const N = 3
const controller = 3
const endOf = (log: readonly number[], epoch: number): number => log.filter((e) => e <= epoch).length

const createState = () => ({
  broker: mapNodes(N, () => ({
    epoch: 1,
    leader: 0,
    log: [] as number[],
    hw: 0,
    fetching: false,
    truncateTo: -1,
    fetched: mapNodes(N, () => 0),
  })),
  epoch: 1,
  leader: 0,
  isr: ids(N),
  records: 0,
  shrinks: 0,
  committed: [] as number[],
  net: network<Message>({ nodes: N + 1, order: 'fifo' }),
})

const isCurrent = (s: StateView<Layout>, i: Id): boolean => s.leader === i && s.broker[i].epoch === s.epoch

function advance(s: StateDraft<Layout>, i: Id): void {
  const b = s.broker[i]
  if (!isCurrent(s, i)) return
  b.hw = Math.max(b.hw, Math.min(...s.isr.map((j) => (j === i ? b.log.length : b.fetched[j]))))
  if (b.hw > s.committed.length) s.committed = b.log.slice(0, b.hw)
}

export const kafkaDivergingFetch: Model = defineModel({
  name: 'kafka-diverging-fetch',
  about: 'Followers fetch from the leader, truncate where their logs diverge, and serve reads below their high watermark',
  constants: { epochs: { default: 3, isBound: true }, records: { default: 3, isBound: true }, shrinks: { default: 2, isBound: true } },
  bugs: { b: 'A follower takes the high watermark of a diverging response before it truncates' },
  state: createState,
  actions: (on, c, bug) => ({
    produce: on.action({
      each: ids(N),
      when: (s, i) => s.broker[i].leader === i && s.records < c.records,
      then: (s, i) => {
        s.records++
        s.broker[i].log.push(s.broker[i].epoch)
        advance(s, i)
      },
    }),
    elect: on.action({
      each: [controller],
      over: (s) => s.isr,
      when: (s, _, i) => s.epoch < c.epochs && i !== s.leader,
      then: (s, _, i) => {
        s.leader = i
        s.net.broadcast(controller, { kind: 'lead', epoch: ++s.epoch, leader: i })
      },
    }),
    shrink: on.action({
      each: ids(N),
      over: (s) => s.isr,
      when: (s, i, j) => isCurrent(s, i) && j !== i && s.isr.length > 2 && s.shrinks < c.shrinks,
      then: (s, i, j) => {
        s.shrinks++
        s.isr = s.isr.filter((k) => k !== j)
        advance(s, i)
      },
    }),
    fetch: on.action({
      each: ids(N),
      when: (s, i) => s.broker[i].leader !== i && !s.broker[i].fetching && s.broker[i].truncateTo < 0,
      then: (s, i) => {
        const b = s.broker[i]
        b.fetching = true
        s.net.send(i, b.leader, { kind: 'fetch', epoch: b.epoch, offset: b.log.length, lastEpoch: b.log.at(-1) ?? 0 })
      },
    }),
    truncate: on.action({
      each: ids(N),
      when: (s, i) => s.broker[i].truncateTo >= 0,
      then: (s, i) => {
        const b = s.broker[i]
        b.log = b.log.slice(0, b.truncateTo)
        b.hw = Math.min(b.hw, b.log.length)
        b.truncateTo = -1
      },
    }),
    receive: on.receive('net', {
      then: (s, to, m, from) => {
        const b = s.broker[to]
        if (m.kind === 'lead') Object.assign(b, { epoch: m.epoch, leader: m.leader, truncateTo: -1, fetched: [0, 0, 0] })
        if (m.kind === 'fetch') {
          const reply = { kind: 'data' as const, epoch: m.epoch, offset: m.offset, records: [] }
          if (m.epoch !== b.epoch) return s.net.send(to, from, { ...reply, epoch: -1, hw: 0 })
          const end = endOf(b.log, m.lastEpoch)
          const epoch = b.log[end - 1] ?? 0
          if (epoch < m.lastEpoch || end < m.offset) return s.net.send(to, from, { ...reply, hw: b.hw, diverges: { epoch, end } })
          b.fetched[from] = m.offset
          if (isCurrent(s, to) && !s.isr.includes(from) && m.offset >= Math.max(b.hw, endOf(b.log, b.epoch - 1)))
            s.isr = [...s.isr, from].sort()
          advance(s, to)
          s.net.send(to, from, { ...reply, records: b.log.slice(m.offset), hw: b.hw })
        }
        if (m.kind === 'data') {
          b.fetching = false
          if (m.epoch !== b.epoch || m.offset !== b.log.length) return
          if (m.diverges) b.truncateTo = Math.min(m.diverges.end, endOf(b.log, m.diverges.epoch))
          if (m.diverges && !bug('b')) return
          b.log.push(...m.records)
          b.hw = Math.min(m.hw, b.log.length)
        }
      },
    }),
  }),
  properties: (on) => ({
    onlyCommitted: on.always('only committed records are readable', (s) =>
      s.broker.every((b) => b.log.slice(0, b.hw).every((e, k) => s.committed[k] === e)),
    ),
  }),
})
