// Report: https://github.com/microsoft/CCF/issues/5325
// A follower that rejects an append says where the logs might agree. The leader stored that guess
// as the follower's match index, and later counted it towards a commit.
// Fix: a rejection only moves the index from which the leader sends.
import { cell, cells, defineModel, ids, network } from 'counterpoint'

// A log entry is just its term. Indexes start at 1. With three nodes, one other node makes a majority.
const termAt = (log, index) => log[index - 1] ?? 0
const follower = (term) => ({ term, role: 'follower', hasVoted: false, sent: [0, 0, 0], match: [0, 0, 0] })

export default defineModel({
  name: 'ccf-nack-match',
  about: 'Raft with optimistic sending, and rejections that suggest a matching index',
  constants: { terms: { default: 3, isBound: true }, writes: { default: 3, isBound: true }, appends: { default: 4, isBound: true } },
  bugs: { b: 'The index in a rejection is stored as the match index' },
  reduceByDefault: true,
  state: () => ({
    node: cells(3, follower(0)),
    log: cells(3, []),
    committed: cell([]), // the longest prefix that any leader has committed
    writes: cell(0),
    appends: cell(0),
    net: network({ nodes: 3 }),
  }),
  actions: (on, c, bug) => ({
    campaign: on.action({
      each: ids(3),
      when: (s, i) => s.node[i].role !== 'leader' && s.node[i].term < c.terms,
      then: (s, i) => {
        const term = s.node[i].term + 1
        s.node[i] = { ...follower(term), role: 'candidate', hasVoted: true }
        s.net.broadcast(i, { kind: 'ask', term, lastIndex: s.log[i].length, lastTerm: s.log[i].at(-1) ?? 0 })
      },
    }),
    write: on.action({
      each: ids(3),
      when: (s, i) => s.node[i].role === 'leader' && s.writes < c.writes,
      then: (s, i) => {
        s.writes++
        s.log[i].push(s.node[i].term)
      },
    }),
    // Sends whatever has not been sent yet, which may be nothing, and assumes that it arrives.
    append: on.action({
      each: ids(3),
      over: (_, i) => ids(3).filter((j) => j !== i),
      when: (s, i) => s.node[i].role === 'leader' && s.appends < c.appends,
      then: (s, i, j) => {
        const { term, sent } = s.node[i]
        s.appends++
        s.net.send(i, j, { kind: 'append', term, prev: sent[j], prevTerm: termAt(s.log[i], sent[j]), entries: s.log[i].slice(sent[j]) })
        sent[j] = s.log[i].length
      },
    }),
    receive: on.receive('net', {
      then: (s, to, m, from) => {
        if (m.term < s.node[to].term) return
        if (m.term > s.node[to].term) s.node[to] = follower(m.term)
        const [me, log, term] = [s.node[to], s.log[to], m.term]
        if (m.kind === 'ask') {
          const lastTerm = log.at(-1) ?? 0
          if (me.hasVoted || m.lastTerm < lastTerm || (m.lastTerm === lastTerm && m.lastIndex < log.length)) return
          me.hasVoted = true
          s.net.send(to, from, { kind: 'vote', term })
        } else if (m.kind === 'vote') {
          if (me.role !== 'candidate') return
          me.role = 'leader'
          me.sent = ids(3).map(() => log.length)
        } else if (m.kind === 'append') {
          me.role = 'follower'
          if (termAt(log, m.prev) !== m.prevTerm) {
            let index = Math.min(m.prev, log.length)
            while (termAt(log, index) > m.prevTerm) index--
            return s.net.send(to, from, { kind: 'nack', term, index })
          }
          if (m.entries.some((entry, k) => log[m.prev + k] !== entry)) s.log[to] = [...log.slice(0, m.prev), ...m.entries]
          s.net.send(to, from, { kind: 'ack', term, index: m.prev + m.entries.length })
        } else if (m.kind === 'nack') {
          me.sent[from] = Math.max(Math.min(m.index, me.sent[from]), me.match[from])
          if (bug('b')) me.match[from] = m.index
        } else {
          me.match[from] = Math.max(me.match[from], m.index)
          const index = Math.max(...me.match)
          if (termAt(log, index) === term && index > s.committed.length) s.committed = log.slice(0, index)
        }
      },
    }),
  }),
  properties: (on) => ({
    commitsSurvive: on.always('later leaders have every committed entry', (s) => {
      for (const i of ids(3)) {
        if (s.node[i].role !== 'leader' || s.node[i].term < (s.committed.at(-1) ?? 0)) continue
        if (s.committed.some((entry, k) => s.log[i][k] !== entry)) return `leader ${i} lacks a committed entry`
      }
      return true
    }),
    commits: on.sometimes('an entry is committed', (s) => s.committed.length > 0),
  }),
})
