/**
 * Translates a trace of the `raft-clients` model into steps on a cluster that replicates a register. Model messages are approximated by
 * controlling links: servers that exchange no further messages are partitioned, entries are delivered before their commit index, and
 * acknowledgements are held until the model delivers them. The servers run their own elections and heartbeats.
 */
import { type Envelope, type Json, UserError } from '../../../checker/index.ts'
import { registerAt } from '../../../models/raft/clients/session.ts'
import type { RaftLog } from '../../../models/raft/log.ts'
import { type HistoryEvent, type LevelName, register, type Value, verify } from '../../../properties/index.ts'
import type { Replay } from '../../document/replay.ts'
import type { RealStep } from '../adapter.ts'
import { shortenClientNames } from '../client-names.ts'
import type { HistoryFinding, OutcomePattern, PlannedStep, Scenario } from '../scenario.ts'
import { allOtherServers, type ReadResult, type RegisterMessage } from './register-adapter.ts'
import { registerHistory } from './register-history.ts'
import { appliedFactName } from './register-nodes.ts'

/** The consistency level that corresponds to each model property. */
const levels: Readonly<Record<string, LevelName>> = {
  linearizable: 'linearizable',
  readYourWrites: 'read-your-writes',
  monotonicReads: 'monotonic-reads',
}

interface ModelServer {
  readonly log: RaftLog
  readonly commitIndex: number
  readonly lastApplied: number
}

interface ModelClient {
  readonly answers: number
  readonly isWaiting: boolean
}

type EntryEnvelope = Envelope<{ readonly kind: string; readonly entries?: RaftLog }>

/**
 * Builds the scenario for a `raft-clients` trace.
 *
 * @throws UserError `bad-option` if a step cannot be executed on real servers, or the property is not observable by clients
 */
export function registerPlan(replayed: Replay): Scenario {
  const { trace, states, simulation: sim } = replayed
  // A path has no property to check, so any level will do.
  const level = trace.kind === 'path' ? levels['linearizable'] : levels[trace.property]
  const { constants, steps, model, bugs } = trace
  if (level === undefined)
    throw new UserError(
      'bad-option',
      `only traces of ${model} that violate ${Object.keys(levels).join(' or ')} can be replayed; this one violates ${trace.property}`,
    )
  const servers = constants['servers'] as number
  const deduplicates = !bugs.includes('duplicated-command-on-retry')
  const slots = states.map((state) => sim.record(state))
  const server = (at: number, i: number): ModelServer => slots[at]?.[`server[${i}]`] as unknown as ModelServer
  const client = (at: number, i: number): ModelClient => slots[at]?.[`client[${i}]`] as unknown as ModelClient
  const deliveries = steps.map(({ action, args }) => (action === 'receive' ? linkOf(args) : null))
  const communicatesLater = (from: number, i: number): boolean => deliveries.slice(from).some((link) => link?.includes(i))

  const cut = new Set<number>()
  const held = new Set<string>()
  const planned: PlannedStep[] = []
  const plan = (of: number, step: RealStep, text: string, allowed: readonly OutcomePattern[] = [{ kind: 'ok' }]): void => {
    const isRead = step.kind === 'operation' && step.operation === 'read'
    planned.push({ step, text, of, allowed, ...(isRead && { show: formatRead }) })
  }
  /**
   * Attaches expected applied values to the last planned step. They are predictable for partitioned servers, and for those in `also`, which
   * have just answered a client or received a commit.
   */
  const expectApplied = (of: number, also: readonly number[]): void => {
    const last = planned.at(-1)
    if (last?.of !== of) return
    const facts = [...cut, ...also].map((i) => {
      const { log, lastApplied } = server(of, i)
      return [appliedFactName(i), { allowed: [registerAt(log, lastApplied, deduplicates)] }] as const
    })
    planned[planned.length - 1] = { ...last, facts: Object.fromEntries(facts) }
  }
  const cutOff = (of: number): void => {
    for (let i = 0; i < servers && servers > 1; i++) {
      if (cut.has(i) || communicatesLater(of, i)) continue
      cut.add(i)
      plan(of, { kind: 'link', from: String(i), to: allOtherServers, mode: 'cut' }, `${i}: is partitioned`)
    }
  }
  const readsAnsweredBy = (at: number): readonly (readonly [reader: number, server: number])[] =>
    Array.from({ length: constants['clients'] as number }, (_, i) => i).flatMap((reader) => {
      const [before, after] = [client(at, reader), client(at + 1, reader)]
      const isWrite = reader < (constants['writers'] as number) && before.answers < (constants['writes'] as number)
      return after.answers > before.answers && !isWrite ? [[reader, actingServer(steps[at]?.args ?? [])] as const] : []
    })

  cutOff(0)
  for (const [at, { action, args }] of steps.entries()) {
    const of = at + 1
    switch (action) {
      case 'timeout': {
        const node = args[0] as number
        cutOff(at)
        if (!cut.has(node)) plan(of, { kind: 'timer', node: String(node), timer: 'election' }, `${node}: is elected`)
        break
      }
      case 'ask': {
        const [[leader, writer], { f, value }] = args as unknown as [[number, number], { readonly f: string; readonly value: Json }]
        if (f !== 'write') break
        for (let i = 0; i < servers; i++) {
          if (i === leader || cut.has(i) || held.has(`${i} ${leader}`)) continue
          held.add(`${i} ${leader}`)
          plan(of, { kind: 'link', from: String(i), to: String(leader), mode: 'hold' }, `${i} → ${leader}: is held`)
        }
        const step: RealStep = { kind: 'operation', actor: clientName(writer), node: String(leader), operation: 'write', argument: value }
        const isWaiting = client(of, writer).isWaiting
        plan(of, step, `${clientName(writer)}: write ${value} at ${leader}`, [
          ...(isWaiting ? [{ kind: 'blocked' } as const] : []),
          { kind: 'ok' },
        ])
        break
      }
      case 'receive': {
        const message = messageOf(args, [server(at, args[0] as number), server(of, args[0] as number)], () => writerAnswered(at))
        if (message === null) break
        const [to, from] = linkOf(args)
        if (message.kind === 'acknowledgement') held.delete(`${from} ${to}`)
        const step: RealStep = { kind: 'deliver', from: String(from), to: String(to), message: message as unknown as Json }
        plan(of, step, `${from} → ${to}: ${message.kind}`)
        expectApplied(of, message.kind === 'commit' || (message.kind === 'acknowledgement' && message.answers !== null) ? [to] : [])
        break
      }
      case 'replicate':
      case 'read':
      case 'readIndex':
        break
      default:
        throw new UserError('bad-option', `action ${action} of ${model} cannot be replayed on real servers`)
    }
    for (const [reader, node] of readsAnsweredBy(at)) {
      const { log, lastApplied } = server(of, node)
      const step: RealStep = { kind: 'operation', actor: clientName(reader), node: String(node), operation: 'read', argument: null }
      plan(of, step, `${clientName(reader)}: read at ${node}`, [
        { kind: 'ok', value: { read: registerAt(log, lastApplied, deduplicates) } },
      ])
    }
  }
  function writerAnswered(at: number): string | null {
    const writers = Array.from({ length: constants['writers'] as number }, (_, i) => i)
    const answered = writers.find(
      (i) => client(at + 1, i).answers > client(at, i).answers && client(at, i).answers < (constants['writes'] as number),
    )
    return answered === undefined ? null : clientName(answered)
  }
  return {
    name: `${trace.property} of ${model}`,
    nodes: servers,
    steps: planned,
    history: registerHistory,
    judge: (history) => checkRegister(history, level),
  }
}

/** Verifies a register history at a consistency level. */
export function checkRegister(history: readonly HistoryEvent<Value>[], level: LevelName): HistoryFinding {
  const { verdict, decision } = verify(history, register, { level })
  const why = decision.verdict === 'violated' ? `: ${shortenClientNames(decision.sentence)}` : ''
  return { violated: verdict === 'violated', text: `${level} ${verdict}${why}` }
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
  return [args[0] as number, (args[1] as unknown as EntryEnvelope).from]
}

/** Returns the server that takes a step. */
function actingServer(args: readonly Json[]): number {
  return [args[0]].flat()[0] as number
}

/** Classifies a model message for replay. Returns null for messages that need no step, such as heartbeats and votes. */
function messageOf(
  args: readonly Json[],
  [before, after]: readonly [ModelServer, ModelServer],
  answered: () => string | null,
): RegisterMessage | null {
  const { kind, entries = [] } = (args[1] as unknown as EntryEnvelope).message
  if (kind === 'appendEntriesResult') return { kind: 'acknowledgement', answers: answered() }
  if (kind !== 'appendEntries') return null
  const isNew = after.log.length > before.log.length && entries.some(({ command }) => command?.f === 'write')
  if (isNew) return { kind: 'entry' }
  return after.commitIndex > before.commitIndex ? { kind: 'commit' } : null
}
