/** Checks recorded transactions at an isolation level, for the test matchers. */

import type { SharedCheckOptions } from '../../core/check-options.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import type { History, IsolationLevel, Value } from '../../properties/index.ts'
import { tableOf } from '../../properties/isolation/table/table-builder.ts'
import { transactionsOf } from '../../properties/isolation/table/transactions-of.ts'
import { type IsolationOptions, isolationOptionNames } from '../../properties/isolation/verify-isolation.ts'
import { getRecording } from '../../properties/recording.ts'
import { listCaveats } from '../../properties/review/rule.ts'
import { showIsolation } from '../drawing/show-isolation.ts'
import type { SavedCheck } from '../formats/file-header.ts'
import { saveAndDescribe } from '../recording/save-history.ts'
import { historyOf, type RecordingVerdict } from './consistency.ts'
import { reviewUserTransactions } from './review-isolation.ts'

/** The options of the assertions about isolation levels. */
export interface IsolationMatcherOptions extends Omit<IsolationOptions, 'levels' | 'anomalies'>, Pick<SharedCheckOptions, 'failOnWarning'> {
  /** The initial value of registers, in addition to null. */
  readonly initial?: Value
  /** A path to which the history is saved if the test fails: as Jepsen's EDN if it ends in `.edn`, otherwise in Counterpoint's format. */
  readonly save?: string
}

const { levels: _, anomalies: __, ...verifyOptions } = isolationOptionNames
const optionNames: OptionRules<IsolationMatcherOptions> = { ...verifyOptions, initial: true, save: true, failOnWarning: true }

/**
 * Checks a history or a transaction recorder at one isolation level.
 * @throws TypeError if `recorded` is neither
 * @throws HistoryError if its operations are not transactions
 */
export function checkRecordedIsolation(recorded: unknown, level: IsolationLevel, options: IsolationMatcherOptions = {}): RecordingVerdict {
  validateOptions('matcher', options, optionNames, badHistoryOption)
  const history = historyOf(recorded)
  const { save, initial, failOnWarning: _, ...verifyOptions } = options
  const table = tableOf(transactionsOf(history as History<Value>), initial === undefined ? {} : { initial })
  const source = { initial, hasOneClock: getRecording(history) !== undefined }
  const { result, versions, ...review } = reviewUserTransactions(table, { ...verifyOptions, levels: [level] }, source)
  const { neverWritten } = verifyOptions
  const reading = { ...(neverWritten && { neverWritten }), ...(initial !== undefined && { initial }) }
  const saved = versions === 'real-time' ? versions : options.versions === undefined ? undefined : 'any'
  const check: SavedCheck = { reading, ...(saved && { versions: saved }) }
  return {
    verdict: result.levels[0]?.verdict ?? 'unknown',
    text: () => showIsolation(result, { model: 'transactions', colours: false, hint: 'raise timeMs, or check a shorter history' }),
    caveats: listCaveats(review, history),
    save: () => saveAndDescribe(history, save, Object.keys(reading).length === 0 && saved === undefined ? undefined : check),
  }
}
