/**
 * The files of one disk, and the states in which a crash can leave them. A file holds its synced records and a redo log of later changes.
 * The directories hold the current names and an undo log. Neither needs inode numbers, which would distinguish equivalent states.
 *
 * Stored values are frozen, so they are replaced instead of mutated.
 */
import { posix } from 'node:path'
import { type Json, sameJson } from '../../../core/json.ts'
import { fail } from '../calls/call.ts'
import { choose } from '../choices.ts'

export type FileChange =
  | { readonly kind: 'write'; readonly index: number; readonly record: Json }
  | { readonly kind: 'truncate'; readonly length: number }

export type StoredFile = {
  readonly synced: readonly Json[]
  readonly unsynced: readonly FileChange[]
  /** Replaces `synced` for reads after a failed sync, which leaves clean pages in the cache that differ from the disk. */
  readonly cached?: readonly Json[]
}

export type DirectoryChange = {
  readonly kind: 'create' | 'rename' | 'remove'
  readonly path: string
  /** The old path of a renamed file. */
  readonly from?: string
  /** The file that was at `path` before the change. */
  readonly unlinked?: StoredFile
}

/**
 * The most unsynced changes to a file and to the directories. Each unsynced write triples the outcomes of a crash, and each change to a
 * directory doubles them.
 */
const [maxFileChanges, maxDirectoryChanges] = [10, 16]

export const endOfFile: unique symbol = Symbol('end of file')

export class FileSystem {
  readonly files: Map<string, StoredFile>
  /** The directory changes that have not been synced yet, oldest first. */
  unsynced: readonly DirectoryChange[]

  constructor(files: Readonly<Record<string, StoredFile>>, unsynced: readonly DirectoryChange[]) {
    this.files = new Map(Object.entries(files).sort(([a], [b]) => (a < b ? -1 : 1)))
    this.unsynced = unsynced
  }

  find(path: string): StoredFile {
    return this.files.get(path) ?? fail('bad-operation', `the disk has no file "${path}"; create it, or test for it with exists(...)`)
  }

  /** Writes records to a file at a position, creating the file if it is missing. */
  write(path: string, position: number | typeof endOfFile, records: readonly Json[]): void {
    if (!this.files.has(path)) this.#link({ kind: 'create', path }, { synced: [], unsynced: [] })
    const file = this.find(path)
    const current = readFile(file)
    const start = position === endOfFile ? current.length : position
    requirePosition(path, start, current.length)
    let { unsynced } = file
    for (const [offset, record] of records.entries()) {
      const change: FileChange = { kind: 'write', index: start + offset, record }
      // A mixture of equal bytes is not torn.
      if (file.cached === undefined && change.index < current.length && sameJson(current[change.index], record)) continue
      // An earlier copy of the write adds no outcome. Dropping it keeps the states of a loop of overwrites finite.
      const truncation = unsynced.findLastIndex(({ kind }) => kind === 'truncate')
      if (change.index < current.length) unsynced = unsynced.filter((earlier, i) => i < truncation || !sameJson(earlier, change))
      unsynced = withChange(unsynced, change, `the file "${path}"`)
    }
    this.files.set(path, { ...file, unsynced })
  }

  truncate(path: string, length: number): void {
    const file = this.find(path)
    const current = readFile(file)
    requirePosition(path, length, current.length)
    if (length < current.length)
      this.files.set(path, { ...file, unsynced: withChange(file.unsynced, { kind: 'truncate', length }, `the file "${path}"`) })
  }

  rename(from: string, path: string): void {
    const file = this.find(from)
    if (from === path) return
    this.files.delete(from)
    this.#link({ kind: 'rename', from, path }, file)
  }

  remove(path: string): void {
    this.find(path)
    this.#link({ kind: 'remove', path }, undefined)
  }

  sync(path: string): void {
    const file = this.find(path)
    const synced = applyChanges(file.synced, file.unsynced)
    if (file.cached === undefined) this.files.set(path, { synced, unsynced: [] })
    else this.#markClean(path, synced)
  }

  failSync(path: string, canTear: boolean): void {
    this.#markClean(path, chooseContents(path, this.find(path), canTear))
  }

  evict(path: string): void {
    const { synced, unsynced } = this.find(path)
    this.files.set(path, { synced, unsynced })
  }

  syncDirectory(directory: string): void {
    this.unsynced = excludeDurable(this.unsynced, ({ path }) => posix.dirname(path) === directory)
  }

  /** Simulates a crash, by choosing nondeterministically what becomes of each unsynced change. */
  crash(canTear: boolean): void {
    const isKept = ({ kind, from, path }: DirectoryChange): boolean =>
      chooseOutcome(`${kind} ${from === undefined ? '' : `${from} to `}${path}`, ['kept', 'lost']) === 'kept'
    for (const { path, from, unlinked } of excludeDurable(this.unsynced, isKept).reverse()) {
      if (from !== undefined) this.files.set(from, this.find(path))
      this.#setEntry(path, unlinked)
    }
    this.unsynced = []
    for (const [path, file] of this.files) this.files.set(path, { synced: chooseContents(path, file, canTear), unsynced: [] })
  }

  #markClean(path: string, synced: readonly Json[]): void {
    const cached = readFile(this.find(path))
    this.files.set(path, { synced, unsynced: [], ...(!sameJson(cached, synced) && { cached }) })
  }

  #link(change: DirectoryChange, file: StoredFile | undefined): void {
    const unlinked = this.files.get(change.path)
    this.unsynced = withChange(this.unsynced, { ...change, ...(unlinked && { unlinked }) }, 'the directories', maxDirectoryChanges)
    this.#setEntry(change.path, file)
  }

  #setEntry(path: string, file: StoredFile | undefined): void {
    if (file === undefined) this.files.delete(path)
    else this.files.set(path, file)
  }
}

export function readFile({ synced, cached = synced, unsynced }: StoredFile): readonly Json[] {
  return applyChanges(cached, unsynced)
}

/** Like `choose`, but the step's argument also names the subject, as in `write log[1]: torn`. */
export function chooseOutcome<const T extends string>(subject: string, outcomes: readonly T[]): T {
  const prefix = `${subject}: `
  return choose(outcomes.map((outcome) => prefix + outcome)).slice(prefix.length) as T
}

function applyChanges(base: readonly Json[], changes: readonly FileChange[]): readonly Json[] {
  if (changes.length === 0) return base
  const records = [...base]
  for (const change of changes) {
    if (change.kind === 'truncate') records.splice(change.length)
    else {
      while (records.length < change.index) records.push('corrupt')
      records[change.index] = change.record
    }
  }
  return records
}

/** Chooses the records that reach the disk. Starts with the newest change, so that those that it hides need no choice. */
function chooseContents(path: string, { synced, unsynced }: StoredFile, canTear: boolean): readonly Json[] {
  const survivors: FileChange[] = []
  for (const change of unsynced.toReversed()) {
    if (change.kind === 'truncate') {
      if (chooseOutcome(`truncate ${path}`, ['kept', 'lost']) === 'lost') continue
      survivors.unshift(change)
      if (change.length === 0) break
    } else if (!survivors.some((later) => later.kind === 'write' && later.index === change.index)) {
      const outcome = chooseOutcome(`write ${path}[${change.index}]`, canTear ? ['kept', 'lost', 'torn'] : ['kept', 'lost'])
      if (outcome !== 'lost') survivors.unshift(outcome === 'kept' ? change : { ...change, record: 'corrupt' })
    }
  }
  return applyChanges(synced, survivors)
}

/**
 * Returns the directory changes that are not durable. Changes to one path reach the disk in order, so `isDurable` is not called for a
 * change that a durable one depends on.
 */
function excludeDurable(changes: readonly DirectoryChange[], isDurable: (change: DirectoryChange) => boolean): DirectoryChange[] {
  const durablePaths = new Set<string>()
  const remaining: DirectoryChange[] = []
  for (const change of changes.toReversed()) {
    const { path, from = path } = change
    if (durablePaths.has(path) || durablePaths.has(from) || isDurable(change)) durablePaths.add(path).add(from)
    else remaining.unshift(change)
  }
  return remaining
}

function withChange<T>(changes: readonly T[], change: T, subject: string, max: number = maxFileChanges): T[] {
  if (changes.length >= max)
    fail('bad-operation', `more than ${max} changes to ${subject} are unsynced, too many to try every crash; model fewer records or files`)
  return [...changes, change]
}

function requirePosition(path: string, position: number, length: number): void {
  if (!Number.isInteger(position) || position < 0 || position > length)
    fail('bad-operation', `expected a position from 0 to ${length} in the file "${path}", got ${JSON.stringify(position)}`)
}
