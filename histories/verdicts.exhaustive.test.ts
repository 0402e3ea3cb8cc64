/** Published histories of single objects: each gets the verdict that is known of it, within ten seconds. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { type Reading, specs } from '../properties/index.ts'
import { modelOf, type PublishedHistory, published, publishedFolder, readingOf } from './testing/published.ts'
import { type FileVerdict, verifyFile } from './verdicts/verify-file.ts'

/** The families of single objects, and of how many files each is. */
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

/** Files of which the format's own default, without any option, gives another verdict than the one that is known. */
const exceptions: Readonly<Record<string, string>> = {
  // Its registers start at 0; nothing in the file says so.
  'knossos/multi-register/good/multi-register.edn': 'invalid',
}

describe.skipIf(published.length === 0)('published histories', () => {
  const filesOf = (family: string): PublishedHistory[] =>
    published.filter((entry) => entry.family === family && !['list-append', 'long-fork group-size=3'].includes(entry.model))

  it.each(Object.entries(families))(
    'of %s, %i files, get their known verdicts with the options that are known of them',
    (family, count) => {
      const files = filesOf(family)
      expect(files).toHaveLength(count)
      expect(files.map((entry) => [entry.file, verdictOf(verified(entry, readingOf(entry)))])).toEqual(
        files.map(({ file, expected }) => [file, expected]),
      )
    },
  )

  // What the list says of the synthetic registers is what their format means.
  it.each(Object.keys(families).filter((family) => family !== 'synthetic-registers'))(
    'of %s get the same from the defaults of their format, but for those in the table',
    (family) => {
      const files = filesOf(family)
      expect(files.map((entry) => [entry.file, verdictOf(verified(entry, {}))])).toEqual(
        files.map(({ file, expected }) => [file, exceptions[file] ?? expected]),
      )
    },
  )

  it('of Knossos are mostly misjudged where nil is taken for a value that was read', () => {
    const good = filesOf('knossos').filter(({ model, expected }) => model === 'cas-register' && expected === 'valid')
    const misjudged = good.filter((entry) => verdictOf(verified(entry, { ...readingOf(entry), nil: 'value' })) === 'invalid')
    expect(misjudged.length).toBeGreaterThan(good.length / 2)
  })
})

function verified(entry: PublishedHistory, reading: Reading): FileVerdict {
  const { file, family, model } = entry
  const name = family === 'elle-cli' && model === 'set' ? 'grow-only-set' : modelOf(entry)
  const spec = specs.get(name)
  if (spec === undefined) throw new Error(`there is no model ${name}`)
  return verifyFile(join(publishedFolder, file), { file, spec, reading, limits: { seconds: 10 } })
}

function verdictOf({ judgements: [judgement] }: FileVerdict): string {
  const verdict = judgement?.verdict
  // Knossos calls a history valid in which nothing is left to judge.
  if (verdict === 'unknown' && judgement?.operations === 0) return 'valid'
  return verdict === 'holds' ? 'valid' : verdict === 'violated' ? 'invalid' : `${verdict}`
}
