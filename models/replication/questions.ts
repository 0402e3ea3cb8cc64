/** The typical questions about replication, and the client programs and servers that each question needs. */
import type { ExampleQuestion, ModelQuestions, Question } from '../../checker/internal.ts'
import { splitClients } from './clients.ts'
import { endlessWait, mayWaitForever } from './design.ts'
import { isSessionGuarantee } from './guarantees.ts'
import { guaranteeNames, type ReplicationConstants, type ReplicationGuarantee } from './state.ts'

interface Settings extends ReplicationConstants {
  readonly failover: 'none' | 'unfenced' | 'elected' | 'fenced'
  readonly failovers: number
  readonly failoverQuorum: number
}

const examples: readonly ExampleQuestion[] = [
  {
    question: 'Can a failover lose an acknowledged write?',
    answer: 'Yes, if replication is asynchronous.',
    command: 'counterpoint check replication --set mode=async --property durable',
    status: 1,
  },
  {
    question: 'Do my clients see their own writes if they read from replicas?',
    answer: 'Not if a replica lags. With reads=session-token, they do, but a client waits forever if a failover loses its write.',
    command: 'counterpoint check replication --set mode=async --set reads=replica --property readYourWrites',
    status: 1,
  },
  {
    question: 'Do sticky sessions keep reads from going back in time?',
    answer: 'Yes, as long as there is no failover.',
    command: 'counterpoint check replication --set mode=async --set reads=sticky --set failover=none --property monotonicReads',
    status: 0,
  },
  {
    question: 'Can a failover without fencing cause a split brain?',
    answer: 'Yes. The old primary may only be slow, and still acknowledges writes.',
    command: 'counterpoint check replication --set failover=unfenced --property onePrimary',
    status: 1,
  },
  {
    question: 'Can writes continue while a synchronous replica is down?',
    answer: 'No, if every replica must execute a write before it is acknowledged.',
    command: 'counterpoint check replication --set mode=sync --property available',
    status: 1,
  },
  {
    question: 'How many replicas must acknowledge a write?',
    answer: 'So many that every failover reaches at least one of them.',
    command: 'counterpoint check replication --table quorums',
    status: 0,
  },
]

interface Workload {
  /** The smallest client programs that violate the guarantee in every design that lacks it. */
  readonly clients: string
  readonly why: string
  /** Programs that do not match all of these patterns keep the guarantee in every design. */
  readonly patterns?: readonly RegExp[]
}

const conflictingWrites: Workload = { clients: 'w w', why: 'the old and the new primary can each take a write' }

export const workloads: Readonly<Record<ReplicationGuarantee, Workload>> = {
  linearizable: { clients: 'w r r', why: 'a read can miss what another client has written or read', patterns: [/r/] },
  readYourWrites: { clients: 'wr', why: 'a client has to read after it writes', patterns: [/wr/] },
  monotonicReads: { clients: 'w rr', why: 'a client has to read twice', patterns: [/rw*r/] },
  monotonicWrites: { clients: 'ww', why: 'a client has to write twice', patterns: [/wr*w/] },
  writesFollowReads: { clients: 'w rw', why: 'a client has to write after it reads an earlier write', patterns: [/w.*w/, /rw/] },
  durable: conflictingWrites,
  onePrimary: { clients: 'w w', why: 'two primaries need a write each', patterns: [/w.*w/] },
  available: { clients: 'wr rr', why: 'a session can depend on its last write or on its last read' },
  convergence: conflictingWrites,
  noDivergence: conflictingWrites,
  noResurrection: conflictingWrites,
}

/** The guarantees that only a failover can violate. */
const failoverGuarantees: readonly ReplicationGuarantee[] = ['durable', 'onePrimary', 'available', 'noResurrection']

export const questions: ModelQuestions<Settings> = {
  examples,
  enablers: {
    ...Object.fromEntries(guaranteeNames.map((check) => [check, { check }])),
    comeToAgree: { check: 'convergence' },
    failoverEnds: { check: 'convergence', failover: 'fenced' },
  },
  derive: (question) => {
    deriveServers(question)
    deriveClients(question)
    deriveFailovers(question)
    reportEndlessWait(question)
  },
}

function deriveServers(question: Question<Settings>): void {
  const c = question.constants
  const replicas = Math.max(c.mode === 'async' ? 1 : c.acks, question.isSet('failoverQuorum') ? c.failoverQuorum : 1)
  if (replicas >= c.servers) question.choose({ servers: replicas + 1 }, `a quorum of ${replicas} needs that many replicas`)
  if (c.failoverQuorum >= c.servers) question.choose({ failoverQuorum: c.servers - 1 }, 'there are no more replicas to reach')
}

function deriveClients(question: Question<Settings>): void {
  const c = question.constants
  const { clients, why, patterns = [] } = workloads[c.check]
  // Without a session, one client that reads twice is as good as two readers, and has fewer states.
  const isDefaultEnough = c.check === 'linearizable' && c.reads !== 'sticky' && c.reads !== 'session-token'
  if (!isDefaultEnough) question.choose({ clients }, why)
  const programs = splitClients(c.clients).join(' ')
  if (!patterns.every((pattern) => pattern.test(programs))) question.require({ clients }, why)
}

function deriveFailovers(question: Question<Settings>): void {
  const { check, failover } = question.constants
  if (failover === 'none' && failoverGuarantees.includes(check)) question.require({ failover: 'fenced' }, 'the primary then never fails')
  else if (check === 'noResurrection') question.choose({ failovers: 2 }, 'one failover loses a write, and the next can bring it back')
}

/** Reports a guarantee that holds because no server answers the operation that would violate it. */
function reportEndlessWait(question: Question<Settings>): void {
  const c = question.constants
  // A session guarantee depends on one kind of wait, after a write or after a read, which its own workload shows.
  const dependsOnWait = isSessionGuarantee(c.check)
    ? mayWaitForever({ ...c, clients: workloads[c.check].clients })
    : c.check === 'linearizable'
  if (dependsOnWait && mayWaitForever(c)) question.reportGap({ failover: 'none' }, `${c.check} holds only because ${endlessWait}.`)
}
