/** Recognizes the options of `checkCluster` where a trace or a walk needs a target. */
import { type AnyClusterOptions, validateClusterOptions, warnOfUnusedOptions } from '../../cluster/options.ts'
import { badOption } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import type { TraceDocument } from '../../traces/document/format.ts'
import type { DriverHostOptions } from '../../traces/drivers/driver-host.ts'
import type { DriverCommand } from '../../traces/drivers/driver-process.ts'
import { raftModelNames } from '../../traces/drivers/raft/constants.ts'
import { findEditableProtocol } from '../../traces/replay/editable/vocabulary.ts'
import type { ClusterDescription } from '../../traces/steering/cluster-target.ts'
import { listOwnProperties } from '../../traces/steering/protocol-guide.ts'
import { planners } from '../../traces/steering/protocol-phases.ts'
import { addMonitor, createHost, type GivenOptions } from './host.ts'

export const transactionsAdvice =
  'traces of transactions do not replay on the options of checkCluster; describe the store with defineSystem, as in docs/tutorial/first-system.md'

/**
 * @param name the name of the nodes in reports
 * @param callerFiles the paths or URLs of the files that entries are relative to
 * @throws UserError `bad-option` if the options are invalid
 */
export function describeCluster(name: string, options: GivenOptions, callerFiles: readonly string[]): ClusterDescription {
  validateClusterOptions(options)
  return { name, options, createHost: () => createHost(options, callerFiles) }
}

/** The bundled models besides those of Raft whose traces guide a search on any nodes. */
export const protocolModelNames: readonly string[] = Object.keys(planners)

/**
 * Returns whether a trace is replayed by a search near it, because it stems from a bundled or editable protocol. If the options have `see`,
 * the trace is compared step by step instead, like that of any model of the user's, unless it is of a bundled Raft model and they have `raft`.
 * @throws UserError `bad-option` if the options give no way to replay such a trace
 */
export function isNearbyReplay({ name, options }: ClusterDescription, { model, file, initial }: TraceDocument): boolean {
  const editable = findEditableProtocol(model)
  const protocol = editable ?? (file === undefined ? model : '')
  const isBundledRaft = editable === null && raftModelNames.includes(protocol) && 'server[0]' in initial
  if (options.raft !== undefined && isBundledRaft) return true
  if (options.see !== undefined || ('driver' in options && options.raft === undefined)) return false
  if (protocol === 'transactions') throw badOption(`${name}: ${transactionsAdvice}`)
  if (options.raft === undefined && (isBundledRaft || editable === 'raft'))
    throw badOption(`${name}: a trace of ${model} needs the state of each node; add raft: (node) => ({ role, term, vote, log, committed })`)
  return editable === 'raft' || protocolModelNames.includes(protocol)
}

/**
 * Returns the same nodes without some of their properties, which may be the user's own, consistency levels or those of `raft`.
 * @throws UserError `bad-option` if a property does not exist. For one of `raft`, `createHost` throws.
 */
export function skipProperties(cluster: ClusterDescription, names: readonly string[] = []): ClusterDescription {
  if (names.length === 0) return cluster
  const { always = {}, eventually = {}, linearizable, consistency, raft, skipProperties: skipped = [], ...others } = cluster.options
  const own = listOwnProperties(cluster.options)
  const ofRaft = names.filter((name) => !own.includes(name))
  if (raft === undefined && ofRaft[0] !== undefined)
    throw badOption(`--skip-property: ${cluster.name} has no property "${ofRaft[0]}"${suggest(ofRaft[0], own)}`)
  if (raft === undefined && own.every((name) => names.includes(name)))
    throw badOption(`skipping ${names.join(', ')} leaves no property to check; skip fewer`)
  const keep = <T>(properties: Readonly<Record<string, T>>): Record<string, T> =>
    Object.fromEntries(Object.entries(properties).filter(([name]) => !names.includes(name)))
  const levels = consistency?.levels.filter((level) => !names.includes(level)) ?? []
  const options: AnyClusterOptions = {
    ...others,
    always: keep(always),
    ...(cluster.options.eventually && { eventually: keep(eventually) }),
    ...(linearizable && !names.includes('linearizable') && { linearizable }),
    ...(consistency && levels.length > 0 && { consistency: { ...consistency, levels } }),
    ...(raft && { raft, skipProperties: [...skipped, ...ofRaft] }),
  }
  return { ...cluster, options, createHost: async () => addMonitor(await cluster.createHost(), options) }
}

/** Returns whether `skipProperties` accepts a property that a run has violated. */
export function canSkipProperty({ options }: ClusterDescription, name: string): boolean {
  const own = listOwnProperties(options)
  if (own.includes(name)) return own.length > 1 || options.raft !== undefined
  return !['noFailure', 'starts', 'maxEvents'].includes(name)
}

/**
 * Returns the driver of options that say nothing about a model, so that the driver's protocol family supplies the calls and properties.
 * Returns `null` for any other options.
 */
export function findFamilyDriver({ options }: ClusterDescription): { readonly command: DriverCommand; readonly warnings: string[] } | null {
  const { driver, ...others } = options as GivenOptions
  if (driver === undefined || options.see !== undefined || options.raft !== undefined) return null
  const { command, cwd, timeoutMs, ...settings } = typeof driver === 'string' ? ({ command: driver } as DriverHostOptions) : driver
  const unused = [...Object.keys(others), ...Object.keys(settings).map((setting) => `driver.${setting}`)]
  return {
    command: { driver: command, ...(cwd !== undefined && { cwd }), ...(timeoutMs !== undefined && { driverTimeoutMs: timeoutMs }) },
    warnings: warnOfUnusedOptions(unused),
  }
}
