/** Repeats the first variation of each subject under other names. No verdict may depend on them. */
import once from 'lodash/once.js'
import { type CorpusCase, nameOf, seeds, unvaried } from './case.ts'
import type { Untyped } from './releases.ts'
import { importRenamed, type RenamedModule, type Vocabulary } from './rename.ts'

const vocabularies: Readonly<Record<string, Vocabulary>> = {
  'neutral names': { nameWord: (code) => `item_${code}`, nameDataFile: (code) => `item_${code}.dat`, sourceFile: 'item.mjs' },
  // Each name suggests a duration, a countdown, a fake and an ID at once. A report would mask one of 20 characters.
  'misleading names': {
    nameWord: (code) => `took_ttl_stub_${code}_id`,
    nameDataFile: (code) => `${code}.log`,
    sourceFile: 'fake-helpers.mock.mjs',
  },
}

const entryPoints: readonly CorpusCase['entryPoint'][] = ['checkRaces', 'operations', 'checkCluster']

/**
 * Returns the renamed cases of the subjects in a module.
 * @param path the path of the module from this folder
 * @param original the exports of the module
 * @param listCases returns the cases of the module's exports, or of those of a renamed copy
 */
export function listRenamedCases<Exports>(path: string, original: Exports, listCases: (exports: Exports) => CorpusCase[]): CorpusCase[] {
  const url = new URL(path, import.meta.url)
  const select = (exports: Exports): CorpusCase[] =>
    listCases(exports).filter((one) => entryPoints.includes(one.entryPoint) && [unvaried, `seed ${seeds[0]}`].includes(one.variation))
  const originals = select(original)
  return Object.entries(vocabularies).flatMap(([variation, vocabulary]) => {
    const load = once(async () => select(adaptSubjects(await importRenamed(url, vocabulary))))
    return originals.map((one, i) => ({
      ...one,
      variation,
      original: nameOf(one),
      findBug: async (servers) => ((await load())[i] as CorpusCase).findBug(servers),
      passFix: async (servers) => (await load())[i]?.passFix?.(servers),
    }))
  })
}

/** Returns a copy's exports, in whose subjects `symptom` matches the reports with the new names. */
function adaptSubjects({ exports, names }: RenamedModule): Untyped {
  const restore = (text: string): string => [...names].reduce((restored, [old, name]) => restored.replaceAll(name, old), text)
  const adapt = (subject: Untyped): Untyped =>
    subject.symptom === undefined ? subject : { ...subject, symptom: { test: (text: string) => subject.symptom.test(restore(text)) } }
  return Object.fromEntries(Object.entries(exports).map(([name, value]) => [name, Array.isArray(value) ? value.map(adapt) : value]))
}
