/**
 * Translates traces of `replication` and `dynamo`, and of their `init --from` models, into schedules. An adapter controls links, not
 * messages, so all links are cut, and each is healed while the trace uses it.
 */
import { ids } from '../../checker/index.ts'
import { badOption } from '../../core/errors.ts'
import type { CoordinatedOperation } from '../../models/dynamo/coordinator.ts'
import type { TraceDocument } from '../document/format.ts'
import type { Replay } from '../document/replay.ts'
import { guaranteeOfProperty } from '../replay/guarantees.ts'
import { clientName } from '../replay/quorum/quorum-plan.ts'
import { collectRequests } from '../replay/quorum/trace-requests.ts'
import { replicaGuarantees } from './check-replica-set.ts'
import type { KnownAnomaly, SystemStep } from './schedule.ts'
import { unobservableError, unsupportedActionError } from './trace-errors.ts'

/**
 * Converts a trace of `replication` or `dynamo` to schedules of client operations and faults.
 * @param fixedNodes the size of the system, if it cannot have that of the trace
 */
export function planReplicaTrace(replayed: Replay, model: string, fixedNodes: number | undefined): KnownAnomaly {
  const { trace } = replayed
  const { property, constants } = trace
  // Clients see split brain, and the return of an overwritten value, as the loss of a write.
  const isLoss = property === 'onePrimary' || (property === 'noResurrection' && model === 'dynamo')
  const violates = isLoss ? 'no-lost-writes' : replicaGuarantees.find((name) => name === guaranteeOfProperty.get(property))
  // The models check the order of writes on logs, which clients cannot read.
  if (violates === undefined || violates === 'monotonic-writes' || violates === 'writes-follow-reads') throw unobservableError(trace)
  const needed = Number(constants['servers'] ?? constants['nodes'] ?? constants['N'])
  const nodes = fixedNodes ?? needed
  if (nodes < needed) throw badOption(`the trace has ${needed} nodes, but the system has ${nodes}; check the model with fewer`)
  const planDynamo = trace.model === 'dynamo' ? planBundledDynamo : planStarterDynamo
  const steps = model === 'replication' ? planReplication(trace, nodes) : planDynamo(replayed)
  // The system may need more links for a request than the model, and its writes get equal timestamps only if they start together.
  const connected = steps.filter(({ operation }) => operation !== 'cut' && operation !== 'settle')
  const simultaneous = connected.map((step, i) => ({
    ...step,
    overlapsNext: step.operation === 'write' && connected[i + 1]?.operation === 'write',
  }))
  const partitioned = [{ operation: 'cut', groups: [] }, ...simultaneous]
  const schedules = [steps, connected, simultaneous, ...(model === 'dynamo' ? [partitioned] : [])].map((variant) => ({
    steps: variant,
    nodes,
  }))
  return { name: property, violates, schedules, omits: trace.model === 'dynamo' ? findInexpressible(trace) : undefined }
}

/** Describes a part of a trace of `dynamo` that cutting and healing links cannot bring about. */
function findInexpressible({ initial, property, steps }: TraceDocument): string | undefined {
  const offsets = Object.entries(initial).flatMap(([name, value]) => (name.startsWith('ahead[') ? [value] : []))
  // Skew affects convergence only through equal timestamps, which simultaneous writes have too.
  if (new Set(offsets).size > 1 && property !== 'convergence') return 'clock skew'
  /** Maps each link to the latest write that it has delivered, as the index of the step that began the write. */
  const delivered = new Map<string, number>()
  const writes = steps.map(({ action, args }) => (action === 'ask' ? (args[1] as unknown as CoordinatedOperation).operation.write : null))
  for (const [i, { action, args }] of steps.entries()) {
    if (action !== 'receive') continue
    const { from, message } = args[1] as {
      readonly from: number
      readonly message: { readonly versions: readonly { readonly write: number }[] }
    }
    const link = `${from} ${args[0]}`
    const began = Math.max(...message.versions.map(({ write }) => writes.indexOf(write)))
    if (began < (delivered.get(link) ?? began)) return `a message that another overtakes on the same link (step ${i + 1})`
    delivered.set(link, began)
  }
  return undefined
}

/** Takes the steps while only the nodes of `group` are connected. */
function planConnected(group: readonly number[], of: number, ...steps: readonly SystemStep[]): readonly SystemStep[] {
  return [{ operation: 'cut', groups: [group], of }, ...steps, { operation: 'settle', of }]
}

function planReplication(trace: TraceDocument, nodes: number): readonly SystemStep[] {
  // A later write of the same key would hide the loss of an earlier one.
  const hasKeyPerWrite = ['durable', 'onePrimary'].includes(trace.property)
  let primary = 0
  let writes = 0
  /** The node from which each node replicates. */
  const sources = ids(nodes).map(() => 0)
  return trace.steps.flatMap(({ action, args }, i): readonly SystemStep[] => {
    const [node = 0, client] = [args[0]].flat() as number[]
    const of = i + 1
    switch (action) {
      case 'write': {
        const value = ++writes
        const key = hasKeyPerWrite ? `x${value}` : 'x'
        // A system may refuse a write at once if it cannot reach the replicas that receive it next.
        const next = trace.steps.findIndex((later, j) => j > i && ['write', 'read', 'promote', 'follow'].includes(later.action))
        const deliveries = trace.steps.slice(of, next < 0 ? undefined : next).filter((later) => ['ship', 'receive'].includes(later.action))
        const receivers = deliveries.map((later) => [later.args[0]].flat()[0] as number).filter((other) => sources[other] === node)
        return planConnected([node, ...receivers], of, { operation: 'write', client: clientName(client ?? value), node, key, value, of })
      }
      case 'read':
        return planConnected([], of, { operation: 'read', client: clientName(client ?? 0), node, key: 'x', of })
      case 'follow':
        sources[node] = primary
        return planConnected([primary, node], of)
      case 'ship':
        return planConnected([sources[node] ?? 0, node], of)
      case 'receive':
        return planConnected([(args[1] as { readonly from: number }).from, node], of)
      case 'promote': {
        const survivors = ids(nodes).filter((other) => other !== primary)
        primary = node
        sources[node] = node
        return planConnected(survivors, of, { operation: 'failover', node, of })
      }
      // The system takes these steps by itself.
      case 'answer':
      case 'commit':
      case 'execute':
      case 'fence':
        return []
      default:
        throw unsupportedActionError(trace, i)
    }
  })
}

/**
 * Plans a trace of the bundled model `dynamo`. A write runs when it starts in the trace and a read when it ends, each with the replicas
 * that take part in it.
 */
function planBundledDynamo(replayed: Replay): readonly SystemStep[] {
  const { trace } = replayed
  const requests = collectRequests(replayed, ['crash', 'restart', 'synchronize', 'handoff', 'collect'])
  return trace.steps.flatMap(({ action, args }, i): readonly SystemStep[] => {
    const of = i + 1
    if (action === 'restart') return [{ operation: 'restart', node: args[0] as number, of }]
    // The trace may end before the node is back.
    if (action === 'crash' && !trace.steps.slice(of).some((later) => later.action === 'restart' && later.args[0] === args[0]))
      return [{ operation: 'restart', node: args[0] as number, of }]
    if (action === 'synchronize') return planConnected((args[0] as readonly number[]).slice(0, 2), of)
    if (action === 'handoff') return planConnected([args[0] as number, (args[1] as { readonly for: number }).for], of)
    const request = requests.find(({ write, start, end }) => (write === null ? end : start) === of)
    if (request === undefined) return []
    const { client, write, replicas, start } = request
    const [, asked] = trace.steps[start - 1]?.args ?? []
    const { operation } = asked as unknown as CoordinatedOperation
    const step = { client, node: replicas[0] ?? 0, key: operation.key === 0 ? 'x' : `x${operation.key}`, of }
    if (write === null) return planConnected(replicas, of, { ...step, operation: 'read' })
    // Replicas that receive the write only after the next request has begun must not have it before.
    const next = requests.find((other) => other.start > start)
    const early = collectReceivers(trace, start, Math.max(request.end ?? 0, next?.start ?? trace.steps.length))
    const group = replicas.filter((replica) => replica === step.node || early.includes(replica) || next?.write === null)
    return planConnected(group, of, { ...step, operation: operation.isDelete ? 'delete' : 'write', value: write })
  })
}

/** Returns the nodes that receive a message or answer a query after step `after`, up to and including step `last`. */
function collectReceivers({ steps }: TraceDocument, after: number, last: number): readonly unknown[] {
  return steps.slice(after, last).flatMap(({ action, args }) => (action === 'receive' ? [args[0]] : action === 'answer' ? [args[1]] : []))
}

/**
 * Plans a trace of the model that `init --from dynamo` writes. Clients coordinate their own requests in this model, so the first replica
 * that takes part in a request stands in for them.
 */
function planStarterDynamo({ trace }: Replay): readonly SystemStep[] {
  const { N, R, W } = trace.constants as Readonly<Record<'N' | 'R' | 'W', number>>
  const replies = new Map<number, number[]>()
  const stores = trace.steps.flatMap(({ action, args: [node, envelope] }, index) =>
    action === 'store' ? [{ index, node: node as number, writer: (envelope as { readonly from: number }).from - N - 1 }] : [],
  )
  return trace.steps.flatMap(({ action, args }, i): readonly SystemStep[] => {
    const [id, replica] = args as readonly [number, number]
    const of = i + 1
    if (action === 'get') {
      replies.set(id, [])
      return []
    }
    if (action === 'readReplica') {
      const group = replies.get(id) ?? []
      group.push(replica)
      return group.length < R ? [] : planConnected(group, of, { operation: 'read', client: clientName(id), node: replica, key: 'x', of })
    }
    const store = stores.find(({ index }) => index === i)
    // The stand-in of a sloppy quorum is not a node of the system.
    if (store === undefined || store.node >= N) throw unsupportedActionError(trace, i)
    const { writer, node } = store
    const group = stores.filter((other) => other.writer === writer).map((other) => other.node)
    if (node !== group[0]) return planConnected([group[0] ?? 0, node], of)
    return planConnected(group.slice(0, W), of, { operation: 'write', client: clientName(writer), node, key: 'x', value: writer + 1, of })
  })
}
