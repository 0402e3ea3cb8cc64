import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-init-'))
afterAll(() => rmSync(folder, { recursive: true }))

function createProject(files: Readonly<Record<string, string | object>>): string {
  const cwd = mkdtempSync(join(folder, 'project-'))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), typeof content === 'string' ? content : JSON.stringify(content))
  }
  return cwd
}

const dependingOn = (...names: string[]) => ({ devDependencies: Object.fromEntries(names.map((name) => [name, '*'])) })

describe('counterpoint init', () => {
  it('creates a project whose model holds, and is violated with its known bug', { tags: 'slow' }, async () => {
    const cwd = createProject({})
    const { status, stdout } = await runCli(['init', 'new project'], { cwd })
    expect(status).toBe(0)
    expect(stdout).toContain("\n  cd 'new project'\n  npm install ")
    expect(readdirSync(join(cwd, 'new project'))).toEqual(['first-model.js', 'first-model.test.js', 'package.json'])
    const checks = [...stdout.matchAll(/npx counterpoint (.*)/g)].slice(0, 2).map(([, line = '']) => line.split(' '))
    const statuses: number[] = []
    for (const argv of checks) statuses.push((await runCli(argv, { cwd: join(cwd, 'new project') })).status)
    expect(statuses).toEqual([0, 1])
  })

  it.each(['bun.lock', 'bun.lockb'])('advises bun add in a project with %s', async (lock) => {
    const { status, stdout } = await runCli(['init'], { cwd: createProject({ 'package.json': {}, [lock]: '' }) })
    expect(status).toBe(0)
    expect(stdout).toContain('\n  bun add --dev ')
    expect(stdout).not.toContain('npm install')
  })

  it.each([
    [{}, 'node --test first-model.test.mjs', "import model from './first-model.mjs'"],
    [dependingOn('typescript'), 'node --import tsx --test first-model.test.ts', "import { test } from 'node:test'"],
    [dependingOn('vitest', 'typescript'), 'npx vitest run first-model.test.ts', "import model from './first-model.js'"],
    [{ type: 'module', ...dependingOn('vitest') }, 'npx vitest run first-model.test.js', "import { test } from 'vitest'"],
    [dependingOn('jest', 'typescript'), 'npx jest first-model.test.js', "const model = require('./first-model.js')"],
    [dependingOn('jest', 'ts-jest', 'typescript'), 'npx jest first-model.test.ts', "import model from './first-model'"],
    [{ scripts: { test: 'jest' }, ...dependingOn('jest', 'vitest') }, 'npm test -- first-model.test.js', 'require('],
    [dependingOn('mocha', 'typescript'), 'npx mocha first-model.test.js', "const { test } = require('mocha')"],
    [dependingOn('mocha', 'typescript', 'ts-node'), 'npx mocha first-model.test.ts', "import model from './first-model'"],
    [{ type: 'module', scripts: { test: 'mocha' } }, 'npm test -- first-model.test.js', '}).timeout(0)'],
  ])('follows the package.json %j', async (manifest, command, line) => {
    const cwd = createProject({ 'package.json': manifest })
    expect((await runCli(['init'], { cwd })).stdout).toContain(`\n  ${command}\n`)
    expect(readFileSync(join(cwd, command.split(' ').at(-1) ?? ''), 'utf8')).toContain(line)
    expect(readFileSync(join(cwd, 'package.json'), 'utf8')).toBe(JSON.stringify(manifest))
  })

  it('writes beside the existing tests, unless a directory is given', async () => {
    const cwd = createProject({ 'package.json': dependingOn('jest'), 'src/a.js': '', 'test/a.spec.js': '' })
    expect((await runCli(['init'], { cwd })).stdout).toContain('npx jest test/first-model.spec.js\n')
    expect((await runCli(['init', 'specs'], { cwd })).stdout).toContain('npx jest specs/first-model.spec.js\n')
  })

  it.each([
    ['vitest', ['__tests__/a.test.js'], 'first-model.mjs', '__tests__/first-model.test.mjs', '../first-model.mjs'],
    ['jest', ['src/__tests__/unit/a.js'], 'src/first-model.js', 'src/__tests__/unit/first-model.test.js', '../../first-model.js'],
    ['jest', ['src/deep/a.spec.js', 'test/setup.js'], 'src/first-model.js', 'src/first-model.spec.js', './first-model.js'],
    ['mocha', ['src/a.js', 'test/a.js'], 'test/first-model.js', 'test/first-model.test.js', './first-model.js'],
    [
      'mocha',
      ['spec/e2e/a.spec.js', 'spec/unit/a.spec.js'],
      'spec/unit/first-model.js',
      'spec/unit/first-model.spec.js',
      './first-model.js',
    ],
    ['ava', ['test/a.test.js'], 'first-model.mjs', 'first-model.check.mjs', './first-model.mjs'],
  ])('writes where %s finds the test only if it can run it, given %j', async (runner, tests, model, test, specifier) => {
    const cwd = createProject({ 'package.json': dependingOn(runner), ...Object.fromEntries(tests.map((name) => [name, ''])) })
    const { stdout } = await runCli(['init'], { cwd })
    expect(stdout).toContain(`created ${model}\ncreated ${test}\n`)
    expect(stdout).toContain(` ${test}\n\nCheck it again`)
    expect(readFileSync(join(cwd, test), 'utf8')).toContain(`'${specifier}'`)
    expect(await runCli(['init'], { cwd })).toMatchObject({ status: 2, stderr: expect.stringContaining('already exists') })
  })

  it('writes beside tests that import node:test, although no script names the runner', async () => {
    const cwd = createProject({ 'package.json': {}, 'test/a.test.js': "require('node:test')" })
    expect((await runCli(['init'], { cwd })).stdout).toContain('node --test test/first-model.test.mjs\n')
  })

  it.each([
    ['first-model.test.js', [], 'first-model.test.js already exists'],
    ['first-model.ts', [], 'first-model.ts already exists'],
    ['package.json', [], 'package.json: cannot be read as JSON'],
    ['raft-model.spec.ts', ['--from', 'raft'], 'raft-model.spec.ts already exists'],
    ['notes', ['notes'], 'notes: not a directory'],
  ])('writes nothing if %s is in the way', async (name, args, message) => {
    const cwd = createProject({ [name]: 'mine' })
    expect(await runCli(['init', ...args], { cwd })).toMatchObject({ status: 2, stderr: expect.stringContaining(message) })
    expect(readdirSync(cwd).map((file) => readFileSync(join(cwd, file), 'utf8'))).toEqual(['mine'])
  })

  it('prints a command that finds the known bug with --from', { tags: 'slow' }, async () => {
    const cwd = createProject({ 'first-model.js': 'mine' })
    const { stdout } = await runCli(['init', '--from', 'replication'], { cwd })
    const [, command = ''] = /npx counterpoint (.* --bug .*)/.exec(stdout) ?? []
    expect(await runCli(command.split(' '), { cwd })).toMatchObject({ status: 1, stderr: expect.not.stringContaining('warning') })
  })

  it('lists the protocols and writes nothing if --from names another', async () => {
    const cwd = createProject({})
    expect(await runCli(['init', '--from', 'paxos'], { cwd })).toMatchObject({ status: 2, stderr: expect.stringContaining('raft, dynamo') })
    expect(readdirSync(cwd)).toEqual([])
  })

  it('is suggested by list if no bundled model matches', async () => {
    expect(await runCli(['list', 'zzzz'])).toMatchObject({ status: 2, stderr: expect.stringContaining('"counterpoint init"') })
    expect((await runCli(['list', 'two-phase-comit'])).stderr).toContain('did you mean "two-phase-commit"?')
  })
})
