/** Finds out whether enough calls of a history were *answered*, with a result or a refusal, for a pass to mean anything. */
import { type Caveats, type MergedCaveats, mergeCaveats } from '../../core/caveats.ts'
import { createGap, formatGapName, type Gap, getGapKind } from '../../core/gaps.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import { visible } from '../../core/text/text.ts'
import type { EventList, HistoryEvent } from '../history.ts'
import { getRecording } from '../recording.ts'

/** The number of calls from which a proportion is taken for a mistake. A short generated history may have any by chance. */
const manyCalls = 20

/** The share of the calls, or of the time, that counts as nearly all. */
const nearlyAll = 0.9

export function reviewAnswers(calls: number, answered: number): Caveats {
  const unanswered = calls - answered
  if (unanswered < manyCalls || unanswered <= nearlyAll * calls) return {}
  return { gaps: [createGap('mostly-unanswered', { cause: `Only ${formatCount(answered)} of ${plural(calls, 'call')} got an answer.` })] }
}

/** The numbers of the calls of one operation, and of their answers. */
export interface CallCounts {
  readonly f: string
  calls: number
  answers: number
}

/** Counts the answers of a history whose events arrive in order. */
export class AnswerTally {
  /** The number of calls that began after the latest answer. */
  #outageCalls = 0
  #firstCallNs: number | undefined
  #lastCallNs = 0
  #lastAnswerNs = 0

  addCall(counts: CallCounts, timeNs = 0): void {
    counts.calls++
    this.#outageCalls++
    this.#firstCallNs ??= timeNs
    this.#lastCallNs = timeNs
  }

  addAnswer(counts: CallCounts, timeNs = 0): void {
    counts.answers++
    this.#outageCalls = 0
    this.#lastAnswerNs = timeNs
  }

  review(operations: Iterable<CallCounts>): Caveats {
    let [allCalls, allAnswers] = [0, 0]
    const gaps: Gap[] = []
    for (const { f, calls, answers } of operations) {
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

/** The error of a call, or of `count` calls. */
interface CallError {
  readonly f: string
  readonly type?: HistoryEvent['type']
  readonly error?: string
  readonly count?: number
}

/** The facts about the calls of a history that are lost when its events become operations. */
export interface CallSummary {
  readonly errors: readonly CallError[]
  /** The numbers of calls with a completion, without one, and with an answer, if a recorder has made the history. */
  readonly recorded?: { readonly finished: number; readonly pending: number; readonly answered: number } | undefined
}

export function summarizeCalls(events: EventList): CallSummary {
  if (getRecording(events) === undefined) return { errors: events }
  const finished = events.filter(({ type }) => type !== 'invoke').length
  return { errors: events, recorded: { finished, pending: events.length - 2 * finished, answered: events.filter(mayBeAnswer).length } }
}

/** Whether the event is a result, or a failure that may have come from the system. */
export function mayBeAnswer({ type, observed }: Pick<HistoryEvent, 'type' | 'observed'>): boolean {
  return type === 'ok' || (type === 'fail' && observed !== false)
}

/** Adds the caveats about a recorder's calls, and the commonest error to each gap that is about calls without an answer. */
export function completeCaveats(parts: readonly Caveats[], { errors, recorded }: CallSummary): MergedCaveats {
  const isKnown = recorded === undefined || parts.some(({ gaps }) => gaps?.some(({ name }) => name === 'mostly-unanswered'))
  const answers = isKnown ? {} : reviewAnswers(recorded.finished, recorded.answered)
  const { gaps, untested, warnings } = mergeCaveats([...parts, answers, reviewPendingCalls(recorded)])
  return { gaps: gaps.map((gap) => explainByErrors(gap, errors, recorded !== undefined)), untested, warnings }
}

/** Reviews the calls of a recorder that have not returned, which usually means that an `await` is missing. */
function reviewPendingCalls({ finished, pending }: CallSummary['recorded'] = { finished: 0, pending: 0, answered: 0 }): Caveats {
  if (pending === 0) return {}
  const cause = `The results of ${plural(pending, 'pending call')} were not checked.`
  if (pending <= finished) return { untested: [`${cause} Is an await missing?`] }
  return {
    gaps: [createGap('mostly-unanswered', { cause: `${cause} Only ${formatCount(finished)} had finished.`, remedy: 'Await the calls.' })],
  }
}

function explainByErrors(gap: Gap, errors: readonly CallError[], isRecorded: boolean): Gap {
  const isAboutAll = ['no-reads', 'no-updates', 'mostly-unanswered', 'unread-updates'].includes(getGapKind(gap))
  const relevant = errors.filter(
    ({ f, error }) => typeof error === 'string' && (isAboutAll || gap.name === formatGapName('never-answered', f)),
  )
  const counts = new Map<string, number>()
  for (const { error = '', count = 1 } of relevant) counts.set(error, (counts.get(error) ?? 0) + count)
  const [commonest] = [...counts].sort((a, b) => b[1] - a[1])
  if (commonest === undefined) return gap
  const [text, count] = commonest
  const cause = `${gap.cause} The commonest error, in ${plural(count, 'call')}, was "${visible(text)}".`
  const mayBeRefusal = isRecorded && relevant.some(({ type, error }) => type === 'info' && error === text)
  return { ...gap, cause, remedy: mayBeRefusal ? `${gap.remedy} ${refusalRemedy}` : gap.remedy }
}

const refusalRemedy = "If the error is a refusal, as of a busy lock, let the recorder's option errors return 'fail' for it."
