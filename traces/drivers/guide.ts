/**
 * A guide describes the paths of a cluster that resemble a model's counterexample. Random runs follow it, and it bounds the comparison of
 * real nodes with the trace.
 */
import type { TraceStep } from '../../checker/index.ts'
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

/** A step of a trace that real nodes may repeat: a tick, or the delivery of some message from one node to another. */
export type StepHint = { readonly action: 'tick' } | { readonly action: 'receive'; readonly from: number; readonly to: number }

/** One phase of a guide. It usually corresponds to one step of the trace. */
export interface GuideStage {
  /** The 1-based number of the trace step that produced this stage. */
  readonly step: number
  /** Whether the stage must be completed. Other stages may be skipped. */
  readonly isRequired?: boolean
  /** Whether the stage stands for a step of the trace that an event completes. A random run seldom skips it. */
  readonly isExpected?: boolean
  /** The trace's own steps during this stage, in order. The stage allows any number of them, but most random runs repeat these. */
  readonly hints?: readonly StepHint[]
  /** Returns whether an event completes this stage, may occur during it any number of times, or neither. */
  readonly match: (event: ClusterEvent) => 'completes' | 'allowed' | null
}

export interface Guide {
  readonly stages: readonly GuideStage[]
  /** Whether a stage that accepts one message between two nodes accepts all of them. It makes searches on a FIFO network smaller. */
  readonly acceptsWholeChannels?: boolean
  /** The constants of the cluster: the trace's size and configuration, and budgets that are large enough for the stages. */
  readonly constants: Readonly<Record<string, number | boolean | string>>
}

/** Converts a step of a cluster to the event that a guide sees. A fault of the network has the node -1. */
export function toEvent({ action, args: [, value], process }: TraceStep): ClusterEvent {
  const details = action === 'receive' ? (value as Pick<ClusterEvent, 'from' | 'message'>) : value !== undefined && { value }
  return { action, node: process ?? -1, ...details }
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
