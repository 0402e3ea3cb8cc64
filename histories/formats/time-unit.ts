/** In which unit the times of a history are. Those that count from 1970 show it by their size; all others are in nanoseconds. */
import type { Value } from '../../properties/index.ts'
import type { RawEvent } from './raw-event.ts'

export type TimeUnit = 'ns' | 'us' | 'ms' | 's'

export const nanosecondsIn: Readonly<Record<TimeUnit, number>> = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 }

export interface TimesRead {
  readonly unit: TimeUnit
  /** The unit that times since 1970 would have. Then nobody can tell, and the times are read as nanoseconds. */
  readonly doubtful: TimeUnit | null
  /** The first event has no time. */
  readonly areMissing?: boolean
}

const date = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d)?)(?:[.,](\d{1,9}))? ?(Z|[+-]\d\d:\d\d)?$/i

/** A time as a number; of a date in ISO 8601, exact nanoseconds since 1970, in UTC where it names no zone. `null` where it is neither. */
export function momentOf(time: Value | undefined): number | bigint | null {
  if (typeof time === 'number' || typeof time === 'bigint') return time
  // JavaScript has no other way to write its large integers in JSON.
  if (typeof time === 'string' && /^\d+$/.test(time)) return BigInt(time)
  const [, day, clock, fraction = '', zone = 'Z'] = (typeof time === 'string' && date.exec(time)) || []
  const ms = Date.parse(`${day}T${clock}${zone.toUpperCase()}`)
  return Number.isNaN(ms) ? null : BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

/** Nanoseconds from 1970 to 2010 and to 2040. */
const epoch = [1.26e18, 2.21e18] as const
/** An operation that took less, in nanoseconds, was not recorded by a client. */
const shortest = 1000
/** An operation that took more, in nanoseconds, is taken for one in another unit. */
const longest = 100e9

/**
 * Collects evidence event by event. A first time such as 1700000000000 is a date in milliseconds, or 28 minutes in nanoseconds, since a
 * computer was started. The median of what operations take tells the two apart: 5 are 5 ms, and no operation takes 5 ns.
 */
export class TimeUnitEvidence {
  #since1970: TimeUnit | null | undefined
  #areMissing = false
  readonly #calls = new Map<Value | undefined, number>()
  readonly #durations: number[] = []

  /** Whether more events may tell more. */
  get isOpen(): boolean {
    return this.#since1970 !== null
  }

  add({ process, type, time }: RawEvent): void {
    const at = Number(momentOf(time) ?? Number.NaN)
    if (this.#since1970 === undefined) {
      this.#areMissing = Number.isNaN(at)
      const isDate = (unit: TimeUnit): boolean => at * nanosecondsIn[unit] > epoch[0] && at * nanosecondsIn[unit] < epoch[1]
      this.#since1970 = (['us', 'ms', 's'] as const).find(isDate) ?? null
    }
    const called = this.#calls.get(process)
    if (type === 'invoke') this.#calls.set(process, at)
    else if (type === 'ok' && called !== undefined) this.#durations.push(at - called)
  }

  get found(): TimesRead {
    const unit = this.#since1970 ?? null
    if (unit === null) return { unit: 'ns', doubtful: null, areMissing: this.#areMissing }
    const median = this.#durations.sort((a, b) => a - b)[this.#durations.length >> 1]
    if (median !== undefined && median < shortest) return { unit, doubtful: null }
    return { unit: 'ns', doubtful: median !== undefined && median * nanosecondsIn[unit] > longest ? null : unit }
  }
}

/** Turns the times of events into nanoseconds since the first; the files of one history share it. */
export class HistoryClock {
  readonly #scale: number
  readonly #isRelative: boolean
  #first: number | bigint | undefined
  #areDates: boolean | undefined

  constructor(unit: TimeUnit, isRelative: boolean) {
    this.#scale = nanosecondsIn[unit]
    this.#isRelative = isRelative || unit !== 'ns'
  }

  /** Exact also where the times themselves are beyond 2^53. `null` for a date among numbers, or the other way round. */
  read(time: number | bigint, isDate: boolean): number | null {
    this.#areDates ??= isDate
    if (this.#areDates !== isDate) return null
    if (!this.#isRelative && !isDate) return Number(time)
    this.#first ??= time
    const first = this.#first
    if (typeof time === 'number' && typeof first === 'number') return this.#scale * (time - first)
    return (
      (isDate ? 1 : this.#scale) * (isWhole(time) && isWhole(first) ? Number(BigInt(time) - BigInt(first)) : Number(time) - Number(first))
    )
  }
}

function isWhole(time: number | bigint): boolean {
  return typeof time === 'bigint' || Number.isInteger(time)
}
