/**
 * Request coordination (the paper, section 4.5). A get collects versions from R nodes. A put creates a version and is acknowledged once W
 * nodes, including the coordinator, have stored it. Optionally, a get writes its result back to W nodes before returning (Attiya, Bar-Noy &
 * Dolev, JACM 1995), and a put first queries R nodes for the newest timestamp (Lynch & Shvartsman, FTCS 1997).
 *
 * Cassandra's blocking read repair writes the result only to the stale replicas among those that were read, and waits until R nodes have it
 * (cassandra.apache.org/doc/latest/operating/read_repair.html). If a repair is not acknowledged, it goes to other replicas too
 * (`BlockingPartitionRepair` in Cassandra's source).
 */
import { type Id, ids } from '../../checker/index.ts'
import { next } from '../parts/clients.ts'
import type { DynamoBugs } from './bugs.ts'
import { type KeyOperation, programOf } from './clients.ts'
import { countOf, hasNewVersions, type Put, read, reconcile, storePut } from './node.ts'
import { recordCompletion, recordIndeterminate, recordInvocation, recordVersion } from './past.ts'
import { type CollectingPhase, type DynamoRequest, isAwaited, nothingCollected, quorumOf, withAnswer, withStored } from './request.ts'
import { isPutUnderWay, type NodeReachability, type ReplicaSlot, replicaSlotsOf, votesOf } from './ring.ts'
import type { DynamoDraft, DynamoSetting, DynamoState } from './state.ts'
import { clockOf, type KeyVersion, type KeyVersions, seenIn, timeOf } from './versions.ts'

/** A client operation and the node that is to coordinate it. */
export interface CoordinatedOperation {
  readonly operation: KeyOperation
  readonly coordinator: Id
}

export interface DynamoCoordinator {
  /** Returns the client's next operation, paired with each eligible coordinator: a live node that considers itself a replica of the key. */
  readonly nextRequests: (s: DynamoState, i: Id) => readonly CoordinatedOperation[]
  readonly ask: (s: DynamoDraft, i: Id, request: CoordinatedOperation) => void
  /** Returns the reachable replicas that have not yet answered client `i`'s coordinator. */
  readonly answering: (s: DynamoState, i: Id) => readonly Id[]
  readonly answer: (s: DynamoDraft, i: Id, from: Id) => void
  /** Returns the reachable replicas that have not yet been sent the versions to store, if the request needs them. */
  readonly sendable: (s: DynamoState, i: Id) => readonly ReplicaSlot[]
  readonly send: (s: DynamoDraft, i: Id, replica: ReplicaSlot) => void
  /** Records that node `by` has stored a put from this coordinator. */
  readonly stored: (s: DynamoDraft, coordinator: Id, by: Id, put: Put) => void
  /** Abandons all requests of a failed coordinator. Their outcome is indeterminate. */
  readonly lost: (s: DynamoDraft, coordinator: Id) => void
}

/**
 * Creates the coordinator's transitions.
 * @param list the preference list
 */
export function createCoordinator(c: DynamoSetting, list: readonly Id[], bug: DynamoBugs): DynamoCoordinator {
  const clients = ids(c.writers + c.readers)
  const programs = clients.map((i) => programOf(i, c))
  const operationOf = (s: Pick<DynamoState, 'client'>, i: Id): KeyOperation => programs[i]?.[s.client[i].answers] as KeyOperation
  const replicasFor = (s: NodeReachability, coordinator: Id): readonly ReplicaSlot[] => replicaSlotsOf(s, c, coordinator, list)
  const votes = (nodes: readonly Id[]): number => votesOf(nodes, c, list)

  /** Creates a new version at the coordinator and starts replicating it. */
  const makeVersion = (s: DynamoDraft, i: Id, time: number): void => {
    const request = s.client[i].request as DynamoRequest
    const { key, write, isDelete } = operationOf(s, i)
    const node = s.server[request.coordinator]
    const dot = { name: node.name, count: countOf(node, key) + 1 }
    const clock = c.versions === 'lww' ? { time } : clockOf(seenIn(s.client[i].context), dot, bug)
    const version: KeyVersion = { write, isTombstone: isDelete, clock }
    recordVersion(s, request, c)
    // Siblings are sent along, so a node that has a version has also seen every earlier version by the same coordinator.
    store(s, i, reconcile(read(node, key), [version], bug), [])
  }

  /** Starts storing `versions` on W nodes. `holders` already have them. The coordinator stores them at once if it is a replica. */
  const store = (s: DynamoDraft, i: Id, versions: KeyVersions, holders: readonly Id[]): void => {
    const request = s.client[i].request as DynamoRequest
    const { coordinator } = request
    const localReplica = replicasFor(s, coordinator).find(({ node }) => node === coordinator)
    if (localReplica) storePut(s.server[coordinator], { key: operationOf(s, i).key, versions, for: localReplica.for }, bug)
    const stored = localReplica && !holders.includes(coordinator) ? [...holders, coordinator].sort() : holders
    request.phase = { is: 'storing', versions, stored, sent: stored }
    for (const replica of replicasFor(s, coordinator)) if (!stored.includes(replica.node)) send(s, i, replica)
    endIfStored(s, i)
  }

  /** Starts a blocking read repair. The read returns at once if the replicas that it has read agree. */
  const repairAnswered = (s: DynamoDraft, i: Id, { answered, result, holders }: CollectingPhase): void => {
    const request = s.client[i].request as DynamoRequest
    request.phase = { is: 'storing', versions: result, stored: holders, sent: holders, isRepair: true }
    for (const replica of replicasFor(s, request.coordinator))
      if (answered.includes(replica.node) && !holders.includes(replica.node)) send(s, i, replica)
    endIfStored(s, i)
  }

  /** Sends the request's versions to a replica. The coordinator stores its own copy without a message. */
  const send = (s: DynamoDraft, i: Id, { node, for: owner }: ReplicaSlot): void => {
    const request = s.client[i].request as DynamoRequest
    const { coordinator, phase } = request
    if (phase.is !== 'storing') return
    phase.sent = [...phase.sent, node].sort()
    const put: Put = { key: operationOf(s, i).key, versions: phase.versions, for: owner }
    if (node !== coordinator) s.net.send(coordinator, node, put)
    else {
      storePut(s.server[node], put, bug)
      request.phase = withStored(phase, node)
    }
  }

  const endIfStored = (s: DynamoDraft, i: Id): void => {
    const { phase } = s.client[i].request as DynamoRequest
    if (phase.is === 'storing' && votes(phase.stored) >= quorumOf(phase, c)) end(s, i, phase.versions)
  }

  /** Completes the client's request. */
  const end = (s: DynamoDraft, i: Id, versions: KeyVersions): void => {
    const operation = operationOf(s, i)
    const { answers, request } = s.client[i]
    const isContext = operation.f === 'read' && i < c.writers && c.context
    s.client[i] = { answers: answers + 1, isWaiting: false, context: isContext ? versions : [], request: null }
    recordCompletion(s, i, operation, request as DynamoRequest, versions, c)
  }

  /** Continues after R answers: a put takes the next timestamp, and a get either returns or writes its result back first. */
  const onReadQuorum = (s: DynamoDraft, i: Id, phase: CollectingPhase): void => {
    const { result, holders } = phase
    const { f, key } = operationOf(s, i)
    const { coordinator } = s.client[i].request as DynamoRequest
    if (f === 'write') makeVersion(s, i, timeOf(result) + 1)
    else if (c.readRepair === 'sync' && result.length > 0) store(s, i, result, holders)
    else if (c.readRepair === 'blocking') repairAnswered(s, i, phase)
    else {
      end(s, i, result)
      if (c.readRepair === 'async') repair(s, coordinator, key, result)
    }
  }

  /** Section 5, read repair: sends the returned versions to every reachable replica that is stale. */
  const repair = (s: DynamoDraft, coordinator: Id, key: number, versions: KeyVersions): void => {
    for (const { node, for: owner } of replicasFor(s, coordinator)) {
      if (!hasNewVersions(read(s.server[node], key), versions, bug)) continue
      const put: Put = { key, versions, for: owner }
      if (node === coordinator) storePut(s.server[node], put, bug)
      else s.net.send(coordinator, node, put)
    }
  }

  return {
    nextRequests: (s, i) => {
      const eligible = [...new Set(list)].filter(
        (node) => s.server[node].isUp && replicasFor(s, node).some((replica) => replica.node === node),
      )
      const coordinators = c.coordinator === 'first' ? eligible.slice(0, 1) : eligible
      return next(s.client[i], programs[i] ?? []).flatMap((operation) => coordinators.map((coordinator) => ({ operation, coordinator })))
    },
    ask: (s, i, { operation, coordinator }) => {
      const invocation = recordInvocation(s, i, operation, c)
      s.client[i].isWaiting = true
      s.client[i].request = { coordinator, phase: nothingCollected, ...invocation }
      if (operation.f === 'read' || (c.versions === 'lww' && c.stamps === 'query')) return
      if (c.versions === 'lww') s.time += 1
      makeVersion(s, i, s.time + s.ahead[coordinator])
    },
    answering: (s, i) => {
      const { request } = s.client[i]
      if (request?.phase.is !== 'collecting') return []
      const { answered } = request.phase
      return replicasFor(s, request.coordinator).flatMap(({ node }) => (answered.includes(node) ? [] : [node]))
    },
    answer: (s, i, from) => {
      const request = s.client[i].request as DynamoRequest
      if (request.phase.is !== 'collecting') return
      const phase = withAnswer(request.phase, from, read(s.server[from], operationOf(s, i).key))
      request.phase = phase
      if (votes(phase.answered) >= c.R) onReadQuorum(s, i, phase)
    },
    sendable: (s, i) => {
      const { request } = s.client[i]
      if (request?.phase.is !== 'storing') return []
      const { coordinator } = request
      const { sent, stored, isRepair } = request.phase
      const unsent = replicasFor(s, coordinator).filter(({ node }) => !sent.includes(node))
      if (!isRepair) return unsent.filter(({ node }) => node !== coordinator)
      const expected = sent.filter((node) => stored.includes(node) || isPutUnderWay(s, coordinator, node))
      return votes(expected) < c.R ? unsent : []
    },
    send: (s, i, replica) => {
      send(s, i, replica)
      endIfStored(s, i)
    },
    stored: (s, coordinator, by, put) => {
      for (const i of clients) {
        const { request } = s.client[i]
        if (request?.phase.is !== 'storing' || request.coordinator !== coordinator) continue
        if (operationOf(s, i).key !== put.key || !isAwaited(request.phase, by, put.versions)) continue
        request.phase = withStored(request.phase, by)
        endIfStored(s, i)
      }
    },
    lost: (s, coordinator) => {
      for (const i of clients) {
        const { request, answers } = s.client[i]
        if (request?.coordinator !== coordinator) continue
        recordIndeterminate(s, i, operationOf(s, i), c)
        s.client[i] = { answers: answers + 1, isWaiting: false, context: [], request: null }
      }
    },
  }
}
