/** Published histories of other tools, which may lie beside the repository: they are not ours to publish. */
import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Reading, Value } from '../../properties/index.ts'

/** A file, and what is known of it. */
export interface PublishedHistory {
  readonly file: string
  readonly family: string
  readonly format: string
  readonly model: string
  readonly expected: string
  readonly ops?: number
  readonly txns?: number
  readonly anomalies?: readonly string[] | null
  /** Verdicts by level, of registers in transactions. */
  readonly levels?: Readonly<Record<string, string>>
  readonly init?: Value
  readonly fail?: 'did-not-happen'
  readonly fail_cas?: 'observed-mismatch'
  readonly nil_read?: string
}

export const publishedFolder: string = resolve(import.meta.dirname, '../../../shared/data')
const list = resolve(publishedFolder, 'verdicts.json')

/** Empty where they are not there. */
export const published: readonly PublishedHistory[] = existsSync(list) ? JSON.parse(readFileSync(list, 'utf8')) : []

const modelNames: Readonly<Record<string, string>> = {
  'rw-txn': 'rw-register',
  'priority-queue(max)': 'priority-queue',
  'set(insert/remove/contains with bool result)': 'set',
  'kv-get-put-append (per-key, initial "")': 'key-value',
}

/** The library's name for the model. */
export function modelOf({ model }: PublishedHistory): string {
  return modelNames[model] ?? model
}

/** What is known of how the history is to be read. */
export function readingOf({ init, fail, fail_cas: failedCas, nil_read: nil }: PublishedHistory): Reading {
  return {
    ...(init === undefined ? {} : { initial: init }),
    ...(fail && { fail }),
    ...(failedCas && { fail: { cas: 'observed' } }),
    ...(nil === undefined ? {} : { nil: 'unknown' }),
  }
}
