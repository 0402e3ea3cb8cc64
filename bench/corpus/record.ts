/** Reads and writes found.json, which maps the name of each case to the work that found its bug, or to `null` for a known miss. */
import { readFileSync, writeFileSync } from 'node:fs'

export type CorpusRecord = Record<string, number | null>

const file = new URL('found.json', import.meta.url)

export function readRecord(): CorpusRecord {
  return JSON.parse(readFileSync(file, 'utf8')) as CorpusRecord
}

export function writeRecord(record: CorpusRecord): void {
  writeFileSync(file, `${JSON.stringify(record, Object.keys(record).sort(), 2)}\n`)
}
