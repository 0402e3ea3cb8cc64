// Report: https://github.com/scylladb/scylladb/issues/6299 (also CASSANDRA-12126)
// A serial read answered right after the prepare round if it saw no unfinished write. A write that
// one other replica had accepted could then surface later, between two reads.
// Fix: a read runs an accept round too. Here it proposes the value that it read.
import { cell, cells, defineModel, ids, network } from 'counterpoint'

const nothing = () => ({ ballot: 0, value: 0 })
const idle = () => ({ phase: 'idle', op: 'read', ballot: 0, votes: [], best: nothing(), learned: 0 })

export default defineModel({
  name: 'scylla-lwt-read',
  about: 'Lightweight transactions: each of three replicas coordinates Paxos rounds on one register',
  constants: { operations: { default: 4, isBound: true } },
  bugs: { b: 'A read that finds no unfinished write answers after the prepare round' },
  reduceByDefault: true,
  state: (c) => ({
    replica: cells(3, { promised: 0, accepted: nothing(), learned: 0 }),
    round: cells(3, idle()),
    clock: cell(0), // ballots are timestamps, and a write stores its ballot as the value
    net: network({ nodes: 3 }),
    results: cells(c.operations + 1, null), // what the read with each ballot returned
    quietSince: cells(c.operations + 1, -1), // for a read that began with no write running: the last write's ballot
    lastWrite: cell(0),
  }),
  actions: (on, c, bug) => ({
    start: on.action({
      each: ids(3),
      over: () => ['read', 'write'],
      when: (s, i) => s.round[i].phase === 'idle' && s.clock < c.operations,
      then: (s, i, op) => {
        const ballot = ++s.clock
        if (op === 'write') s.lastWrite = ballot
        else if (s.round.every((round) => round.op === 'read')) s.quietSince[ballot] = s.lastWrite
        s.round[i] = { ...idle(), phase: 'prepare', op, ballot }
        for (const j of ids(3)) s.net.send(i, j, { kind: 'prepare', ballot })
      },
    }),
    // The client is told that its operation failed, and nobody retries it.
    timeOut: on.action({
      each: ids(3),
      when: (s, i) => s.round[i].phase !== 'idle',
      then: (s, i) => {
        s.round[i] = idle()
      },
    }),
    receive: on.receive('net', {
      then: (s, to, m, from) => {
        const [me, round, { ballot }] = [s.replica[to], s.round[to], m]
        if (m.kind === 'prepare') {
          if (ballot <= me.promised) return
          me.promised = ballot
          s.net.send(to, from, { kind: 'promise', ballot, accepted: me.accepted, learned: me.learned })
        } else if (m.kind === 'accept') {
          if (ballot < me.promised) return
          me.promised = ballot
          me.accepted = { ballot, value: m.value }
          s.net.send(to, from, { kind: 'accepted', ballot })
        } else if (m.kind === 'learn') {
          me.learned = Math.max(me.learned, ballot)
          if (ballot > me.accepted.ballot) me.accepted = { ballot, value: m.value }
        } else if (m.kind === 'promise') {
          if (round.phase !== 'prepare' || ballot !== round.ballot) return
          if (m.accepted.ballot > round.best.ballot) round.best = { ...m.accepted }
          round.learned = Math.max(round.learned, m.learned)
          round.votes.push(from)
          if (round.votes.length < 2) return
          if (bug('b') && round.op === 'read' && round.best.ballot <= round.learned) {
            if (s.quietSince[ballot] === s.lastWrite) s.results[ballot] = round.best.value
            s.round[to] = idle()
            return
          }
          const value = round.op === 'write' ? ballot : round.best.value
          s.round[to] = { ...idle(), phase: 'accept', op: round.op, ballot, best: { ballot, value } }
          for (const j of ids(3)) s.net.send(to, j, { kind: 'accept', ballot, value })
        } else if (round.phase === 'accept' && ballot === round.ballot) {
          round.votes.push(from)
          if (round.votes.length < 2) return
          if (s.quietSince[ballot] === s.lastWrite) s.results[ballot] = round.best.value
          for (const j of ids(3)) s.net.send(to, j, { kind: 'learn', ...round.best })
          s.round[to] = idle()
        }
      },
    }),
  }),
  properties: (on) => ({
    // Linearizability would let a timed-out write take effect at any time, so state the report's rule directly.
    stableReads: on.always('two reads with no write during or between them agree', (s) => {
      const reads = ids(s.results.length).filter((ballot) => s.results[ballot] !== null)
      for (const a of reads)
        for (const b of reads)
          if (s.quietSince[a] === s.quietSince[b] && s.results[a] !== s.results[b])
            return `reads return ${s.results[a]} and ${s.results[b]}`
      return true
    }),
    learned: on.sometimes('a value is learned', (s) => s.replica.some(({ learned }) => learned > 0)),
  }),
})
