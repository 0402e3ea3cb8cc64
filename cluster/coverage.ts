/** The facts about a set of runs from which a pass is judged. A campaign merges those of its batches, and judges only the total. */

import { type CaveatSet, mergeCaveatSets, noCaveats } from '../properties/review/caveat.ts'
import type { ClusterFaultKind } from './engine/plan.ts'
import { createSample, mergeSamples, type RunSample } from './engine/sample.ts'

export interface Coverage {
  readonly sample: RunSample
  /** The names of the calls that have returned something other than a refusal. */
  readonly acceptedCalls: string[]
  /** The last error of each call. It is text in a `BatchCoverage`. */
  readonly errors: Record<string, unknown>
  /** Sentences for the summary about how the programs have exited. */
  readonly notes: string[]
  /** The properties of the host's monitor that some run has exercised. */
  readonly exercised: string[]
  hasTestedHistory: boolean
  /** The merged caveats of the histories that were checked. */
  histories: CaveatSet
  hasStoredData: boolean
  hasStartedTimer: boolean
  runsCutShort: number
  /** The reason why the first undecided history could not be decided. */
  undecided?: string | undefined
}

/** Coverage as JSON data, with the facts that the sandbox and the host of a process keep. */
export interface BatchCoverage extends Coverage {
  /** The warnings that no other run can disprove. */
  readonly warnings: readonly string[]
  /** See `NodeHost.listUnusedOptions`. */
  readonly unusedOptions: readonly string[]
  /** The warning for each address that a node tried to reach, or `null` if it was bound in some run. */
  readonly addresses: Readonly<Record<string, string | null>>
}

export function createCoverage(faults: readonly ClusterFaultKind[]): Coverage {
  const activity = { hasTestedHistory: false, hasStoredData: false, hasStartedTimer: false }
  return {
    sample: createSample(faults),
    acceptedCalls: [],
    errors: {},
    notes: [],
    exercised: [],
    histories: noCaveats,
    runsCutShort: 0,
    ...activity,
  }
}

export function mergeCoverage(one: BatchCoverage, other: BatchCoverage): BatchCoverage {
  const bound = Object.entries(other.addresses).filter(([, warning]) => warning === null)
  // The remedy after the semicolon may differ between processes.
  const isUnusedInOther = (warning: string): boolean => other.unusedOptions.some((each) => each.split(';')[0] === warning.split(';')[0])
  return {
    sample: mergeSamples(one.sample, other.sample),
    acceptedCalls: [...new Set([...one.acceptedCalls, ...other.acceptedCalls])],
    errors: { ...one.errors, ...other.errors },
    notes: [...new Set([...one.notes, ...other.notes])],
    exercised: [...new Set([...one.exercised, ...other.exercised])],
    hasTestedHistory: one.hasTestedHistory || other.hasTestedHistory,
    histories: mergeCaveatSets(one.histories, other.histories),
    hasStoredData: one.hasStoredData || other.hasStoredData,
    hasStartedTimer: one.hasStartedTimer || other.hasStartedTimer,
    runsCutShort: one.runsCutShort + other.runsCutShort,
    undecided: one.undecided ?? other.undecided,
    warnings: [...new Set([...one.warnings, ...other.warnings])],
    unusedOptions: one.unusedOptions.filter(isUnusedInOther),
    addresses: { ...other.addresses, ...one.addresses, ...Object.fromEntries(bound) },
  }
}
