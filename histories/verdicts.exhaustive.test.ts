/** Each published single-object history must get its known verdict within ten seconds. */
import { describe, expect } from 'vitest'
import { type Reading, specs } from '../properties/index.ts'
import { modelOf, type PublishedHistory, published, readingOf, withHistory } from './testing/published.ts'
import { testHistories } from './testing/test-histories.ts'
import { type FileVerdict, verifyFile } from './verdicts/verify-file.ts'

/** The number of files in each family. */
const families = {
  'porcupine-etcd': 51,
  'porcupine-kv': 3,
  knossos: 60,
  limo: 146,
  polylin: 7,
  'synthetic-containers': 40,
  'synthetic-registers': 11,
  'elle-cli': 6,
} as const

/** Files whose verdict under the format's defaults differs from the known one. */
const exceptions: Readonly<Record<string, string>> = {
  // Its registers start at 0, which the file does not state.
  'knossos/data/multi-register/good/multi-register.edn': 'invalid',
}

describe('published histories', () => {
  const filesOf = (family: string): PublishedHistory[] =>
    published.filter((entry) => entry.family === family && !['list-append', 'long-fork group-size=3'].includes(entry.model))

  for (const [family, count] of Object.entries(families)) {
    const files = filesOf(family)
    testHistories(`of ${family}, ${count} files, get their known verdicts with their documented options`, files, () => {
      expect(files).toHaveLength(count)
      expect(files.map((entry) => [entry.file, verdictOf(verifyEntry(entry, readingOf(entry)))])).toEqual(
        files.map(({ file, expected }) => [file, expected]),
      )
    })

    // The options of the synthetic registers are already their format's defaults.
    if (family === 'synthetic-registers') continue
    testHistories(`of ${family} get their known verdicts with default options, except for the listed files`, files, () => {
      expect(files.map((entry) => [entry.file, verdictOf(verifyEntry(entry, {}))])).toEqual(
        files.map(({ file, expected }) => [file, exceptions[file] ?? expected]),
      )
    })
  }

  testHistories('of Knossos mostly get false violations if nil is read as a value', filesOf('knossos'), () => {
    const good = filesOf('knossos').filter(({ model, expected }) => model === 'cas-register' && expected === 'valid')
    const wrong = good.filter((entry) => verdictOf(verifyEntry(entry, { ...readingOf(entry), nil: 'value' })) === 'invalid')
    expect(wrong.length).toBeGreaterThan(good.length / 2)
  })
})

function verifyEntry(entry: PublishedHistory, reading: Reading): FileVerdict {
  const { file, family, model } = entry
  const name = family === 'elle-cli' && model === 'set' ? 'grow-only-set' : modelOf(entry)
  const spec = specs.get(name)
  if (spec === undefined) throw new Error(`there is no model ${name}`)
  return withHistory(entry, (path) => verifyFile(path, { file, spec, reading, timeMs: 10_000, accept: ['unread-updates'] }))
}

function verdictOf({ results: [result] }: FileVerdict): string {
  const verdict = result?.verdict
  // Knossos reports a history without checkable operations as valid.
  if (verdict === 'unknown' && result?.operations === 0) return 'valid'
  return verdict === 'holds' ? 'valid' : verdict === 'violated' ? 'invalid' : `${verdict}`
}
