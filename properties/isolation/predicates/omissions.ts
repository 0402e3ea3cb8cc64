/**
 * Turns what scans did not return into reads. In Adya's model, a predicate read observes a version of every row, and returns those that
 * match. An omission is therefore a read of some version that does not match, which is ambiguous if there are several.
 *
 * A row that never matches gets no read, because the scan agrees with whichever version the level makes visible.
 */
import type { Budget } from '../../../core/budget.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { GrowingArray } from '../../../core/growing-array.ts'
import { keyOf, type Value } from '../../../core/value.ts'
import { initialRowsOf, operationsOfTransaction } from '../table/scans.ts'
import {
  aborted,
  initialVersion,
  readStep,
  type TableScan,
  type TransactionTable,
  unknownVersion,
  writeStep,
} from '../table/transaction-table.ts'
import type { CompiledPredicate } from './predicate.ts'

export interface ExpandedScans {
  /** The table with a read for each omission. */
  readonly table: TransactionTable
  /** The omissions of rows that their transaction had not read or written. A write that one of them misses is a phantom. */
  readonly unprotected: readonly number[]
  /** The subset of `unprotected` with a read dependency (wr), because the scan cannot have seen the initial version. */
  readonly dependent: ReadonlySet<number>
}

/** The estimated memory that a check needs per omission, and per version that does not match a predicate. */
const bytesPerOmission = 256
const bytesPerVersion = 32

/**
 * Adds a read to the table for each relevant row that a scan did not return.
 * @param isPartial whether a version that was read but never written is attributed to an unrecorded transaction
 * @throws LimitReached
 * @throws HistoryError `history-operation` if a predicate does not apply to a row
 */
export function expandScans(table: TransactionTable, isPartial: boolean, budget: Budget): ExpandedScans {
  return new ScanExpansion(table, isPartial, budget).run()
}

class ScanExpansion {
  readonly #table: TransactionTable
  readonly #budget: Budget
  /** The versions of each key that other transactions may see, except the initial one. */
  readonly #installed: number[][]
  readonly #initialRows: ReadonlyMap<number, number>
  /** Caches `#unmatchedVersions` by the predicate's canonical key. */
  readonly #unmatched = new Map<string, ReadonlyMap<number, ReadonlySet<number>>>()
  readonly #kind = new GrowingArray(Uint8Array)
  readonly #key = new GrowingArray(Int32Array)
  readonly #version = new GrowingArray(Int32Array)
  /** Maps each step of the input table to its index in the expanded table. */
  readonly #moved: Int32Array
  readonly #omissions = new Map<number, ReadonlySet<number>>()
  readonly #unprotected: number[] = []
  readonly #dependent = new Set<number>()
  /** The keys that the current transaction has read or written, each with the version that it last wrote, if any. */
  readonly #accessed = new Map<number, number | null>()
  #bytes = 0

  constructor(table: TransactionTable, isPartial: boolean, budget: Budget) {
    this.#table = table
    this.#budget = budget
    this.#installed = installedVersions(table, isPartial)
    this.#initialRows = initialRowsOf(table)
    this.#moved = new Int32Array(table.kind.length)
  }

  run(): ExpandedScans {
    const table = this.#table
    const stepsFrom = new Int32Array(table.count + 1)
    const scans: TableScan[] = []
    for (let t = 0; t < table.count; t++) {
      this.#accessed.clear()
      for (const operation of operationsOfTransaction(table, t)) {
        if (typeof operation === 'number') this.#copyStep(operation)
        else scans.push(this.#expand(operation))
      }
      stepsFrom[t + 1] = this.#kind.length
    }
    const move = (step: number): number => this.#moved[step] ?? -1
    const expanded: TransactionTable = {
      ...table,
      stepsFrom,
      kind: this.#kind.take(),
      key: this.#key.take(),
      version: this.#version.take(),
      versions: { ...table.versions, writer: table.versions.writer.map(move) },
      ambiguousReads: new Map(Array.from(table.ambiguousReads ?? [], ([read, sources]) => [move(read), sources])),
      scans,
      ambiguousOmissions: this.#omissions,
    }
    return { table: expanded, unprotected: this.#unprotected, dependent: this.#dependent }
  }

  #expand(scan: TableScan): TableScan {
    this.#budget.requireTime()
    const from = this.#kind.length
    if (scan.hasResult) {
      const returned = new Set(this.#table.key.subarray(scan.rowsFrom, scan.to))
      for (const [key, unmatched] of this.#unmatchedVersions(scan.predicate))
        if (!returned.has(key)) this.#addOmission(scan, key, unmatched)
    }
    const rowsFrom = this.#kind.length
    for (let step = scan.rowsFrom; step < scan.to; step++) this.#copyStep(step)
    return { ...scan, from, rowsFrom, to: this.#kind.length }
  }

  #addOmission({ transaction, predicate }: TableScan, key: number, unmatched: ReadonlySet<number>): void {
    const { keys, versions, version, initializer } = this.#table
    const own = this.#accessed.get(key) ?? null
    if (own !== null && !predicate.matches(keys[key] as Value, versions.value(own))) return
    const step = this.#kind.length
    const candidates: number[] = []
    for (const one of own === null ? unmatched : []) if (versions.transaction[one] !== transaction && candidates.push(one) === 2) break
    // If no version explains the omission, inference reports the read of the initial version as `internal` or `missing-row`.
    const [only = initialVersion] = candidates
    this.#addStep(readStep, key, candidates.length > 1 ? unknownVersion : only)
    this.#reserve(bytesPerOmission)
    if (candidates.length > 1) this.#omissions.set(step, unmatched)
    if (this.#accessed.has(key) || candidates.length === 0) return
    this.#unprotected.push(step)
    const initialRow = this.#initialRows.get(key)
    if (initialRow !== undefined && transaction !== initializer && !unmatched.has(version[initialRow] as number)) this.#dependent.add(step)
  }

  /** Maps each key of which some version matches to the versions that a scan may have seen if it omits the key. */
  #unmatchedVersions(predicate: CompiledPredicate): ReadonlyMap<number, ReadonlySet<number>> {
    const { keys, versions, status } = this.#table
    return getOrMake(this.#unmatched, keyOf(predicate.source), () => {
      const matches = (version: number): boolean =>
        predicate.matches(keys[versions.key[version] as number] as Value, versions.value(version))
      const found = new Map<number, ReadonlySet<number>>()
      for (let version = 0; version < versions.count; version++) {
        const key = versions.key[version] as number
        if (status[versions.transaction[version] as number] === aborted || !matches(version) || found.has(key)) continue
        const written = (this.#installed[key] as number[]).filter((one) => !matches(one))
        found.set(key, new Set(this.#initialRows.has(key) ? written : [initialVersion, ...written]))
        this.#reserve(bytesPerOmission + bytesPerVersion * written.length)
      }
      return found
    })
  }

  #copyStep(step: number): void {
    const { kind, key, version } = this.#table
    const k = key[step] as number
    this.#moved[step] = this.#kind.length
    this.#addStep(kind[step] as number, k, version[step] as number)
    if (kind[step] === writeStep) this.#accessed.set(k, version[step] as number)
    else if (version[step] !== unknownVersion && !this.#accessed.has(k)) this.#accessed.set(k, null)
  }

  #addStep(kind: number, key: number, version: number): void {
    this.#kind.push(kind)
    this.#key.push(key)
    this.#version.push(version)
  }

  #reserve(bytes: number): void {
    this.#bytes += bytes
    this.#budget.requireBytes(this.#bytes)
  }
}

/** Returns, per key, the final write of each transaction that did not abort, and the unwritten versions of a partial history. */
function installedVersions(table: TransactionTable, isPartial: boolean): number[][] {
  const { count, keys, status, stepsFrom, kind, key, version, versions } = table
  const installed = keys.map((): number[] => [])
  for (let t = 0; t < count; t++) {
    if (status[t] === aborted) continue
    const last = new Map<number, number>()
    for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++)
      if (kind[step] === writeStep) last.set(key[step] as number, version[step] as number)
    for (const [k, written] of last) installed[k]?.push(written)
  }
  if (isPartial) for (const [one, writer] of versions.writer.entries()) if (writer === -1) installed[versions.key[one] as number]?.push(one)
  return installed
}
