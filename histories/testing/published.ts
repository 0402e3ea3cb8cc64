/**
 * The histories in `published.jsonl`, whose verdicts come from other checkers. Most are in the repositories of `core/testing/upstream.json`,
 * which credits the source of each verdict.
 *
 * Those in `generated/` are our own. `containers` and `registers` are simulated executions, which are valid by construction, and mutants of
 * them, which PolyLin, LiMo, Porcupine or a separate search decided. `sim` is output of jepsen-io/history.sim, with Elle's verdicts.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasClones, locateUpstream, readManifest } from '../../core/testing/upstream.ts'
import type { Reading, Value } from '../../properties/index.ts'
import { decodeDbcop } from './dbcop.ts'

/** A history and its expected results. */
export interface PublishedHistory {
  /** A unique name, which is derived from `repository`, `path` and `injected`. */
  readonly file: string
  /** Absent if `path` is in `generated/`. */
  readonly repository?: string
  readonly path: string
  /** A fault that we add to a binary history: the read on this line of the decoded text, counted from 1, returns this value. */
  readonly injected?: { readonly line: number; readonly value: number }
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
  /** The gaps of a valid history that tests nothing, such as one without reads. */
  readonly accept?: readonly string[]
}

export const published: readonly PublishedHistory[] = readManifest<Omit<PublishedHistory, 'file'>>(
  join(import.meta.dirname, 'published.jsonl'),
).map((entry) => ({
  ...entry,
  file: `${entry.repository ?? 'generated'}/${entry.path}${entry.injected ? `, changed on line ${entry.injected.line}` : ''}`,
}))

/** Returns the entry whose `file` is given. */
export function findHistory(file: string): PublishedHistory {
  const entry = published.find((each) => each.file === file)
  if (entry === undefined) throw new Error(`histories/testing/published.jsonl has no history ${file}`)
  return entry
}

export function isAvailable({ repository }: PublishedHistory): boolean {
  return hasClones || repository === undefined
}

/** Calls `use` with the path of a file that holds the history in its `format`. The file may be deleted when `use` returns. */
export function withHistory<T>({ repository, path, injected }: PublishedHistory, use: (path: string) => T): T {
  const location = repository === undefined ? join(import.meta.dirname, 'generated', path) : locateUpstream(repository, path)
  if (!path.endsWith('.bincode')) return use(location)
  const lines = decodeDbcop(readFileSync(location)).map((line, i) =>
    i + 1 === injected?.line ? line.replace(/,\d+/, `,${injected.value}`) : line,
  )
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-history-'))
  try {
    writeFileSync(join(folder, 'history.txt'), `${lines.join('\n')}\n`)
    return use(join(folder, 'history.txt'))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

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
