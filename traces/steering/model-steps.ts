/** Translates the steps of a user's model into requests to a steered cluster, and into the messages that those should cause. */
import type { Json, Program, Simulation, State } from '../../checker/index.ts'
import { type ClusterActionSpec, isDuration, replicaOperations } from '../../cluster/model-options.ts'
import { type AnyClusterOptions, selectNodes } from '../../cluster/options.ts'
import { listRoles } from '../../cluster/programs/options.ts'
import { UserError } from '../../core/errors.ts'
import { plain } from '../../core/json.ts'
import { nearest } from '../../core/names.ts'
import type { AdaptedTransition } from '../document/adapt-trace.ts'
import { stepText } from '../document/replay.ts'
import { literal } from '../drawing/literal.ts'
import { removeTags } from '../drawing/tagged-values.ts'
import { callUserFunction } from '../fuzz/call-adapter.ts'
import type { ModelStep } from '../replay/correct-model.ts'
import type { ClusterStepValue, SentMessage } from './observation.ts'

export type MessageRequest = SentMessage & {
  readonly do: 'deliver' | 'drop' | 'duplicate'
  /** Whether the model's network has unlimited duplicates. A delivery then leaves the message in flight, and equal messages count once. */
  readonly isRepeatable: boolean
  /** Whether the model now disables the step, so that the code need not have sent the message. */
  readonly isOptional: boolean
}

export type TimeoutRequest = {
  readonly do: 'timeout'
  readonly node: number
  /** The last timer to fire: the first that sends, the first that sends or changes the observed state, or simply the first. */
  readonly until: 'send' | 'change' | 'timer'
}

/** The counterpart of a model's step on a cluster. `finish` lets it run freely, and checks `eventually` and `consistency`. */
export type ClusterRequest =
  | MessageRequest
  | TimeoutRequest
  | { readonly do: 'call'; readonly node: number; readonly name: string; readonly value?: Json }
  | { readonly do: 'crash' | 'restart' | 'replicate' | 'failover'; readonly node: number }
  | { readonly do: 'request'; readonly node: number; readonly action: string; readonly isChanged: boolean }
  | { readonly do: 'wait'; readonly ms: number }
  | { readonly do: 'start' | 'nothing' | 'finish' }

/** A cluster with the size that it has for a model. */
export interface SizedCluster {
  /** The name in reports. */
  readonly name: string
  readonly options: AnyClusterOptions & { readonly nodes: number }
}

type ModelEnvelope = { readonly from: number; readonly message: Json }

/** Returns the number of nodes that the model's networks connect, which is 0 if it has none. */
export function countModelNodes({ networks }: Program): number {
  return Math.max(0, ...networks.flatMap(({ recipients }) => recipients.map((node) => node + 1)))
}

/** Lists the messages that a step sends. */
export function listSent({ simulation, effects }: ModelStep): SentMessage[] {
  return effects.flatMap((effect) =>
    simulation.program.networks.flatMap(({ slots, recipients }) => {
      const to = recipients[slots.indexOf(effect.slot)]
      return effect.kind === 'send' && to !== undefined ? [{ ...(removeTags(effect.argument) as ModelEnvelope), to }] : []
    }),
  )
}

/** Lists the messages that are in flight in a state. */
export function listInFlight(simulation: Simulation, state: State): SentMessage[] {
  return simulation.program.networks.flatMap(({ slots, recipients }) =>
    slots.flatMap((slot, i) =>
      (removeTags(state[slot] as Json) as ModelEnvelope[]).map((one) => ({ ...one, to: recipients[i] as number })),
    ),
  )
}

/**
 * Returns the request for a step.
 * @param outcome the values that the model predicts before and after the step
 * @throws UserError `unknown-action` if the options do not map the step. A walk must not merely end there, as it does for `bad-option`.
 */
export function mapStep(
  cluster: SizedCluster,
  { actions }: Program,
  transition: AdaptedTransition,
  outcome: { readonly isChanged: boolean; readonly sent: ClusterStepValue['sent'] },
): ClusterRequest {
  const { action, disabled } = transition
  const { actions: mappings = {}, calls = {} } = cluster.options
  const args = transition.args.map((arg) => removeTags(arg))
  const { receives, drops, networkFault } = actions.find(({ name }) => name === action) ?? {}
  const isMapped = Object.hasOwn(mappings, action)
  if ((receives ?? drops ?? networkFault) !== undefined) {
    if (isMapped)
      throw createMappingError(cluster, `${action} belongs to the model's network, and needs no mapping; remove it from actions`)
    // A partition only delays messages, and none arrives unless a step delivers it.
    if (networkFault === 'partition') return { do: 'nothing' }
    // The lane of a FIFO network is the pair of receiver and sender.
    const [to] = [args[0]].flat() as [number]
    const isRepeatable = transition.effects.some((effect) => 'operation' in effect && ['deliver', 'delete'].includes(effect.operation))
    const kind = receives !== undefined ? 'deliver' : drops !== undefined ? 'drop' : 'duplicate'
    return { do: kind, ...(args[1] as ModelEnvelope), to, isRepeatable, isOptional: disabled !== undefined }
  }
  if (!isMapped && !Object.hasOwn(calls, action)) throw createMappingError(cluster, explainUnmapped(action, Object.keys(mappings), actions))
  const mapping = isMapped ? mappings[action] : action
  if (mapping === null || mapping === undefined) return { do: 'nothing' }
  const spec: ClusterActionSpec = typeof mapping === 'string' ? { do: mapping } : mapping
  const { do: name = action, waitMs } = spec
  if (waitMs !== undefined) {
    const ms = typeof waitMs === 'number' ? waitMs : callUserFunction(`${cluster.name}: actions.${action}.waitMs`, () => waitMs(...args))
    if (isDuration(ms)) return { do: 'wait', ms }
    throw createMappingError(
      cluster,
      `actions.${action}.waitMs returned ${literal(ms)} for ${stepText(transition)}; return a positive number`,
    )
  }
  const node = selectNode(cluster, transition, spec, args)
  if (spec.request !== undefined) return { do: 'request', node, action, isChanged: outcome.isChanged }
  if (Object.hasOwn(calls, name)) {
    const others = args[0] === transition.process ? args.slice(1) : args
    const value =
      spec.value === undefined
        ? others.length > 1
          ? others
          : others[0]
        : plain(callUserFunction(`${cluster.name}: actions.${action}.value`, () => spec.value?.(...args)))
    return { do: 'call', node, name, ...(value !== undefined && { value }) }
  }
  if (name === 'crash' || name === 'restart' || name === 'replicate' || name === 'failover') return { do: name, node }
  return { do: 'timeout', node, until: outcome.sent.length > 0 ? 'send' : outcome.isChanged || disabled ? 'change' : 'timer' }
}

/** Returns whether an action of the model fires timers, as one that waits for a request does. If none does, the passing of time fires them. */
export function hasTimeouts({ actions = {}, calls = {} }: SizedCluster['options']): boolean {
  if (Object.values(actions).some((action) => typeof action === 'object' && action?.request !== undefined)) return true
  const operations = Object.entries(actions).map(([name, action]) => (typeof action === 'string' ? action : action && (action.do ?? name)))
  return operations.includes('timeout') && !Object.hasOwn(calls, 'timeout')
}

/** Lists the replicas whose commits wait for a step. The others follow their primaries at once. */
export function listSteeredReplicas({ actions = {}, calls = {}, programs = {} }: SizedCluster['options']): number[] {
  const specs = Object.entries(actions).flatMap(([name, action]): ClusterActionSpec[] =>
    action === null ? [] : [typeof action === 'string' ? { do: action } : { do: name, ...action }],
  )
  const chosen = specs.filter((spec) => spec.do === 'replicate' && (spec.request ?? spec.waitMs ?? calls['replicate']) === undefined)
  return listRoles(programs).flatMap(({ host, primary }, id) =>
    primary !== undefined && chosen.some(({ node = id }) => typeof node === 'function' || node === id || node === host) ? id : [],
  )
}

function selectNode(cluster: SizedCluster, transition: AdaptedTransition, spec: ClusterActionSpec, args: readonly Json[]): number {
  const { options } = cluster
  const { action, process } = transition
  const { do: name = action, node: given } = spec
  const call = spec.request === undefined && Object.hasOwn(options.calls ?? {}, name) ? options.calls?.[name] : undefined
  const all = [...new Array(options.nodes).keys()]
  const roles = listRoles(options.programs ?? {})
  const senders = spec.request === undefined ? all : all.filter((id) => !roles[id]?.isServer && !roles[id]?.isClient)
  const isOfReplica = (spec.request ?? call) === undefined && replicaOperations.includes(name)
  const others = isOfReplica ? all.filter((id) => roles[id]?.primary !== undefined) : senders
  const allowed = call === undefined ? others : selectNodes(options, name, typeof call === 'function' ? undefined : call.nodes)
  const chosen =
    typeof given === 'function'
      ? callUserFunction(`${cluster.name}: actions.${action}.node`, () => given(...args))
      : (given ?? (allowed.length === 1 ? (allowed[0] as number) : process))
  const node = typeof chosen === 'string' ? roles.findIndex(({ host }) => host === chosen) : chosen
  if (typeof node === 'number' && (given === undefined || isOfReplica ? allowed : all).includes(node)) return node
  if (isOfReplica) {
    const hosts = allowed.map((id) => roles[id]?.host)
    throw createMappingError(
      cluster,
      `${stepText(transition)} needs a replica (${hosts.join(', ')}), not ${literal(chosen)}; choose one with actions: { ${action}: { do: '${name}', node: '${hosts[0]}' } }`,
    )
  }
  const problem =
    chosen === null ? 'belongs to no process' : `belongs to ${literal(chosen)}, which is not one of the nodes ${allowed.join(', ')}`
  throw createMappingError(
    cluster,
    `${stepText(transition)} ${problem}; choose one with actions: { ${action}: { ${spec.request === undefined ? `do: '${name}'` : `request: ${spec.request}`}, node: 0 } }`,
  )
}

function explainUnmapped(action: string, mapped: readonly string[], actions: Program['actions']): string {
  const unknown = mapped.filter((name) => !actions.some((one) => one.name === name))
  const misspelled = nearest(action, unknown)
  const remedy =
    misspelled === null
      ? `add a call of that name, or actions: { ${action}: … } with 'timeout', 'crash', 'restart', 'replicate', 'failover', { waitMs }, { request }, the name of a call, or null if the nodes do nothing`
      : `rename actions.${misspelled}`
  return `the model's action ${action} has no mapping; ${remedy}`
}

function createMappingError({ name }: SizedCluster, problem: string): UserError {
  return new UserError('unknown-action', `${name}: ${problem}`)
}
