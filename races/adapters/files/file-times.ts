/**
 * Gives the files that calls change virtual timestamps. Code that compares the age of a lock file with `Date.now()` would otherwise mix two
 * clocks: after a long virtual sleep, a new file would look stale.
 */
import { fstatSync, lstatSync, type Stats } from 'node:fs'
import { runOutside } from '../../scheduler/context.ts'
import type { Run } from '../../scheduler/run.ts'

/** The array in which Node's binding returns a file's status. */
type StatusArray = Float64Array | BigInt64Array

/** Indexes into a `StatusArray`. Each time is in seconds, and followed by its nanoseconds. */
const field = { dev: 0, ino: 7, mtime: 12, ctime: 14, birthtime: 16 } as const

export class FileTimes {
  /** The virtual timestamps of each file, keyed by device and inode. An inner map goes from a `stat` field's index to milliseconds. */
  readonly #times: Map<string, Map<number, number>> = new Map()
  #changes = 0

  clear(): void {
    this.#times.clear()
    this.#changes = 0
  }

  /**
   * Returns a function that updates a file's virtual timestamps. Call this method before a system call that may change the file, and the
   * function once that has succeeded.
   * @param mtime whether the system call modifies the content, or sets the time to a value of the application
   * @param mayCreate false if a new name would denote an existing file, as with `rename`
   */
  prepareChange(run: Run, file: string | number, mtime: 'modified' | 'set' | 'kept', mayCreate: boolean): () => void {
    const isNew = mayCreate && readStatus(file) === undefined
    return () => {
      const status = readStatus(file)
      if (status === undefined) return
      const key = `${status.dev} ${status.ino}`
      const times = (isNew ? undefined : this.#times.get(key)) ?? new Map<number, number>()
      // A change lies in the past, and differs from earlier ones even if the virtual clock has not moved.
      const nowMs = run.callClock.dateChange() + Math.min(++this.#changes / 1000, 0.499)
      times.set(field.ctime, nowMs)
      if (isNew) times.set(field.birthtime, nowMs)
      if (isNew || mtime === 'modified') times.set(field.mtime, nowMs)
      if (mtime === 'set') times.delete(field.mtime)
      this.#times.set(key, times)
    }
  }

  /** Replaces the real times in the result of a `stat` call. */
  adjust(status: StatusArray): void {
    const convert = status instanceof BigInt64Array ? BigInt : Number
    for (const [at, ms] of this.#times.get(`${status[field.dev]} ${status[field.ino]}`) ?? []) {
      status[at] = convert(Math.floor(ms / 1000))
      status[at + 1] = convert(Math.round((ms % 1000) * 1e6))
    }
  }
}

function readStatus(file: string | number): Stats | undefined {
  return runOutside(() => {
    try {
      return typeof file === 'number' ? fstatSync(file) : lstatSync(file)
    } catch {
      return undefined
    }
  })
}
