/** Which process searches in a folder: two would write over what the other one has found. Its file `process` says so, and outlives a kill. */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'

const noted: string[] = []

export function noteSearcherIn(folder: string): void {
  const file = fileIn(folder)
  writeFileSync(file, `${process.pid} ${statusOf(process.pid)?.started ?? ''}`)
  if (noted.length === 0)
    process.once('exit', () => {
      for (const one of noted) rmSync(one, { force: true })
    })
  noted.push(file)
}

/** @returns its number; null: there is none */
export function otherSearcherIn(folder: string): number | null {
  const file = fileIn(folder)
  const [text, started = ''] = existsSync(file) ? readFileSync(file, 'utf8').split(' ') : []
  const id = Number(text)
  if (!(id > 0) || id === process.pid) return null
  const status = statusOf(id)
  // After a restart, another process may have its number.
  const isSame = started === '' || started === status?.started
  return isSame && status?.hasEnded !== true && exists(id) ? id : null
}

/** Whether a search has been at work in a folder, and was ended before it could tidy up. */
export function hasNoteIn(folder: string): boolean {
  const file = fileIn(folder)
  return statSync(file, { throwIfNoEntry: false })?.isFile() === true && /^\d+ \d*$/.test(readFileSync(file, 'utf8'))
}

function fileIn(folder: string): string {
  return join(folder, 'process')
}

interface ProcessStatus {
  readonly started: string
  /** A zombie exists until its parent asks how it ended: in a container without an init, for ever. */
  readonly hasEnded: boolean
}

/** Null where there is no such process, or the system is not Linux. */
function statusOf(id: number): ProcessStatus | null {
  try {
    const stat = readFileSync(`/proc/${id}/stat`, 'utf8')
    // The name of the program comes first, in parentheses, and may have spaces.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return { started: fields[19] ?? '', hasEnded: fields[0] === 'Z' }
  } catch {
    return null
  }
}

function exists(id: number): boolean {
  try {
    return process.kill(id, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}
