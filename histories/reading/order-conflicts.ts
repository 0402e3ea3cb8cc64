/** Raises an ambiguity if the `time` field may not give the order of the events: it is constant, or `index` contradicts it. */
import type { RawEvent } from '../formats/raw-event.ts'
import type { ReadNotes } from '../formats/read-notes.ts'
import { parseTimestamp } from '../formats/time-unit.ts'
import { isNemesis } from './independent.ts'

const constantTimeId = 'constant time'
const indexConflictId = 'index against time'

/**
 * Yields the same events. Under an alternative meaning, the field in doubt is removed from them.
 * @param hasTieOption whether the user chose the meaning of equal times, which settles a constant time
 */
export function* detectOrderConflicts(
  events: Iterable<RawEvent>,
  file: string,
  notes: ReadNotes,
  hasTieOption: boolean,
): Generator<RawEvent, void, undefined> {
  const dropsTime = notes.usesAlternative(constantTimeId)
  const dropsIndex = notes.usesAlternative(indexConflictId)
  let firstProcess: RawEvent['process']
  let latestTime: number | bigint | null = null
  let latestIndex = Number.NEGATIVE_INFINITY
  let isConstant = !hasTieOption
  let indexesRise = true
  for (const event of events) {
    const time = (isConstant || indexesRise) && !isNemesis(event.process) ? parseTimestamp(event.time) : null
    if (time !== null) {
      const { index, line, process } = event
      if (latestTime === null) firstProcess = process
      latestTime ??= time
      if (indexesRise && typeof index === 'number' && index > latestIndex) latestIndex = index
      else if (indexesRise) {
        indexesRise = false
        notes.dismiss(indexConflictId)
      }
      if (isConstant && (time < latestTime || time > latestTime)) {
        isConstant = false
        notes.dismiss(constantTimeId)
      }
      if (isConstant && !indexesRise && process !== firstProcess)
        notes.raise(constantTimeId, () => ({
          place: `${file}:${line}`,
          question: 'whether the events are ordered by line or by the field time, which is the same in every event',
          remedy: 'record real times, or remove the field',
          threatens: 'holds',
        }))
      if (time > latestTime) latestTime = time
      else if (indexesRise && time < latestTime)
        notes.raise(indexConflictId, () => ({
          place: `${file}:${line}`,
          question: 'whether the events are ordered by the field index or the field time, which contradict each other',
          remedy: 'remove the incorrect field',
          threatens: 'both',
        }))
    }
    if (dropsTime) event.time = undefined
    if (dropsIndex) event.index = undefined
    yield event
  }
}
