/** Saves recorded histories to files. */
import { existsSync, statSync } from 'node:fs'
import { isUserError } from '../../core/errors.ts'
import { writeOutputFile } from '../../io/output-file.ts'
import type { History } from '../../properties/index.ts'
import type { SavedCheck } from '../formats/file-header.ts'
import { type WrittenFormat, writeCheckedHistory } from '../formats/write.ts'
import { sourcePaths } from '../reading/read.ts'

/**
 * Writes a history atomically, creating its directory if needed.
 * @param format by default Jepsen's EDN if the path ends in `.edn`, otherwise Counterpoint's format
 * @throws UserError if the file exists, and is neither empty nor a history that Counterpoint wrote
 *
 * @example
 * saveHistory(record.history, 'failures/history.edn')
 */
export function saveHistory(history: History, path: string, format: WrittenFormat = formatOfPath(path)): void {
  saveCheckedHistory(history, path, undefined, format)
}

/** Like `saveHistory`, but the file's header states how the history is to be checked. */
export function saveCheckedHistory(history: History, path: string, check?: SavedCheck, format: WrittenFormat = formatOfPath(path)): void {
  writeOutputFile(path, writeCheckedHistory(history, format, check))
}

function formatOfPath(path: string): WrittenFormat {
  return path.endsWith('.edn') ? 'jepsen-edn' : 'counterpoint'
}

/**
 * Saves the history of a failed test if `save` is set, and returns a line for the failure message. Never overwrites the history's source.
 * @param check the options of the test, which the file's header states
 */
export function saveAndDescribe(history: History, save: string | undefined, check?: SavedCheck): string {
  if (save === undefined) return ''
  const source = sourcePaths.get(history)
  if (source !== undefined && existsSync(save) && isSameFile(source, save)) return `the history was read from ${save}, which is unchanged\n`
  try {
    saveCheckedHistory(history, save, check)
  } catch (error) {
    // A refusal must not hide the failure of the test.
    if (isUserError(error)) return `the history was not saved: ${error.message}\n`
    throw error
  }
  return `the history was saved to ${save}\n`
}

function isSameFile(one: string, other: string): boolean {
  const [first, second] = [one, other].map((path) => statSync(path, { bigint: true, throwIfNoEntry: false }))
  return first !== undefined && first.dev === second?.dev && first.ino === second.ino
}
