import { type ClusterError, type ClusterOptions, type ClusterProgramOptions, type ClusterResult, checkCluster } from '../../api/cluster.ts'
import { createClusterError } from '../../api/clusters/drawing.ts'
import { createHost, type GivenOptions } from '../../api/clusters/host.ts'
import type { ClusterPlan } from '../engine/plan.ts'
import { withClusterSearch } from '../search.ts'

/** Runs a short, silent check. */
export function checkBriefly<Node>(options: ClusterOptions<Node>): Promise<ClusterResult> {
  return checkCluster({ runs: 30, quiet: true, ...options })
}

/** Runs nodes that the test observes from outside, once by default. The property keeps the check from being refused as empty. */
export function observeRuns<Node>(options: ClusterOptions<Node>): Promise<ClusterResult> {
  return checkBriefly({ runs: 1, always: { observed: () => true }, ...options })
}

/** Returns the error of a check that must fail within the default number of runs, however slow the machine is. */
export function findFailure<Node>(options: ClusterOptions<Node>): Promise<ClusterError> {
  return checkCluster({ quiet: true, timeMs: 3_600_000, ...options }).then(
    ({ summary }) => Promise.reject(new Error(`the check passed: ${summary}`)),
    (error) => error,
  )
}

/** Makes only the run of a plan, and rejects if it violates a property. */
export async function checkPlan<Node>(options: ClusterOptions<Node> | ClusterProgramOptions, plan: ClusterPlan): Promise<ClusterResult> {
  const given = options as GivenOptions
  const host = await createHost(given, [])
  const result = await withClusterSearch(given, host, (search) => search.checkPlan(plan)).finally(() => host.close?.())
  if ('run' in result) throw await createClusterError(result, undefined)
  return result
}
