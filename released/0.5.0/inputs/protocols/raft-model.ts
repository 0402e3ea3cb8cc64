/**
 * Raft keeps one log of commands on several servers, and works while a majority of them can communicate.
 *
 * Time is divided into numbered terms. In each term, a majority may elect a leader, which copies its log to the others. An entry of that
 * term is committed once a majority stores it. Any two majorities share a server, and both guarantees follow from that:
 *
 * - A term has at most one leader, because the shared server votes only once.
 * - A committed entry is never lost, because the shared server does not vote for a candidate whose log is behind its own.
 *
 * Omitted: membership changes, snapshots and reads. `counterpoint list raft` describes the full model.
 * Source: Ongaro & Ousterhout, In Search of an Understandable Consensus Algorithm, 2014, Figures 2 and 3.
 */
import { cells, choose, defineModel, id, ids, network } from 'counterpoint'

type Entry = { term: number; command: string }
type Message =
  | { kind: 'requestVote'; term: number; lastIndex: number; lastTerm: number }
  | { kind: 'vote'; term: number }
  | { kind: 'append'; term: number; prevIndex: number; prevTerm: number; entries: Entry[]; commitIndex: number }
  | { kind: 'appended'; term: number; matchIndex: number }
type Role =
  | { is: 'follower' }
  | { is: 'candidate'; votes: boolean[] }
  // For each server, the last entry that it has confirmed.
  | { is: 'leader'; matchIndex: number[] }
type Server = { term: number; votedFor: number | null; log: Entry[]; commitIndex: number; role: Role }

/** Log indexes start at 1. Returns 0 if there is no such entry. */
function termAt(log: readonly Entry[], index: number): number {
  return log[index - 1]?.term ?? 0
}

function isMajority(answers: readonly boolean[]): boolean {
  return answers.filter(Boolean).length > answers.length / 2
}

function sharePrefix(a: readonly Entry[], b: readonly Entry[], length: number): boolean {
  return a.length >= length && a.slice(0, length).every((entry, k) => entry.command === b[k]?.command)
}

export default defineModel({
  name: 'my-raft',
  about: 'Servers elect a leader, which replicates its log',
  constants: {
    servers: { default: 3, min: 2, max: 5, isBound: true },
    maxTerm: { default: 2, min: 1, isBound: true },
    maxLog: { default: 2, min: 1, isBound: true },
    inFlight: { default: 1, min: 1, isBound: true, about: 'messages in flight at once' },
    // These two omit executions, so that a check with more terms can finish.
    takeTurns: { default: false, about: 'whether servers 0 and 1 are the only candidates, in alternate terms' },
    restarts: { default: true, about: 'whether servers may restart' },
  },
  scope: (c) =>
    `${c.servers} servers${c.takeTurns ? ', of which two take turns as candidates' : ''}, terms up to ${c.maxTerm}, logs up to length ` +
    `${c.maxLog}, any number of ${c.restarts ? 'restarts and ' : ''}lost messages`,
  design: () => 'the term, vote and log are on disk, crashed servers restart, and the membership is fixed',
  // The default bounds miss some mistakes. After a pass, a check also covers the `constants` of each bug, with the bug switched off.
  bugs: {
    'vote-not-persisted': { about: 'A server forgets its vote when it restarts', violates: 'electionSafety' },
    'vote-without-log-check': { about: 'A server votes for a candidate whose log is behind its own', violates: 'leaderCompleteness' },
    'commit-earlier-term': {
      about: 'A leader commits an entry of an earlier term because a majority stores it',
      violates: 'leaderCompleteness',
      constants: { maxTerm: 4, maxLog: 1, takeTurns: true, restarts: false },
    },
    'longest-log-wins': {
      about: 'A server compares only the lengths of logs when it votes',
      violates: 'leaderCompleteness',
      constants: { maxTerm: 3, takeTurns: true, restarts: false },
    },
    'truncate-committed': {
      about: 'A delayed append removes the entries that followed it',
      violates: 'stateMachineSafety',
      constants: { servers: 2, inFlight: 2 },
    },
    'elected-by-half': {
      about: 'Half of the votes elect a leader',
      violates: 'electionSafety',
      constants: { servers: 4, maxTerm: 1, maxLog: 1 },
    },
  },

  // `cells` is an array whose elements the checker stores separately and by value, which makes the search much faster.
  valueSemantics: true,
  state: (c) => ({
    servers: cells<Server>(c.servers, { term: 0, votedFor: null, log: [], commitIndex: 0, role: { is: 'follower' } }),
    // The number of elections won in each term. Only a property reads it, to remember leaders that have stepped down.
    wins: cells(c.maxTerm + 1, 0),
    net: network<Message>({ nodes: c.servers, drops: Infinity, narrate: nameMessage }),
  }),
  boundary: (s, c) => s.net.size <= c.inFlight,
  // `roles`, `display` and `narrate` only affect how a trace is shown. A log appears as the terms of its entries.
  roles: (c) => ({ server: c.servers }),
  display: (s) => ({
    server: s.servers.map(({ role, term, log, commitIndex }) => ({ role: role.is, term, log: log.map((e) => e.term), commitIndex })),
  }),

  actions: (on, c, bug) => ({
    // A slow leader looks like a dead one, so an election may start at any time.
    timeout: on.action({
      each: ids(c.servers),
      when: (s, i) => {
        const { role, term } = s.servers[i]
        return role.is !== 'leader' && term < c.maxTerm && (!c.takeTurns || i === term % 2)
      },
      then: (s, i) => {
        s.servers[i].term += 1
        s.servers[i].votedFor = i
        s.servers[i].role = { is: 'candidate', votes: ids(c.servers).map((j) => j === i) }
      },
      narrate: (_, s, i) => `server ${i} campaigns in term ${s.servers[i].term}`,
    }),
    clientRequest: on.action({
      each: ids(c.servers),
      when: (s, i) => s.servers[i].role.is === 'leader' && s.servers[i].log.length < c.maxLog,
      then: (s, i) => {
        const { term, log } = s.servers[i]
        log.push({ term, command: `set ${term}.${log.length + 1}` })
      },
      narrate: (_, s, i) => `server ${i} appends entry ${s.servers[i].log.length} (term ${s.servers[i].term})`,
    }),
    // Candidates and leaders repeat their requests, so a server may get one twice. An append without entries is a heartbeat.
    send: on.action({
      each: ids(c.servers),
      over: (_, i) => ids(c.servers).filter((j) => j !== i),
      when: (s, i) => s.servers[i].role.is !== 'follower',
      then: (s, i, to) => {
        const { term, log, commitIndex, role } = s.servers[i]
        if (role.is === 'leader') {
          // A real leader guesses where the logs agree (nextIndex), and steps back if it is rejected. Any guess is safe, so try them all.
          const prevIndex = choose(ids(log.length + 1))
          const entries = log.slice(prevIndex, prevIndex + 1)
          s.net.send(i, to, { kind: 'append', term, prevIndex, prevTerm: termAt(log, prevIndex), entries, commitIndex })
        } else s.net.send(i, to, { kind: 'requestVote', term, lastIndex: log.length, lastTerm: termAt(log, log.length) })
      },
      narrate: (s, _, i, to) => `server ${i} ${s.servers[i].role.is === 'leader' ? 'replicates to' : 'requests the vote of'} server ${to}`,
    }),
    receive: on.receive('net', {
      then: (s, i, m, from) => {
        const server = s.servers[i]
        // Terms are a logical clock: an older message is obsolete, and a newer one makes the receiver a follower.
        if (m.term < server.term) return
        if (m.term > server.term) Object.assign(server, { term: m.term, votedFor: null, role: { is: 'follower' } })
        const { term, log, role } = server

        if (m.kind === 'requestVote') {
          const lastTerm = termAt(log, log.length)
          const isBehind = m.lastTerm < lastTerm || (m.lastTerm === lastTerm && m.lastIndex < log.length)
          if (bug('longest-log-wins') ? m.lastIndex < log.length : isBehind && !bug('vote-without-log-check')) return
          if (server.votedFor !== null && server.votedFor !== from) return
          server.votedFor = from
          s.net.send(i, from, { kind: 'vote', term })
        } else if (m.kind === 'vote' && role.is === 'candidate') {
          role.votes[from] = true
          if (!isMajority(bug('elected-by-half') ? [...role.votes, true] : role.votes)) return
          s.wins[id(term)] += 1
          server.role = { is: 'leader', matchIndex: role.votes.map(() => 0) }
        } else if (m.kind === 'append') {
          server.role = { is: 'follower' }
          // If the logs agree on the preceding entry, then by induction they agree on all earlier ones.
          if (termAt(log, m.prevIndex) !== m.prevTerm) return
          // Truncate only at a conflict. A delayed request must not remove the entries that followed it.
          const hasEntries = m.entries.every((entry, k) => entry.term === termAt(log, m.prevIndex + k + 1))
          if (!hasEntries || bug('truncate-committed')) server.log = [...log.slice(0, m.prevIndex), ...m.entries]
          const matchIndex = m.prevIndex + m.entries.length
          server.commitIndex = Math.max(server.commitIndex, Math.min(m.commitIndex, matchIndex))
          s.net.send(i, from, { kind: 'appended', term, matchIndex })
        } else if (m.kind === 'appended' && role.is === 'leader') {
          role.matchIndex[from] = Math.max(role.matchIndex[from] ?? 0, m.matchIndex)
          // An entry of an earlier term can be overwritten even on a majority (Figure 8). It commits with the next entry of this term.
          if (termAt(log, m.matchIndex) !== term && !bug('commit-earlier-term')) return
          const isStored = role.matchIndex.map((index, j) => j === i || index >= m.matchIndex)
          if (isMajority(isStored)) server.commitIndex = Math.max(server.commitIndex, m.matchIndex)
        }
      },
      narrate: (before, s, i, m) => {
        const isRefused = (m.kind === 'requestVote' || m.kind === 'append') && s.net.size < before.net.size
        const verb = isRefused ? 'refuses' : m.term < s.servers[i].term ? 'belatedly gets' : 'gets'
        return narrateChanges(`server ${i} ${verb} ${nameMessage(m)}`, before.servers[i], s.servers[i])
      },
    }),
    // The term, vote and log are on disk. Raft need not persist commitIndex, but the properties use it to remember what was applied.
    restart: on.action({
      each: ids(c.servers),
      when: () => c.restarts,
      then: (s, i) => {
        s.servers[i].role = { is: 'follower' }
        if (bug('vote-not-persisted')) s.servers[i].votedFor = null
      },
      narrate: (before, s, i) => narrateChanges(`server ${i} restarts`, before.servers[i], s.servers[i]),
    }),
  }),

  properties: (on, c) => ({
    electionSafety: on.always('a term has at most one leader', (s) => {
      const term = s.wins.findIndex((count) => count > 1)
      return term < 0 || `two leaders were elected in term ${term}`
    }),
    logMatching: on.always('logs with the same term at an index are equal up to that index', (s) =>
      s.servers.every((a) => s.servers.every((b) => a.log.every((e, k) => e.term !== b.log[k]?.term || sharePrefix(a.log, b.log, k + 1)))),
    ),
    leaderCompleteness: on.always('a leader has every entry that was committed up to its term', (s) => {
      const leaders = s.servers.filter(({ role }) => role.is === 'leader')
      const leader = leaders.find((a) => s.servers.some((b) => b.term <= a.term && !sharePrefix(a.log, b.log, b.commitIndex)))
      return leader === undefined || `the log of term ${leader.term}'s leader differs from another log at a committed index`
    }),
    stateMachineSafety: on.always('no two servers commit different commands at an index', (s) =>
      s.servers.every((a) => s.servers.every((b) => sharePrefix(a.log, b.log, Math.min(a.commitIndex, b.commitIndex)))),
    ),
    // A cluster that does nothing is safe too. These witnesses show that the search reaches the interesting cases.
    logCommitted: on.sometimes('every server commits a full log', (s) => s.servers.every(({ commitIndex }) => commitIndex === c.maxLog)),
    ...(c.maxTerm > 1 &&
      c.servers > 2 && {
        conflict: on.sometimes('two logs conflict', (s) => [1, 2].every((term) => s.servers.some(({ log }) => termAt(log, 1) === term))),
      }),
  }),
})

function nameMessage(m: Message): string {
  if (m.kind === 'requestVote')
    return `RequestVote for term ${m.term} (${m.lastIndex > 0 ? `last entry ${m.lastIndex}, of term ${m.lastTerm}` : 'empty log'})`
  if (m.kind === 'append') return `${m.entries.length > 0 ? `entry ${m.prevIndex + 1}` : 'a heartbeat'} in term ${m.term}`
  return `${m.kind === 'appended' ? `an ack up to index ${m.matchIndex}` : `a ${m.kind}`} in term ${m.term}`
}

/** Describes a step by comparing the states around it, so that traces stay true when you edit the rules. */
function narrateChanges(event: string, was: Server, { term, votedFor, log, commitIndex, role }: Server): string {
  const [oldLog, newLog] = [was.log, log].map((entries) => entries.map((e) => `[${e.term}]`).join('') || 'empty')
  const hasVoted = votedFor !== null && (votedFor !== was.votedFor || term !== was.term)
  const changes = [
    role.is !== was.role.is && `becomes ${role.is}`,
    hasVoted ? `votes for ${votedFor}${log.length > 0 ? ` (its own log is ${newLog})` : ''}` : term !== was.term && `moves to term ${term}`,
    votedFor === null && was.votedFor !== null && term === was.term && `forgets its vote for ${was.votedFor}`,
    newLog !== oldLog && `its log becomes ${newLog}`,
    commitIndex > was.commitIndex && `commits entry ${commitIndex} (term ${termAt(log, commitIndex)})`,
  ]
  return [event, ...changes.filter(Boolean)].join('; ')
}
