/**
 * Simulates nodes that exchange messages, under crashes and network faults. Runs use virtual time and are deterministic, so every failure
 * can be replayed.
 *
 * @example
 * import { checkCluster } from 'counterpoint/cluster'
 * import { growOnlySet } from 'counterpoint/histories'
 *
 * // Rejects with a ClusterError, because a node that misses a message never catches up.
 * await checkCluster({
 *   start: ({ peers, send, onMessage }) => {
 *     const items = new Set<number>()
 *     onMessage((item) => items.add(item))
 *     return { items, add: (item: number) => { items.add(item); for (const peer of peers) send(peer, item) } }
 *   },
 *   calls: { add: (node, item) => node.add(item), read: (node) => node.items },
 *   consistency: { spec: growOnlySet, levels: ['eventual'] },
 * })
 * @module
 */

import type { Untyped } from '../cluster/disk.ts'
import {
  type ClusterModuleOptions,
  type ClusterOptions,
  type ClusterProgramOptions,
  type ClusterResult,
  type SharedClusterOptions,
  validateClusterOptions,
} from '../cluster/options.ts'
import { warnOfUnusedEntries } from '../cluster/review.ts'
import { searchCluster } from '../cluster/search.ts'
import { describeOpenGaps, enforceFailOnWarning } from '../core/caveats.ts'
import { createProgressPrinter, withPrintedProgress } from '../core/progress.ts'
import { requireReplaceable } from '../io/output-file.ts'
import type { MaelstromNode } from '../maelstrom/maelstrom-host.ts'
import { listCallerFiles } from '../runtime/caller-files.ts'
import type { DriverNode } from '../traces/drivers/driver-host.ts'
import { createClusterError, createStepLocator } from './clusters/drawing.ts'
import { createHost, type DriverOption, type GivenOptions, type MaelstromOption } from './clusters/host.ts'

export type { ClusterConsistency } from '../cluster/consistency-options.ts'
export type { ClusterModuleOptions, ClusterNodeContext, ClusterOptions, ClusterProgramOptions, ClusterResult } from '../cluster/options.ts'
export { ClusterError } from '../cluster/report.ts'

/**
 * Runs a cluster thousands of times in virtual time, each with other calls and faults. Resolves with what was tested if no run violates a
 * property.
 * @throws ClusterError with a shrunk failing run and its `replay` string
 * @throws Error if the check has a gap that `accept` does not list
 * @throws UserError if an option is invalid, a call never succeeds, or the nodes do nothing, use real I/O or are not deterministic
 * @example
 * await checkCluster({
 *   start: './my-node.js', // export default class MyNode { constructor({ id, peers, send, onMessage, disk }) { … } }
 *   calls: { add: (node, uniqueValue) => node.add(uniqueValue), read: (node) => node.items() },
 *   consistency: { spec: growOnlySet, levels: ['eventual', 'read-your-writes'] },
 *   always: { oneLeader: (nodes) => nodes.filter((node) => node.leads()).length <= 1 },
 * })
 */
export function checkCluster(options: SharedClusterOptions<DriverNode> & DriverOption): Promise<ClusterResult>
export function checkCluster(options: SharedClusterOptions<MaelstromNode> & MaelstromOption): Promise<ClusterResult>
export function checkCluster<Name extends string>(options: ClusterProgramOptions<Name>): Promise<ClusterResult>
export function checkCluster<Node = Untyped>(options: ClusterModuleOptions<Node>): Promise<ClusterResult>
export function checkCluster<Node>(options: ClusterOptions<Node>): Promise<ClusterResult>
export async function checkCluster(given: object): Promise<ClusterResult> {
  const options: GivenOptions = { ...given }
  validateClusterOptions(options)
  if (options.html !== undefined) requireReplaceable(options.html, 'report', `checkCluster: html ${options.html}`)
  const locateStep = options.breakAt === undefined ? undefined : await createStepLocator(options.breakAt)
  const host = await createHost(options, listCallerFiles(checkCluster, 1))
  const searchOptions = options.quiet ? options : withPrintedProgress('checkCluster', options)
  const announce = options.quiet ? undefined : createProgressPrinter('checkCluster', options)
  const found = await searchCluster(searchOptions, host, locateStep, announce).finally(() => host.close?.())
  if ('run' in found) throw await createClusterError(found, options.html)
  const result = warnOfUnusedEntries(found, options.accept)
  const reason = describeOpenGaps(result)
  if (reason !== null) throw new Error(`checkCluster: inconclusive: ${reason}\n  ${result.summary}`)
  enforceFailOnWarning('checkCluster', result, options)
  if (!options.quiet) console.log(result.summary)
  return result
}
