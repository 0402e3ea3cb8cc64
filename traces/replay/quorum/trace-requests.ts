/**
 * Reduces a `dynamo` trace to a sequence of whole requests. Garage encrypts and multiplexes the messages between its nodes, so a replay
 * cannot deliver them one by one. It can only choose the replicas that a request reaches.
 */
import type { Json } from '../../../checker/index.ts'
import type { DynamoClient } from '../../../models/dynamo/clients.ts'
import type { CoordinatedOperation } from '../../../models/dynamo/coordinator.ts'
import { type Node, type Put, read, reconcile } from '../../../models/dynamo/node.ts'
import { areSame, clockOf, type KeyVersions, merge, seenIn, valuesOf } from '../../../models/dynamo/versions.ts'
import type { Replay } from '../../document/replay.ts'
import { clientName } from './quorum-plan.ts'
import { unsupportedStepError } from './replayable.ts'

export interface TraceRequest {
  readonly client: string
  /** The value to write, or null for a read. */
  readonly write: number | null
  /** The replicas that answer the read or store the write. The first one coordinates it. */
  replicas: readonly number[]
  /** The versions that the read returns in the trace, or that the write sends. */
  versions: KeyVersions
  /** The 1-based numbers of the steps that start and complete the request. `end` is null if it never completes. */
  readonly start: number
  end: number | null
}

/** The model's actions that affect only which replicas a request reaches. */
const networkActions: readonly string[] = ['drop', 'partition', 'heal', 'suspect', 'trust', 'sendLater']

/**
 * Returns the writes and the completed reads of a trace, in the order in which they start.
 *
 * @param ignored Further actions that the caller replays itself.
 * @throws UserError `bad-option` if the trace has a step that is neither part of a request nor a network fault
 */
export function collectRequests({ trace, states, simulation }: Replay, ignored: readonly string[] = []): readonly TraceRequest[] {
  const requests: TraceRequest[] = []
  const open = new Map<number, TraceRequest>()
  for (const [i, { action, args }] of trace.steps.entries()) {
    const after = simulation.record(states[i + 1] ?? [])
    const storedAt = (server: number): KeyVersions => read(after[`server[${server}]`] as unknown as Node, 0)
    const [id, argument] = args as readonly [number, Json]
    if (action === 'ask') {
      const { operation, coordinator } = argument as unknown as CoordinatedOperation
      // A Garage node always counts its own copy, so a read is coordinated by the first replica that answers it.
      const effect =
        operation.f === 'write'
          ? { write: operation.write, replicas: [coordinator], versions: storedAt(coordinator) }
          : { write: null, replicas: [], versions: [] }
      const request: TraceRequest = { client: clientName(id), ...effect, start: i + 1, end: null }
      requests.push(request)
      open.set(id, request)
    } else if (action === 'answer') {
      const request = open.get(id) as TraceRequest
      request.replicas = [...request.replicas, argument as number]
      request.versions = merge(request.versions, storedAt(argument as number))
    } else if (action === 'receive') {
      const { from, message } = argument as unknown as { readonly from: number; readonly message: Put }
      for (const request of requests)
        if (request.write !== null && request.replicas[0] === from && areSame(request.versions, message.versions))
          request.replicas = [...request.replicas, id]
    } else if (!networkActions.includes(action) && !ignored.includes(action)) throw unsupportedStepError(action)
    for (const [client, request] of open) if (!(after[`client[${client}]`] as unknown as DynamoClient).isWaiting) request.end ??= i + 1
  }
  return requests.filter(({ write, end }) => write !== null || end !== null)
}

export interface StoreRules {
  readonly hasSiblings: boolean
  readonly bugs: readonly string[]
  /** Whether a read updates its replicas if they return different versions. As in Garage, a replica without the key does not count. */
  readonly repairsReads: boolean
}

/** Runs the requests one at a time on the model's replicas. Returns the values of each read, and null for each write. */
export function predictResults(
  requests: readonly TraceRequest[],
  { hasSiblings, bugs, repairsReads }: StoreRules,
): readonly (readonly number[] | null)[] {
  const bug = (name: string): boolean => bugs.includes(name)
  const stored: KeyVersions[] = []
  const contexts = new Map<string, KeyVersions>()
  return requests.map(({ client, write, replicas }, time) => {
    const store = (versions: KeyVersions): void => {
      for (const replica of replicas) stored[replica] = reconcile(stored[replica] ?? [], versions, bug)
    }
    if (write === null) {
      const answers = replicas.map((replica) => stored[replica]).filter((versions) => versions !== undefined)
      const result = answers.reduce((all, versions) => merge(all, versions), [])
      if (repairsReads && answers.length > 1) store(result)
      contexts.set(client, result)
      return valuesOf(result)
    }
    const [name = 0] = replicas
    const clock = hasSiblings ? clockOf(seenIn(contexts.get(client) ?? []), { name, count: time + 1 }, bug) : { time }
    store(reconcile(stored[name] ?? [], [{ write, isTombstone: false, clock }], bug))
    return null
  })
}
