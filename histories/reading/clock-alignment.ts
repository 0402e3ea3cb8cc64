/** Places the times of merged files on one axis. Each recorder counts from its own start, which the header of its file states. */
import type { ClockOrigin } from '../../properties/recording.ts'
import type { FileHeader } from '../formats/file-header.ts'
import type { OpenFile } from './read.ts'

export interface ClockAlignment {
  /** The nanoseconds to add to the times of each file. */
  readonly offsetsNs: readonly number[]
  /** Whether the headers show that one monotonic clock has timed all files. */
  readonly hasOneClock: boolean
}

/** Aligns recorders by their monotonic clock if they share it, and otherwise by their dates. Nothing moves unless all have an origin. */
export function alignClocks(headers: readonly (FileHeader | null)[]): ClockAlignment {
  const origins = headers.flatMap((header) => header?.origin ?? [])
  const [first] = origins
  if (first === undefined || origins.length < headers.length) return { offsetsNs: headers.map(() => 0), hasOneClock: false }
  const offsetsNs = origins.map((origin) => {
    const anchor = origins.find((other) => isSameClock(origin, other)) ?? origin
    return 1000 * (anchor.dateUs - first.dateUs) + Number(origin.monotonicNs - anchor.monotonicNs)
  })
  return { offsetsNs, hasOneClock: origins.every((origin) => isSameClock(origin, first)) }
}

/** A file whose first time is below this has probably been timed from its own start. */
const maxStartupNs = 60e9

/** Says why the times of merged files, which have been read, cannot be compared. Returns null if they can. */
export function describeUnaligned(opens: readonly OpenFile[]): string | null {
  const aligned = opens.filter(({ header }) => header?.origin).length
  const isUnstated = ({ format, header, clients: { firstTime = Number.POSITIVE_INFINITY } }: OpenFile): boolean =>
    (format === 'counterpoint' || header !== null) && header?.origin === undefined && firstTime < maxStartupNs
  if (aligned === opens.length || (aligned === 0 && !opens.every(isUnstated))) return null
  return 'The merged files do not all state when their recorders started, so their true order is unknown.'
}

/** A monotonic clock that departs from the date by more than this has been reset by a reboot, or stopped by a suspension. */
const maxDriftUs = 60e6

function isSameClock(one: ClockOrigin, other: ClockOrigin): boolean {
  return one.id === other.id && Math.abs(Number(one.monotonicNs - other.monotonicNs) / 1000 - (one.dateUs - other.dateUs)) < maxDriftUs
}
