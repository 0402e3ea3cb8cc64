/** Writes recorded histories to files that are there whole or not at all. */
import { existsSync, mkdirSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { writeFileAtomically } from '../../io/whole-file.ts'
import type { History } from '../../properties/index.ts'
import { nilIsValue, type WrittenFormat, writeHistory } from '../formats/write.ts'
import { sources } from '../reading/read.ts'

/**
 * Writes a history, and makes the folder that it is in.
 * @param format by default Jepsen's EDN where the path ends in `.edn`, else the format of this package
 */
export function saveHistory(
  history: History,
  path: string,
  format: WrittenFormat = path.endsWith('.edn') ? 'jepsen-edn' : 'counterpoint',
): void {
  // Jepsen's programs take this line for a comment; ours knows by it that a nil which a client has seen is one.
  const text = `${format === 'jepsen-edn' ? `${nilIsValue}\n` : ''}${writeHistory(history, format)}`
  mkdirSync(dirname(path), { recursive: true })
  writeFileAtomically(path, text)
}

/** Saves the history of a failed test where the options say; returns what a reader of the failure is told of it. */
export function savedText(history: History, save: string | undefined): string {
  if (save === undefined) return ''
  const source = sources.get(history)
  if (source !== undefined && existsSync(save) && isSameFile(source, save)) return `the history was read from ${save}, which is unchanged\n`
  saveHistory(history, save)
  return `the history is in ${save}\n`
}

function isSameFile(one: string, other: string): boolean {
  const [first, second] = [one, other].map((path) => statSync(path, { bigint: true, throwIfNoEntry: false }))
  return first !== undefined && first.dev === second?.dev && first.ino === second.ino
}
