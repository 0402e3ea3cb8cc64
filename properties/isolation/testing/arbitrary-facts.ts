/** Generates small, dense facts with consistent sessions and times. About half of them satisfy each weak level. */
import fc from 'fast-check'
import { rw, wr, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { factsOf, type ReadFixture, type TransactionFixture } from './facts-of.ts'

export interface FactsShape {
  readonly count: number
  readonly keys: number
  /** The maximum number of reads per transaction. */
  readonly readsMax: number
  /** The maximum number of writers per key. */
  readonly writesMax: number
  /** The number of additional transactions that write every key. Defaults to 0. */
  readonly heavy?: number
  /** Whether to sometimes add an edge to `Facts.extra`. */
  readonly hasExtra?: boolean
}

/** Returns an arbitrary for facts. Most reads observe lower-numbered transactions, so that not every history is cyclic. */
export function arbitraryFacts({ count, keys, readsMax, writesMax, heavy = 0, hasExtra = false }: FactsShape): fc.Arbitrary<Facts> {
  const transaction = fc.nat({ max: count - 1 })
  const key = fc.nat({ max: keys - 1 })
  return fc
    .record({
      writers: fc.array(fc.record({ all: fc.uniqueArray(transaction, { maxLength: writesMax }), placed: fc.nat({ max: 5 }) }), {
        minLength: keys,
        maxLength: keys,
      }),
      reads: fc.array(
        fc.array(fc.record({ key, choice: fc.nat({ max: 99 }), isWild: fc.nat({ max: 19 }) }), { maxLength: readsMax, size: 'max' }),
        {
          minLength: count,
          maxLength: count,
        },
      ),
      extra: fc.option(fc.record({ from: transaction, to: transaction, kind: fc.constantFrom(ww, wr, rw), key }), { freq: 2 }),
      fates: fc.array(fc.nat({ max: 9 }), { minLength: count, maxLength: count }),
      sessions: fc.array(fc.nat({ max: 3 }), { minLength: count, maxLength: count }),
      lengths: fc.array(fc.tuple(fc.nat({ max: 3 }), fc.nat({ max: 9 })), { minLength: count, maxLength: count }),
    })
    .map(({ writers, reads, extra, fates, sessions, lengths }) => {
      const happens = (t: number): boolean => fates[t] !== 0
      const written = writers.map(({ all, placed }) => {
        const own = [...new Set([...new Array(heavy).keys(), ...all])].filter(happens)
        const order = placed === 1 ? own.length : placed === 2 ? own.length >> 1 : 0
        return { order: own.slice(0, order), unplaced: own.slice(order) }
      })
      const nameOf = (k: number): string => `k${k}`
      return factsOf({
        transactions: assignTimes(fates, sessions, lengths),
        keys: Object.fromEntries(written.map((own, k) => [nameOf(k), own])),
        reads: reads.flatMap((own, reader) =>
          own.flatMap(({ key: k, choice, isWild }): ReadFixture[] => {
            const { order, unplaced } = written[k] as { order: number[]; unplaced: number[] }
            const seen = [...order, ...unplaced].filter((t) => (isWild === 0 ? t !== reader : t < reader))
            const writer = isWild === 1 ? null : (seen[choice % seen.length] ?? null)
            return happens(reader) ? [[reader, nameOf(k), writer]] : []
          }),
        ),
        extra: hasExtra && extra !== null && extra.from !== extra.to && happens(extra.from) && happens(extra.to) ? [extra] : [],
      })
    })
}

/** Assigns times. Transactions begin in index order, after their session predecessor ends. Some have no end. */
function assignTimes(
  fates: readonly number[],
  sessions: readonly number[],
  lengths: readonly (readonly [number, number])[],
): TransactionFixture[] {
  const free = [0, 0, 0]
  let now = 0
  return fates.map((fate, t) => {
    const session = sessions[t] as number
    const [pause, length] = lengths[t] as readonly [number, number]
    const began = Math.max(now + pause, free[session] ?? 0)
    const ended = began + 1 + length
    now = began
    if (session < free.length) free[session] = ended + 1
    return {
      fate: fate === 0 ? ('never happened' as const) : fate === 1 ? ('unknown' as const) : ('committed' as const),
      began,
      ...(session < free.length && { session }),
      ...(fate !== 2 && { ended }),
    }
  })
}
