/** A cluster of real Dynamo nodes that stores one key. Nodes 0 to N - 1 are its replicas. */

import { z } from 'zod'
import {
  cell,
  cells,
  ids,
  type Json,
  type Model,
  monitor,
  type PredicateResult,
  type StateDraft,
  type StateView,
} from '../../../checker/index.ts'
import type { PropertyBuilder, PropertyRecord } from '../../../checker/internal.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { type KeyOperation, programOf } from '../../../models/dynamo/clients.ts'
import { siblingSessions } from '../../../models/dynamo/sessions.ts'
import { linearizability } from '../../../models/parts/wording.ts'
import { converged } from '../../../properties/in-models/convergence.ts'
import { history } from '../../../properties/in-models/history.ts'
import { sessions } from '../../../properties/in-models/sessions.ts'
import { register } from '../../../properties/specs/register.ts'
import { bookkeeping, type ClusterAction, type ClusterLayout, defineCluster, type NodeCell, type SendInput } from '../cluster.ts'
import type { Guide } from '../guide.ts'
import type { NodeDriver } from '../node-driver.ts'
import type { NodeAnswer, NodeGreeting, NodeInput } from '../protocol.ts'
import { type DynamoNodeState, repair, sortValues, stateSchema } from './repair.ts'
import { configOf, type DynamoConstants, declareConstants, dynamoRequests, validateConstants } from './settings.ts'
import { addWrite, type ClientWrite, describeObsolete, findMissing, listAcknowledged } from './writes.ts'

interface DynamoMemory {
  /** The nodes that this node has been told to suspect since it last started. */
  readonly suspects: readonly number[]
}

type DynamoCell = NodeCell<DynamoNodeState, DynamoMemory>

interface StoreClient {
  /** The number of operations that have ended. */
  readonly done: number
  /** The node that has the client's pending request, if any. */
  readonly coordinator: number | null
  /** The result of a writer's last read, until its next write. */
  readonly read: ReadResult | null
}

interface ReadResult {
  readonly values: readonly number[]
  readonly context: Json
}

/** The argument of the actions `read`, `write` and `delete`. */
export type ClientStep = {
  readonly client: number
  readonly value?: number
  readonly time?: number
  readonly isBlind?: true
}

type ClientSlots = ReturnType<typeof createSlots>
type DynamoLayout = ClusterLayout<DynamoNodeState, DynamoMemory> & ClientSlots
type View = StateView<DynamoLayout>
type Draft = StateDraft<DynamoLayout>

const readResultSchema = z.strictObject({ values: z.array(z.int()), context: z.custom<Json>().default(null) })

export function createDynamoModel(driver: NodeDriver, guide: Guide | null): Model {
  return defineCluster(driver, guide, {
    family: 'dynamo',
    requests: dynamoRequests,
    constants: declareConstants(driver.greeting),
    nodeCount: (c) => {
      validateConstants(c, driver.greeting)
      return c.nodes
    },
    config: configOf,
    stateSchema: () => stateSchema,
    remember,
    slots: createSlots,
    internalSlots: ['time', 'ahead', 'writes', 'floor', 'staleRead', 'hadFault', 'hadLoss', 'ops', 'sessions', 'siblings'],
    actions: (send, c) => ({ ...createClientActions(send, c, driver.greeting), ...createNodeActions(send, c) }),
    onAnswer: (s, node, answer, c) => handleAnswer(driver, s, node, answer, c),
    properties: (on, c) => ({
      ...createStorageProperties(on, c, driver),
      ...createReadProperties(on, c),
      // Without this, a store that refuses every request or never becomes quiet would satisfy everything. A guide may stop earlier.
      ...(guide === null && {
        allAnswered: on.sometimes(
          'every client has completed its operations, every write is acknowledged and no message is in flight',
          (s) =>
            s.client.every(({ done }, i) => operationOf(i, done, c) === undefined) &&
            s.writes.every(({ outcome }) => outcome === 'ok') &&
            s.net.size === 0,
        ),
      }),
    }),
  })
}

function createSlots(c: DynamoConstants) {
  const clients = c.writers + c.readers
  return {
    client: cells<StoreClient>(clients, { done: 0, coordinator: null, read: null }),
    /** Real time, counted in writes. */
    time: cell(0),
    /** How far each node's clock is ahead of `time`. It is chosen at the node's first write, so that there is one initial state. */
    ahead: cells<number | null>(c.nodes, c.skew > 0 ? null : 0),
    writes: cell<readonly ClientWrite[]>([]),
    /** The writes that had been acknowledged when each client's pending read began. They are used to detect stale reads. */
    floor: cells<readonly number[]>(clients, []),
    staleRead: cell<string | null>(null),
    /** Whether a crash, a lost disk or a suspicion may have kept a write from a replica for good. Always false with anti-entropy. */
    hadFault: cell(false),
    hadLoss: cell(false),
    ops: monitor(history(register)),
    sessions: monitor(sessions(register)),
    siblings: monitor(siblingSessions),
  }
}

function remember(before: DynamoCell | null, _: DynamoNodeState, input: NodeInput): DynamoMemory {
  const f = input.do === 'request' ? input.f : input.do
  if (before === null || f === 'restart' || f === 'wipe') return { suspects: [] }
  const { suspects } = before[bookkeeping].memory
  const peer = (input as { readonly value?: Json }).value as number
  if (f === 'suspect') return { suspects: sortValues([...suspects, peer]) }
  return { suspects: f === 'trust' ? suspects.filter((other) => other !== peer) : suspects }
}

function createClientActions(
  send: SendInput<DynamoLayout>,
  c: DynamoConstants,
  greeting: NodeGreeting,
): Record<string, ClusterAction<DynamoLayout>> {
  const listSteps = (s: View, node: number, action: string): ClientStep[] =>
    s.client.flatMap(({ done, coordinator, read }, client): ClientStep[] => {
      const operation = operationOf(client, done, c)
      if (coordinator !== null || operation === undefined || actionOf(operation) !== action) return []
      if (action === 'read') return [{ client }]
      const step = { client, ...(action === 'write' && { value: operation.write }) }
      const ahead = s.ahead[node] ?? null
      const timed = (ahead === null ? ids(c.skew + 1) : [ahead]).map((offset) => ({ ...step, time: s.time + 1 + offset }))
      const steps = c.versions === 'lww' ? timed : [step]
      return c.blind && read !== null ? steps.flatMap((one) => [one, { ...one, isBlind: true }]) : steps
    })

  const begin = (s: Draft, node: number, { client, time, isBlind }: ClientStep): void => {
    const { done, read: lastRead } = clientAt(s, client)
    const read = isBlind ? null : lastRead
    const operation = operationOf(client, done, c) as KeyOperation
    const { f, write: value, isDelete } = operation
    const id = requestId(client, done)
    setClient(s, client, { done, coordinator: node, read: null })
    registerMonitor(s, c)?.invoke(client, f, f === 'read' || isDelete ? null : value)
    if (f === 'read') {
      if (checksFreshness(c)) setFloor(s, client, listAcknowledged(s.writes))
      send(s, node, { do: 'request', id, f, value: null })
      return
    }
    if (time !== undefined) {
      s.time += 1
      ;(s.ahead as unknown as number[])[node] = time - s.time
    }
    siblingMonitor(s, c)?.write(client, value, read?.values ?? [])
    s.writes = copy(addWrite(s.writes, { value, isDelete, time: time ?? 0 }, read?.values ?? [], c))
    const version = time === undefined ? { context: read?.context ?? null } : { time }
    if (isDelete) send(s, node, { do: 'request', id, f: 'delete', value: version })
    else send(s, node, { do: 'request', id, f: time === undefined ? 'update' : 'write', value: { value, ...version } })
  }

  const nodes = ids(c.quorum === 'sloppy' || greeting.driver >= 2 ? c.nodes : c.N)
  const actions = ['read', 'write', ...(c.deletes ? ['delete'] : [])]
  return Object.fromEntries(
    actions.map((name) => [name, { nodes, over: (s: View, node: number) => listSteps(s, node, name), then: begin }]),
  )
}

function createNodeActions(send: SendInput<DynamoLayout>, c: DynamoConstants): Record<string, ClusterAction<DynamoLayout>> {
  const listTrusted = (s: View, node: number, count: number): number[] =>
    ids(count).filter((peer) => peer !== node && !suspectsOf(s, node).includes(peer))
  const injectFault = (s: Draft, node: number, input: NodeInput): void => {
    if (!c.antiEntropy) s.hadFault = true
    send(s, node, input)
  }
  const crash = (s: Draft, node: number, input: NodeInput): void => {
    for (const client of ids(c.writers + c.readers)) if (clientAt(s, client).coordinator === node) endRequest(s, client, 'info', null, c)
    injectFault(s, node, input)
  }
  return {
    restart: { budget: 'crashes', then: (s, node) => crash(s, node, { do: 'restart' }) },
    wipe: {
      budget: 'losses',
      then: (s, node, _, count) => {
        s.hadLoss = true
        crash(s, node, { do: 'request', f: 'wipe', value: count })
      },
    },
    suspect: {
      budget: 'suspicions',
      over: (s, node) => listTrusted(s, node, c.nodes),
      then: (s, node, value: number) => injectFault(s, node, { do: 'request', f: 'suspect', value }),
    },
    ...(c.suspicions > 0 && {
      trust: { over: suspectsOf, then: (s, node, value: number) => send(s, node, { do: 'request', f: 'trust', value }) },
    }),
    sync: {
      budget: 'syncs',
      nodes: ids(c.N),
      over: (s, node) => listTrusted(s, node, c.N),
      then: (s, node, value: number) => send(s, node, { do: 'request', f: 'sync', value }),
    },
    handoff: { budget: 'handoffs', timer: 'handoff' },
    // Stores assume that the grace period of a tombstone outlasts every message, request and hint, but not that these arrive. No
    // store can collect safely after a disk loss, which silently revokes a replica's acknowledgement of the tombstone.
    collect: {
      budget: 'collections',
      timer: 'collect',
      when: (s) =>
        !s.hadLoss &&
        s.net.size === 0 &&
        s.client.every(({ coordinator }) => coordinator === null) &&
        s.node.every(({ [bookkeeping]: { timers, memory } }) => memory.suspects.length === 0 && !timers.includes('handoff')),
    },
  }
}

function handleAnswer(driver: NodeDriver, s: Draft, node: number, { id, value, outcome }: NodeAnswer, c: DynamoConstants): void {
  const client = s.client.findIndex(({ done, coordinator }, i) => coordinator === node && requestId(i, done) === id)
  // The client has stopped waiting if its coordinator has crashed in the meantime.
  if (client < 0) return
  if (outcome !== 'ok' || operationOf(client, clientAt(s, client).done, c)?.f !== 'read') {
    endRequest(s, client, outcome, null, c)
    return
  }
  const reject = (remedy: string): never =>
    driver.reject((s.node[node] as DynamoCell)[bookkeeping].id, `answered read ${id} with ${JSON.stringify(value)}`, remedy)
  const { values, context } =
    readResultSchema.safeParse(value).data ?? reject('answer with {"values": [integers]}, and add "context" if the store has siblings')
  if (c.versions === 'lww' && values.length > 1) reject('return at most one value, or declare the request "update" instead of "write"')
  endRequest(s, client, outcome, { values: sortValues(values), context }, c)
}

/** Ends a client's pending request. `read` is the result of a successful read. */
function endRequest(s: Draft, client: number, outcome: NodeAnswer['outcome'], read: ReadResult | null, c: DynamoConstants): void {
  const { done } = clientAt(s, client)
  const { f, write } = operationOf(client, done, c) as KeyOperation
  setClient(s, client, { done: done + 1, coordinator: null, read: client < c.writers ? read : null })
  if (outcome === 'ok') registerMonitor(s, c)?.ok(client, read?.values[0] ?? null)
  else registerMonitor(s, c)?.[outcome](client)
  if (outcome === 'info') siblingMonitor(s, c)?.lost(client)
  if (f === 'write' && outcome !== 'info') {
    if (outcome === 'ok') siblingMonitor(s, c)?.written(client, write)
    s.writes = copy(s.writes.map((other) => (other.value === write ? { ...other, outcome } : other)))
  }
  if (read !== null) {
    siblingMonitor(s, c)?.read(client, read.values)
    if (checksFreshness(c)) s.staleRead ??= describeStaleRead(s.writes, s.floor[client] ?? [], read.values, c)
  }
  setFloor(s, client, [])
}

function describeStaleRead(
  writes: readonly ClientWrite[],
  floor: readonly number[],
  values: readonly number[],
  c: DynamoConstants,
): string | null {
  const obsolete = describeObsolete(writes, floor, values)
  if (obsolete !== undefined) return `a read returned ${obsolete} before the read began`
  const missing = findMissing(writes, floor, values, c)
  return missing === undefined ? null : `a read missed write ${missing.value}, which was acknowledged before the read began`
}

/** Returns the properties of the values that the nodes hold after a repair. They apply whenever no message is in flight. */
function createStorageProperties(on: PropertyBuilder<DynamoLayout>, c: DynamoConstants, driver: NodeDriver): PropertyRecord {
  const repairs = new Map<string, ReturnType<typeof repair>>()
  const afterRepair =
    (check: (values: readonly (readonly number[])[], s: View) => PredicateResult) =>
    (s: View): PredicateResult => {
      if (s.net.size > 0 || s.node.some(({ failed }) => failed !== undefined)) return true
      const nodes = s.node.map(({ values, [bookkeeping]: { id, timers, memory } }) => ({ id, timers, values, suspects: memory.suspects }))
      const key = JSON.stringify(nodes)
      const values = getOrMake(repairs, key, () => repair(driver, JSON.parse(key), c))
      if (typeof values === 'string') return values
      const result = check(values, s)
      return result === true || `after repair, ${result}`
    }
  const isAuto = c.check === 'auto'
  return {
    ...((isAuto || c.check === 'durability') && {
      durability: on.always(
        'no acknowledged write is lost, unless a later one has replaced it',
        afterRepair((values, { writes }) => {
          const lost = findMissing(writes, listAcknowledged(writes), values.flat(), c)
          return lost === undefined || `no node holds acknowledged write ${lost.value}`
        }),
      ),
      noResurrection: on.always(
        'the replicas do not agree on a value that an acknowledged write or deletion has replaced',
        afterRepair(([first = [], ...others], { writes }) => {
          const agreed = first.filter((value) => others.slice(0, c.N - 1).every((values) => values.includes(value)))
          const obsolete = describeObsolete(writes, listAcknowledged(writes), agreed)
          return obsolete === undefined || `every replica holds ${obsolete}`
        }),
      ),
    }),
    // Only anti-entropy is certain to repair a replica that has missed a write.
    ...((c.check === 'convergence' || (isAuto && (c.antiEntropy || c.drops === 0))) && {
      convergence: on.always(
        `all replicas hold the same values after repair${isAuto && !c.antiEntropy ? ', unless a fault has occurred' : ''}`,
        afterRepair((values, s) => (isAuto && s.hadFault) || converged(values.slice(0, c.N))),
      ),
    }),
  }
}

function createReadProperties(on: PropertyBuilder<DynamoLayout>, c: DynamoConstants): PropertyRecord {
  const guarantees = {
    monotonicReads: 'a client never reads an older value than before',
    readYourWrites: 'a client reads its own last write, or a newer one',
    monotonicWrites: 'a client that sees a write also sees the earlier writes of the same client',
    writesFollowReads: 'a client that sees a write also sees the writes that the writer had previously read',
  }
  if (c.check === 'sessions')
    return Object.fromEntries(
      Object.entries(guarantees).map(([name, sentence]) => [
        name,
        on.always(sentence, (s) => (c.versions === 'lww' ? s.sessions : s.siblings)[name as keyof typeof guarantees]),
      ]),
    )
  if (c.check === 'linearizability') return { linearizable: on.always(linearizability, (s) => s.ops.linearizable) }
  if (!checksFreshness(c)) return {}
  return { freshReads: on.always('no read returns a value older than a write acknowledged before it began', (s) => s.staleRead ?? true) }
}

/**
 * Returns whether stale reads count as violations. `check=auto` expects fresh reads if every read quorum shares an intact disk with every
 * write quorum.
 */
function checksFreshness({ check, nodes, N, R, W, quorum, losses }: DynamoConstants): boolean {
  return check === 'freshness' || (check === 'auto' && R + W > N + losses && (quorum === 'strict' || nodes === N))
}

function registerMonitor(s: Draft, { check, versions }: DynamoConstants): Draft['ops'] | Draft['sessions'] | null {
  return check === 'linearizability' ? s.ops : check === 'sessions' && versions === 'lww' ? s.sessions : null
}

function siblingMonitor(s: Draft, { check, versions }: DynamoConstants): Draft['siblings'] | null {
  return check === 'sessions' && versions === 'vector' ? s.siblings : null
}

/** Returns a client's operation after `done` others, or `undefined` if it has finished. */
function operationOf(client: number, done: number, c: DynamoConstants): KeyOperation | undefined {
  return programOf(client, { ...c, keys: 1 })[done]
}

/** Returns the action of the cluster that begins an operation. */
export function actionOf({ f, isDelete }: KeyOperation): string {
  return isDelete ? 'delete' : f
}

/** Returns the ID of a client's next request. A client has at most six operations, so the IDs are unique. */
function requestId(client: number, done: number): number {
  return 10 * client + done + 1
}

function suspectsOf(s: View, node: number): readonly number[] {
  return (s.node[node] as DynamoCell)[bookkeeping].memory.suspects
}

function clientAt(s: Draft, client: number): StoreClient {
  return copy(s.client[client] as StoreClient)
}

function setClient(s: Draft, client: number, value: StoreClient): void {
  ;(s.client as unknown as StoreClient[])[client] = value
}

function setFloor(s: Draft, client: number, floor: readonly number[]): void {
  ;(s.floor as unknown as (readonly number[])[])[client] = floor
}

/** Detaches a value from the draft of the state. */
function copy<T>(value: T): T {
  return JSON.parse(JSON.stringify(value)) as T
}
