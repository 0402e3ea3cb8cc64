/** The functions that run a model on a target, which may also be the options of `checkCluster`. */
import type { Model } from '../../checker/index.ts'
import type { Untyped } from '../../cluster/disk.ts'
import type { ClusterObservation } from '../../cluster/model-options.ts'
import type { CallEvent, Conditions, RaftState } from '../../cluster/options.ts'
import { listCallerFiles } from '../../runtime/caller-files.ts'
import type { TraceDocument } from '../../traces/document/format.ts'
import { type FuzzOptions, type FuzzResult, fuzz as fuzzTarget } from '../../traces/fuzz/fuzz.ts'
import { replayOnTarget as replayOnOpenedTarget, type TargetReplayOptions } from '../../traces/fuzz/walked-target.ts'
import { findEditableProtocol } from '../../traces/replay/editable/vocabulary.ts'
import type { RealRun } from '../../traces/replay/replayer.ts'
import type { Target } from '../../traces/replay/target.ts'
import { type GivenOptions, isClusterOptions } from './host.ts'

/** A property that gets the nodes as `checkCluster` passes them for their kind. */
type AnyNodesProperty<Result> = (nodes: Untyped, history: readonly CallEvent[], files: Untyped) => Result

/**
 * The options of `checkCluster` for any kind of node, as the target of a model.
 * @hidden
 */
export interface ClusterTargetOptions extends Omit<GivenOptions, 'always' | 'eventually' | 'inspect' | 'raft' | 'see'> {
  readonly always?: Readonly<Record<string, AnyNodesProperty<boolean | string>>>
  readonly eventually?: Conditions<AnyNodesProperty<boolean | string | Promise<boolean | string>>>
  readonly inspect?: (node: Untyped) => unknown
  readonly raft?: (node: Untyped) => RaftState | null | undefined
  readonly see?: ClusterObservation<Untyped>
}

/**
 * Opens a target, runs a trace on it and closes it, as `counterpoint replay --on` does. On an `implementation` or the options of
 * `checkCluster`, a counterexample that the edited model no longer has is a walk, to which the code conforms or from which it diverges.
 * A counterexample of a bundled or editable model of Raft, Dynamo, replication or Chubby guides random runs of a cluster instead.
 *
 * @throws UserError `bad-trace` if the trace does not fit the model, `bad-option` if the target does not support it
 * @example
 * const { verdict, reason } = await replayOnTarget(model, trace, implementation(spec))
 * expect(verdict, reason).toBe('conforms')
 */
export async function replayOnTarget(
  model: Model,
  trace: TraceDocument,
  target: Target | ClusterTargetOptions,
  options: TargetReplayOptions = {},
): Promise<RealRun> {
  const callerFiles = listCallerFiles(replayOnTarget, 1)
  if (isClusterOptions(target)) {
    const [{ describeCluster }, { searchNearTrace }] = await Promise.all([import('./description.ts'), import('./nearby-replay.ts')])
    const run = await searchNearTrace(describeCluster('the cluster', { ...target }, callerFiles), trace, options)
    if (run !== null) return run
  }
  const resolved = await resolveTarget(model, target, callerFiles)
  if (findEditableProtocol(model.name) === null) return replayOnOpenedTarget(model, trace, resolved, options)
  const { adaptToEditable } = await import('../../traces/targets/editable-targets.ts')
  return replayOnOpenedTarget(model, trace, adaptToEditable(resolved, model.name), options)
}

/**
 * Runs random walks of a model on an implementation until one diverges or `runs` walks have finished. Requires the peer dependency
 * `fast-check`. It resolves with any verdict; in a test, call `assertConforms`.
 *
 * @throws UserError if the model, target or options are invalid
 * @example
 * const result = await fuzz(lock, myLock, { runs: 200, steps: 20 })
 * if (result.verdict === 'diverged') console.log(showFuzz(result))
 */
export async function fuzz(model: Model, target: Target | ClusterTargetOptions, options: FuzzOptions = {}): Promise<FuzzResult> {
  return fuzzTarget(model, await resolveTarget(model, target, listCallerFiles(fuzz, 1)), options)
}

/**
 * Returns a target as it is, or the target for the options of a cluster. The simulator is loaded only for those.
 * @param callerFiles the paths or URLs of the files that entries are relative to
 */
export async function resolveTarget(model: Model, target: object, callerFiles: readonly string[]): Promise<Target> {
  if (!isClusterOptions(target)) return target as Target
  const [{ describeCluster }, { createClusterTarget }] = await Promise.all([
    import('./description.ts'),
    import('../../traces/steering/cluster-target.ts'),
  ])
  return createClusterTarget(model, describeCluster('the cluster', { ...target } as GivenOptions, callerFiles))
}
