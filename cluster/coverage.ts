/** The facts about a set of runs from which a pass is judged. A campaign merges those of its batches, and judges only the total. */

import { mergeCaveats } from '../core/caveats.ts'
import { pick } from '../core/collections.ts'
import type { Gap } from '../core/gaps.ts'
import type { LevelName } from '../properties/levels/names.ts'
import { findVacuity, mergeSampleCaveats, type SampleCaveats } from '../properties/review/sample.ts'
import type { ClusterFaultKind } from './engine/plan.ts'
import { createSample, mergeSamples, type RunSample } from './engine/sample.ts'
import { mergeTrials, type TrialCoverage } from './trials/coverage.ts'

/** The evidence for a consistency level in runs without a violation. */
export interface LevelCoverage extends SampleCaveats {
  /** Whether the level has held in a history that could have violated it. */
  readonly hasHeld: boolean
  /** The reason why the first history that could not have violated the level was of that kind. */
  readonly inapplicable?: string | undefined
  /** The reason why the first undecided history could not be decided. */
  readonly undecided?: string | undefined
}

export type LevelsCoverage = Partial<Record<LevelName, LevelCoverage>>

export interface Coverage {
  readonly sample: RunSample
  readonly trials: TrialCoverage
  /** The number of runs that were neither a trial nor a survey. */
  randomRuns: number
  /** The names of the findings that have occurred, and that `accept` lists. */
  readonly acceptedFindings: string[]
  /** The names of the calls that have returned something other than a refusal. */
  readonly acceptedCalls: string[]
  /** The last error of each call. It is text in a `BatchCoverage`. */
  readonly errors: Record<string, unknown>
  /** Sentences for the summary about the scope of the runs, and about how the programs have exited. */
  readonly notes: string[]
  /** The properties of the host's monitor that some run has exercised. */
  readonly exercised: string[]
  levels: LevelsCoverage
  hasStoredData: boolean
  hasStartedTimer: boolean
  runsCutShort: number
}

/** Coverage as JSON data, with the facts that the sandbox and the host of a process keep. */
export interface BatchCoverage extends Coverage {
  /** The gaps and warnings that no other run can disprove. */
  readonly gaps: readonly Gap[]
  readonly warnings: readonly string[]
  /** See `NodeHost.listUnusedOptions`. */
  readonly unusedOptions: readonly string[]
  /** The gap of each address that a node tried to reach, or `null` if it was bound in some run. */
  readonly addresses: Readonly<Record<string, Gap | null>>
}

export function createCoverage(faults: readonly ClusterFaultKind[]): Coverage {
  const activity = { hasStoredData: false, hasStartedTimer: false }
  return {
    sample: createSample(faults),
    trials: { made: 0, missed: 0, recoveryMs: {} },
    randomRuns: 0,
    acceptedFindings: [],
    acceptedCalls: [],
    errors: {},
    notes: [],
    exercised: [],
    levels: {},
    runsCutShort: 0,
    ...activity,
  }
}

export function mergeCoverage(one: BatchCoverage, other: BatchCoverage): BatchCoverage {
  const bound = Object.entries(other.addresses).filter(([, gap]) => gap === null)
  // The remedy after the semicolon may differ between processes.
  const isUnusedInOther = (warning: string): boolean => other.unusedOptions.some((each) => each.split(';')[0] === warning.split(';')[0])
  return {
    sample: mergeSamples(one.sample, other.sample),
    trials: mergeTrials(one.trials, other.trials),
    randomRuns: one.randomRuns + other.randomRuns,
    acceptedFindings: [...new Set([...one.acceptedFindings, ...other.acceptedFindings])],
    acceptedCalls: [...new Set([...one.acceptedCalls, ...other.acceptedCalls])],
    errors: { ...one.errors, ...other.errors },
    notes: [...new Set([...one.notes, ...other.notes])],
    exercised: [...new Set([...one.exercised, ...other.exercised])],
    levels: mergeLevels(one.levels, other.levels),
    hasStoredData: one.hasStoredData || other.hasStoredData,
    hasStartedTimer: one.hasStartedTimer || other.hasStartedTimer,
    runsCutShort: one.runsCutShort + other.runsCutShort,
    ...pick(mergeCaveats([one, other]), 'gaps', 'warnings'),
    unusedOptions: one.unusedOptions.filter(isUnusedInOther),
    addresses: { ...other.addresses, ...one.addresses, ...Object.fromEntries(bound) },
  }
}

export function mergeLevels(one: LevelsCoverage, other: LevelsCoverage): LevelsCoverage {
  const merged = { ...one }
  for (const [level, later] of Object.entries(other) as [LevelName, LevelCoverage][]) {
    const { [level]: earlier = later } = one
    merged[level] = {
      hasHeld: earlier.hasHeld || later.hasHeld,
      inapplicable: earlier.inapplicable ?? later.inapplicable,
      undecided: earlier.undecided ?? later.undecided,
      ...mergeSampleCaveats(earlier, later),
    }
  }
  return merged
}

/** Returns why no run has tested a level, or `null` if one has. */
export function explainVacuity(coverage: LevelCoverage | undefined): string | null {
  if (coverage === undefined) return 'no run lasted until the final reads'
  if (!coverage.hasHeld) return coverage.undecided ?? coverage.inapplicable ?? ''
  return findVacuity(coverage) === undefined ? null : 'no read or no update succeeded'
}

/** Returns why a level does not count as tested, or `null` if it does. */
export function explainUntestedLevel(coverage: LevelCoverage | undefined): string | null {
  return coverage?.undecided === undefined ? explainVacuity(coverage) : `some histories could not be decided (${coverage.undecided})`
}
