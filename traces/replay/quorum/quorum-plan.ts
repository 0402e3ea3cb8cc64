/**
 * Translates a last-writer-wins trace of the `dynamo` model into steps for a quorum coordinator. A client request becomes an operation, and
 * each server's part in it becomes a delivery. Every such step reports the request's status, which is `blocked` while the coordinator needs
 * more replies.
 */
import { ids, type Json, type State, type TraceStep } from '../../../checker/index.ts'
import type { DynamoClient, KeyOperation } from '../../../models/dynamo/clients.ts'
import { type Node, type Put, read } from '../../../models/dynamo/node.ts'
import { type KeyVersions, merge, valueOf } from '../../../models/dynamo/versions.ts'
import { links } from '../../../models/parts/links.ts'
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import type { Replay } from '../../document/replay.ts'
import type { RealStep } from '../adapter.ts'
import { stopAtRefusal } from '../continuation.ts'
import type { ExpectedFacts, OutcomePattern, PlannedStep, Scenario } from '../scenario.ts'
import { checkQuorum, type Ended, historyOfQuorum, type ReplicaValues } from './check-quorum.ts'
import { requireReplayable, unsupportedStepError } from './replayable.ts'

export type QuorumMessage =
  /** A server's read reply to the coordinator of the named client. */
  | { readonly answerTo: string }
  /** A write to a server. `waits` is the client waiting for it, if any. `isHint` is true if the server is a stand-in. */
  | { readonly store: number; readonly waits: string | null; readonly isHint: boolean }
  /** All writes that are still in flight. */
  | { readonly allExcept: readonly DroppedWrite[] }
  /** Anti-entropy: the sender's own version. */
  | { readonly synchronize: true }
  /** A hinted handoff to the server that owns the key. */
  | { readonly hint: true }
  /** Makes the coordinator add a recovered or stand-in server to the targets of the named client's write. */
  | { readonly sendLater: string; readonly server: number }

export type DroppedWrite = { readonly from: number; readonly to: number; readonly store: number }

export const clientName = (id: number): string => `client ${id}`
export const serverName = (id: number): string => `server ${id}`
export const coordinatorName = (id: number): string => `coordinator ${id}`

/** Returns the name of the fact that holds a server's own value, or the hint that it stores for `owner`. */
export function storedFactName(id: number, owner: number | null): string {
  return `${serverName(id)}: ${owner === null ? 'has' : `keeps for server ${owner}`}`
}

/** Returns the name of the value that `owner` would have after it received its hint from `holder`. */
export function handedOffName(owner: number, holder: number): string {
  return `${serverName(owner)} with the hint from ${holder}`
}

type Deliverable = { readonly from: number; readonly message: Put }

/**
 * Builds the scenario for a `dynamo` trace.
 *
 * @throws UserError `bad-option` if the trace cannot be replayed
 */
export function quorumPlan(replayed: Replay): Scenario {
  const { trace, states } = replayed
  requireReplayable(trace)
  const nodes = trace.constants['nodes'] as number
  const steps = trace.steps.flatMap((step, i) => {
    const planner = new QuorumStepPlanner(replayed, i)
    return planner.steps(step).map((planned) => ({ ...planned, facts: planner.facts(nodes) }))
  })
  // Durability is checked as linearizability, which a client's stale read would also violate.
  const isRelevant = ({ f, process }: HistoryEvent<Value>): boolean =>
    trace.property !== 'durability' || f === 'write' || process === 'auditor'
  return {
    name: `${trace.property} of ${trace.model}`,
    nodes,
    steps: [...steps, ...new QuorumStepPlanner(replayed, states.length - 1).finalSteps(nodes)],
    history: historyOfQuorum,
    judge: (history) => checkQuorum(history, trace.property),
    // These two properties apply once all repairs are over, which is known only if the run follows the trace.
    ...(trace.property !== 'convergence' &&
      trace.property !== 'noResurrection' && {
        continuation: { next: stopAtRefusal, check: (history) => checkQuorum(history.filter(isRelevant), trace.property) },
      }),
  }
}

/** The values that a trace can write: the model has at most three writers with three writes each. */
const allWrites: readonly number[] = ids(9, 1)

/** Plans the real steps for the trace step at index `i`. */
class QuorumStepPlanner {
  readonly #replayed: Replay
  readonly #i: number

  constructor(replayed: Replay, i: number) {
    this.#replayed = replayed
    this.#i = i
  }

  steps({ action, args }: TraceStep): readonly PlannedStep[] {
    switch (action) {
      case 'ask':
        return [this.#requestStep(args as unknown as readonly [number, { readonly operation: KeyOperation; readonly coordinator: number }])]
      case 'answer':
        return [this.#replyStep(args as readonly [number, number])]
      case 'receive':
        return [this.#storeStep(args as unknown as readonly [number, Deliverable])]
      case 'handoff': {
        const [from, hint] = args as unknown as readonly [number, { readonly for: number }]
        const text = `${serverName(from)}: hand off to ${hint.for}`
        return [this.#simpleStep(delivery(serverName(from), serverName(hint.for), { hint: true }), text)]
      }
      case 'synchronize': {
        const [from, to] = args[0] as readonly [number, number]
        return [this.#synchronizeStep(from, to)]
      }
      case 'collect': {
        const node = serverName((args[0] as readonly [number, number])[0])
        return [this.#simpleStep({ kind: 'timer', node, timer: 'collect' }, `${node}: collect the tombstone`)]
      }
      case 'loseDisk': {
        const node = serverName(args[0] as number)
        return [this.#simpleStep({ kind: 'expire', what: `disk of ${node}` }, `${node} loses its disk`)]
      }
      case 'crash':
      case 'restart': {
        const node = serverName(args[0] as number)
        return [this.#simpleStep({ kind: action, node }, `${node} ${action === 'crash' ? 'crashes' : 'restarts'}`)]
      }
      case 'suspect':
      case 'trust': {
        const [by, whom] = args[0] as readonly [number, number]
        const [from, to] = [coordinatorName(by), serverName(whom)]
        const [mode, words] = action === 'suspect' ? (['cut', 'failed'] as const) : (['pass', 'healthy'] as const)
        return [this.#simpleStep({ kind: 'link', from, to, mode }, `${from} marks ${to} ${words}`)]
      }
      case 'sendLater': {
        const [id, { node }] = args as unknown as readonly [number, { readonly node: number }]
        const coordinator = coordinatorName(this.#client(id).request?.coordinator ?? 0)
        const step = delivery(coordinator, coordinator, { sendLater: clientName(id), server: node })
        return [this.#simpleStep(step, `${coordinator} also sends to ${serverName(node)}`)]
      }
      case 'drop':
        // A dropped message needs no step: it is never delivered.
        return []
      default:
        throw unsupportedStepError(action)
    }
  }

  /** Returns the expected contents of the running servers after this step. */
  facts(nodes: number): ExpectedFacts {
    const entries = ids(nodes).flatMap((id) => {
      const { isUp, held, hints } = this.#node(id, 1)
      const hinted = (owner: number): KeyVersions => hints.find((hint) => hint.for === owner)?.versions ?? []
      const all = [
        [storedFactName(id, null), held[0] ?? []] as const,
        ...ids(nodes).map((owner) => [storedFactName(id, owner), hinted(owner)] as const),
      ]
      return isUp ? all.map(([name, versions]) => [name, { allowed: [valueOf(versions)] }] as const) : []
    })
    return Object.fromEntries(entries)
  }

  /** Plans the reads that observe a property of the stored data in the last state. Crashed servers are restarted first. */
  finalSteps(nodes: number): readonly PlannedStep[] {
    const { property, constants, bugs } = this.#replayed.trace
    const restarts = ids(nodes)
      .filter((id) => !this.#node(id).isUp)
      .map((id) => this.#simpleStep({ kind: 'restart', node: serverName(id) }, `${serverName(id)} restarts`))
    // Without the trace's bugs, the coordinators may have sent writes that the trace never delivers.
    const recovery = bugs.length > 0 ? [...restarts, this.#deliverRemainingStep()] : restarts
    const asFinal = (steps: readonly PlannedStep[]): readonly PlannedStep[] => steps.map((step) => ({ ...step, of: this.#i }))
    if (property === 'durability') return asFinal([...recovery, this.#audit(nodes)])
    if (property !== 'convergence' && property !== 'noResurrection') return []
    // Both properties apply only once repairs are over. The model has nothing left to repair, but the servers at another level may.
    const owners = constants['N'] as number
    const repairs = constants['antiEntropy'] ? links(owners).map(([from, to]) => this.#synchronizeStep(from, to)) : []
    return asFinal([...recovery, ...repairs, this.#inspect(nodes, owners, property === 'convergence')])
  }

  /** Plans a read of each owner of the key. Agreement on any other value means that the system prevented the anomaly. */
  #inspect(nodes: number, owners: number, withHints: boolean): PlannedStep {
    const own = (id: number): KeyVersions => this.#node(id).held[0] ?? []
    const hints = ids(withHints ? nodes : 0).flatMap((id) =>
      this.#node(id)
        .hints.filter(({ versions }) => versions.length > 0)
        .map((hint) => [handedOffName(hint.for, id), valueOf(merge(own(hint.for), hint.versions))] as const),
    )
    const values = [...ids(owners).map((id) => [serverName(id), valueOf(own(id))] as const), ...hints]
    const agreed = [null, ...allWrites].map((value) => Object.fromEntries(values.map(([name]) => [name, value])))
    return {
      step: { kind: 'operation', actor: 'auditor', operation: 'inspect', argument: withHints ? 'with hints' : null },
      text: 'auditor: read each replica',
      of: this.#i,
      allowed: [{ kind: 'ok', value: Object.fromEntries(values) }],
      refusals: agreed.map((value) => ({ kind: 'ok', value })),
      show: (found) =>
        Object.values(found as ReplicaValues)
          .map((value) => value ?? 'nothing')
          .join(', '),
    }
  }

  #deliverRemainingStep(): PlannedStep {
    const dropped = this.#replayed.trace.steps.flatMap(({ action, args }): DroppedWrite[] => {
      if (action !== 'drop') return []
      const [to, { from, message }] = args as unknown as readonly [number, Deliverable]
      return [{ from, to, store: message.versions[0]?.write ?? 0 }]
    })
    return this.#simpleStep(delivery('coordinators', 'servers', { allExcept: dropped }), 'any remaining writes arrive')
  }

  #synchronizeStep(from: number, to: number): PlannedStep {
    return this.#simpleStep(delivery(serverName(from), serverName(to), { synchronize: true }), `${serverName(from)}: repair ${to}`)
  }

  /** Plans a read of all servers that returns the newest value. */
  #audit(nodes: number): PlannedStep {
    const everything = Array.from({ length: nodes }, (_, id) => read(this.#node(id), 0)).reduce((all, some) => merge(all, some), [])
    const step: RealStep = { kind: 'operation', actor: 'auditor', operation: 'read', argument: null }
    return { step, text: 'auditor: read all servers', of: this.#i, ...this.#expectedCompletion('auditor', valueOf(everything)) }
  }

  #requestStep([id, { operation, coordinator }]: readonly [
    number,
    { readonly operation: KeyOperation; readonly coordinator: number },
  ]): PlannedStep {
    const actor = clientName(id)
    const argument = operation.f === 'write' ? operation.write : null
    const name = operation.isDelete ? 'delete' : operation.f
    const words = name === 'write' ? `write ${argument}` : name
    const step: RealStep = { kind: 'operation', actor, node: coordinatorName(coordinator), operation: name, argument }
    return { step, text: `${actor}: ${words} at ${coordinator}`, of: this.#i + 1, ...this.#expectedStatus(id, []) }
  }

  #replyStep([id, from]: readonly [number, number]): PlannedStep {
    const { coordinator = 0 } = this.#client(id).request ?? {}
    const step = delivery(serverName(from), coordinatorName(coordinator), { answerTo: clientName(id) })
    const text = `${serverName(from)} answers ${clientName(id)}`
    return { step, text, of: this.#i + 1, ...this.#expectedStatus(id, read(this.#node(from), 0)) }
  }

  #storeStep([to, { from, message }]: readonly [number, Deliverable]): PlannedStep {
    const waits = this.#clients().find((id) => JSON.stringify(this.#client(id)) !== JSON.stringify(this.#client(id, 1)))
    const store = message.versions[0]?.write ?? 0
    const step = delivery(coordinatorName(from), serverName(to), {
      store,
      waits: waits === undefined ? null : clientName(waits),
      isHint: message.for !== null,
    })
    if (waits === undefined) return this.#simpleStep(step, `${serverName(to)} stores ${store}`)
    return { step, text: `${serverName(to)} stores for ${clientName(waits)}`, of: this.#i + 1, ...this.#expectedStatus(waits, []) }
  }

  /** Returns the expected status of a client's request after this step, in which its coordinator receives `answer`. */
  #expectedStatus(id: number, answer: KeyVersions): Pick<PlannedStep, 'allowed' | 'refusals' | 'show'> {
    const isOver = this.#client(id, 1).answers > this.#client(id).answers
    if (!isOver) return { allowed: [{ kind: 'blocked' }], show: formatResult }
    const { operation } = this.#lastRequest(id)
    if (operation.f === 'write') return this.#expectedCompletion(clientName(id), operation.isDelete ? null : operation.write)
    const { phase } = this.#client(id).request ?? {}
    return this.#expectedCompletion(clientName(id), valueOf(phase?.is === 'storing' ? phase.versions : merge(phase?.result ?? [], answer)))
  }

  /** Expects the request to complete with `value`. Returning a later write means that the system prevented the anomaly. */
  #expectedCompletion(client: string, value: number | null): Pick<PlannedStep, 'allowed' | 'refusals' | 'show'> {
    const returns = (one: number | null): OutcomePattern => ({ kind: 'ok', value: { client, returns: one } satisfies Ended })
    const later = allWrites.filter((write) => write > (value ?? 0))
    return { allowed: [returns(value)], refusals: later.map(returns), show: formatResult }
  }

  /** Returns the client's most recent request. */
  #lastRequest(id: number): { readonly operation: KeyOperation } {
    const { steps } = this.#replayed.trace
    const asked = steps.slice(0, this.#i + 1).findLast(({ action, args }) => action === 'ask' && args[0] === id)
    return asked?.args[1] as unknown as { readonly operation: KeyOperation }
  }

  #simpleStep(step: RealStep, text: string): PlannedStep {
    return { step, text, of: this.#i + 1, allowed: [{ kind: 'ok', value: null }], show: formatResult }
  }

  #clients(): readonly number[] {
    const { writers, readers } = this.#replayed.trace.constants as { readonly writers: number; readonly readers: number }
    return Array.from({ length: writers + readers }, (_, id) => id)
  }

  #client(id: number, later: 0 | 1 = 0): DynamoClient {
    return this.#slot(this.#replayed.states[this.#i + later], `client[${id}]`) as unknown as DynamoClient
  }

  #node(id: number, later: 0 | 1 = 0): Node {
    return this.#slot(this.#replayed.states[this.#i + later], `server[${id}]`) as unknown as Node
  }

  #slot(state: State | undefined, name: string): Json {
    return this.#replayed.simulation.record(state ?? [])[name] ?? null
  }
}

function delivery(from: string, to: string, message: QuorumMessage): RealStep {
  return { kind: 'deliver', from, to, message }
}

function formatResult(value: unknown): string {
  return value === null ? 'ok' : `${(value as Ended).returns ?? 'nothing'}`
}
