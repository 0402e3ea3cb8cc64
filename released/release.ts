/**
 * Prepares a release: raises the version, builds, and records the release in released/VERSION. It commits, tags and publishes nothing.
 *
 * The work happens in a temporary clone. Its changes arrive as one patch, which Git applies completely or not at all, so a failure or an
 * interruption leaves the checkout as it was.
 *
 * Usage: npm run release -- VERSION
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { thrownText } from '../core/errors.ts'

// npm runs a script in the package's root.
const root = process.cwd()
const work = mkdtempSync(join(tmpdir(), 'counterpoint-release-'))
process.on('exit', () => rmSync(work, { recursive: true, force: true }))
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130))

try {
  const [version, ...extra] = process.argv.slice(2)
  if (version === undefined || extra.length > 0) throw new Error('usage: npm run release -- VERSION')
  const { version: current } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
  requireReadiness(current, version)
  const patch = join(work, 'release.patch')
  writeReleasePatch(current, version, patch)
  run(root, 'git', 'apply', '--whitespace=nowarn', patch)
  console.log(`\nThe version is now ${version}, recorded in released/${version}. Review and commit the changes, then run .ci/run.`)
} catch (error) {
  console.error(`error: ${thrownText(error)}\nNothing was changed.`)
  process.exitCode = 1
}

function requireReadiness(current: string, version: string): void {
  if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(version)) throw new Error(`"${version}" is not a version; write it as MAJOR.MINOR.PATCH`)
  if (version.localeCompare(current, 'en', { numeric: true }) <= 0) throw new Error(`the version is ${current} already; give a higher one`)
  if (existsSync(join(root, 'released', version)))
    throw new Error(`released/${version} exists, and a release never changes; give a new version`)
  const sections = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').split(/^## /m)
  if (!sections.some((section) => section.split(/\s/, 1)[0] === version && section.trim().includes('\n')))
    throw new Error(`CHANGELOG.md does not describe ${version}; add a section "## ${version}"`)
  const changes = readGit(root, 'status', '--porcelain')
  if (changes !== '') throw new Error(`the release would omit these uncommitted changes; commit or remove them:\n${changes}`)
}

function writeReleasePatch(current: string, version: string, patch: string): void {
  const clone = join(work, 'clone')
  run(work, 'git', 'clone', '--quiet', root, clone)
  symlinkSync(join(root, 'node_modules'), join(clone, 'node_modules'), 'junction')
  raiseVersion(clone, current, version)
  run(clone, 'npm', 'run', 'build:package')
  run(clone, 'tsx', 'released/record.ts', version)
  rmSync(join(clone, 'node_modules'))
  run(clone, 'git', 'add', '--all')
  run(clone, 'git', 'diff-index', '--cached', '--binary', `--output=${patch}`, 'HEAD')
}

/** Besides the manifest and its lock file, the version appears in the name of the tarball in installation instructions. */
function raiseVersion(clone: string, current: string, version: string): void {
  run(clone, 'npm', 'version', version, '--no-git-tag-version', '--ignore-scripts')
  for (const page of readGit(clone, 'ls-files', '-z', '*.md', ':!released', ':!CHANGELOG.md').split('\0').filter(Boolean)) {
    const text = readFileSync(join(clone, page), 'utf8')
    writeFileSync(join(clone, page), text.replaceAll(`counterpoint-${current}.tgz`, `counterpoint-${version}.tgz`))
  }
}

function run(cwd: string, command: string, ...args: string[]): void {
  const { status, signal, error } = spawnSync(command, args, { cwd, stdio: ['ignore', 'inherit', 'inherit'] })
  if (status !== 0) throw new Error(`${[command, ...args].join(' ')} failed: ${error?.message ?? signal ?? `exit status ${status}`}`)
}

function readGit(cwd: string, ...args: string[]): string {
  const { status, stdout, stderr, error } = spawnSync('git', args, { cwd, encoding: 'utf8' })
  if (status !== 0) throw new Error(`git ${args.join(' ')} failed: ${error?.message ?? stderr}`)
  return stdout.trimEnd()
}
