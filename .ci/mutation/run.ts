/**
 * Runs Stryker on a sample of the mutants of each area. See contributing/mutation-testing.md.
 *
 * Usage: npm run test:mutation -- [AREA...] [--mutants N] [--seed TEXT] [--survivors]
 */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Stryker } from '@stryker-mutator/core'
import { Instrumenter } from '@stryker-mutator/instrumenter'
import { transformSync } from '@swc/wasm-typescript'
import sortBy from 'lodash/sortBy.js'
import { areas } from './areas.ts'
import { identifyMutant } from './sample-checker.mjs'

type Mutant = Awaited<ReturnType<Instrumenter['instrument']>>['mutants'][number]

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: { mutants: { type: 'string' }, seed: { type: 'string', default: '1' }, survivors: { type: 'boolean' } },
})
if (!/^[1-9]\d*$/.test(options.mutants ?? '1')) throw new Error(`--mutants ${options.mutants}: expected a positive integer`)

const root = join(import.meta.dirname, '../..')
enterSandbox()
for (const name of positionals.length > 0 ? positionals : Object.keys(areas)) {
  const area = areas[name]
  if (area === undefined) throw new Error(`unknown area "${name}"; expected one of ${Object.keys(areas).join(', ')}`)
  const report = join(root, 'coverage/mutation', `${name}.json`)
  const all = await listMutants(area.sources)
  const sample = options.survivors ? selectSurvivors(all, report) : all.slice(0, Number(options.mutants ?? area.sampleSize))
  console.log(`${name}: testing ${sample.length} of ${all.length} mutants`)
  if (sample.length === 0) continue
  process.env['MUTATION_TESTS'] = JSON.stringify(area.tests)
  await new Stryker({
    mutate: sample.map(
      ({ fileName, location: { start, end } }) => `${fileName}:${start.line + 1}:${start.column}-${end.line + 1}:${end.column}`,
    ),
    plugins: ['@stryker-mutator/vitest-runner', join(import.meta.dirname, 'sample-checker.mjs')],
    checkers: ['sample'],
    sample: sample.map(identifyMutant),
    testRunner: 'vitest',
    vitest: { configFile: '.ci/mutation/vitest.config.ts', related: false },
    concurrency: 1,
    // A timeout counts as detection, so a busy machine must not cause one. Stryker's hit counter stops most infinite loops earlier.
    timeoutFactor: 3,
    timeoutMS: 30_000,
    dryRunTimeoutMinutes: 20,
    inPlace: true,
    ignorePatterns: ['**', ...area.sources.map((file) => `!${file}`)],
    disableTypeChecks: false,
    warnings: false,
    reporters: ['progress-append-only', 'clear-text', 'json'],
    clearTextReporter: { reportTests: false, logTests: false },
    jsonReporter: { fileName: report },
  }).runMutationTest()
}

/**
 * Changes to a copy of the repository in which spaces replace the types of the mutated sources. Stryker does not mutate inside `as`,
 * and prints `a & (b as T) & c` without the parentheses, which makes `c` part of the type.
 */
function enterSandbox(): void {
  const sandbox = mkdtempSync(join(tmpdir(), 'counterpoint-mutation-'))
  process.on('exit', () => rmSync(sandbox, { recursive: true }))
  process.chdir(sandbox)
  const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', ':!docs', ':!released'], {
    cwd: root,
    encoding: 'utf8',
  })
  const sources = files.trim().split('\n')
  const generated = sources.filter((file) => file.endsWith('.program.ts')).map((file) => file.replace(/program\.ts$/, 'embedded.ts'))
  for (const file of [...sources, ...generated, 'maelstrom/virtual-clock.cjs'])
    if (existsSync(join(root, file))) cpSync(join(root, file), file)
  symlinkSync(join(root, 'node_modules'), 'node_modules')
  for (const file of Object.values(areas).flatMap(({ sources }) => sources))
    writeFileSync(file, transformSync(readFileSync(file, 'utf8'), { mode: 'strip-only' }).code)
}

/** Returns all mutants in a random order. A mutant's rank depends on the text of its line, so edits elsewhere leave the sample alone. */
async function listMutants(sources: readonly string[]): Promise<Mutant[]> {
  const instrumenter = new Instrumenter({ debug() {}, info() {}, isDebugEnabled: () => false })
  const ranked: { mutant: Mutant; rank: string }[] = []
  for (const name of sources) {
    const content = readFileSync(name, 'utf8')
    const lines = content.split('\n')
    const { mutants } = await instrumenter.instrument([{ name, content, mutate: true }], {
      plugins: null,
      excludedMutations: [],
      ignorers: [],
    })
    for (const mutant of mutants) {
      const { start, end } = mutant.location
      ranked.push({
        mutant,
        rank: hash('sha1', [options.seed, name, lines[start.line], start.column, end.column, mutant.replacement].join()),
      })
    }
  }
  return sortBy(ranked, 'rank').map(({ mutant }) => mutant)
}

/** Selects the mutants that the previous run did not detect. */
function selectSurvivors(mutants: readonly Mutant[], report: string): Mutant[] {
  const { files } = JSON.parse(readFileSync(report, 'utf8')) as { files: Record<string, { source: string; mutants: Mutant[] }> }
  // Positions count from 1 in a report, and from 0 in the API.
  const shift = ({ line, column }: Mutant['location']['start']) => ({ line: line - 1, column: column - 1 })
  const survivors = Object.entries(files).flatMap(([fileName, file]) => {
    if (file.source !== readFileSync(fileName, 'utf8')) throw new Error(`${fileName} has changed since ${report}; run without --survivors`)
    return file.mutants
      .filter(({ status }) => status === 'Survived' || status === 'NoCoverage')
      .map(({ location: { start, end }, replacement }) =>
        identifyMutant({ fileName, location: { start: shift(start), end: shift(end) }, replacement }),
      )
  })
  return mutants.filter((mutant) => survivors.includes(identifyMutant(mutant)))
}
