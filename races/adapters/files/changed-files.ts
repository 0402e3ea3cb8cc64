/** Provides the files' part of a run's outcome. */
import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import { getOrMake } from '../../../core/get-or-make.ts'
import { recordInitialData } from '../../oracle/initial-data.ts'
import { runOutside } from '../../scheduler/context.ts'
import type { Run, RunCall } from '../../scheduler/run.ts'

/** The largest file that is compared as text. A longer file is compared by its digest. */
const maxTextBytes = 65_536
/** The content that stands for anything but a regular file. */
const placeholder = Buffer.from('<not a regular file>')

interface TrackedFile {
  /** The content before a call could first change it. */
  readonly initial: Buffer | null
  readonly call: RunCall
  /**
   * The call that first changed the file, and the number of new files that the call had before this one. Together they identify a file with
   * a random name across runs.
   */
  readonly origin: string
  isAppendOnly: boolean
  /** Whether a recursive `mkdir` has named it. That succeeds whether or not the directory exists, so it cannot take a lock. */
  isEnsured?: boolean
}

export class ChangedFiles {
  readonly #files: Map<string, TrackedFile> = new Map()
  /**
   * Records whether each new file is temporary, which means that every run without a fault has removed it again. The key is
   * `TrackedFile.origin`, which does not depend on the file's name.
   */
  readonly #isTemporary: Map<string, boolean> = new Map()

  /** The names of the files that look like logs, but that the application reads, as it does a write-ahead log, or replaces. */
  readonly #dataLogs: Set<string> = new Set()

  /** The directories that the first run uses, each as its segments. */
  readonly #directories: Map<string, string[]> = new Map()
  /** The names of directories that tell files apart; `undefined` during the first run. */
  #stableNames: ReadonlySet<string> | undefined

  beginRun(): void {
    this.#files.clear()
  }

  /** Records a directory that the first run uses. Call it for every path that `setup` or a call uses. */
  noteDirectory(directory: string): void {
    if (this.#stableNames === undefined) this.#directories.set(directory, directory.split(sep))
  }

  /** Records that a file is no log, because `setup` or a call reads it, or a call replaces it. */
  noteData(path: string): void {
    if (hasLogName(path)) this.#dataLogs.add(basename(path))
  }

  /** Returns whether a file is a log. Logs are not compared, because their lines depend on the schedule and nothing depends on them. */
  isLog(path: string): boolean {
    return hasLogName(path) && !this.#dataLogs.has(basename(path))
  }

  /**
   * Tracks the files that an operation on a whole directory affects. Call it before the contents of `source` appear in, or disappear
   * from, the `changed` directories.
   */
  trackContents(call: RunCall, source: string, changed: readonly string[]): void {
    for (const name of listContents(source)) for (const directory of changed) this.track(call, join(directory, name), false)
  }

  /** Saves a file's initial contents, unless it is a log. Call it before the file may change. */
  track(call: RunCall, path: string, appends: boolean): void {
    if (this.isLog(path)) return
    const create = (): TrackedFile => {
      const created = [...this.#files.values()].filter((file) => file.call === call && file.initial === null)
      return { initial: readContent(path), call, origin: `${call.index} ${created.length}`, isAppendOnly: true }
    }
    getOrMake(this.#files, path, create).isAppendOnly &&= appends
  }

  /** Exempts a tracked directory from the comparison if it is new. Its files are still compared. */
  markEnsured(path: string): void {
    const file = this.#files.get(path)
    if (file !== undefined) file.isEnsured = true
  }

  /** Returns the contents that differ from the initial ones; a deleted file is `null`. */
  snapshot(run: Run): Record<string, unknown> {
    const byName = new Map<string, unknown[]>()
    for (const [path, { initial, call, origin, isAppendOnly, isEnsured }] of this.#files) {
      const content = readContent(path)
      if (initial === null && run.fault === undefined)
        this.#isTemporary.set(origin, content === null && this.#isTemporary.get(origin) !== false)
      if (initial === null && isEnsured && content?.equals(placeholder)) continue
      if (content === null ? initial === null : initial?.equals(content)) continue
      if (initial === null && call.hasCrashed && this.#isTemporary.get(origin)) {
        run.addNote('A crash can leave a temporary file behind, which was not compared.')
        continue
      }
      if (initial !== null && !isAppendOnly) recordInitialData(run, this.#label(path), summarize(initial))
      const lines = isAppendOnly ? content?.subarray(initial?.length).toString().match(/.+/g) : undefined
      getOrMake(byName, this.#label(path), () => []).push(lines ? new Set(lines) : content && summarize(content))
    }
    return Object.fromEntries([...byName].map(([name, contents]) => [name, contents.length === 1 ? contents[0] : new Set(contents)]))
  }

  /**
   * Fixes the names that label files, and must be called after each run. Labels include only the path segments that the first run used,
   * which excludes random temporary directories. They also omit numbers, which may be IDs, and the ancestors that all directories share.
   */
  endRun(): void {
    const paths = [...this.#directories.values()]
    const isShared = (name: string, depth: number): boolean => paths.every((other) => other[depth] === name)
    this.#stableNames ??= new Set(paths.flatMap((names) => names.filter((name, depth) => /\D/.test(name) && !isShared(name, depth))))
  }

  #label(path: string): string {
    const directories = dirname(path)
      .split(sep)
      .filter((name) => this.#stableNames?.has(name))
    return `file ${[...directories, basename(path)].join('/')}`
  }
}

export function hasLogName(path: string): boolean {
  return /\.log(\.|$)/.test(basename(path))
}

function listContents(directory: string): string[] {
  return runOutside(() => {
    try {
      return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    } catch {
      return []
    }
  })
}

/**
 * Returns the contents of a file, or null if it cannot be read. Reading a device or a pipe could block, so anything but a regular file has
 * a placeholder.
 */
function readContent(path: string): Buffer | null {
  return runOutside(() => {
    try {
      return statSync(path).isFile() ? readFileSync(path) : placeholder
    } catch {
      return null
    }
  })
}

function summarize(content: Buffer): string {
  return content.length <= maxTextBytes && isUtf8(content)
    ? content.toString()
    : `sha256 ${createHash('sha256').update(content).digest('hex')}`
}
