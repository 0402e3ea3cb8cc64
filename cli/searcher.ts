/**
 * Which process searches in a folder: two would write over what the other one has found. Each that wants to adds a line to the file `process` there,
 * and the first of these that still runs has the folder. So nobody has to remove the line of one that was killed, which two might do at once.
 */
import { appendFileSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'

const taken: string[] = []

/** @returns the number of the process that has the folder instead, if there is one */
export function takeFolder(folder: string): number | null {
  const file = fileIn(folder)
  const own = `${process.pid} ${statusOf(process.pid)?.started ?? ''}`
  appendFileSync(file, `\n${own}`)
  const first = linesOf(file).find(isRunning)
  if (first !== undefined && first !== own) return Number.parseInt(first, 10)
  // Whoever had the folder may just have ended, and removed the file.
  if (!linesOf(file).includes(own)) return takeFolder(folder)
  if (taken.length === 0)
    process.once('exit', () => {
      for (const one of taken) rmSync(one, { force: true })
    })
  taken.push(file)
  return null
}

function linesOf(file: string): string[] {
  return readFileSync(file, { encoding: 'utf8', flag: 'a+' }).split('\n')
}

function isRunning(line: string): boolean {
  const [text, started = ''] = line.split(' ')
  const id = Number(text)
  if (!(id > 0)) return false
  const status = statusOf(id)
  // After a restart, another process may have its number.
  const isSame = started === '' || started === status?.started
  return isSame && status?.hasEnded !== true && exists(id)
}

/** Whether a search has been at work in a folder, and was ended before it could tidy up. */
export function hasNoteIn(folder: string): boolean {
  const file = fileIn(folder)
  return statSync(file, { throwIfNoEntry: false })?.isFile() === true && /^\n?\d+ \d*(\n\d+ \d*)*$/.test(readFileSync(file, 'utf8'))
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
