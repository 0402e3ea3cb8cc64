/**
 * Hinted handoff while a replica moves. With the bug, a hint goes only to a leaving replica, after its data was streamed.
 * After https://github.com/scylladb/scylladb/pull/20488.
 */
import { cell, cells, defineModel, ids, type Model, type NetworkDraft, network, sets } from 'counterpoint'

type Message = { kind: 'store' | 'stored' | 'stream'; version: number }
type Write = { version: number; waiting: number[] }
type Move = { from: number; to: number; phase: 'draining' | 'streaming' }

export const hintDecommission: Model = defineModel({
  name: 'hint-decommission',
  about: 'A store with three replicas and hinted handoff moves a replica to another node',
  constants: {
    nodes: { default: 5, min: 4 },
    writes: { default: 3, isBound: true },
    moves: { default: 2, isBound: true },
    timeouts: { default: 3, isBound: true },
    crashes: { default: 2, isBound: true },
  },
  bugs: { b: 'A hint for a leaving replica is sent to that replica alone' },
  reduceByDefault: true,
  state: (c) => ({
    version: cells(c.nodes, 0),
    isUp: cells<boolean>(c.nodes, true),
    write: cells<Write | null>(c.nodes, null),
    hints: sets<{ target: number; version: number }>(c.nodes),
    replicas: cell([0, 1, 2]),
    move: cell<Move | null>(null),
    writes: cell(0),
    moves: cell(0),
    timeouts: cell(0),
    crashes: cell(0),
    net: network<Message>({ nodes: c.nodes }),
  }),
  actions: (on, c, bug) => {
    const everyReplica = (s: { replicas: number[]; move: Move | null }): number[] => [...s.replicas, ...(s.move ? [s.move.to] : [])].sort()
    const send = (
      s: { write: Record<number, Write | null>; net: NetworkDraft<Message> },
      i: number,
      version: number,
      waiting: number[],
    ) => {
      s.write[i] = { version, waiting }
      for (const to of waiting) s.net.send(i, to, { kind: 'store', version })
    }
    return {
      write: on.action({
        each: ids(c.nodes),
        when: (s, i) => s.isUp[i] && s.write[i] === null && s.writes < c.writes,
        then: (s, i) => send(s, i, ++s.writes, everyReplica(s)),
      }),
      timeout: on.action({
        each: ids(c.nodes),
        when: (s, i) => s.isUp[i] && s.write[i] !== null && s.timeouts < c.timeouts,
        then: (s, i) => {
          s.timeouts++
          const { version, waiting } = s.write[i] as Write
          for (const target of waiting) s.hints[i].add({ target, version })
          s.write[i] = null
        },
      }),
      replayHint: on.action({
        each: ids(c.nodes),
        over: (s, i) => s.hints[i],
        when: (s, i) => s.isUp[i] && s.write[i] === null,
        then: (s, i, hint) => {
          s.hints[i].delete(hint)
          const isDirect = s.replicas.includes(hint.target) && (bug('b') || s.move?.from !== hint.target)
          send(s, i, hint.version, isDirect ? [hint.target] : everyReplica(s))
        },
      }),
      decommission: on.action({
        each: ids(c.nodes),
        over: () => ids(c.nodes),
        when: (s, from, to) =>
          s.move === null && s.replicas.includes(from) && !s.replicas.includes(to) && s.moves < c.moves && to === 3 + s.moves,
        then: (s, from, to) => {
          s.moves++
          s.move = { from, to, phase: 'draining' }
        },
      }),
      stream: on.action({
        each: ids(c.nodes),
        when: (s, i) => s.isUp[i] && s.move?.from === i && s.move.phase === 'draining' && s.write.every((w) => w === null),
        then: (s, i) => {
          const move = s.move as Move
          move.phase = 'streaming'
          s.net.send(i, move.to, { kind: 'stream', version: s.version[i] })
        },
      }),
      crash: on.action({
        each: ids(c.nodes),
        when: (s, i) => s.isUp[i] && s.crashes < c.crashes,
        then: (s, i) => {
          s.crashes++
          s.isUp[i] = false
        },
      }),
      restart: on.action({
        each: ids(c.nodes),
        when: (s, i) => !s.isUp[i],
        then: (s, i) => {
          s.isUp[i] = true
        },
      }),
      receive: on.receive('net', {
        then: (s, to, { kind, version }, from) => {
          if (!s.isUp[to]) return
          if (kind === 'stored') {
            const write = s.write[to]
            if (write?.version !== version) return
            write.waiting = write.waiting.filter((i) => i !== from)
            if (write.waiting.length === 0) s.write[to] = null
            return
          }
          s.version[to] = Math.max(s.version[to], version)
          if (kind === 'store') return s.net.send(to, from, { kind: 'stored', version })
          s.replicas = everyReplica(s).filter((i) => i !== from)
          s.move = null
        },
      }),
    }
  },
  properties: (on) => ({
    delivered: on.always(
      'once all writes and hints are done, every replica has the last write',
      (s) => s.write.some((w) => w !== null) || s.hints.some((h) => h.size > 0) || s.replicas.every((i) => s.version[i] === s.writes),
    ),
    moved: on.sometimes('a replica with data moves', (s) => s.replicas.includes(3) && s.version[3] > 0),
  }),
})
