/** Checks a recorded history against a workload's invariant, for the test matchers. */

import type { SharedCheckOptions } from '../../core/check-options.ts'
import { clock } from '../../core/clock.ts'
import { badArgument } from '../../core/errors.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { suggest } from '../../core/names.ts'
import { validateOptions } from '../../core/options.ts'
import type { History, Value } from '../../properties/index.ts'
import { type WorkloadName, type WorkloadOptions, workloadOptionNames, workloads } from '../../properties/isolation/workloads/index.ts'
import { listCaveats } from '../../properties/review/rule.ts'
import { noCaveats } from '../../properties/review/sample.ts'
import { getFormalVerdict } from '../../properties/review/workloads.ts'
import { showWorkload } from '../drawing/show-workload.ts'
import { saveAndDescribe } from '../recording/save-history.ts'
import { historyOf, type RecordingVerdict } from './consistency.ts'

/** The options of the assertion about a workload's invariant. */
export type InvariantOptions<Name extends WorkloadName> = WorkloadOptions[Name] &
  Pick<SharedCheckOptions, 'failOnWarning'> & {
    /** A path to which the history is saved if the test fails: as Jepsen's EDN if it ends in `.edn`, otherwise in Counterpoint's format. */
    readonly save?: string
  }

/**
 * Checks a history or a recorder against the invariant of a workload.
 * @throws TypeError if `recorded` is neither, or the workload is unknown
 * @throws HistoryError if the history does not belong to this workload
 */
export function checkRecordedInvariant<Name extends WorkloadName>(
  recorded: unknown,
  model: Name,
  options: InvariantOptions<Name>,
): RecordingVerdict {
  const history = historyOf(recorded) as History<Value>
  if (!Object.hasOwn(workloads, model)) throw badArgument(`unknown workload "${model}"${suggest(model, Object.keys(workloads))}`)
  const { save, failOnWarning: _, accept: __, ...checkOptions } = options
  validateOptions<object>('matcher', options, { ...workloadOptionNames[model], save: true, failOnWarning: true }, badHistoryOption)
  const started = clock.now()
  const decision = workloads[model](history, checkOptions as WorkloadOptions[Name])
  const seconds = (clock.now() - started) / 1000
  const verdict = getFormalVerdict(decision)
  return {
    verdict,
    text: () => showWorkload({ model, history, decision: { ...decision, verdict }, seconds }, { colours: false }),
    caveats: listCaveats({ caveats: noCaveats, standalone: [decision] }, history),
    save: () => saveAndDescribe(history, save),
  }
}
