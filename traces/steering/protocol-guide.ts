/** Lets a counterexample of a Dynamo, replication or Chubby model guide a search on the nodes of `checkCluster`. */
import { resolveConsistency } from '../../cluster/consistency-options.ts'
import { type AnyClusterOptions, summarizeCalls } from '../../cluster/options.ts'
import { badOption } from '../../core/errors.ts'
import { joinWithAnd, plural } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../document/format.ts'
import { guaranteeOfProperty, sessionProperties } from '../replay/guarantees.ts'
import { findOutsiders, type SteeredCluster } from './cluster-controls.ts'
import { findDecisiveEvent, forceEvent } from './decisive-events.ts'
import { findOpening, type WriteCall } from './first-primary.ts'
import type { TraceGuide } from './nearby-search.ts'
import { planners, type Script } from './protocol-phases.ts'
import { steerScript } from './protocol-policy.ts'

/** The properties whose violation clients see as a lost write, and those that they see as replicas that disagree. */
const losses: readonly string[] = ['durability', 'durable', 'noResurrection', 'onePrimary']
const divergences: readonly string[] = ['convergence', 'eventualConsistency', 'comeToAgree']
/** The operations of other specifications that stand in for a call which the options lack. */
const synonyms: Readonly<Record<string, string>> = { add: 'write', append: 'write', put: 'write', get: 'read', remove: 'delete' }

/**
 * @param name the name of the nodes in errors
 * @throws UserError `bad-option` if the options check no property
 */
export function createProtocolGuide(trace: TraceDocument, options: AnyClusterOptions, name: string): TraceGuide {
  const script = (planners[trace.model] as (trace: TraceDocument) => Script)(trace)
  const { phases, nodes, clientCall } = script
  const needed = [...new Set(phases.flatMap((phase) => (phase.kind === 'call' && !phase.isOptional ? [phase.name] : [])))]
  const { guide, callers, names } = describeGuarantee(trace, options, name, needed)
  const isLinearizable = resolveConsistency(options)?.levels.includes('linearizable') === true
  const losesDisk = trace.steps.some(({ action }) => action === 'loseDisk')
  const write: WriteCall = {
    name: names.get('write') ?? 'write',
    nodes: callers.get('write') ?? [],
    listClients: (steering) => findOutsiders({ steering, callers }, script),
  }
  const event = findDecisiveEvent(trace, script)
  return {
    ...guide,
    // The clients of a master may be programs without an entry, which do not count.
    nodes: clientCall !== undefined && options.programs !== undefined ? 1 : nodes,
    hasCrash: phases.some(({ kind }) => kind === 'crash'),
    omission: guide.omission ?? findMissingClients(trace, script, callers, isLinearizable),
    obstacle: losesDisk
      ? 'the trace needs a node that loses its disk, which checkCluster does not simulate; replay it on a node driver'
      : undefined,
    isOutOfScope: losesDisk || guide.isOutOfScope,
    event: event.text,
    findOpening: script.hasPrimary && names.has('write') ? (rehearse) => findOpening(rehearse, write) : undefined,
    async steer(steering, { history }, { faults }, random, { style, attempt, opening }) {
      const cluster = { steering, faults, callers, names, opening, history }
      if (style === 'forced') return (await forceEvent(event, cluster, script, random, attempt)) ? 'followed' : undefined
      await steerScript(cluster, script, random, style === 'loose')
      return undefined
    },
  }
}

/** The relation of a trace's property and calls to those of the options. */
interface TracedGuarantee extends Pick<SteeredCluster, 'callers' | 'names'> {
  readonly guide: Pick<TraceGuide, 'properties' | 'remedy' | 'requiredCalls' | 'omission'> & { readonly isOutOfScope: boolean }
}

/**
 * @param needed the calls that the trace makes
 * @throws UserError `bad-option` if the options check no property
 */
export function describeGuarantee(
  trace: TraceDocument,
  options: AnyClusterOptions,
  name: string,
  needed: readonly string[],
): TracedGuarantee {
  const levels = listLevels(trace)
  const remedy = describeRemedy(trace, levels)
  const checked = listOwnProperties(options)
  if (checked.length === 0) throw badOption(`${name}: nothing says what the nodes guarantee; ${remedy}`)
  const calls = summarizeCalls(options)
  const roleOf = (f: string): string => (calls.some((call) => call.name === synonyms[f]) ? f : (synonyms[f] ?? f))
  const callers = new Map(calls.map((call) => [roleOf(call.name), call.nodes]))
  const names = new Map(calls.map((call) => [roleOf(call.name), call.name]))
  const missing = needed.filter((f) => !names.has(f))
  const requiredCalls = needed.flatMap((f) => names.get(f) ?? [])
  // A level says nothing about calls that its specification leaves out.
  const isSpecified = requiredCalls.every((f) => f === 'failover' || Object.hasOwn(resolveConsistency(options)?.spec.operations ?? {}, f))
  const omission =
    missing.length > 0
      ? `the trace needs the ${missing.length > 1 ? 'calls' : 'call'} ${joinWithAnd(missing)}; add ${missing.length > 1 ? 'them' : 'it'} to calls`
      : undefined
  const ownNames = [trace.property, ...(losses.includes(trace.property) ? ['durability', 'durable'] : [])]
  const isUnclaimed =
    options.consistency !== undefined && levels.length > 0 && ![...ownNames, ...levels].some((one) => checked.includes(one))
  const guide = {
    properties: [...ownNames, ...(isSpecified ? levels : [])],
    remedy,
    requiredCalls,
    omission: isUnclaimed ? `${levels[0]} is not among consistency.levels` : omission,
    isOutOfScope: isUnclaimed,
  }
  return { guide, callers, names }
}

/** Returns the names of the properties and levels that the options list, which excludes those of `raft`. */
export function listOwnProperties(options: AnyClusterOptions): string[] {
  return [...Object.keys({ ...options.always, ...options.eventually }), ...(resolveConsistency(options)?.levels ?? [])]
}

/** Returns the consistency levels that forbid what clients see of a trace's violation, weakest first. */
function listLevels({ model, property }: TraceDocument): string[] {
  // A replica that keeps a write which a failover has discarded differs from the others.
  if (divergences.includes(property) || (property === 'noResurrection' && model === 'replication')) return ['eventual', 'linearizable']
  if (losses.includes(property)) return ['eventual', 'no-lost-writes', 'linearizable']
  const level = property === 'ordered' ? 'linearizable' : guaranteeOfProperty.get(property)
  return level === undefined ? [] : [...new Set([level, 'linearizable'])]
}

/** Returns the advice to add the option that tests a trace's guarantee. */
function describeRemedy({ model, property }: TraceDocument, [level]: readonly string[]): string {
  // A history does not show whether a node still relies on its lease.
  const invariant = ['exclusive', 'oneMaster'].includes(property) ? 'nodes.filter((node) => node.hasLease()).length <= 1' : '…'
  if (level === undefined) return `add always: { ${property}: (nodes) => ${invariant} }`
  const spec = model === 'chubby' ? 'fencedLock' : 'keyValue'
  // A primary orders all writes, so a later one must win even if another node has taken it.
  const versions = model === 'replication' && level !== 'linearizable' ? ", versions: 'real-time'" : ''
  return `add consistency: { spec: ${spec}, levels: ['${level}']${versions} }, with ${spec} from counterpoint/histories, or name your own property ${property}`
}

/** Returns why the nodes that get the calls cannot play the trace's clients, if they cannot. */
function findMissingClients(
  { property }: TraceDocument,
  { phases, nodes, clientCall }: Script,
  callers: ReadonlyMap<string, readonly number[]>,
  isLinearizable: boolean,
): string | undefined {
  if (clientCall !== undefined && (callers.get(clientCall)?.length ?? nodes) < nodes - 1)
    return `the trace needs ${plural(nodes - 1, 'client')}; give the call ${clientCall} to more nodes`
  const calls = phases.flatMap((phase) => (phase.kind === 'call' && phase.client !== undefined ? [phase] : []))
  const roams = calls.some((one) => calls.some((other) => one.client === other.client && one.node !== other.node))
  if (
    roams &&
    sessionProperties.includes(property) &&
    !isLinearizable &&
    calls.every(({ name, node }) => callers.get(name)?.includes(node))
  )
    return 'a client of the trace uses several servers, but each node is its own client; give read and write to separate client nodes'
  return undefined
}
