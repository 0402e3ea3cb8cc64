/**
 * The ABD register: leaderless replicas on an asynchronous network. Each operation first queries a majority for the newest value. A read
 * then stores that value on a majority, and a write stores its own under a greater timestamp.
 *
 * With several writers, client IDs break timestamp ties (Lynch & Shvartsman, FTCS 1997). Each client runs on a replica, which answers it at
 * once. Minority crashes and lost messages are equivalent to messages that are never delivered.
 *
 * Source: Attiya, Bar-Noy & Dolev, Sharing Memory Robustly in Message-Passing Systems, Journal of the ACM 42(1), 1995.
 */

import { match } from 'ts-pattern'
import { cells, defineModel, type FamilyView, type Id, ids, type Model, monitor, type NetworkView, network } from '../../checker/index.ts'
import { available } from '../../properties/in-models/convergence.ts'
import { history } from '../../properties/in-models/history.ts'
import { wholeHistory } from '../../properties/in-models/whole-history.ts'
import { register } from '../../properties/specs/register.ts'
import { type Client, type Content, idle, next, type RegisterOperation, reads, write } from '../parts/clients.ts'
import { linearizability } from '../parts/wording.ts'

/** A value with its timestamp: a count, and the client that wrote it. */
interface Version {
  readonly count: number
  readonly writer: number
  readonly value: Content
}

/** A request or reply. `phase` is the sequence number of the client's phase, which identifies stale replies. */
type Message =
  | { kind: 'query'; phase: number }
  | { kind: 'newest'; phase: number; version: Version }
  | { kind: 'record'; phase: number; version: Version }
  | { kind: 'recorded'; phase: number }

/** The current phase of a client's operation. */
interface Phase {
  readonly is: 'query' | 'record'
  readonly operation: RegisterOperation
  /** The newest version received so far in a query phase, or the version being stored in a record phase. */
  version: Version
  /** The replicas that have answered, excluding the client's own. */
  answers: readonly Id[]
}

interface Process extends Client {
  phases: number
  phase: Phase | null
}

interface View {
  readonly replica: FamilyView<Version>
  readonly client: FamilyView<Process>
}

/** Clients write and read a register that is replicated to a majority. */
export const abdRegister: Model = defineModel({
  name: 'abd-register',
  about: 'Clients write and read a register that is replicated to a majority',
  source: 'Attiya, Bar-Noy & Dolev, Sharing Memory Robustly in Message-Passing Systems, JACM 42(1), 1995',
  covers: [
    'Two-phase reads and writes: query a majority for the newest value, then store the returned or written value on a majority',
    'Several writers, with client numbers to break ties between timestamps (Lynch & Shvartsman, 1997)',
    'Messages in any order, and a partition that heals',
  ],
  omits: {
    'crashes of a minority': 'a crashed replica is equivalent to one whose messages are never delivered, which is allowed here',
    'lost messages': 'for the same reason',
  },
  constants: {
    replicas: { default: 3, min: 1, max: 5, isBound: true },
    writers: { default: 1, min: 1, max: 3, isBound: true, about: 'clients that write once; each client runs on its own replica' },
    readers: { default: 1, min: 0, max: 3, isBound: true, about: 'clients that read' },
    reads: { default: 2, min: 1, max: 3, isBound: true, about: 'reads per reader' },
    partitions: { default: 0, min: 0, max: 1, isBound: true },
    history: { default: 'monitor', oneOf: ['monitor', 'full'], about: 'which part of the client history is recorded' },
  },
  bugs: {
    'read-without-record': {
      about: 'A read returns the newest value from a majority without writing it back, so a later read may miss it',
      source: 'the paper, section 3: the reader announces the value before it returns it',
      violates: 'linearizable',
      constants: { writers: 1, readers: 1, reads: 2 },
    },
    'write-without-query': {
      about: "A write increments its own replica's timestamp instead of querying a majority for the newest one",
      source: 'Lynch & Shvartsman, Robust emulation of shared memory using dynamic quorum-acknowledged broadcasts, FTCS 1997',
      violates: 'linearizable',
      constants: { writers: 2, readers: 1, reads: 1 },
    },
    'half-is-a-majority': {
      about: 'With an even number of replicas, half of them count as a majority',
      source: 'the paper, section 3: any two majorities intersect',
      violates: 'linearizable',
      constants: { replicas: 2, writers: 1, readers: 1, reads: 1 },
    },
  },
  valueSemantics: true,
  state: (c) => {
    if (c.writers + c.readers > c.replicas)
      throw new Error('writers + readers must not exceed replicas, because each client runs on its own replica')
    return {
      replica: cells<Version>(c.replicas, { count: 0, writer: 0, value: null }),
      client: cells<Process>(c.writers + c.readers, { ...idle, phases: 0, phase: null }),
      net: network<Message>({ nodes: c.replicas, partitions: c.partitions, narrate: nameMessage }),
      ops: c.history === 'full' ? monitor(wholeHistory(register)) : monitor(history(register)),
    }
  },
  display: (s) => ({ node: s.replica.map((version) => ({ value: formatVersion(version) })) }),
  actions: (on, c, bug) => {
    const majority = bug('half-is-a-majority') ? Math.ceil(c.replicas / 2) : Math.floor(c.replicas / 2) + 1
    type Draft = Parameters<Parameters<typeof on.receive<'net'>>[1]['then']>[0]

    /** Starts a phase. The client's own replica answers at once. */
    const beginPhase = (s: Draft, i: Id, is: Phase['is'], operation: RegisterOperation, version: Version): void => {
      if (is === 'record' && isNewer(version, s.replica[i])) s.replica[i] = version
      const phase = s.client[i].phases + 1
      s.client[i].phases = phase
      s.client[i].phase = { is, operation, version, answers: [] }
      s.net.broadcast(i, is === 'query' ? { kind: 'query', phase } : { kind: 'record', phase, version })
      if (majority === 1) endPhase(s, i)
    }

    /** Ends a phase after a majority has answered: starts the record phase or completes the operation. */
    const endPhase = (s: Draft, i: Id): void => {
      const { is, operation, version } = s.client[i].phase as Phase
      const isRead = operation.f === 'read'
      if (is === 'query' && !isRead) {
        beginPhase(s, i, 'record', operation, { count: version.count + 1, writer: i, value: operation.value })
      } else if (is === 'query' && !bug('read-without-record')) beginPhase(s, i, 'record', operation, version)
      else {
        s.client[i] = { ...s.client[i], answers: s.client[i].answers + 1, isWaiting: false, phase: null }
        s.ops.ok(i, isRead ? version.value : null)
      }
    }

    const handleReply = (s: Draft, i: Id, from: Id, phase: number, version: Version | null): void => {
      const current = s.client[i].phase
      if (current === null || !isAwaited(s.client[i], phase)) return
      if (version !== null && isNewer(version, current.version)) current.version = version
      current.answers = [...current.answers, from].sort()
      if (current.answers.length + 1 >= majority) endPhase(s, i)
    }

    return {
      /** Enabled iff the client is idle and has operations left. */
      ask: on.action({
        each: ids(c.writers + c.readers),
        over: (s, i) => next(s.client[i], program(i, c)),
        then: (s, i, operation) => {
          s.client[i].isWaiting = true
          s.ops.invoke(i, operation.f, operation.value)
          const local = s.replica[i]
          if (operation.f === 'write' && bug('write-without-query')) {
            beginPhase(s, i, 'record', operation, { count: local.count + 1, writer: i, value: operation.value })
          } else beginPhase(s, i, 'query', operation, local)
        },
        narrate: (_, after, i, operation) =>
          `node ${i} starts ${operation.f === 'read' ? 'a read' : `a write of ${operation.value}`}; ${describeProgress(after.client[i], operation, after.replica[i], `1 of ${c.replicas}`)}`,
      }),
      /** Enabled iff a message is in flight. */
      receive: on.receive('net', {
        then: (s, to, message, from) => {
          match(message)
            .with({ kind: 'query' }, ({ phase }) => {
              if (isAwaited(s.client[from], phase)) s.net.send(to, from, { kind: 'newest', phase, version: s.replica[to] })
            })
            .with({ kind: 'newest' }, ({ phase, version }) => handleReply(s, to, from, phase, version))
            .with({ kind: 'record' }, ({ phase, version }) => {
              if (isNewer(version, s.replica[to])) s.replica[to] = version
              if (isAwaited(s.client[from], phase)) s.net.send(to, from, { kind: 'recorded', phase })
            })
            .with({ kind: 'recorded' }, ({ phase }) => handleReply(s, to, from, phase, null))
            .exhaustive()
        },
        narrate: narrateReceive,
      }),
    }
  },
  properties: (on, c) => ({
    linearizable: on.always(linearizability, (s) => s.ops.linearizable),
    allAnswered: on.sometimes('every client has completed all its operations', (s) =>
      s.client.every((client, i) => client.answers === program(i, c).length),
    ),
    ...(c.partitions > 0 &&
      c.replicas > 1 && {
        unavailable: on.sometimes(
          'a client on the minority side must wait until the partition heals',
          (s) => available(waitingClients(s), (i) => canMakeProgress(s.net, i, c.replicas)) !== true,
        ),
      }),
  }),
  done: (s, c) => s.client.every((client, i) => client.answers === program(i, c).length),
  instances: [
    { constants: { writers: 1, readers: 1, reads: 1 }, expect: 'holds', distinct: 6_325, generated: 27_106, depth: 15 },
    { expect: 'holds', distinct: 236_195, generated: 1_398_847, depth: 22 },
    {
      constants: { writers: 2, readers: 1, reads: 1 },
      expect: 'holds',
      distinct: 3_371_130,
      generated: 21_363_845,
      depth: 22,
      isSlow: true,
    },
    { constants: { replicas: 2, writers: 1, readers: 1, reads: 1 }, expect: 'holds', distinct: 55, generated: 88, depth: 11 },
    { constants: { replicas: 2, writers: 1, readers: 1, reads: 3 }, expect: 'holds', distinct: 169, generated: 288, depth: 21 },
    { constants: { writers: 1, readers: 1, reads: 1, partitions: 1 }, expect: 'holds', distinct: 31_625, generated: 119_466, depth: 17 },
    { bugs: ['read-without-record'], expect: 'linearizable', depth: 10 },
    { bugs: ['write-without-query'], expect: 'linearizable', depth: 12 },
    { bugs: ['half-is-a-majority'], expect: 'linearizable', depth: 3 },
  ],
})

function isNewer(a: Version, b: Version): boolean {
  return a.count > b.count || (a.count === b.count && a.writer > b.writer)
}

function isAwaited({ phase, phases }: Process, number: number): boolean {
  return phase !== null && phases === number
}

function program(client: number, c: { readonly writers: number; readonly reads: number }): readonly RegisterOperation[] {
  return client < c.writers ? [write(client)] : reads(c.reads)
}

/** Returns the clients with an open operation. */
function waitingClients({ client }: View): number[] {
  return client.flatMap(({ isWaiting }, i) => (isWaiting ? [i] : []))
}

/** Whether a message can be delivered on the client's side of a partition. */
function canMakeProgress(net: NetworkView<Message>, client: number, replicas: number): boolean {
  const side = ids(replicas).filter((i) => net.connected(client, i))
  return side.some((to) => net.pending(to).some(({ from }) => side.includes(from)))
}

function nameMessage(message: Message): string {
  return match(message)
    .with({ kind: 'query' }, () => 'the query')
    .with({ kind: 'newest' }, ({ version }) => `the reply ${formatVersion(version)}`)
    .with({ kind: 'record' }, ({ version }) => `the update to ${formatVersion(version)}`)
    .with({ kind: 'recorded' }, () => 'the acknowledgement')
    .exhaustive()
}

function narrateReceive(before: View, after: View, i: Id, message: Message, from: Id): string {
  const own = formatVersion(after.replica[i])
  if (message.kind === 'query')
    return `node ${i} ${isAwaited(before.client[from], message.phase) ? `replies that it has ${own}` : 'ignores a late query'}`
  if (message.kind === 'record') {
    if (isNewer(after.replica[i], before.replica[i])) return `node ${i} stores ${own}`
    return `node ${i} ${isNewer(after.replica[i], message.version) ? 'discards an older update and keeps' : 'already has'} ${own}`
  }
  const { phase } = before.client[i]
  if (phase === null || !isAwaited(before.client[i], message.phase)) return `node ${i} ignores a late reply from node ${from}`
  const event = `node ${i} gets node ${from}'s ${message.kind === 'newest' ? 'reply' : 'acknowledgement'}`
  if (isAwaited(after.client[i], message.phase)) return event
  const newest = message.kind === 'newest' && isNewer(message.version, phase.version) ? message.version : phase.version
  return `${event}; ${describeProgress(after.client[i], phase.operation, newest, `${phase.answers.length + 2} of ${before.replica.length}`)}`
}

/** Describes the phase that a client has begun, or else the result of its operation and the `quorum` that answered. */
function describeProgress({ phase }: Process, { f }: RegisterOperation, result: Version, quorum: string): string {
  if (phase === null) return `the ${f} returns${f === 'read' ? ` ${result.value ?? 'nothing'}` : ''} after ${quorum} replicas answered`
  if (phase.is === 'query') return `it has ${formatVersion(phase.version)} and queries the others`
  return `it ${f === 'read' ? 'writes back' : 'stores and broadcasts'} ${formatVersion(phase.version)}`
}

function formatVersion({ count, writer, value }: Version): string {
  return value === null ? 'nothing' : `${value} (timestamp ${count}, writer ${writer})`
}
