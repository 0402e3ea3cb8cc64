/** Provides the files' part of a run's outcome. */
import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { getOrMake } from '../../../core/get-or-make.ts'
import { runOutside } from '../../scheduler/context.ts'

/** A longer file is compared by its digest. */
const maxTextBytes = 65_536

export class ChangedFiles {
  /** By path, the content before a call could first change it, and whether the calls have only appended to it. */
  readonly #files: Map<string, { readonly initial: Buffer | null; isAppendOnly: boolean }> = new Map()

  /** Call it before a file may change. */
  track(path: string, appends: boolean): void {
    // The lines of a log depend on the schedule, and nothing depends on them.
    if (path.endsWith('.log')) return
    getOrMake(this.#files, path, () => ({ initial: readContent(path), isAppendOnly: true })).isAppendOnly &&= appends
  }

  /**
   * Returns the contents that differ from the initial ones; a deleted file is `null`. Names leave out the directory, which `setup` may
   * recreate for every run.
   */
  snapshot(): Record<string, unknown> {
    const byName = new Map<string, unknown[]>()
    for (const [path, { initial, isAppendOnly }] of this.#files) {
      const content = readContent(path)
      if (content === null ? initial === null : initial?.equals(content)) continue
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
