/** Provides the files' part of a run's outcome. */
import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { getOrMake } from '../../../core/get-or-make.ts'
import { runOutside } from '../../scheduler/context.ts'
import type { Run, RunCall } from '../../scheduler/run.ts'

/** A longer file is compared by its digest. */
const maxTextBytes = 65_536

interface TrackedFile {
  /** The content before a call could first change it. */
  readonly initial: Buffer | null
  readonly call: RunCall
  /** The call, and how many new files it had before this one. That identifies a file with a random name across runs. */
  readonly origin: string
  isAppendOnly: boolean
}

export class ChangedFiles {
  readonly #files: Map<string, TrackedFile> = new Map()
  /** By origin, whether every run without a fault has removed the new file again, as happens to a temporary file. */
  readonly #isTemporary: Map<string, boolean> = new Map()

  beginRun(): void {
    this.#files.clear()
  }

  /** Call it before a file may change. */
  track(call: RunCall, path: string, appends: boolean): void {
    // The lines of a log depend on the schedule, and nothing depends on them.
    if (path.endsWith('.log')) return
    const create = (): TrackedFile => {
      const created = [...this.#files.values()].filter((file) => file.call === call && file.initial === null)
      return { initial: readContent(path), call, origin: `${call.index} ${created.length}`, isAppendOnly: true }
    }
    getOrMake(this.#files, path, create).isAppendOnly &&= appends
  }

  /**
   * Returns the contents that differ from the initial ones; a deleted file is `null`. Names leave out the directory, which `setup` may
   * recreate for every run.
   */
  snapshot({ fault, notes }: Run): Record<string, unknown> {
    const byName = new Map<string, unknown[]>()
    for (const [path, { initial, call, origin, isAppendOnly }] of this.#files) {
      const content = readContent(path)
      if (initial === null && fault === undefined)
        this.#isTemporary.set(origin, content === null && this.#isTemporary.get(origin) !== false)
      if (content === null ? initial === null : initial?.equals(content)) continue
      if (initial === null && call.hasCrashed && this.#isTemporary.get(origin)) {
        notes.add('A crash can leave a temporary file behind, which was not compared.')
        continue
      }
      const lines = isAppendOnly ? content?.subarray(initial?.length).toString().match(/.+/g) : undefined
      getOrMake(byName, `file ${basename(path)}`, () => []).push(lines ? new Set(lines) : content && summarize(content))
    }
    return Object.fromEntries([...byName].map(([name, contents]) => [name, contents.length === 1 ? contents[0] : new Set(contents)]))
  }
}

/** Reading a device or a pipe could block, so anything but a regular file has a placeholder. */
function readContent(path: string): Buffer | null {
  return runOutside(() => {
    try {
      return statSync(path).isFile() ? readFileSync(path) : Buffer.from('<not a regular file>')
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
