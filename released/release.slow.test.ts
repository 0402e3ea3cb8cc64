/** Runs the release script in a small repository, whose build and recorder take no time. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'

const work = mkdtempSync(join(tmpdir(), 'counterpoint-release-test-'))
afterAll(() => rmSync(work, { recursive: true }))

const recorder = `import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
mkdirSync('released/' + process.argv[2])
writeFileSync('released/' + process.argv[2] + '/states', '\\0' + JSON.parse(readFileSync('package.json', 'utf8')).version)
`

function git(cwd: string, ...args: string[]): string {
  const settings = ['user.name=test', 'user.email=test', 'commit.gpgsign=false'].flatMap((setting) => ['-c', setting])
  return execFileSync('git', [...settings, ...args], { cwd, encoding: 'utf8' })
}

function createRepository(changes: Readonly<Record<string, string>> = {}): string {
  const cwd = mkdtempSync(join(work, 'repository-'))
  const identity = { name: 'counterpoint', version: '0.9.0' }
  const scripts = { 'build:package': 'node --version', release: `tsx '${join(import.meta.dirname, 'release.ts')}'` }
  const files = {
    'package.json': JSON.stringify({ ...identity, type: 'module', scripts }),
    'package-lock.json': JSON.stringify({ ...identity, lockfileVersion: 3, packages: { '': identity } }),
    'README.md': 'npm install counterpoint-0.9.0.tgz other@0.9.0\n',
    'CHANGELOG.md': '# Changelog\n\n## 0.11.0\n\n## 0.10.0\n\nNews.\n',
    '.gitignore': 'node_modules\n',
    'released/record.ts': recorder,
    ...changes,
  }
  mkdirSync(join(cwd, 'released'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)
  symlinkSync(join(import.meta.dirname, '../node_modules'), join(cwd, 'node_modules'))
  git(cwd, 'init', '--quiet')
  git(cwd, 'add', '--all')
  git(cwd, 'commit', '--quiet', '--message', 'Start')
  return cwd
}

function release(cwd: string, version: string): { status: number | null; stderr: string } {
  return spawnSync('npm', ['run', 'release', '--', version], { cwd, encoding: 'utf8' })
}

it('raises the version everywhere and then records it, without a commit or tag', () => {
  const cwd = createRepository()
  expect(release(cwd, '0.10.0')).toMatchObject({ status: 0 })
  const read = (file: string): string => readFileSync(join(cwd, file), 'utf8')
  expect(JSON.parse(read('package.json')).version).toBe('0.10.0')
  expect(JSON.parse(read('package-lock.json'))).toMatchObject({ version: '0.10.0', packages: { '': { version: '0.10.0' } } })
  expect(read('README.md')).toBe('npm install counterpoint-0.10.0.tgz other@0.9.0\n')
  expect(read('released/0.10.0/states')).toBe('\x000.10.0')
  expect([git(cwd, 'log', '--format=%s'), git(cwd, 'tag')]).toEqual(['Start\n', ''])
})

it('changes nothing if the recorder fails after writing files', () => {
  const cwd = createRepository({ 'released/record.ts': `${recorder}process.exit(1)` })
  expect(release(cwd, '0.10.0')).toMatchObject({ status: 1, stderr: expect.stringContaining('released/record.ts 0.10.0 failed') })
  expect(git(cwd, 'status', '--porcelain')).toBe('')
})

it.each([
  ['v0.10.0', 'is not a version'],
  ['0.9.0', 'give a higher one'],
  ['0.11.0', 'CHANGELOG.md does not describe 0.11.0'],
  ['0.12.0', 'CHANGELOG.md does not describe 0.12.0'],
  ['0.10.0', 'uncommitted changes; commit or remove them:\n?? notes.txt'],
])('refuses %s in a checkout with an uncommitted file', (version, message) => {
  const cwd = createRepository()
  writeFileSync(join(cwd, 'notes.txt'), '')
  expect(release(cwd, version)).toMatchObject({ status: 1, stderr: expect.stringContaining(message) })
})
