/** Handles registers that held a value before the history began. A transaction may write the same value again later. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { groupsOf } from '../../../core/groups.ts'
import { keyOf } from '../../../core/value.ts'
import { concatTyped, listUnwritten, withInitializer } from './hidden-writes.ts'
import { resolveReadSources } from './read-sources.ts'
import { committed, initialVersion, readListStep, readStep, type TransactionTable, unknownVersion, writeStep } from './transaction-table.ts'

const never = Number.POSITIVE_INFINITY

/** The accesses to one value of a register. Times are positions in the history. */
interface ValueUse {
  readonly versions: number[]
  /** The reads, each with the end of its transaction. */
  readonly reads: { readonly step: number; readonly ended: number }[]
  firstWriteBegan: number
  firstReadBegan: number
}

/** The accesses to one register. */
interface RegisterUse {
  /** The uses of each value other than the initial one, keyed by the value's canonical key. */
  readonly values: Map<string, ValueUse>
  firstCommit: number
  /** Whether a transaction found the register empty, or wrote it without reading it. Either can explain its first value. */
  isCreated: boolean
  isReadAsInitial: boolean
}

/**
 * Adds a version without a writer for each value that a partial history writes, but that must also have existed before. Reads that ended
 * before any write of the value began observed that version, and later ones may have.
 */
export function withEarlierVersions(table: TransactionTable): TransactionTable {
  const { versions } = table
  const rewritten = surveyRegisters(table).flatMap(listExistingValues).filter(isWritten)
  if (rewritten.length === 0) return table
  const originals = Int32Array.from(rewritten, (value) => value.versions[0] as number)
  const none = originals.map(() => -1)
  const extended: TransactionTable = {
    ...table,
    version: table.version.slice(),
    versions: {
      count: versions.count + originals.length,
      key: concatTyped(
        versions.key,
        originals.map((one) => versions.key[one] as number),
      ),
      writer: concatTyped(versions.writer, none),
      transaction: concatTyped(versions.transaction, none),
      value: (one) => versions.value(originals[one - versions.count] ?? one),
    },
  }
  const sources = new Map(table.ambiguousReads)
  for (const [i, value] of rewritten.entries()) {
    const existing = new Set([versions.count + i])
    const all = new Set([...existing, ...value.versions])
    for (const { step, ended } of value.reads) sources.set(step, ended < value.firstWriteBegan ? existing : all)
  }
  return { ...extended, ambiguousReads: resolveReadSources(extended, sources) }
}

/** Makes the only unrecorded value of each register its oldest version. Requires that `findExistingRow` has found a read. */
export function withExistingRows(table: TransactionTable): TransactionTable {
  const extended = withEarlierVersions(table)
  const { kind, key, version, versions } = extended
  const startsEmpty = new Set(key.filter((_, step) => kind[step] === readListStep || version[step] === initialVersion))
  const unwrittenByKey = groupsOf([...listUnwritten(extended)], (one) => versions.key[one] as number)
  const rows = [...unwrittenByKey].flatMap(([k, unwritten]) => (unwritten.length === 1 && !startsEmpty.has(k) ? unwritten : []))
  return withInitializer(extended, Int32Array.from(rows))
}

/**
 * Returns a read that suggests that rows existed before the history, if that explains every value that no transaction had written: a
 * register has at most one such value, and shows it before its first write commits.
 */
export function findExistingRow(table: TransactionTable): number | undefined {
  if (!table.hasTimes || table.initializer !== undefined) return undefined
  // This spares most histories the survey.
  if (!mayLackFirstWrite(table)) return undefined
  let example: number | undefined
  for (const register of surveyRegisters(table)) {
    const values = [...register.values.values()]
    const [value, other] = values.filter((one) => !isWritten(one) || (!register.isCreated && isReadBeforeWritten(one)))
    if (value === undefined) {
      // Every write follows a read, so the first value came from somewhere else. In a short history, such a cycle is more likely an anomaly.
      const isLong = values.some(({ versions }) => versions.length > 1)
      if (isLong && !register.isCreated) example ??= listExistingValues(register)[0]?.reads[0]?.step
    } else if (other !== undefined || register.isReadAsInitial || value.firstReadBegan > register.firstCommit) return undefined
    else example ??= value.reads[0]?.step
  }
  return example
}

/** Returns whether the first step on some register reads a value, or some value is never written. */
function mayLackFirstWrite({ keys, kind, key, version, versions }: TransactionTable): boolean {
  const isCreated = new Uint8Array(keys.length)
  for (let step = 0; step < kind.length; step++) {
    if (isCreated[key[step] as number] === 1 || version[step] === unknownVersion) continue
    if (kind[step] === readStep && version[step] !== initialVersion) return true
    isCreated[key[step] as number] = 1
  }
  return versions.writer.includes(-1)
}

/** Lists the values that a register must have held before any recorded write or, if that is certain of none, those that it may have. */
function listExistingValues({ values, firstCommit, isCreated }: RegisterUse): ValueUse[] {
  const certain = [...values.values()].filter((value) => !isWritten(value) || isReadBeforeWritten(value))
  if (certain.length > 0 || isCreated) return certain
  return [...values.values()].filter(({ firstReadBegan }) => firstReadBegan < firstCommit)
}

function isWritten({ firstWriteBegan }: ValueUse): boolean {
  return firstWriteBegan !== never
}

function isReadBeforeWritten({ reads, firstWriteBegan }: ValueUse): boolean {
  return reads.some(({ ended }) => ended < firstWriteBegan)
}

function surveyRegisters(table: TransactionTable): RegisterUse[] {
  const { count, hasTimes, status, stepsFrom, kind, key, version, versions } = table
  const registers = new Map<number, RegisterUse>()
  for (let t = 0; t < count && hasTimes; t++) {
    const began = table.began[t] as number
    const ended = table.ended[t] === -1 ? never : (table.ended[t] as number)
    const readKeys = new Set<number>()
    for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++) {
      const k = key[step] as number
      const seen = version[step] as number
      if ((kind[step] !== readStep && kind[step] !== writeStep) || seen === unknownVersion) continue
      const register = getOrMake(registers, k, createRegisterUse)
      if (seen === initialVersion || table.ambiguousReads?.get(step)?.has(initialVersion)) {
        register.isCreated = true
        register.isReadAsInitial ||= seen === initialVersion
        continue
      }
      const value = getOrMake(register.values, keyOf(versions.value(seen)), createValueUse)
      if (kind[step] === readStep) {
        readKeys.add(k)
        value.reads.push({ step, ended })
        value.firstReadBegan = Math.min(value.firstReadBegan, began)
        continue
      }
      value.versions.push(seen)
      value.firstWriteBegan = Math.min(value.firstWriteBegan, began)
      if (status[t] === committed) register.firstCommit = Math.min(register.firstCommit, ended)
      register.isCreated ||= !readKeys.has(k)
    }
  }
  return [...registers.values()]
}

function createRegisterUse(): RegisterUse {
  return { values: new Map(), firstCommit: never, isCreated: false, isReadAsInitial: false }
}

function createValueUse(): ValueUse {
  return { versions: [], reads: [], firstWriteBegan: never, firstReadBegan: never }
}
