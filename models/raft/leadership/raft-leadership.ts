/**
 * Raft's PreVote, CheckQuorum and leadership transfer, with enough timing assumptions to check liveness.
 *
 * - PreVote (the dissertation, section 9.6): a server checks that it could win before it starts an election. Otherwise an isolated server
 *   increments its term and deposes a healthy leader when it rejoins.
 * - CheckQuorum (section 6.2): a leader that does not reach a majority steps down. Otherwise its remaining followers deny the pre-votes
 *   that its successor needs (Howard & Abraham, Raft does not guarantee liveness in the face of network faults, 2020).
 * - Transfer (section 3.10): the leader stops accepting requests, brings the target up to date and sends it TimeoutNow.
 *
 * `isTimely` models broadcastTime << electionTimeout (the paper, section 5.6): a server times out only if it reaches no leader and no
 * deliverable message is in flight. Votes then do not split, and the liveness properties hold. Without it, timeouts occur at any moment and
 * only safety is checked.
 *
 * Source: Ongaro, Consensus: Bridging Theory and Practice, Stanford 2014, sections 3.10, 4.2.3, 6.2 and 9.6.
 */

import { match, P } from 'ts-pattern'
import {
  cell,
  cells,
  defineModel,
  type FamilyView,
  type Id,
  id,
  ids,
  type Model,
  type NetworkView,
  network,
} from '../../../checker/index.ts'
import { plural } from '../../../core/text/quantities.ts'
import { links, others, pairs } from '../../parts/links.ts'
import { describeScope } from '../../parts/scope.ts'
import { crash, replicate } from '../actions.ts'
import { requestVote, startElection } from '../elections.ts'
import { isUpToDate } from '../log.ts'
import { narrateServer } from '../narration.ts'
import { appendAsLeader, isSettled, lacksEntries } from '../replication.ts'
import { handleCoreMessage, noRaftBugs } from '../rules.ts'
import { figure3 } from '../safety.ts'
import { afterFirstElection, fixedCluster, newServer, observeTerm, restart, type Server } from '../server.ts'
import { isAvailable } from './availability.ts'
import { bugs } from './bugs.ts'
import {
  type Connectivity,
  canHearLeader,
  canReach,
  canReachMajority,
  type FallibleServer,
  hasPermanentFaults,
  isDelayed,
  isLinked,
} from './connectivity.ts'
import { describeDesign } from './design.ts'
import { instances } from './instances.ts'
import type { LeadershipMessage } from './messages.ts'
import {
  displayServer,
  nameMessage,
  narrateHeartbeat,
  narrateReceive,
  narrateStepDown,
  narrateTimeout,
  narrateTimeoutNow,
} from './narration.ts'
import { questions } from './questions.ts'
import { tables } from './tables.ts'

interface View extends Connectivity {
  readonly net: NetworkView<LeadershipMessage>
  readonly handover: FamilyView<{ readonly to: Id } | null>
}

/** A Raft leader is elected, stays leader while it can reach a majority, and transfers leadership to another server. */
export const raftLeadership: Model = defineModel({
  name: 'raft-leadership',
  about: 'A Raft leader is elected, stays leader while it can reach a majority, and transfers leadership to another server',
  source: 'Ongaro, Consensus: Bridging Theory and Practice, Stanford 2014, sections 3.10 and 9.6',
  covers: [
    'elections and replication as in the raft model, with crashes',
    'PreVote, and an isolated server that rejoins',
    'servers that stay down and links that stay broken (partial partitions), with or without PreVote and CheckQuorum',
    'leadership transfer with TimeoutNow, including aborted transfers',
    'liveness of elections, commitment and transfers, if messages arrive before timeouts expire',
  ],
  omits: {
    Heartbeats: 'with isTimely, every server that can reach a leader is assumed to receive its heartbeats.',
    'Which server is isolated': 'always the last one; if a majority were partitioned from the leader, a new leader would be correct.',
    'Permanent faults during an exchange':
      'a server or a link fails for good only while no message is in flight, although a leader may then have replicated an entry to only some followers.',
    'Overlapping replication with permanent faults':
      'a leader then sends only entries, to one follower at a time. For safety, such faults are equivalent to slow messages, which the raft model covers in every order.',
    'One-way and intermittent link failures': 'a broken link loses every message in both directions.',
    'Lost messages': 'a leader retransmits lost messages, so loss is equivalent to delay, which is modelled.',
  },
  constants: {
    servers: { default: 3, min: 1, max: 5 },
    maxTerm: { default: 2, min: 1, isBound: true, about: 'no server starts an election beyond this term' },
    maxLog: { default: 1, min: 0, isBound: true, about: 'maximum log length; a leader with a full log accepts no requests' },
    preVote: { default: true, about: 'whether servers request pre-votes before an election' },
    checkQuorum: { default: false, about: 'whether a leader steps down when it does not reach a majority' },
    isSticky: {
      default: false,
      about: "whether a server that hears a leader ignores requests for votes; etcd's CheckQuorum turns this on too",
    },
    isTimely: { default: true, about: 'whether timeouts are long enough for messages to arrive' },
    cuts: { default: 0, min: 0, isBound: true, about: 'how many times the last server may be isolated' },
    down: { default: 0, min: 0, max: 4, about: 'how many servers may fail and stay down, including the leader' },
    brokenLinks: {
      default: 0,
      min: 0,
      max: 10,
      about: 'how many links between two servers may fail and stay broken (a partial partition)',
    },
    transfers: { default: 0, min: 0, isBound: true, about: 'maximum number of leadership transfers' },
    crashes: { default: 0, min: 0, isBound: true, about: 'how many times servers may crash' },
    inFlight: { default: 4, min: 1, about: 'how many messages may be in flight at once; unless set, it grows with the cluster' },
    isElected: { default: false, about: 'whether server 0 starts as the leader of term 1' },
  },
  questions,
  design: describeDesign,
  scope: (c) =>
    describeScope(
      [
        plural(c.servers, 'server'),
        plural(c.maxTerm, 'term'),
        plural(c.maxLog, 'log entry', 'log entries'),
        ...(c.transfers > 0 ? [plural(c.transfers, 'transfer')] : []),
      ],
      [
        [c.down, 'server down', 'servers down'],
        [c.brokenLinks, 'broken link'],
        [c.cuts, 'isolation'],
        [c.crashes, 'crash', 'crashes'],
      ],
    ),
  bugs,
  instances,
  tables,
  minimums: (c) => ({ inFlight: 2 * (c.servers - 1) }),
  valueSemantics: true,
  state: (c) => ({
    server: cells<FallibleServer>(c.servers, (i) => (c.isElected ? afterFirstElection(i, c.servers) : newServer)),
    net: network<LeadershipMessage>({ nodes: c.servers, narrate: nameMessage }),
    /** The sorted pre-votes that each server has collected, or null if it is not in a pre-vote phase. */
    preVotes: cells<readonly Id[] | null>(c.servers, null),
    /** Each leader's transfer in progress: the target, and whether TimeoutNow has been sent. */
    handover: cells<{ to: Id; isTold: boolean } | null>(c.servers, null),
    /** Whether the last server is cut off from the others. */
    isCut: cell<boolean>(false),
    /** Remaining budgets. */
    cuts: cell(c.cuts),
    transfers: cell(c.transfers),
    crashes: cell(c.crashes),
  }),
  roles: (c) => ({ server: c.servers }),
  display: (s, c) => ({ server: ids(c.servers).map((i) => displayServer(s, i)) }),
  actions: (on, c, bug) => {
    const cluster = fixedCluster(c.servers)
    type Draft = Parameters<Parameters<typeof on.receive<'net'>>[1]['then']>[0]

    const mayFailForGood = hasPermanentFaults(c)
    /** Whether a leader can miss a request for votes, and must then learn the later term from the reply to a heartbeat. */
    const hasHeartbeats = mayFailForGood || c.isSticky
    const replication = replicate(c.servers)
    const restarting = crash(c.servers, (s: Draft, i) => {
      s.preVotes[i] = null
      s.handover[i] = null
    })

    /** Returns whether the server has heard from a leader within an election timeout. Always false without `isTimely`. */
    const hearsLeader = (s: Connectivity, i: Id): boolean => c.isTimely && canHearLeader(s, i)
    /** Section 4.2.3: returns whether a sticky server ignores the message. Only the target of a transfer may disrupt a leader. */
    const isDisruptive = (s: View, i: Id, message: LeadershipMessage, from: Id): boolean =>
      c.isSticky && message.kind === 'requestVote' && hearsLeader(s, i) && !ids(c.servers).some((j) => s.handover[j]?.to === from)
    /** Returns whether a heartbeat from server `i` to server `j` would change the term of either. */
    const isHeartbeatDue = (s: Connectivity, [i, j]: readonly [Id, Id]): boolean =>
      s.server[i].role.is === 'leader' && s.server[i].currentTerm !== s.server[j].currentTerm && canReach(s, i, j)
    /** Returns whether no deliverable message is in flight, and no heartbeat is due. */
    const isQuiet = (s: View): boolean =>
      ids(c.servers).every((to) => s.net.pending(to).every(({ from }) => isDelayed(s, from, to))) &&
      !(hasHeartbeats && links(c.servers).some((link) => isHeartbeatDue(s, link)))

    /** Sends a request, unless a permanent fault loses it. Replies need no such test, because no fault occurs during an exchange. */
    const send = (s: Draft, from: Id, to: Id, request: LeadershipMessage): void => {
      if (!mayFailForGood || isLinked(s, from, to)) s.net.send(from, to, request)
    }
    const broadcast = (s: Draft, from: Id, request: LeadershipMessage): void => {
      for (const to of others(from, c.servers)) send(s, from, to, request)
    }

    /** Applies `step` to server `i`, and clears pre-votes and transfers that a change of term or role invalidates. */
    const stepServer = (s: Draft, i: Id, step: (server: Server) => void): void => {
      const server = s.server[i]
      const term = server.currentTerm
      step(server)
      if (server.currentTerm !== term || server.role.is === 'leader') s.preVotes[i] = null
      if (server.currentTerm !== term || server.role.is !== 'leader') s.handover[i] = null
    }

    const campaign = (s: Draft, i: Id): void =>
      stepServer(s, i, (server) => startElection(server, i, cluster, (request) => broadcast(s, i, request)))

    /** Section 9.6: requests pre-votes without incrementing the term. */
    const startPreVote = (s: Draft, i: Id): void => {
      const { lastLogIndex, lastLogTerm } = requestVote(s.server[i])
      s.preVotes[i] = [i]
      broadcast(s, i, { kind: 'preVote', term: s.server[i].currentTerm + 1, lastLogIndex, lastLogTerm })
      if (cluster.isQuorum([i], [])) campaign(s, i)
    }

    return {
      /**
       * Enabled iff the server is up, is not the leader, is below `maxTerm` and, with `isTimely`, hears no leader on a quiet network.
       * Strong fairness models randomized timeouts (section 5.2): a server is not preempted forever by one whose log is too old to win.
       */
      timeout: on.action({
        each: ids(c.servers),
        fair: 'strong',
        when: (s, i) => {
          const { role, currentTerm, isDown } = s.server[i]
          return !isDown && role.is !== 'leader' && currentTerm < c.maxTerm && (!c.isTimely || (!hearsLeader(s, i) && isQuiet(s)))
        },
        then: (s, i) => (c.preVote ? startPreVote(s, i) : campaign(s, i)),
        narrate: narrateTimeout,
      }),
      /** Leaders 2: enabled iff the server is a leader with no transfer in progress and room in its log. It appends a client's request. */
      clientRequest: on.action({
        each: ids(c.servers),
        when: (s, i) => s.server[i].role.is === 'leader' && s.handover[i] === null && s.server[i].log.length < c.maxLog,
        then: (s, i) => stepServer(s, i, (server) => appendAsLeader(server, i, cluster, noRaftBugs)),
        narrate: (before, after, i) => narrateServer(before, after, i),
      }),
      /**
       * With permanent faults, a leader sends only missing entries, and only on a quiet network, which keeps five servers feasible. The
       * action is then strongly fair, because a server that repeats its pre-vote disables it again and again.
       */
      replicate: on.action({
        ...replication,
        fair: mayFailForGood ? 'strong' : 'weak',
        when: (s, [i, j]) =>
          replication.when(s, [i, j]) && (!mayFailForGood || (lacksEntries(s.server[i], j) && isLinked(s, i, j) && isQuiet(s))),
      }),
      /** Enabled iff a message is in flight to the server and its link is not cut. */
      receive: on.receive('net', {
        fair: 'weak',
        when: (s, i, _, from) => !isDelayed(s, i, from),
        then: (s, i, message, from) => {
          if (isDisruptive(s, i, message, from)) return
          match(message)
            .with({ kind: 'preVote' }, ({ term, lastLogIndex, lastLogTerm }) => {
              if (bug('pre-vote-adopts-term')) stepServer(s, i, (server) => observeTerm(server, term))
              const { currentTerm, log } = s.server[i]
              if (term < currentTerm) s.net.send(i, from, { kind: 'preVoteResult', term: currentTerm, voteGranted: false })
              else if (!hearsLeader(s, i) && isUpToDate(lastLogIndex, lastLogTerm, log)) {
                s.net.send(i, from, { kind: 'preVoteResult', term, voteGranted: true })
              }
            })
            .with({ kind: 'preVoteResult' }, ({ term, voteGranted }) => {
              if (!voteGranted) stepServer(s, i, (server) => observeTerm(server, term))
              const votes = s.preVotes[i]
              if (!voteGranted || votes === null || term !== s.server[i].currentTerm + 1 || votes.includes(from)) return
              s.preVotes[i] = [...votes, from].sort()
              if (cluster.isQuorum([...votes, from], [])) campaign(s, i)
            })
            .with({ kind: 'timeoutNow' }, ({ term }) => {
              if (term !== s.server[i].currentTerm || term >= c.maxTerm) return
              if (c.preVote && bug('transfer-through-pre-vote')) startPreVote(s, i)
              else campaign(s, i)
            })
            .with({ kind: P.union('requestVote', 'requestVoteResult', 'appendEntries', 'appendEntriesResult') }, (core) =>
              stepServer(s, i, (server) => {
                observeTerm(server, core.term)
                // Hearing from the current leader ends the pre-vote phase.
                if (core.kind === 'appendEntries' && core.term === server.currentTerm) s.preVotes[i] = null
                const reply = handleCoreMessage(server, i, core, from, cluster, noRaftBugs)
                if (reply !== null) s.net.send(i, from, reply)
              }),
            )
            .exhaustive()
        },
        narrate: (before, after, i, message, from) =>
          isDisruptive(before, i, message, from)
            ? `server ${i} ignores candidate ${from}: it still has a leader`
            : narrateReceive(before, after, i, message, from),
      }),
      restart: on.action({ ...restarting, when: (s, i) => restarting.when(s, i) && !(c.down > 0 && s.server[i].isDown) }),
      ...(hasHeartbeats && {
        /** Enabled iff a leader reaches a server with another term. Both take the later term. */
        heartbeat: on.action({
          each: links(c.servers),
          fair: 'weak',
          when: isHeartbeatDue,
          then: (s, link) => {
            const term = Math.max(...link.map((i) => s.server[i].currentTerm))
            for (const i of link) stepServer(s, i, (server) => observeTerm(server, term))
          },
          narrate: narrateHeartbeat,
        }),
      }),
      ...(c.checkQuorum && {
        /** Section 6.2: enabled iff the server leads and, with `isTimely`, does not reach a majority. */
        stepDown: on.action({
          each: ids(c.servers),
          fair: 'weak',
          when: (s, i) => s.server[i].role.is === 'leader' && !(c.isTimely && canReachMajority(s, i)),
          then: (s, i) =>
            stepServer(s, i, (server) => {
              server.role = { is: 'follower' }
            }),
          narrate: narrateStepDown,
        }),
      }),

      ...(c.down > 0 && {
        /** Enabled iff no message is in flight and fewer than `down` servers are down. The server never restarts. */
        stop: on.action({
          each: ids(c.servers),
          when: (s, i) => s.net.size === 0 && !s.server[i].isDown && s.server.filter(({ isDown }) => isDown).length < c.down,
          then: (s, i) => {
            stepServer(s, i, restart)
            s.preVotes[i] = null
            s.server[i].isDown = true
          },
          narrate: (_, __, i) => `server ${i} fails and stays down`,
        }),
      }),
      ...(c.brokenLinks > 0 && {
        /** Enabled iff no message is in flight and fewer than `brokenLinks` links are broken. The link is never repaired. */
        breakLink: on.action({
          each: pairs(c.servers),
          when: (s, link) =>
            s.net.size === 0 && isLinked(s, ...link) && s.server.flatMap(({ unreachable = [] }) => unreachable).length < 2 * c.brokenLinks,
          then: (s, [i, j]) => {
            s.server[i].unreachable = [...(s.server[i].unreachable ?? []), j].sort()
            s.server[j].unreachable = [...(s.server[j].unreachable ?? []), i].sort()
          },
          narrate: (_, __, [i, j]) => `server ${i} loses its link to ${j} for good`,
        }),
      }),

      /** Isolates the last server, if cuts remain. Its messages are delayed until it rejoins. */
      cutOff: on.action({
        when: (s) => s.cuts > 0 && !s.isCut,
        then: (s) => {
          s.cuts -= 1
          s.isCut = true
        },
        narrate: () => `server ${c.servers - 1} is cut off from the others`,
      }),
      /** Enabled iff the last server is isolated. Weak fairness ensures that it rejoins. */
      comeBack: on.action({
        fair: 'weak',
        when: (s) => s.isCut,
        then: (s) => {
          s.isCut = false
        },
        narrate: () => `server ${c.servers - 1} is connected again`,
      }),

      /**
       * Section 3.10, step 1: enabled iff the server is a leader below `maxTerm` with no transfer in progress. It stops accepting requests.
       */
      handOver: on.action({
        each: links(c.servers),
        when: (s, [i]) =>
          s.transfers > 0 && s.server[i].role.is === 'leader' && s.server[i].currentTerm < c.maxTerm && s.handover[i] === null,
        then: (s, [i, j]) => {
          s.transfers -= 1
          s.handover[i] = { to: j, isTold: false }
        },
        narrate: (_, __, [i, j]) => `server ${i} starts to transfer its leadership to ${j}`,
      }),
      /** Steps 2 and 3: enabled iff the target has the whole log. The leader sends it TimeoutNow. */
      timeoutNow: on.action({
        each: ids(c.servers),
        fair: 'weak',
        when: (s, i) => {
          const { role, log } = s.server[i]
          const handover = s.handover[i]
          if (role.is !== 'leader' || handover === null || handover.isTold) return false
          return role.matchIndex[handover.to] === log.length || bug('transfer-without-catch-up')
        },
        then: (s, i) => {
          const handover = s.handover[i]
          if (handover === null) return
          s.handover[i] = { ...handover, isTold: true }
          send(s, i, handover.to, { kind: 'timeoutNow', term: s.server[i].currentTerm })
        },
        narrate: narrateTimeoutNow,
      }),
      /** "If leadership transfer does not complete after about an election timeout": the leader aborts it after TimeoutNow was sent. */
      giveUp: on.action({
        each: ids(c.servers),
        fair: 'weak',
        when: (s, i) => s.handover[i]?.isTold === true && (!c.isTimely || isQuiet(s)),
        then: (s, i) => {
          s.handover[i] = null
        },
        narrate: (before, _, i) => `server ${i} aborts the transfer to ${before.handover[i]?.to}`,
      }),
    }
  },
  properties: (on, c) => {
    const isFaultFree = c.isTimely && c.crashes === 0 && c.cuts === 0 && !hasPermanentFaults(c)
    // With CheckQuorum, a leader that needs the last server for its majority rightly steps down while that server is isolated.
    const hasKeptMajority = (s: Connectivity): boolean => canReachMajority({ server: s.server, isCut: c.checkQuorum && c.cuts > 0 }, id(0))
    return {
      ...figure3(on, c.servers),
      ...(c.isElected &&
        c.isTimely &&
        c.crashes === 0 &&
        c.transfers === 0 && {
          undisturbed: on.always(
            hasPermanentFaults(c) || c.checkQuorum
              ? 'server 0 stays leader while it reaches a majority'
              : 'server 0, which always reaches a majority, stays leader',
            (s) => s.server[0].role.is === 'leader' || !hasKeptMajority(s) || 'server 0 was deposed, although it reaches a majority',
          ),
        }),
      ...(c.isTimely &&
        hasPermanentFaults(c) &&
        c.maxLog > 0 && {
          available: on.stabilizes('despite the faults, the cluster eventually has a stable leader that commits its requests', (s) =>
            isAvailable(s, c),
          ),
        }),
      ...(c.isTimely &&
        !hasPermanentFaults(c) && {
          leads: on.stabilizes('eventually there is always a leader, unless a server has reached maxTerm', (s) =>
            s.server.some(({ role, currentTerm }) => role.is === 'leader' || currentTerm === c.maxTerm),
          ),
        }),
      ...(isFaultFree && {
        elected: on.eventually('a server is eventually elected, if none crashes or is isolated', (s) =>
          s.server.some(({ role }) => role.is === 'leader'),
        ),
      }),
      ...(isFaultFree &&
        c.transfers === 0 &&
        c.maxLog > 0 && {
          committed: on.leadsTo(
            'all servers eventually apply a request that a leader has accepted, if none crashes or is isolated',
            (s) => s.server.some(({ role, log }) => role.is === 'leader' && log.length > 0),
            (s) => s.server.every(({ lastApplied }) => lastApplied > 0),
          ),
        }),
      ...(isFaultFree &&
        c.isElected &&
        c.transfers > 0 &&
        c.servers > 1 && {
          transferCompletes: on.leadsTo(
            'server 1 eventually becomes leader after server 0 starts a transfer to it, if no server crashes or is isolated',
            (s) => s.handover[0]?.to === 1,
            (s) => s.server[1].role.is === 'leader',
          ),
        }),
    }
  },
  /** Terminal states have no messages or terms left, or an idle leader that every server hears. After a permanent fault, `available` judges them. */
  done: (s, c) => hasPermanentFaults(c) || s.server.every(isSettled),
  boundary: (s, c) => s.net.size <= c.inFlight,
  ignoreOutside: 'additional messages in flight are late or repeated, which delays an election but does not prevent it',
})
