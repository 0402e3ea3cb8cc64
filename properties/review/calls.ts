/** Finds out whether enough calls of a history were *answered*, with a result or a refusal, for a pass to mean anything. */
import type { Caveats } from '../../core/caveats.ts'
import { groupBy, sortBy } from '../../core/collections.ts'
import { createGap, formatGapName, type Gap, getGapKind } from '../../core/gaps.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import type { EventList } from '../history.ts'

/** The histories that recorders have returned. Their events are ordered by one clock, and a call without a completion is still running. */
export const recordedHistories: WeakSet<object> = new WeakSet()

/** The number of calls from which a proportion is taken for a mistake. A short generated history may have any by chance. */
export const manyCalls = 20

/** The share of the calls, or of the time, that counts as nearly all. */
const nearlyAll = 0.9

export function reviewAnswers(calls: number, answered: number): Caveats {
  const unanswered = calls - answered
  if (unanswered < manyCalls || unanswered <= nearlyAll * calls) return {}
  return { gaps: [createGap('mostly-unanswered', { cause: `Only ${formatCount(answered)} of ${plural(calls, 'call')} got an answer.` })] }
}

/** Counts the answers of a history whose events arrive in order. */
export class AnswerTally {
  readonly #operations = new Map<string, { calls: number; answers: number }>()
  /** The number of calls that began after the latest answer. */
  #outageCalls = 0
  #firstCallNs: number | undefined
  #lastCallNs = 0
  #lastAnswerNs = 0

  addCall(f: string, timeNs = 0): void {
    const counts = this.#operations.get(f)
    if (counts === undefined) this.#operations.set(f, { calls: 1, answers: 0 })
    else counts.calls++
    this.#outageCalls++
    this.#firstCallNs ??= timeNs
    this.#lastCallNs = timeNs
  }

  addAnswer(f: string, timeNs = 0): void {
    const counts = this.#operations.get(f)
    if (counts !== undefined) counts.answers++
    this.#outageCalls = 0
    this.#lastAnswerNs = timeNs
  }

  review(): Caveats {
    let [allCalls, allAnswers] = [0, 0]
    const gaps: Gap[] = []
    for (const [f, { calls, answers }] of this.#operations) {
      allCalls += calls
      allAnswers += answers
      if (answers === 0 && calls >= manyCalls / 2)
        gaps.push(createGap('never-answered', { subject: f, cause: `None of the ${plural(calls, 'call')} of ${f} got an answer.` }))
    }
    const overall = reviewAnswers(allCalls, allAnswers)
    if (overall.gaps !== undefined) return overall
    if (this.#outageCalls < manyCalls) return { gaps }
    const outage = `the last ${plural(this.#outageCalls, 'call')} got no answer`
    if (this.#lastCallNs - this.#lastAnswerNs <= nearlyAll * (this.#lastCallNs - (this.#firstCallNs ?? 0)))
      return { gaps, untested: [`The state after the final outage: ${outage}.`] }
    return { gaps: [...gaps, createGap('mostly-unanswered', { cause: `An outage lasted for nearly all of the history: ${outage}.` })] }
  }
}

/** Reviews the calls of a recorder that have not returned, which usually means that an `await` is missing. */
export function reviewPendingCalls(events: EventList): Caveats {
  if (!recordedHistories.has(events)) return {}
  const finished = events.filter(({ type }) => type !== 'invoke').length
  const pending = events.length - 2 * finished
  if (pending === 0) return {}
  const cause = `The results of ${plural(pending, 'pending call')} were not checked.`
  if (pending <= finished) return { untested: [`${cause} Is an await missing?`] }
  return {
    gaps: [createGap('mostly-unanswered', { cause: `${cause} Only ${formatCount(finished)} had finished.`, remedy: 'Await the calls.' })],
  }
}

/** Adds the commonest recorded error to the cause of a gap that is about calls without an answer. */
export function explainByErrors(gap: Gap, events: EventList): Gap {
  const isAbout = (f: string): boolean =>
    gap.name === formatGapName('never-answered', f) || ['no-reads', 'no-updates', 'mostly-unanswered'].includes(getGapKind(gap))
  const errors = events.flatMap(({ f, error }) => (typeof error === 'string' && isAbout(f) ? error : []))
  const [commonest] = sortBy(Object.values(groupBy(errors, (error) => `:${error}`)), ({ length }) => -length)
  if (commonest === undefined) return gap
  return { ...gap, cause: `${gap.cause} The commonest error, in ${plural(commonest.length, 'call')}, was "${commonest[0]}".` }
}
