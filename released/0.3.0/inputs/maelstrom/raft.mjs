/**
 * A linearizable map built on Raft (Ongaro & Ousterhout, 2014), in memory and without snapshots. Every request, including a read, is
 * appended to the log and answered once it is committed.
 */
import { Node } from './node.mjs'

const heartbeat = 50
const patience = 150

/**
 * Runs a Raft node.
 * @param take merges the leader's entries into a follower's log, whose first `length` entries match the leader's
 */
export function runRaft(take) {
  const node = new Node()
  const log = []
  const map = new Map()
  const answers = new Map()
  let [role, term, vote, committed, applied] = ['follower', 0, null, 0, 0]
  let votes = new Set()
  let [next, match] = [{}, {}]
  let election

  const termAt = (length) => log[length - 1]?.term ?? 0
  const isMajority = (count) => count > (node.others.length + 1) / 2

  function wait() {
    clearTimeout(election)
    election = setTimeout(stand, patience * (1 + Math.random()))
  }

  function stand() {
    wait()
    if (role === 'leader') return
    ;[role, vote, votes] = ['candidate', node.id, new Set([node.id])]
    term++
    for (const other of node.others) node.send(other, { type: 'stand', term, length: log.length, last: termAt(log.length) })
  }

  /** Adopts a higher term and steps down to follower. */
  function hear(theirs) {
    if (theirs > term) [role, term, vote] = ['follower', theirs, null]
  }

  function append(other) {
    const length = next[other]
    node.send(other, { type: 'append', term, length, last: termAt(length), entries: log.slice(length), committed })
  }

  function commit(length) {
    committed = Math.max(committed, length)
    for (; applied < committed; applied++) {
      const entry = log[applied]
      const answer = apply(entry.request)
      answers.get(entry)?.(answer)
    }
  }

  function apply({ type, key, value, from, to }) {
    if (type !== 'write' && !map.has(key)) return { type: 'error', code: 20, text: 'no such key' }
    if (type === 'read') return { type: 'read_ok', value: map.get(key) }
    if (type === 'cas' && map.get(key) !== from) return { type: 'error', code: 22, text: 'value does not match' }
    map.set(key, type === 'cas' ? to : value)
    return { type: `${type}_ok` }
  }

  for (const type of ['read', 'write', 'cas'])
    node.on(type, (request) => {
      if (role !== 'leader') return { type: 'error', code: 11, text: 'not a leader' }
      const entry = { term, request }
      log.push(entry)
      node.others.forEach(append)
      return new Promise((resolve) => answers.set(entry, resolve))
    })

  node.on('stand', (theirs, candidate) => {
    hear(theirs.term)
    const last = termAt(log.length)
    const isBehind = theirs.last < last || (theirs.last === last && theirs.length < log.length)
    if (theirs.term < term || isBehind || (vote ?? candidate) !== candidate) return
    vote = candidate
    wait()
    node.send(candidate, { type: 'vote', term })
  })

  node.on('vote', (theirs, voter) => {
    hear(theirs.term)
    if (role !== 'candidate' || theirs.term < term || !isMajority(votes.add(voter).size)) return
    role = 'leader'
    next = Object.fromEntries(node.others.map((other) => [other, log.length]))
    match = Object.fromEntries(node.others.map((other) => [other, 0]))
    node.others.forEach(append)
  })

  node.on('append', ({ term: theirs, length, last, entries, committed }, leader) => {
    hear(theirs)
    if (theirs < term) return
    role = 'follower'
    wait()
    const isEqual = length <= log.length && termAt(length) === last
    if (isEqual) {
      take(log, length, entries)
      commit(Math.min(committed, length + entries.length))
    }
    node.send(leader, { type: 'appended', term, isEqual, length: isEqual ? length + entries.length : length })
  })

  node.on('appended', ({ term: theirs, isEqual, length }, follower) => {
    hear(theirs)
    if (role !== 'leader' || theirs < term) return
    if (isEqual) next[follower] = match[follower] = Math.max(match[follower], length)
    else next[follower] = Math.min(next[follower], length - 1)
    const reached = [log.length, ...Object.values(match)].sort((a, b) => b - a)[Math.floor((node.others.length + 1) / 2)]
    if (termAt(reached) === term) commit(reached)
  })

  setInterval(() => role === 'leader' && node.others.forEach(append), heartbeat)
  wait()
  node.run()
}
