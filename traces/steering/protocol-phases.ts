/** Translates counterexamples of the Dynamo, replication and Chubby models into phases, which say who acts but not what a message holds. */
import type { TraceStep } from '../../checker/index.ts'
import type { CoordinatedOperation } from '../../models/dynamo/coordinator.ts'
import type { TraceDocument } from '../document/format.ts'
import { envelopeOf, processOf } from '../replay/editable/vocabulary.ts'

/** The counterpart of a trace's step on real nodes. Nodes have the model's numbers. */
export type Phase =
  /** If the options lack an optional call, the node is expected to act by itself. */
  | { readonly kind: 'call'; readonly node: number; readonly name: string; readonly client?: number; readonly isOptional?: boolean }
  /** One message of `node` reaches `peer`, or is lost. */
  | { readonly kind: 'deliver' | 'drop'; readonly node: number; readonly peer: number }
  /**
   * `node` contacts `peers`, and they exchange messages until they are done. In a `takeover`, the real nodes that the model lacks take part
   * too, since a real primary may need more votes.
   */
  | { readonly kind: 'exchange' | 'takeover'; readonly node: number; readonly peers: readonly number[] }
  /** In a `timeout`, a deadline of the node passes. After a `stall`, it does nothing any more. */
  | { readonly kind: 'timeout' | 'stall' | 'crash' | 'restart'; readonly node: number }
  | { readonly kind: 'tick' }

export interface Script {
  readonly phases: readonly Phase[]
  /** The model's number of nodes. */
  readonly nodes: number
  /** If the model has a master, the nodes before it are clients, and this is the call that only they get. */
  readonly clientCall?: string
  /** Whether the model's node 0 begins as the primary, so that only the real primary can play it. */
  readonly hasPrimary?: boolean
}

/** Maps actions to phases. An action without an entry needs none: real nodes take it by themselves, or it only holds back messages. */
type Translation = Readonly<Record<string, (node: number, step: TraceStep) => Phase | readonly Phase[]>>

const call = (node: number, name: string): Phase => ({ kind: 'call', node, name })
const deliver = (node: number, peer: number): Phase => ({ kind: 'deliver', node, peer })
const exchange = (node: number, peer: number): Phase => ({ kind: 'exchange', node, peers: [peer] })

const commonActions: Translation = {
  receive: (node, step) => deliver(envelopeOf(step).from, node),
  drop: (peer, step) => ({ kind: 'drop', node: envelopeOf(step).from, peer }),
  crash: (node) => ({ kind: 'crash', node }),
  restart: (node) => ({ kind: 'restart', node }),
  die: (node) => ({ kind: 'stall', node }),
  tick: () => ({ kind: 'tick' }),
  runAhead: () => ({ kind: 'tick' }),
}

/** Returns the second number of a step's first argument. */
const secondOf = ({ args }: TraceStep): number | undefined => ([args[0]].flat() as number[])[1]
const operationOf = ({ args }: TraceStep): string => (args[1] as { readonly f: string }).f

function translate({ steps }: TraceDocument, actions: Translation): Phase[] {
  return steps.flatMap((step) => (actions[step.action] ?? commonActions[step.action])?.(processOf(step), step) ?? [])
}

function planDynamo(trace: TraceDocument): Script {
  const coordinators = new Map<number, number>()
  const phases = translate(trace, {
    ask: (client, { args }) => {
      const { coordinator: node, operation } = args[1] as unknown as CoordinatedOperation
      coordinators.set(client, node)
      return { kind: 'call', node, name: operation.isDelete ? 'delete' : operation.f, client }
    },
    answer: (client, { args }) => {
      const [coordinator, replica] = [coordinators.get(client) as number, args[1] as number]
      return [deliver(coordinator, replica), deliver(replica, coordinator)]
    },
    synchronize: (node, step) => exchange(node, secondOf(step) as number),
    handoff: (node, { args }) => exchange(node, (args[1] as { readonly for: number }).for),
    collect: (node) => ({ kind: 'timeout', node }),
  })
  return { phases, nodes: Number(trace.constants['nodes']) }
}

function planReplication(trace: TraceDocument): Script {
  const nodes = Number(trace.constants['servers'])
  /** The node from which each node replicates. */
  const sources = new Array<number>(nodes).fill(0)
  let primary = 0
  const request =
    (name: string) =>
    (node: number, step: TraceStep): Phase => ({ kind: 'call', node, name, client: secondOf(step) ?? node })
  const phases = translate(trace, {
    write: request('write'),
    read: request('read'),
    ship: (node) => exchange(sources[node] as number, node),
    // The primary may answer because its wait for the replicas has timed out.
    answer: (node) => ({ kind: 'timeout', node }),
    promote: (node) => {
      const survivors = [...sources.keys()].filter((other) => other !== primary)
      primary = node
      return [call(node, 'failover'), { kind: 'takeover', node, peers: survivors }]
    },
    follow: (node) => {
      sources[node] = primary
      return exchange(primary, node)
    },
  })
  return { phases, nodes, hasPrimary: true }
}

/** Returns the translation of the actions on a master's sessions. */
function translateSessions(master: number): Translation {
  return {
    endSession: () => ({ kind: 'timeout', node: master }),
    fail: () => ({ kind: 'crash', node: master }),
    elect: () => ({ kind: 'restart', node: master }),
  }
}

/** The resource belongs to the master's nodes. */
function planLock(trace: TraceDocument): Script {
  const master = Number(trace.constants['clients'])
  const phases = translate(trace, {
    ...translateSessions(master),
    // The model's request waits until the lock is free, whereas a real master may refuse it. So the call is made when it is served.
    receive: (node, step) => {
      const { from, message } = envelopeOf<{ readonly kind: string }>(step)
      if (message.kind === 'acquired') return exchange(from, node)
      return [...(message.kind === 'acquire' ? [call(from, 'acquire')] : []), deliver(from, node)]
    },
    act: (node) => call(node, 'use'),
    arrive: (node) => exchange(node, master),
    release: (node) => call(node, 'release'),
  })
  const prelude = trace.constants['isHeld'] ? [call(0, 'acquire'), exchange(0, master)] : []
  return { phases: [...prelude, ...phases], nodes: master + 1, clientCall: 'acquire' }
}

function planCell(trace: TraceDocument): Script {
  const phases = translate(trace, {
    campaign: (node) => ({ kind: 'call', node, name: 'acquire', isOptional: true }),
    request: (node, step) => call(node, operationOf(step)),
  })
  return { phases, nodes: Number(trace.constants['replicas']) }
}

/** The model's writer is not a node. Its call is made when the master first reacts to it. */
function planCache(trace: TraceDocument): Script {
  const master = Number(trace.constants['clients'])
  let isWritePending = false
  const takeWrite = (): readonly Phase[] => {
    const phases = isWritePending ? [call(master, 'write')] : []
    isWritePending = false
    return phases
  }
  const phases = translate(trace, {
    ...translateSessions(master),
    read: (node) => call(node, 'read'),
    write: () => {
      isWritePending = true
      return []
    },
    invalidate: takeWrite,
    receive: (node, step) => {
      const { from } = envelopeOf(step)
      return from > master ? takeWrite() : node > master ? [] : deliver(from, node)
    },
  })
  return { phases, nodes: master + 1, clientCall: 'read' }
}

/** The function that translates a trace, by the name of its model. */
export const planners: Readonly<Record<string, (trace: TraceDocument) => Script>> = {
  dynamo: planDynamo,
  replication: planReplication,
  chubby: planLock,
  'chubby-cell': planCell,
  'chubby-cache': planCache,
}
