/**
 * Runs the example tests of the latest release, unchanged, against the package that has been built. They come from the commit of that
 * release. The third-party packages are those of this checkout, including those of examples/found.
 *
 * Usage: tsx .ci/released-examples.ts [FOLDER...], where a folder is a name in examples/.
 */
import { cpSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { thrownText } from '../core/errors.ts'
import { startTestPostgres } from '../races/testing/postgres.ts'
import { releaseCommit } from '../released/releases.ts'
import { root, run, work } from './tarball-projects.ts'

const vitestOptions = ['--testTimeout=600000', '--hookTimeout=600000']
const selected = process.argv.slice(2)

// Vitest would compile a linked package like the examples' own files, so ours is copied.
const modules = join(work, 'node_modules')
for (const path of ['package.json', 'dist', 'maelstrom/virtual-clock.cjs'])
  cpSync(join(root, path), join(modules, 'counterpoint', path), { recursive: true })
for (const name of readdirSync(join(root, 'node_modules'))) symlinkSync(join(root, 'node_modules', name), join(modules, name))

const examples = join(extractExamples(releaseCommit), 'examples')
const tested = run('git', ['ls-tree', '-r', '--name-only', `${releaseCommit}:examples`], 0, root).match(/^[^/\n]+(?=\/.*\.test\.)/gm)
const names = [...new Set(tested)].filter((name) => selected.length === 0 || selected.includes(name))
if (names.length === 0) throw new Error(`the release has no tests in ${selected.join(' or ')}`)

const postgres = await startTestPostgres()
for (const name of names) {
  const folder = join(examples, name)
  try {
    if (name === 'races') run('env', [`DATABASE_URL=${postgres.url}`, 'npm', 'test'], 0, folder)
    else run(join(modules, '.bin/vitest'), ['run', ...vitestOptions], 0, folder)
    console.log(`ok: ${name}`)
  } catch (error) {
    console.error(`not ok: ${name}\n${thrownText(error)}`)
    process.exitCode = 1
  }
}
await postgres.stop()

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
  symlinkSync(join(root, 'examples/found/node_modules'), join(checkout, 'examples/found/node_modules'))
  return checkout
}
