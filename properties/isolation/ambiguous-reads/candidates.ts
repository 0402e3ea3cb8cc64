/**
 * Lists the versions that an ambiguous read may have observed, most likely first. The order affects only speed, not the verdict.
 *
 * A read is *ambiguous* if several versions of its key have the value that it returned.
 */
import { firstWhere } from '../../../core/bisect.ts'
import { sortBy } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { initialRowsOf } from '../table/scans.ts'
import {
  aborted,
  committed,
  initialVersion,
  readStep,
  type TransactionTable,
  transactionOfStep,
  writeStep,
} from '../table/transaction-table.ts'
import { guessCommitOrder } from './commit-order.ts'

/**
 * Ranks the versions that an ambiguous read may have observed. Assumes that transactions took effect in their likely commit order, and
 * that each read a snapshot: the latest one that agrees with all its reads. A candidate is more likely the closer its lifetime is to that
 * snapshot.
 */
export class ReadCandidates {
  readonly #table: TransactionTable
  readonly #isAmbiguous: ReadonlySet<number>
  /** The versions of each key that probably took effect, sorted by their estimated write times. */
  readonly #timelines: number[][]
  /** The estimated time at which each transaction took effect. */
  readonly #times: Float64Array
  readonly #initialRows: ReadonlyMap<number, number>
  readonly #snapshotTimes = new Map<number, number>()
  readonly #lists = new Map<number, readonly number[]>()

  /** @param reads the steps of the ambiguous reads */
  constructor(table: TransactionTable, reads: Int32Array) {
    const { kind, key, version, status, stepsFrom } = table
    this.#table = table
    this.#isAmbiguous = new Set(reads)
    this.#times = estimateCommitTimes(table, this.#isAmbiguous)
    this.#initialRows = initialRowsOf(table)
    const observed = new Set(version.filter((_, step) => kind[step] === readStep))
    const sourceSets = new Set([...(table.ambiguousReads?.values() ?? []), ...(table.ambiguousOmissions?.values() ?? [])])
    for (const sources of sourceSets) for (const one of sources) observed.add(one)
    const timelines = table.keys.map((): number[] => [])
    // In a partial history, a read may also have seen a version whose write was not recorded.
    for (const one of observed) if (table.versions.writer[one] === -1) timelines[table.versions.key[one] as number]?.push(one)
    for (let t = 0; t < table.count; t++) {
      if (status[t] === aborted) continue
      for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++) {
        const written = version[step] as number
        if (kind[step] === writeStep && (status[t] === committed || observed.has(written))) timelines[key[step] as number]?.push(written)
      }
    }
    this.#timelines = timelines.map((timeline) => sortBy(timeline, (written) => this.#writeTime(written)))
  }

  /** Returns the first element of `all(read)`, usually without listing the others. */
  likeliest(read: number): number {
    const reader = transactionOfStep(this.#table, read)
    const current = this.#versionBefore(read, this.#snapshotTime(reader))
    return this.#isCandidate(read, reader, current) ? current : (this.all(read)[0] as number)
  }

  /** Returns the versions that agree with the read's result, except those that its own or an aborted transaction wrote. */
  all(read: number): readonly number[] {
    const known = this.#lists.get(read)
    if (known !== undefined) return known
    const reader = transactionOfStep(this.#table, read)
    const time = this.#snapshotTime(reader)
    const timeline = [initialVersion, ...this.#timelineOf(read)]
    const current = timeline.indexOf(this.#versionBefore(read, time))
    const positions = [...timeline.keys()].filter((i) => this.#isCandidate(read, reader, timeline[i] as number))
    const distance = (i: number): number => {
      if (i === current) return -1
      return i < current ? time - this.#writeTime(timeline[i + 1] as number) : this.#writeTime(timeline[i] as number) - time
    }
    const list = sortBy(positions, distance).map((i) => timeline[i] as number)
    this.#lists.set(read, list)
    return list
  }

  #isCandidate(read: number, reader: number, candidate: number): boolean {
    const { versions, key, ambiguousReads, ambiguousOmissions } = this.#table
    const sources = ambiguousReads?.get(read) ?? ambiguousOmissions?.get(read)
    if (!sources?.has(candidate)) return false
    return candidate === initialVersion ? !this.#initialRows.has(key[read] as number) : versions.transaction[candidate] !== reader
  }

  #snapshotTime(reader: number): number {
    return getOrMake(this.#snapshotTimes, reader, () => this.#findSnapshotTime(reader))
  }

  /** Returns the latest time at which all reads of a transaction match the versions written before, or else its own time. */
  #findSnapshotTime(reader: number): number {
    const { stepsFrom, kind, version, versions } = this.#table
    const reads: number[] = []
    for (let step = stepsFrom[reader] as number; step < (stepsFrom[reader + 1] as number); step++) {
      const seen = version[step] as number
      const isExternal = seen === initialVersion || (seen >= 0 && versions.transaction[seen] !== reader)
      if (kind[step] === readStep && (isExternal || this.#isAmbiguous.has(step))) reads.push(step)
    }
    let time = this.#timeOf(reader)
    for (let moves = 0; moves < snapshotMovesMax; moves++) {
      const stale = reads.find((read) => {
        const current = this.#versionBefore(read, time)
        return this.#isAmbiguous.has(read) ? !this.#isCandidate(read, reader, current) : current !== version[read]
      })
      if (stale === undefined) return time
      const current = this.#versionBefore(stale, time)
      if (current === initialVersion) break
      time = this.#writeTime(current)
    }
    return this.#timeOf(reader)
  }

  /** Returns the last version of a read's key that was written before a time. */
  #versionBefore(read: number, time: number): number {
    const timeline = this.#timelineOf(read)
    return timeline[firstWhere(0, timeline.length, (i) => this.#writeTime(timeline[i] as number) >= time) - 1] ?? initialVersion
  }

  #timelineOf(read: number): readonly number[] {
    return this.#timelines[this.#table.key[read] as number] as number[]
  }

  #writeTime(version: number): number {
    return this.#timeOf(this.#table.versions.transaction[version] as number)
  }

  #timeOf(transaction: number): number {
    // An unrecorded write probably precedes the history.
    return this.#times[transaction] ?? -1
  }
}

/**
 * Returns each transaction's position in the guessed commit order. Without one, returns its end (its row number, without times), moved back
 * if a reader of its writes ended earlier.
 */
function estimateCommitTimes(table: TransactionTable, isAmbiguous: ReadonlySet<number>): Float64Array {
  const { count, hasTimes, began, ended, stepsFrom, kind, version, versions } = table
  const order = hasTimes && table.scans === undefined ? guessCommitOrder(table) : undefined
  if (order !== undefined) {
    const positions = new Float64Array(count).fill(count)
    for (const [position, transaction] of order.entries()) positions[transaction] = position
    return positions
  }
  const times = Float64Array.from({ length: count }, (_, t) => (hasTimes ? Math.max(began[t] as number, ended[t] as number) : t))
  for (const reader of sortBy([...times.keys()], (t) => -(times[t] as number)))
    for (let step = stepsFrom[reader] as number; step < (stepsFrom[reader + 1] as number); step++) {
      const writer = kind[step] === readStep && !isAmbiguous.has(step) ? (versions.transaction[version[step] as number] ?? -1) : -1
      if (writer !== -1 && writer !== reader) times[writer] = Math.min(times[writer] as number, (times[reader] as number) - 0.01)
    }
  return times
}

/** The most writes that a snapshot is moved back over. It bounds the work for a transaction whose reads match no snapshot. */
const snapshotMovesMax = 32
