/** The jobs of a campaign and their outcomes. They are JSON data, and name no code or files. */
import { basename } from 'node:path'
import type { BatchCoverage } from '../../cluster/coverage.ts'
import type { ClusterPlan } from '../../cluster/engine/plan.ts'
import type { ScaleMeasurements } from '../../cluster/engine/time-scales.ts'
import type { ClusterResult } from '../../cluster/options.ts'
import type { Surveys } from '../../cluster/trials/trials.ts'
import { formatCount } from '../../core/text/quantities.ts'
import type { Failed, Topic } from '../jobs/queue.ts'
import type { WithLateFiles } from '../jobs/snapshot.ts'
import type { SourceDigests } from '../loading/source-digests.ts'

/** A batch: the runs of one seed with the indexes from `first` to `end - 1`. */
export interface CampaignJob {
  /** A random ID of the campaign. A process serves one campaign only, so that the next one loads the files afresh. */
  readonly campaignId: string
  readonly seed: number
  readonly first: number
  readonly end: number
  /** The time scales of the cluster. They are absent in the first batch of a seed, which measures them. */
  readonly scales: ScaleMeasurements | undefined
  /** The requests at which trials inject faults. They are absent in the first batch too, and unless the nodes are programs. */
  readonly surveys?: Surveys | undefined
  /** Whether the runs take no shortcuts; see `RunMode`. */
  readonly isExact: boolean
  /** The package that has made exact runs necessary, if it is known. */
  readonly statefulPackage: string | undefined
  readonly needsHtml: boolean
  /** The coverage of the whole campaign. If it is present, the runs have been made, and the job judges the pass. */
  readonly total?: BatchCoverage
  /** The entries of `accept` from the file and the flags. */
  readonly accept?: readonly string[]
  /** The plan with which the run `first` has failed. If it is present, the job shrinks it. */
  readonly failingPlan?: ClusterPlan
}

export interface CampaignViolation {
  readonly seed: number
  /** The number of the failing run, from 1. */
  readonly runs: number
  readonly property: string
  readonly replay: string
  readonly message: string
  /** The stack of the error that a node or a property threw. */
  readonly stack: string | undefined
  readonly html: string | undefined
  /** The plan of the run, as long as it has not been shrunk. */
  readonly failingPlan?: ClusterPlan
  /** The reason why the run could not be shrunk. */
  readonly shrinkingError?: string
}

/** The event that ends the search of a seed: a violation, a rejection of the test, or an `UnsafeShortcut`. */
export type SearchEnding =
  | { readonly violation: CampaignViolation }
  | { readonly error: string }
  | { readonly needsExactRuns: true; readonly statefulPackage?: string | undefined }

/** The result of a job. It has only the members that the job has got far enough to determine. */
export interface BatchReport {
  readonly coverage?: BatchCoverage
  readonly scales?: ScaleMeasurements
  readonly surveys?: Surveys | undefined
  readonly elapsedMs?: number
  readonly ending?: SearchEnding
  readonly pass?: ClusterResult
  readonly hasLeakedMemory?: boolean
}

export type CampaignOutcome = WithLateFiles<BatchReport | Failed>

export interface CampaignTask {
  /** The path of the campaign's file on this machine. */
  readonly campaign: string
  /** The digests that the file and its imports must have. */
  readonly edition: SourceDigests
  readonly job: CampaignJob
}

/** The growth since its first job at which a process asks to be replaced. */
export const maxGrowthBytes: number = 2 ** 29

export function describeRun({ seed, runs }: Pick<CampaignViolation, 'seed' | 'runs'>): string {
  return `seed ${seed}, run ${formatCount(runs)}`
}

export function campaignTopic(file: string): Topic {
  return { name: `counterpoint.campaign-${encodeURIComponent(basename(file))}`, noun: 'campaign' }
}
