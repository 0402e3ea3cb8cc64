/** Replays a counterexample of a bundled or editable protocol on the options of `checkCluster`, by a search near it. */
import { warnOfUnusedOptions } from '../../cluster/options.ts'
import { encodePlan } from '../../cluster/replay-string.ts'
import { type FailedRun, searchCluster } from '../../cluster/search.ts'
import { enforceFailOnWarning } from '../../core/caveats.ts'
import { clock } from '../../core/clock.ts'
import { linkDeprecatedMembers } from '../../core/deprecated-members.ts'
import { validateOptions } from '../../core/options.ts'
import type { Value } from '../../core/value.ts'
import type { HistoryEvent } from '../../properties/history.ts'
import { stepNumberRule } from '../../runtime/breakpoint.ts'
import type { TraceDocument } from '../../traces/document/format.ts'
import type { TargetReplayOptions } from '../../traces/fuzz/walked-target.ts'
import { translateEditableTrace } from '../../traces/replay/editable/translate-trace.ts'
import type { RealRun } from '../../traces/replay/replayer.ts'
import type { ClusterDescription } from '../../traces/steering/cluster-target.ts'
import { type RaftReplay, replayOnRaftNodes } from '../../traces/steering/raft-replay.ts'
import { findFamilyDriver, isRaftReplay } from './description.ts'
import { createClusterError, createStepLocator } from './drawing.ts'
import type { GivenOptions } from './host.ts'

/** The options of a cluster that one replay may override. */
export type RaftReplaySettings = Pick<GivenOptions, 'runs' | 'seed' | 'signal' | 'onProgress' | 'breakAt' | 'html'>

export interface RaftReplayOutcome extends RaftReplay {
  readonly run: RealRun
}

/** The options that shape the random plans of `checkCluster`, or select one of them. */
const planOptions = ['clockSkewMs', 'durationMs', 'replay'] as const

/** Returns the result of `replayOnTarget`, or `null` if the trace is not one that a search replays on these options. */
export async function searchNearTrace(
  cluster: ClusterDescription,
  trace: TraceDocument,
  options: TargetReplayOptions,
): Promise<RealRun | null> {
  if (isRaftReplay(cluster, trace)) {
    validateOptions('replayOnTarget', options as Pick<TargetReplayOptions, 'signal' | 'breakAt'>, { signal: true, breakAt: stepNumberRule })
    const { run, warnings } = await replayRaftTrace(cluster, trace, options)
    if (run.verdict === 'prevented') enforceFailOnWarning('replayOnTarget', { warnings }, cluster.options)
    return run
  }
  const driver = findFamilyDriver(cluster)
  if (driver === null) return null
  validateOptions('replayOnTarget', options as Pick<TargetReplayOptions, 'signal'>, { signal: true })
  const startedMs = clock.now()
  const { replayOnDriver } = await import('../../traces/drivers/replay-driver.ts')
  const { verdict, ...result } = await replayOnDriver(trace, { ...driver.command, ...options })
  const warnings = [...result.warnings, ...driver.warnings]
  return createRun(result.driver, trace, startedMs, {
    ...result,
    verdict: verdict === 'not-reproduced' ? 'inconclusive' : verdict,
    warnings,
  })
}

export async function replayRaftTrace(
  { name, options: given, createHost }: ClusterDescription,
  trace: TraceDocument,
  settings: RaftReplaySettings,
): Promise<RaftReplayOutcome> {
  const startedMs = clock.now()
  const options = { ...given, ...settings }
  const locateStep = options.breakAt === undefined ? undefined : await createStepLocator(options.breakAt)
  const host = await createHost()
  try {
    const result = await replayOnRaftNodes(translateEditableTrace(trace), options, host)
    const { failed } = result
    const unused = planOptions.filter((option) => options[option] !== undefined)
    const warnings = [
      ...result.warnings,
      ...warnOfUnusedOptions(unused),
      ...(locateStep !== undefined && failed === undefined ? ['No run violated a property, so there was none to stop in.'] : []),
    ]
    const error = failed && (await createClusterError(failed, options.html))
    if (failed !== undefined && locateStep !== undefined) {
      // A program's modules belong to the sandbox that has loaded them, so the debugged run needs a host of its own.
      const fresh = await createHost()
      await searchCluster({ ...options, replay: encodePlan(failed.run.simulator.replayPlan) }, fresh, locateStep).finally(() =>
        fresh.close?.(),
      )
    }
    const details = { history: listHistory(failed), ...(error && { replay: error.replay, report: error.message }) }
    const run = Object.assign(createRun(name, trace, startedMs, { ...result, warnings }), details)
    return { ...result, warnings, run }
  } finally {
    await host.close?.()
  }
}

function createRun(
  target: string,
  trace: TraceDocument,
  startedMs: number,
  { verdict, reason, otherProperty, warnings = [] }: Pick<RealRun, 'verdict' | 'reason' | 'otherProperty' | 'warnings'>,
): RealRun {
  return linkDeprecatedMembers('RealRun', {
    target,
    scenario: `${trace.property} of ${trace.model}`,
    verdict,
    reason,
    ...(otherProperty !== undefined && { otherProperty }),
    at: null,
    steps: [],
    history: [],
    finding: verdict === 'reproduced' ? { violated: true, text: reason } : null,
    seconds: (clock.now() - startedMs) / 1000,
    ...(warnings.length > 0 && { warnings }),
  })
}

function listHistory(failed: FailedRun | undefined): HistoryEvent<Value>[] {
  return (failed?.run.history.events ?? []).map(({ node: _, ...event }) => ({ ...event, value: event.value ?? null }))
}
