/**
 * Compares times that are rounded to minutes, hours or days. They rarely differ between two runs of a serial order, so those cannot show
 * whether they come from the clock. Such a time must therefore be equal, or differ by as many minutes, hours or days as have begun between
 * the moments at which the two runs may have computed it.
 */
import type { Json } from '../../core/json.ts'
import type { RunClock } from './outcome.ts'
import type { ValuePattern } from './row-pairing.ts'
import { isNearClock, parseTime, timeSource } from './text-pattern.ts'

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000]

const month = '(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*'
const namedDate = String.raw`(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]*,? )?(?:${month} \d\d?|\d\d? ${month}),? \d{4}`
const numericDate = String.raw`\d{4}[-/]\d\d?[-/]\d\d?|\d\d?[-/.]\d\d?[-/.]\d\d(?:\d\d)?`
const timeOfDay = String.raw`(?<!\d:)\d\d?:\d\d(?!:\d)(?:\s?[AaPp][Mm])?`
const times = new RegExp(String.raw`(?<!\d)(${timeSource}|${namedDate}|${numericDate}|${timeOfDay})(?!\d)`)

/** Returns a pattern that also matches a value whose rounded times differ only as the clocks of the runs do. */
export function allowRoundedTimes(value: Json, ownClock: RunClock, plain: ValuePattern): ValuePattern {
  const own = String(value).split(times)
  const isRounded = (text: string): boolean =>
    listInterpretations(text).some((ms) => ms % minuteMs === 0 && (ms < dayMs || isNearClock(ms, ownClock)))
  const rounded = own.map((text, i) => i % 2 === 1 && isRounded(text))
  if (!rounded.includes(true)) return plain
  return {
    match: (other, clock, conditions) => {
      if (typeof other !== typeof value) return false
      if (plain.match(other, clock, { pairs: [], choices: [] })) return plain.match(other, clock, conditions)
      const parts = String(other).split(times)
      const text = parts.map((part, i) => (rounded[i] && followsClocks(own[i] as string, ownClock, part, clock) ? own[i] : part)).join('')
      return plain.match(typeof value === 'number' ? Number(text) : text, clock, conditions)
    },
  }
}

/** Returns whether the distance between two rounded times can be due to the clocks of their runs. */
function followsClocks(a: string, clockA: RunClock, b: string, clockB: RunClock): boolean {
  const [[firstA, lastA], [firstB, lastB]] = [findSpan(clockA), findSpan(clockB)]
  const zonesMs = [0, new Date(firstA).getTimezoneOffset() * minuteMs]
  const ends = listInterpretations(b)
  return listInterpretations(a).some((startMs, i) => {
    const distanceMs = (ends[i] ?? Number.NaN) - startMs
    // A time of day begins anew at midnight.
    const distancesMs = startMs < dayMs ? [distanceMs, distanceMs - Math.sign(distanceMs) * dayMs] : [distanceMs]
    return [minuteMs, hourMs, dayMs].some((unitMs) =>
      zonesMs.some((zoneMs) => {
        const round = (ms: number): number => Math.floor((ms - zoneMs) / unitMs) * unitMs
        return distancesMs.some((ms) => ms % unitMs === 0 && ms >= round(firstB) - round(lastA) && ms <= round(lastB) - round(firstA))
      }),
    )
  })
}

/** Returns the first and the last date that the code of a run can have read. */
function findSpan({ firstMs, lastMs, mockedMs, virtualMs }: RunClock): [number, number] {
  return mockedMs === undefined ? [firstMs, lastMs] : [mockedMs, mockedMs + virtualMs]
}

/**
 * Returns the milliseconds since 1970 for which a text can stand, or those since midnight for a time of day. A date such as `1/2/27` has two
 * interpretations, either of which may be `NaN`.
 */
function listInterpretations(text: string): number[] {
  const ms = parseTime(text)
  if (ms !== null) return [ms]
  if (text.includes(':')) return [Date.parse(`1970/1/1 ${text.replace(/\s?(?=[ap]m)/i, ' ')} UTC`)]
  return [text, text.replace(/^(\d\d?)[-/.](\d\d?)[-/.]/, '$2/$1/')].map((date) => Date.parse(`${date.replace(/[-.]/g, '/')} UTC`))
}
