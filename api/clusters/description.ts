/** Recognizes the options of `checkCluster` where a trace or a walk needs a target. */
import { validateClusterOptions } from '../../cluster/options.ts'
import type { ClusterDescription } from '../../traces/steering/cluster-target.ts'
import { createHost, type GivenOptions } from './host.ts'

/**
 * @param name the name of the nodes in reports
 * @param callerFiles the paths or URLs of the files that entries are relative to
 * @throws UserError `bad-option` if the options are invalid
 */
export function describeCluster(name: string, options: GivenOptions, callerFiles: readonly string[]): ClusterDescription {
  validateClusterOptions(options)
  return { name, options, createHost: () => createHost(options, callerFiles) }
}
