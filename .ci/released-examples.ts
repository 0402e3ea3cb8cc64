/**
 * Runs the example tests of every release, unchanged, against the package that has been built. They come from the commits of the releases.
 * A folder that several releases share runs once. The third-party packages are those of this checkout, including those of examples/found.
 *
 * Usage: tsx .ci/released-examples.ts [FOLDER...], where a folder is a name in examples/.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { thrownText } from '../core/errors.ts'
import { startTestPostgres } from '../races/testing/postgres.ts'
import { root, run, work } from './tarball-projects.ts'

const releaseCommits = ['4ef28b0', '17b6742', '319a15b', 'c8a7f8f', '6fa0ce4', '2871db2', '0aa8beb', '85d0a2d']
/** The tests that expect one particular counterexample, where the search now reports another. Their current versions still run. */
const outdatedTests = ['node-persist 4.0.4 (drops|never makes) a write', 'node-json-db 3.0.0 loses what is pushed']
const vitestOptions = ['--testTimeout=600000', '--hookTimeout=600000', `--testNamePattern=^(?!.*(${outdatedTests.join('|')}))`]
const selected = process.argv.slice(2)

// Vitest would compile a linked package like the examples' own files, so ours is copied.
const modules = join(work, 'node_modules')
for (const path of ['package.json', 'dist', 'maelstrom/virtual-clock.cjs'])
  cpSync(join(root, path), join(modules, 'counterpoint', path), { recursive: true })
for (const name of readdirSync(join(root, 'node_modules'))) symlinkSync(join(root, 'node_modules', name), join(modules, name))

const postgres = await startTestPostgres()
/** The Git hashes of the folders that have run. */
const tested = new Set<string>()
for (const commit of releaseCommits.toReversed()) {
  const checkout = extractExamples(commit)
  for (const [, hash = '', name = ''] of run('git', ['ls-tree', '-d', `${commit}:examples`], 0, root).matchAll(/(\w+)\t(.*)/g)) {
    const folder = join(checkout, 'examples', name)
    const files = run('git', ['ls-tree', '-r', '--name-only', hash], 0, root)
    if (tested.has(hash) || !files.includes('.test.') || (selected.length > 0 && !selected.includes(name))) continue
    tested.add(hash)
    try {
      if (name === 'races') run('env', [`DATABASE_URL=${postgres.url}`, 'npm', 'test'], 0, folder)
      else run(join(modules, '.bin/vitest'), ['run', ...vitestOptions], 0, folder)
      console.log(`ok: ${name} of ${commit}`)
    } catch (error) {
      console.error(`not ok: ${name} of ${commit}\n${thrownText(error)}`)
      process.exitCode = 1
    }
  }
}
await postgres.stop()
if (tested.size === 0) throw new Error(`no release has tests in ${selected.join(' or ')}`)

/** Extracts the examples of a commit into a new folder, and returns that folder. */
function extractExamples(commit: string): string {
  const checkout = join(work, commit)
  mkdirSync(checkout)
  run('git', ['archive', '--output', join(checkout, 'examples.tar'), commit, 'examples', 'tsconfig.json'], 0, root)
  run('tar', ['-xf', 'examples.tar'], 0, checkout)
  writeFileSync(join(checkout, 'package.json'), '{ "private": true, "type": "module" }\n')
  // The tests of examples/found start their servers with the helpers in races/testing, and compare reports with the manual.
  mkdirSync(join(checkout, 'docs'))
  for (const name of ['races', 'docs/results']) symlinkSync(join(root, name), join(checkout, name))
  symlinkSync(join(root, 'docs/results/bugs-found.md'), join(checkout, 'docs/found.md'))
  if (existsSync(join(checkout, 'examples/found')))
    symlinkSync(join(root, 'examples/found/node_modules'), join(checkout, 'examples/found/node_modules'))
  return checkout
}
