import { existsSync, readdirSync } from 'node:fs'

/** The code that decides verdicts, and the tests nearest to it. */
export interface MutationArea {
  readonly sampleSize: number
  readonly sources: readonly string[]
  /** Run in this order until one fails, so the quickest come first. */
  readonly tests: readonly string[]
}

const root = new URL('../../', import.meta.url)

/** Lists the named files of a folder. It throws if one is missing, because Vitest would silently run the others. */
function listFiles(folder: string, names: string, suffix: string): string[] {
  const files = names.split(' ').map((name) => `${folder}/${name}${suffix}`)
  const missing = files.find((file) => !existsSync(new URL(file, root)))
  if (missing !== undefined) throw new Error(`${missing} does not exist; update .ci/mutation/areas.ts`)
  return files
}

const listSources = (folder: string, names: string): string[] => listFiles(folder, names, '.ts')
const listTests = (folder: string, names: string): string[] => listFiles(folder, names, '.test.ts')

/** Lists the files directly in a folder whose names match a pattern. */
function findFiles(folder: string, pattern: RegExp): string[] {
  const names = readdirSync(new URL(folder, root)).filter((name) => pattern.test(name))
  return names.sort().map((name) => `${folder}/${name}`)
}

/** Returns an area with all sources of a folder, and those of its tests that the gate runs. */
function describeFolder(folder: string, otherTests: readonly string[] = []): MutationArea {
  return {
    sampleSize: 20,
    sources: findFiles(folder, /^[\w-]+\.ts$/),
    tests: [...findFiles(folder, /^[\w-]+\.test\.ts$/), ...otherTests, ...findFiles(folder, /\.slow\.test\.ts$/)],
  }
}

export const areas: Readonly<Record<string, MutationArea>> = {
  liveness: {
    sampleSize: 50,
    sources: listSources('checker/liveness', 'decide fair-components graph loops normal-form prefixes product tableau'),
    tests: listTests('checker/liveness', 'fair-components boundary decide temporal'),
  },
  'transition-cache': {
    sampleSize: 50,
    sources: listSources(
      'checker/memo',
      'access-path int-matrix interner lookup memo patches projections read-groups read-set representatives tiers trie',
    ),
    tests: [
      ...listTests('checker/memo', 'int-matrix interner read-set projections representatives lookup memoized-function trie tiers'),
      ...listTests('checker', 'engine/by-parts memo/terms memo/read-groups memo/reading memo/purity memo/memo eviction'),
    ],
  },
  'read-tracking': {
    sampleSize: 50,
    sources: listSources('checker/memo', 'drafts readers recorded-effect step-identity tracking'),
    tests: listTests(
      'checker',
      'memo/tracking memo/reading memo/purity engine/by-parts encoded-cells memo/memo memo/drafts.slow identity.slow',
    ),
  },
  inference: {
    sampleSize: 50,
    sources: [
      ...listSources('checker/reduction/inference', 'cover-index dead-messages handlers inference scope'),
      ...listSources('checker/strategies', 'inferring-expander'),
    ],
    tests: [
      ...listTests('checker/reduction/inference', 'scope cover-index dead-messages handlers inference'),
      ...listTests('checker', 'strategies/inferring-expander infer infer.reference'),
    ],
  },
  'tla-caches': {
    sampleSize: 50,
    sources: listSources('tla', 'values/caches codegen/linker codegen/memo-table'),
    tests: listTests('tla', 'codegen/memo-table codegen/linker values/caches caching codegen/generator'),
  },
  races: {
    sampleSize: 50,
    sources: listSources('races', 'search/search scheduler/footprint'),
    tests: listTests('races', 'scheduler/footprint search/enumeration'),
  },
  linearizability: {
    sampleSize: 50,
    sources: listSources('properties/linearizability', 'configuration-set depth-first just-in-time machine search'),
    tests: [
      ...listTests('properties/linearizability', 'machine configuration-set depth-first just-in-time turns search'),
      ...listTests('properties/specs', 'tagged'),
    ],
  },
  'cluster-programs': describeFolder('cluster/programs'),
  'cluster-files': describeFolder('cluster/files'),
  systems: describeFolder('traces/systems'),
  'race-oracle': describeFolder('races/oracle', listTests('races', 'attempts scheduler/jobs')),
  sessions: {
    sampleSize: 20,
    sources: listSources('properties/levels', 'session-guarantees session-threads'),
    tests: findFiles('properties/levels', /^session-[\w-]+\.test\.ts$/),
  },
}
