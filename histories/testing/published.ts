/** Locates histories published by other tools. They are not ours to redistribute, so they are optional and live outside the repository. */
import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Reading, Value } from '../../properties/index.ts'

/** One entry of verdicts.json: a file and its expected results. */
export interface PublishedHistory {
  readonly file: string
  readonly family: string
  readonly format: string
  readonly model: string
  readonly expected: string
  readonly ops?: number
  readonly txns?: number
  readonly anomalies?: readonly string[] | null
  /** The expected verdict of each isolation level, for register transactions. */
  readonly levels?: Readonly<Record<string, string>>
  readonly init?: Value
  readonly fail?: 'did-not-happen'
  readonly fail_cas?: 'observed-mismatch'
  readonly nil_read?: string
}

export const publishedFolder: string = resolve(import.meta.dirname, '../../../shared/data')
const list = resolve(publishedFolder, 'verdicts.json')

/** All entries; empty if the data is not installed. */
export const published: readonly PublishedHistory[] = existsSync(list) ? JSON.parse(readFileSync(list, 'utf8')) : []

const modelNames: Readonly<Record<string, string>> = {
  'rw-txn': 'rw-register',
  'priority-queue(max)': 'priority-queue',
  'set(insert/remove/contains with bool result)': 'set',
  'kv-get-put-append (per-key, initial "")': 'key-value',
}

/** Returns the name of the built-in specification for an entry. */
export function modelOf({ model }: PublishedHistory): string {
  return modelNames[model] ?? model
}

/** Returns the reading options under which an entry has its expected verdict. */
export function readingOf({ init, fail, fail_cas: failedCas, nil_read: nil }: PublishedHistory): Reading {
  return {
    ...(init === undefined ? {} : { initial: init }),
    ...(fail && { fail }),
    ...(failedCas && { fail: { cas: 'observed' } }),
    ...(nil === undefined ? {} : { nil: 'unknown' }),
  }
}
