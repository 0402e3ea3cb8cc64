/** Checks a recorded history at a consistency level, for the test matchers. */

import type { MergedCaveats } from '../../core/caveats.ts'
import { badArgument } from '../../core/errors.ts'
import { badHistoryOption, pickOptions } from '../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import { lacksOperations } from '../../properties/decision.ts'
import { type EventList, numberEvents } from '../../properties/history.ts'
import type { ConsistencyResult, History, Spec, Value, VerifyOptions } from '../../properties/index.ts'
import { operationsOf } from '../../properties/operation.ts'
import { getRecording } from '../../properties/recording.ts'
import { listCaveats } from '../../properties/review/rule.ts'
import type { SampleCaveats } from '../../properties/review/sample.ts'
import { reconsiderInitialValue } from '../../properties/review/unknown-start.ts'
import { specs } from '../../properties/specs/index.ts'
import { reviewHistory, verifyOperationsOptionNames, verifyOptionNames } from '../../properties/verify.ts'
import { showConsistency } from '../drawing/show-history.ts'
import type { SavedCheck } from '../formats/file-header.ts'
import type { Recorder } from '../recording/recorder.ts'
import { saveAndDescribe } from '../recording/save-history.ts'
import { isStartKnown } from './pass.ts'

/** The name of a consistency level, such as `linearizable` or `causal`. */
export type ConsistencyLevel = NonNullable<VerifyOptions['level']>

/** The options of the assertions about consistency levels. */
export interface ConsistencyOptions extends Omit<VerifyOptions, 'level'> {
  /** A path to which the history is saved if the test fails: as Jepsen's EDN if it ends in `.edn`, otherwise in Counterpoint's format. */
  readonly save?: string
}

const { level: _, ...verifying } = verifyOptionNames
export const consistencyOptionNames: OptionRules<ConsistencyOptions> = { ...verifying, save: true }

/** The result of checking a recorded history, from which a matcher builds its outcome and message. */
export interface RecordingVerdict {
  /** The verdict without the gaps. */
  readonly verdict: ConsistencyResult['verdict']
  /** Formats the verdict with its evidence. */
  readonly text: () => string
  /** Saves the history if the `save` option is set, and returns a line for the failure message; otherwise returns an empty string. */
  readonly save: () => string
  readonly caveats: MergedCaveats
}

const seedHint = '\nhint: if keys had values before the recording began, record the writes of those values too, or set initial\n'

/**
 * Checks a history or a recorder. `isEmpty` is set if the history lacks the operations that could decide the level, and `sample` has the
 * caveats that apply if it is one of many.
 * @throws TypeError if `recorded` is neither
 * @throws HistoryError as `verify` does
 */
export function checkRecordedConsistency<S extends Value>(
  recorded: unknown,
  level: ConsistencyLevel,
  spec: Spec<S>,
  options: ConsistencyOptions = {},
): RecordingVerdict & { readonly isEmpty: boolean; readonly sample: SampleCaveats } {
  validateOptions('matcher', options, consistencyOptionNames, badHistoryOption)
  const events = eventsOf(recorded)
  const { save, ...verifying } = options
  const review = reviewHistory(events, spec, { level, ...verifying })
  const { result, reading } = review
  return {
    verdict: result.verdict,
    isEmpty: lacksOperations(result),
    caveats: listCaveats(review, events),
    sample: review.caveats,
    text: () => {
      const history = numberEvents(events)
      const operations = operationsOf(history, spec as unknown as Spec, reading)
      const report = showConsistency(result, {
        colours: false,
        operations,
        faults: getRecording(events)?.faults ?? [],
        hint: 'raise timeMs or memoryBytes, or check a shorter history',
      })
      const checking = pickOptions({ ...verifying, level }, verifyOperationsOptionNames)
      if (result.verdict !== 'violated' || reading.initial !== undefined || isStartKnown(spec as unknown as Spec, checking)) return report
      const { decision } = reconsiderInitialValue(result, operations, spec as unknown as Spec, checking, history)
      return decision.verdict === 'unknown' && decision.limit === 'initial' ? report + seedHint : report
    },
    save: () => saveAndDescribe(numberEvents(events), save, describeCheck(spec as unknown as Spec, { ...options, reading })),
  }
}

function describeCheck(spec: Spec, { reading, initial = reading?.initial }: ConsistencyOptions): SavedCheck {
  return { ...(specs.get(spec.name) === spec && { model: spec.name }), reading: { ...reading, ...(initial !== undefined && { initial }) } }
}

/**
 * Returns the history of a recorder, or the argument if it is a history.
 * @throws TypeError for any other value, and for an empty recorder
 */
export function historyOf(recorded: unknown): History {
  return numberEvents(eventsOf(recorded))
}

/** Like `historyOf`, but does not number the events. */
function eventsOf(recorded: unknown): EventList {
  const history = isRecorder(recorded) ? recorded.history : recorded
  if (isRecorder(recorded) && Array.isArray(history) && history.length === 0)
    throw badArgument('the recorder is empty; run the tested operations through it')
  if (Array.isArray(history) && history.every(isEvent)) return history
  throw badArgument('expected a history or a recorder')
}

function isRecorder(recorded: unknown): recorded is Pick<Recorder, 'history'> {
  return typeof recorded === 'object' && recorded !== null && 'history' in recorded
}

function isEvent(event: unknown): boolean {
  return typeof event === 'object' && event !== null && 'process' in event && 'type' in event && 'f' in event
}
