/** Selects and formats the faults of a timeline. */
import { visible } from '../../core/text/text.ts'
import { showValue, type Value } from '../../core/value.ts'
import { shortened } from '../operation-text.ts'
import type { FaultEvent } from '../recording.ts'

/** The number of faults that are shown from before a timeline. Jepsen's nemesis logs two events for each action. */
const earlierShown = 2

/**
 * Returns the faults during the operations, and the last ones before them, which may still be in effect.
 * @param most the greatest number to return; the latest are preferred
 */
export function selectFaults(
  faults: readonly FaultEvent[],
  operations: readonly { readonly call: number; readonly return: number | null }[],
  most: number,
): readonly FaultEvent[] {
  let [first, last] = [Number.POSITIVE_INFINITY, -1]
  for (const { call, return: end } of operations) {
    first = Math.min(first, call)
    last = Math.max(last, end !== null && Number.isFinite(end) ? end : call)
  }
  const earlier = faults.filter(({ index }) => index <= first).slice(-earlierShown)
  return [...earlier, ...faults.filter(({ index }) => index > first && index <= last)].slice(-most)
}

/** Formats a fault in at most `width` characters, as in `kill n1`. */
export function formatFault({ f, value = null }: FaultEvent, width: number): string {
  return shortened(visible(value === null ? f : `${f} ${showValue(value as Value, Number.POSITIVE_INFINITY)}`), width)
}
