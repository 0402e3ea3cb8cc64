/** Helpers for asserting the verdict of a one-line history. */
import type { Value } from '../../core/value.ts'
import type { Spec } from '../spec.ts'
import { verifyOperations } from '../verify.ts'
import { parseHistoryLine } from './recorded.ts'

/**
 * Returns the verdict for a history such as `0 write 1, 0 ok, 0 read, 0 ok 1`, or describes the mismatch if search and procedure disagree.
 */
export function verdictOf<S extends Value>(spec: Spec<S>, text: string, initial?: Value): string {
  const from = initial === undefined ? {} : { initial }
  const { verdict } = verifyOperations(parseHistoryLine(text), spec, { ...from, algorithm: 'general' })
  const automatic = verifyOperations(parseHistoryLine(text), spec, from).verdict
  return automatic === verdict ? verdict : `${verdict} in general, ${automatic} by a procedure`
}

/** Expands a sequential history such as `write 1; read = 1; cas [1,2] fails; read ?; write 3 crashes` to the one-line notation. */
export function sequenceOf(text: string): string {
  return text
    .split('; ')
    .map((operation, i) => {
      const [, call = '', end = ''] = /^(.*?)( = .*| fails| \?| crashes)?$/.exec(operation) ?? []
      // Each crash starts a new process.
      const process = text
        .split('; ')
        .slice(0, i)
        .filter((earlier) => earlier.endsWith(' crashes')).length
      const value = end.startsWith(' = ') ? ` ${end.slice(3)}` : end === ' ?' ? ' ?' : ''
      if (end === ' crashes') return `${process} ${call}`
      return `${process} ${call}, ${process} ${end === ' fails' ? 'fail' : 'ok'}${value}`
    })
    .join(', ')
}
