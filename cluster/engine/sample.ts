/** The totals of a set of runs, which tell the user what a pass has tested. */
import { formatCount, plural } from '../../core/text/quantities.ts'
import type { ClusterFaultKind } from './plan.ts'
import type { ClusterSimulator } from './simulator.ts'

/** The number of times that a call succeeded, certainly had no effect, or had an unknown outcome. */
export type CallCounts = Record<'ok' | 'fail' | 'info', number>

export interface RunSample {
  runs: number
  /** The number of messages that were delivered. */
  messages: number
  /** The number of faults of each kind that affected a node or a message. */
  readonly faults: Partial<Record<ClusterFaultKind, number>>
  /** The counts of `ok`, `fail` and `info` for each call. */
  readonly calls: Record<string, CallCounts>
}

export function createSample(faults: readonly ClusterFaultKind[]): RunSample {
  return { runs: 0, messages: 0, faults: Object.fromEntries(faults.map((kind) => [kind, 0])), calls: {} }
}

/** @param outcomes the name and outcome of each call of the run */
export function addRun(
  sample: RunSample,
  { deliveryCount, effectiveSteps }: ClusterSimulator,
  outcomes: Iterable<{ readonly name: string; readonly outcome: keyof CallCounts }>,
): void {
  sample.runs++
  sample.messages += deliveryCount
  for (const { kind } of effectiveSteps) if (kind !== 'call') sample.faults[kind] = (sample.faults[kind] ?? 0) + 1
  for (const { name, outcome } of outcomes) {
    if (!Object.hasOwn(sample.calls, name)) sample.calls[name] = { ok: 0, fail: 0, info: 0 }
    ;(sample.calls[name] as CallCounts)[outcome]++
  }
}

export function mergeSamples(one: RunSample, other: RunSample): RunSample {
  const calls = new Map(Object.entries(one.calls))
  for (const [name, counts] of Object.entries(other.calls)) calls.set(name, addCounts(counts, calls.get(name) ?? {}))
  const faults = addCounts(one.faults, other.faults)
  return { runs: one.runs + other.runs, messages: one.messages + other.messages, faults, calls: Object.fromEntries(calls) }
}

function addCounts<Counts extends Record<string, number>>(one: Counts, other: Record<string, number>): Counts {
  return { ...one, ...Object.fromEntries(Object.entries(other).map(([name, count]) => [name, count + (one[name] ?? 0)])) }
}

/** Describes runs without a violation, in three sentences. */
export function describeSample({ runs, messages, faults, calls }: RunSample): string[] {
  const faultCounts = Object.entries(faults).map(([kind, count]) => `${kind} ${formatCount(count)}`)
  const callCounts = Object.entries(calls).map(
    ([name, { ok, fail, info }]) => `${name} ${formatCount(ok)} of ${formatCount(ok + fail + info)}`,
  )
  return [
    `No violation in ${plural(runs, 'simulated run')} with ${plural(messages, 'message')}. This is a sample, not a proof.`,
    `Faults that took effect: ${faultCounts.join(', ') || 'none'}.`,
    `Calls that succeeded: ${callCounts.sort().join(', ') || 'none'}.`,
  ]
}
