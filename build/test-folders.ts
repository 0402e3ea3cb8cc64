/**
 * Runs all the tests in some folders, heavy ones included, or in the whole repository if no folder is named. Vitest's own filters are
 * substrings, so `vitest run races/` would also select `traces/`.
 *
 * Usage: npm run test:all -- [FOLDER...] [VITEST OPTION...]
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'

const args = process.argv.slice(2)
const firstOption = args.findIndex((arg) => arg.startsWith('-'))
const folders = args.splice(0, firstOption === -1 ? args.length : firstOption)

function listTests(folder: string): string[] {
  const names = existsSync(folder) && statSync(folder).isDirectory() ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : []
  const tests = names.filter((name) => name.endsWith('.test.ts') && !name.includes('node_modules/'))
  if (tests.length > 0) return tests.map((name) => join(folder, name))
  console.error(`error: ${folder} is not a folder with tests; name a folder relative to the root, or run one file with npx vitest run FILE`)
  return process.exit(2)
}

const { status, error } = spawnSync('vitest', ['run', ...folders.flatMap(listTests), ...args], { stdio: 'inherit' })
if (error !== undefined) throw error
process.exitCode = status ?? 1
