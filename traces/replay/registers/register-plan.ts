/**
 * Translates a trace of the `raft-clients` model into steps on a cluster that replicates a register. Model messages are approximated by
 * controlling links: servers that exchange no further messages are partitioned, entries are delivered before their commit index, and
 * acknowledgements are held until the model delivers them. The servers run their own heartbeats. An election is one step,
 * in which all servers that are not partitioned catch up. A trace that depends on anything finer is rejected.
 */

import { type Envelope, ids, type Json, UserError } from '../../../checker/index.ts'
import { registerAt } from '../../../models/raft/clients/session.ts'
import type { RegisterCommand } from '../../../models/raft/log.ts'
import type { Server } from '../../../models/raft/server.ts'
import { type HistoryEvent, type LevelName, register, type Value } from '../../../properties/index.ts'
import { reviewHistory } from '../../../properties/verify.ts'
import type { Replay } from '../../document/replay.ts'
import type { RealStep } from '../adapter.ts'
import { stopAtRefusal } from '../continuation.ts'
import { selectLevels } from '../guarantees.ts'
import { nameReplayActor, toHistoryFinding } from '../history-finding.ts'
import type { HistoryFinding, OutcomePattern, PlannedStep, Scenario } from '../scenario.ts'
import { allOtherServers, type ReadResult, type RegisterMessage, type Retry } from './register-adapter.ts'
import { registerHistory } from './register-history.ts'
import { appliedFactName } from './register-nodes.ts'

/** The consistency level that corresponds to each model property. */
const levels: Readonly<Record<string, LevelName>> = selectLevels('linearizable', 'readYourWrites', 'monotonicReads')

interface ModelClient {
  readonly answers: number
}

/**
 * Builds the scenario for a `raft-clients` trace.
 *
 * @throws UserError `bad-option` if a step cannot be executed on real servers, or the property is not observable by clients
 */
export function registerPlan(replayed: Replay): Scenario {
  const { kind, property, model, constants } = replayed.trace
  // A path has no property to check, so any level will do.
  const level = kind === 'path' ? levels['linearizable'] : levels[property]
  if (level === undefined)
    throw new UserError(
      'bad-option',
      `only traces of ${model} that violate ${Object.keys(levels).join(' or ')} can be replayed; this one violates ${property}`,
    )
  return {
    name: `${property} of ${model}`,
    nodes: constants['servers'] as number,
    steps: new RegisterPlanner(replayed).plan(),
    history: registerHistory,
    judge: (history) => checkRegister(history, level),
    continuation: { next: stopAtRefusal, check: (history) => checkRegister(history, level) },
  }
}

/** Plans one trace while it tracks the state of the real cluster. `of` is a step's 1-based number, and the index of the state after it. */
class RegisterPlanner {
  readonly #trace: Replay['trace']
  readonly #slots: readonly Readonly<Record<string, unknown>>[]
  readonly #servers: readonly number[]
  readonly #deduplicates: boolean
  readonly #planned: PlannedStep[] = []
  readonly #cut = new Set<number>()
  /** The links that hold their traffic, as "from to". */
  readonly #held = new Set<string>()
  /** The actor that waits for each write, by "term index" of its log entry. */
  readonly #actors = new Map<string, string>()
  /** Maps each server to the index of the last write that an election has made it apply. */
  readonly #caughtUpTo = new Map<number, number>()
  #leader = 0
  #retries = 0

  constructor({ trace, states, simulation }: Replay) {
    this.#trace = trace
    this.#slots = states.map((state) => simulation.record(state))
    this.#servers = ids(trace.constants['servers'] as number)
    this.#deduplicates = !trace.bugs.includes('duplicated-command-on-retry')
  }

  plan(): readonly PlannedStep[] {
    this.#partitionSilentServers(0)
    for (const [at, { action, args }] of this.#trace.steps.entries()) {
      this.#planAction(action, args, at + 1)
      this.#planReads(actingServer(args), action === 'receive', at + 1)
    }
    return this.#planned
  }

  #planAction(action: string, args: readonly Json[], of: number): void {
    switch (action) {
      case 'timeout':
        this.#planElection(args[0] as number, of)
        break
      case 'ask': {
        const [[leader, writer], { f, value }] = args as unknown as [[number, number], { readonly f: string; readonly value: Json }]
        if (f === 'write') this.#planWrite(leader, clientName(writer), 'write', value, `${clientName(writer)}: write ${value}`, of)
        break
      }
      case 'takeCopy':
        this.#planRetry(args[0] as number, args[1] as unknown as RegisterCommand, of)
        break
      case 'receive':
        this.#planDelivery(args, of)
        break
      // A retry is sent when a leader takes it, and a read when it is answered.
      case 'askAgain':
      case 'read':
      case 'readIndex':
      case 'replicate':
      case 'heartbeat':
      case 'tick':
      case 'runAhead':
        break
      default:
        throw new UserError('bad-option', `action ${action} of ${this.#trace.model} cannot be replayed on real servers`)
    }
  }

  #planElection(candidate: number, of: number): void {
    const { currentTerm, log } = this.#server(of, candidate)
    const wins = this.#slots.some((_, at) => {
      const later = this.#server(at, candidate)
      return later.role.is === 'leader' && later.currentTerm === currentTerm
    })
    if (!wins) return
    this.#partitionSilentServers(of - 1)
    const connected = this.#servers.filter((i) => !this.#cut.has(i))
    const lastWrite = log.findLastIndex(({ command }) => command?.f === 'write') + 1
    for (const i of connected) {
      const lost = this.#server(of, i).log.find(({ command, term }, at) => command?.f === 'write' && log[at]?.term !== term)
      if (lost !== undefined)
        throw unsupportedError(
          of,
          `server ${candidate} is elected without a write that server ${i} has, but real servers exchange their entries during an election`,
        )
      this.#caughtUpTo.set(i, lastWrite)
      for (const to of connected) this.#release(i, to, of)
    }
    this.#leader = candidate
    this.#add(of, { kind: 'timer', node: String(candidate), timer: 'election' }, `${candidate}: is elected`)
  }

  #planRetry(leader: number, command: RegisterCommand, of: number): void {
    if (command.f !== 'write') return
    if (this.#deduplicates)
      throw unsupportedError(
        of,
        'the servers deduplicate a retried write, but etcd and ZooKeeper apply it again; add --bug duplicated-command-on-retry',
      )
    this.#retries += 1
    const retry: Retry = { client: clientName(command.client), value: command.value }
    this.#planWrite(leader, `retry ${this.#retries}`, 'retry', retry, `${retry.client}: retry write ${retry.value}`, of)
  }

  #planWrite(leader: number, actor: string, operation: 'write' | 'retry', argument: Json, text: string, of: number): void {
    this.#requireLeader(leader, of)
    for (const i of this.#servers)
      if (i !== leader && !this.#cut.has(i) && !this.#held.has(`${i} ${leader}`)) this.#planLink(i, leader, 'hold', of)
    const { log, currentTerm, lastApplied } = this.#server(of, leader)
    this.#actors.set(`${currentTerm} ${log.length}`, actor)
    const allowed: readonly OutcomePattern[] = lastApplied < log.length ? [{ kind: 'blocked' }, { kind: 'ok' }] : [{ kind: 'ok' }]
    this.#add(of, { kind: 'operation', actor, node: String(leader), operation, argument }, `${text} at ${leader}`, allowed)
  }

  #planDelivery(args: readonly Json[], of: number): void {
    const [to, from] = linkOf(args)
    const message = this.#classifyMessage(args, of)
    if (message === null) return
    const isAcknowledgement = message.kind === 'acknowledgement'
    // An acknowledgement to a deposed leader matters only if it commits a write.
    if (isAcknowledgement && message.answers.length === 0 && to !== this.#leader) return
    this.#requireLeader(isAcknowledgement ? to : from, of)
    if (isAcknowledgement) this.#held.delete(`${from} ${to}`)
    else this.#held.add(`${from} ${to}`)
    const step: RealStep = { kind: 'deliver', from: String(from), to: String(to), message: message as unknown as Json }
    const hasApplied = message.kind === 'commit' || (isAcknowledgement && message.answers.length > 0)
    const facts = [...this.#cut, ...(hasApplied ? [to] : [])].map((i) => [appliedFactName(i), { allowed: this.#appliedValues(i, of) }])
    this.#planned.push({ step, text: `${from} → ${to}: ${message.kind}`, of, allowed: [{ kind: 'ok' }], facts: Object.fromEntries(facts) })
  }

  /**
   * Classifies a message that the model delivers by its effect on the real cluster. Returns null for messages that need no step, such as
   * heartbeats, votes and entries that an election has delivered.
   */
  #classifyMessage(args: readonly Json[], of: number): RegisterMessage | null {
    const [to] = linkOf(args)
    const [before, after] = [this.#server(of - 1, to), this.#server(of, to)]
    const { kind } = (args[1] as unknown as Envelope<{ readonly kind: string }>).message
    if (kind === 'appendEntriesResult') {
      const applied = after.log.slice(before.lastApplied, after.lastApplied).filter(({ term }) => term === after.currentTerm)
      return { kind: 'acknowledgement', answers: applied.flatMap(({ term, index }) => this.#actors.get(`${term} ${index}`) ?? []) }
    }
    if (kind !== 'appendEntries') return null
    const received = after.log.slice(Math.max(before.log.length, this.#caughtUpTo.get(to) ?? 0))
    if (received.some(({ command }) => command?.f === 'write')) return { kind: 'entry' }
    return after.commitIndex > before.commitIndex ? { kind: 'commit' } : null
  }

  /**
   * Returns the values that a real server may have applied. A link releases all its held traffic at once, so a connected server may be
   * ahead of the model, up to the end of the leader's log.
   */
  #appliedValues(i: number, of: number): readonly Json[] {
    const { log, lastApplied } = this.#server(of, i)
    const leaderLog = this.#server(of, this.#leader).log
    const caughtUpTo = this.#caughtUpTo.get(i) ?? 0
    const end = this.#cut.has(i) ? caughtUpTo : leaderLog.length
    const later = ids(end + 1).filter((index) => index > lastApplied)
    return [registerAt(log, lastApplied, this.#deduplicates), ...later.map((index) => registerAt(leaderLog, index, this.#deduplicates))]
  }

  /**
   * Plans a read for each client whose read the model answers in this step.
   * @param isConfirmed Whether the model answers after a round trip to a majority, for which a real leader needs open links.
   */
  #planReads(node: number, isConfirmed: boolean, of: number): void {
    const { clients, writers, writes } = this.#trace.constants as Readonly<Record<'clients' | 'writers' | 'writes', number>>
    for (const reader of ids(clients)) {
      const [before, after] = [this.#client(of - 1, reader), this.#client(of, reader)]
      if (after.answers === before.answers || (reader < writers && before.answers < writes)) continue
      const { log, lastApplied } = this.#server(of, node)
      if (lastApplied < (this.#caughtUpTo.get(node) ?? 0))
        throw unsupportedError(
          of,
          `server ${node} answers a read before it has applied the writes of earlier terms, but an election on real servers cannot be stopped before that`,
        )
      for (const i of isConfirmed ? this.#servers : []) {
        this.#release(node, i, of)
        this.#release(i, node, of)
      }
      const step: RealStep = { kind: 'operation', actor: clientName(reader), node: String(node), operation: 'read', argument: null }
      const allowed: OutcomePattern = { kind: 'ok', value: { read: registerAt(log, lastApplied, this.#deduplicates) } }
      this.#planned.push({ step, text: `${clientName(reader)}: read at ${node}`, of, allowed: [allowed], show: formatRead })
    }
  }

  /** Partitions the servers that neither send nor receive a message after step `of`. */
  #partitionSilentServers(of: number): void {
    const active = this.#trace.steps.slice(of).flatMap(({ action, args }) => (action === 'receive' ? linkOf(args) : []))
    for (const i of this.#servers.length > 1 ? this.#servers : []) {
      if (this.#cut.has(i) || active.includes(i)) continue
      this.#cut.add(i)
      this.#add(of, { kind: 'link', from: String(i), to: allOtherServers, mode: 'cut' }, `${i}: is partitioned`)
    }
  }

  /** Opens a held link, unless one of its servers is partitioned. */
  #release(from: number, to: number, of: number): void {
    if (this.#held.has(`${from} ${to}`) && !this.#cut.has(from) && !this.#cut.has(to)) this.#planLink(from, to, 'pass', of)
  }

  #planLink(from: number, to: number, mode: 'hold' | 'pass', of: number): void {
    if (mode === 'hold') this.#held.add(`${from} ${to}`)
    else this.#held.delete(`${from} ${to}`)
    this.#add(
      of,
      { kind: 'link', from: String(from), to: String(to), mode },
      `${from} → ${to}: is ${mode === 'hold' ? 'held' : 'released'}`,
    )
  }

  /**
   * Checks that a server can still act as the leader on the real cluster: it is the leader, or is cut off from the others.
   * @throws UserError `bad-option` if an election has deposed the server on the real cluster
   */
  #requireLeader(server: number, of: number): void {
    if (server !== this.#leader && !this.#cut.has(server))
      throw unsupportedError(
        of,
        `server ${server} still acts as the leader after server ${this.#leader} has begun its election, but on real servers an election is one step`,
      )
  }

  #add(of: number, step: RealStep, text: string, allowed: readonly OutcomePattern[] = [{ kind: 'ok' }]): void {
    this.#planned.push({ step, text, of, allowed })
  }

  #server(of: number, i: number): Server {
    return this.#slots[of]?.[`server[${i}]`] as Server
  }

  #client(of: number, i: number): ModelClient {
    return this.#slots[of]?.[`client[${i}]`] as ModelClient
  }
}

function unsupportedError(of: number, why: string): UserError {
  return new UserError('bad-option', `step ${of} of the trace cannot be replayed: ${why}`)
}

/** Verifies a register history at a consistency level. */
export function checkRegister(history: readonly HistoryEvent<Value>[], level: LevelName): HistoryFinding {
  const review = reviewHistory(history, register, { level }, { nameProcess: nameReplayActor })
  const { verdict, decision } = review.result
  const why = decision.verdict === 'violated' ? `: ${decision.sentence}` : ''
  return toHistoryFinding(review, `${level} ${verdict}${why}`)
}

/** Formats a `ReadResult`. */
export function formatRead(value: unknown): string {
  const { read } = value as ReadResult
  return read === null ? 'nothing' : JSON.stringify(read)
}

export function clientName(client: number): string {
  return `client ${client}`
}

/** Returns the endpoints of a `receive` step. */
function linkOf(args: readonly Json[]): readonly [to: number, from: number] {
  return [args[0] as number, (args[1] as unknown as Envelope<unknown>).from]
}

/** Returns the server that takes a step. */
function actingServer(args: readonly Json[]): number {
  return [args[0]].flat()[0] as number
}
