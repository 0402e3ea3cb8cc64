/** Parses timestamps and infers their unit. The unit of Unix timestamps is inferred from their magnitude; all others are nanoseconds. */
import type { Value } from '../../properties/index.ts'
import type { RawEvent } from './raw-event.ts'

/** The unit of the timestamps in a history file. `us` stands for microseconds. */
export type TimeUnit = 'ns' | 'us' | 'ms' | 's'

export const nanosecondsIn: Readonly<Record<TimeUnit, number>> = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 }

/** The inferred unit of a history's timestamps. */
export interface InferredTimeUnit {
  readonly unit: TimeUnit
  /**
   * The unit that the times would have as Unix timestamps, if they are read as nanoseconds but could be either. It is null if `unit` is not
   * in doubt.
   */
  readonly doubtful: TimeUnit | null
  /** Whether the first event has no time. */
  readonly areMissing?: boolean
}

const date = /^(\d{4})[-/](\d\d?)[-/](\d\d?)[T ](\d\d?)(:\d\d(?::\d\d)?)(?:[.,](\d{1,9}))?(.*)$/i
/**
 * Matches the time zone at the end of a date. An offset may be followed by the zone's name, as in Go and Java, and by Go's monotonic clock
 * reading.
 */
const zone = /^ ?(?:Z|UTC|GMT)?(?:([+-]\d\d)(?::?(\d\d))?(?: [A-Z]{2,5}| [+-]\d{2,4})?)?(?:\[[\w/+:-]+\])?(?: m=[+-][\d.]+)?$/i

/**
 * Parses a timestamp. A number is returned unchanged, and a date as nanoseconds since 1970, in UTC if it has no zone. Returns
 * null for anything else.
 */
export function parseTimestamp(time: Value | undefined): number | bigint | null {
  if (typeof time === 'number' || typeof time === 'bigint') return time
  // JavaScript programs write bigints to JSON as strings.
  if (typeof time === 'string' && /^\d+$/.test(time)) return BigInt(time)
  if (typeof time !== 'string') return null
  const [, year, month = '', day = '', hour = '', rest, fraction = '', suffix = ''] =
    date.exec(time.replace(/^(\d\d?)\.(\d\d?)\.(\d{4}),? /, '$3-$2-$1 ')) ?? []
  const offset = zone.exec(suffix)
  if (year === undefined || offset === null) return null
  const [, offsetHours = '+00', offsetMinutes = '00'] = offset
  const pad = (digits: string): string => digits.padStart(2, '0')
  const ms = Date.parse(`${year}-${pad(month)}-${pad(day)}T${pad(hour)}${rest}${offsetHours}:${offsetMinutes}`)
  return Number.isNaN(ms) ? null : BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

/** The range of plausible Unix timestamps, 2010 to 2040, in nanoseconds. */
const epochRange = [1.26e18, 2.21e18] as const

/** Returns the unit in which a number is a plausible Unix timestamp, if there is one. */
export function findEpochUnit(time: number): TimeUnit | undefined {
  const isDate = (unit: TimeUnit): boolean => time * nanosecondsIn[unit] > epochRange[0] && time * nanosecondsIn[unit] < epochRange[1]
  return (['ns', 'us', 'ms', 's'] as const).find(isDate)
}

/** The shortest plausible median duration of a client's operations, in nanoseconds. */
const minDurationNs = 1000
/** The longest plausible median duration of a client's operations, in nanoseconds. */
const maxDurationNs = 100e9

/**
 * Infers the time unit from the first events. A time such as 1700000000000 is either a Unix timestamp in milliseconds or 28 minutes of
 * uptime in nanoseconds. The median duration decides: a duration of 5 must be 5 ms, since no operation takes 5 ns.
 */
export class TimeUnitEvidence {
  #since1970: TimeUnit | null | undefined
  #areMissing = false
  readonly #calls = new Map<Value | undefined, number>()
  readonly #durations: number[] = []

  /** Whether further events can change the result. */
  get needsMoreEvents(): boolean {
    return this.#since1970 !== null
  }

  add({ process, type, time }: RawEvent): void {
    const at = Number(parseTimestamp(time) ?? Number.NaN)
    if (this.#since1970 === undefined) {
      this.#areMissing = Number.isNaN(at)
      const unit = findEpochUnit(at)
      this.#since1970 = unit === undefined || unit === 'ns' ? null : unit
    }
    const called = this.#calls.get(process)
    if (type === 'invoke') this.#calls.set(process, at)
    else if (type === 'ok' && called !== undefined) this.#durations.push(at - called)
  }

  get found(): InferredTimeUnit {
    const unit = this.#since1970 ?? null
    if (unit === null) return { unit: 'ns', doubtful: null, areMissing: this.#areMissing }
    const median = this.#durations.sort((a, b) => a - b)[this.#durations.length >> 1]
    if (median !== undefined && median < minDurationNs) return { unit, doubtful: null }
    return { unit: 'ns', doubtful: median !== undefined && median * nanosecondsIn[unit] > maxDurationNs ? null : unit }
  }
}

/** Converts timestamps to nanoseconds, relative to the first unless they are already recorder times. Merged files share one clock. */
export class HistoryClock {
  readonly #scale: number
  readonly #isRelative: boolean
  #first: number | bigint | undefined
  #areDates: boolean | undefined

  constructor(unit: TimeUnit, isRelative: boolean) {
    this.#scale = nanosecondsIn[unit]
    this.#isRelative = isRelative || unit !== 'ns'
  }

  /** Converts a timestamp, exactly even beyond 2^53. Returns null if the history mixes dates and numbers. */
  read(time: number | bigint, isDate: boolean): number | null {
    this.#areDates ??= isDate
    if (this.#areDates !== isDate) return null
    if (!this.#isRelative && !isDate) return Number(time)
    this.#first ??= time
    const first = this.#first
    if (typeof time === 'number' && typeof first === 'number') return this.#scale * (time - first)
    return (
      (isDate ? 1 : this.#scale) *
      (isInteger(time) && isInteger(first) ? Number(BigInt(time) - BigInt(first)) : Number(time) - Number(first))
    )
  }
}

function isInteger(time: number | bigint): boolean {
  return typeof time === 'bigint' || Number.isInteger(time)
}
