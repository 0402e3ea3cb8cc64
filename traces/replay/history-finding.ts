/** Converts the reviewed verdict on the history of a replay to its finding. */
import { type ConsistencyResult, isUnopposed } from '../../properties/decision.ts'
import type { IsolationResult } from '../../properties/isolation/result.ts'
import type { Review } from '../../properties/review/rule.ts'
import type { HistoryFinding } from './scenario.ts'

/**
 * Returns a finding that is open if the checker could not decide, and whose text ends with the caveats. A replay is one schedule, in which
 * refusing every write is a way to prevent the anomaly, so its gaps do not apply.
 */
export function toHistoryFinding({ result, caveats }: Review<ConsistencyResult | IsolationResult>, text: string): HistoryFinding {
  const violated = 'levels' in result ? result.weakest.length > 0 : result.verdict === 'violated'
  const isOpen = 'levels' in result ? result.levels.some(({ because }) => because.kind === 'limit') : !violated && !isUnopposed(result)
  const remarks = [...caveats.untested, ...caveats.warnings]
  return { violated, ...(isOpen && { isOpen }), text: remarks.length === 0 ? text : `${text}. ${remarks.join(' ')}` }
}

/** Names a process in an explanation. The histories of replays mostly have the names of actors, such as `client 0`, as their IDs. */
export function nameReplayActor(process: number | string): string {
  return /^(client|user) \d/.test(String(process)) ? String(process) : `process ${process}`
}
