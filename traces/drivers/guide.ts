/**
 * Guides restrict a search on real nodes to paths that resemble a model's counterexample. A guide only removes paths, so every
 * violation that it finds is real, and finding none proves nothing.
 */
import type { Json } from '../../core/json.ts'
import type { NodeMessage } from './protocol.ts'

/** A step of a cluster, as a guide sees it. */
export interface ClusterEvent {
  readonly action: string
  readonly node: number
  /** The action's argument, if it has one. */
  readonly value?: Json
  /** The sender and the message, if the action is `receive`. */
  readonly from?: number
  readonly message?: NodeMessage
}

/** One phase of a guide. It usually corresponds to one step of the trace. */
export interface GuideStage {
  /** The 1-based number of the trace step that produced this stage. */
  readonly step: number
  /** Whether the stage must be completed. Other stages may be skipped. */
  readonly isRequired?: boolean
  /** Returns whether an event completes this stage, may occur during it any number of times, or neither. */
  readonly match: (event: ClusterEvent) => 'completes' | 'allowed' | null
}

export interface Guide {
  readonly stages: readonly GuideStage[]
  /** The counterpart of the step that causes the trace's violation. Defaults to the last required stage. */
  readonly decisive?: GuideStage | undefined
  /** Whether a stage that accepts one message between two nodes accepts all of them. It makes searches on a FIFO network smaller. */
  readonly acceptsWholeChannels?: boolean
  /** The constants of the cluster: the trace's size and configuration, and budgets that are large enough for the stages. */
  readonly constants: Readonly<Record<string, number | boolean | string>>
  /** A more permissive and more expensive guide, which is searched if this one is exhausted without a violation. */
  readonly fallback?: Guide
}

/** Returns the index of the stage after an event, or -1 if the guide forbids the event at stage `current`. The first match wins. */
export function advanceStage({ stages }: Guide, current: number, event: ClusterEvent): number {
  for (let index = current; index < stages.length; index++) {
    const { match, isRequired } = stages[index] as GuideStage
    const result = match(event)
    if (result !== null) return result === 'completes' ? index + 1 : index
    if (isRequired) break
  }
  return -1
}

/** Whether the current stage or a later one accepts an event. */
export function canStillOccur({ stages }: Guide, current: number, event: ClusterEvent): boolean {
  return stages.some(({ match }, index) => index >= current && match(event) !== null)
}
