/** Positional reads and writes that retry when the operating system transfers only part of a buffer. */
import { readSync, writeSync } from 'node:fs'

export function writeFully(fd: number, data: Uint8Array, offset: number): void {
  for (let done = 0; done < data.length; ) done += writeSync(fd, data, done, data.length - done, offset + done)
}

/** Returns false if the file ends before `data` is full. */
export function readFully(fd: number, data: Uint8Array, offset: number): boolean {
  for (let done = 0; done < data.length; ) {
    const read = readSync(fd, data, done, data.length - done, offset + done)
    if (read === 0) return false
    done += read
  }
  return true
}

/** How the files of a checkpoint directory report failures to the user. */
export interface StorageGuard {
  /** Runs a write, and turns a failure such as a full disk into an error with a remedy. */
  write<T>(action: () => T): T
  /** The error for data that differs from what was written. */
  damaged(): Error
}
