import { linkSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'
import { lockModel } from '../testing/user-model.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-files-'))
afterAll(() => rmSync(folder, { recursive: true }))
const cli = (...argv: readonly string[]) => runCli(argv, { cwd: folder })
const history = '{"process": 0, "type": "invoke", "f": "write", "value": 1}\n{"process": 0, "type": "ok", "f": "write", "value": 1}\n'
const log = '{"model": "./lock.ts"}\n{"action": "acquire", "args": [0]}\n'

beforeAll(async () => {
  mkdirSync(join(folder, 'sub'))
  for (const [name, text] of [
    ['lock.ts', lockModel],
    ['history.jsonl', history],
    ['log.jsonl', log],
    ['spec.mjs', `import { register } from 'counterpoint/properties'\nexport default register\n`],
    ['node.mjs', 'process.stdin.resume()\n'],
  ] as const)
    writeFileSync(join(folder, name), text)
  expect(await cli('check', './lock.ts', '--bug', 'no-guard', '--out', 'trace.json')).toMatchObject({ status: 1 })
  symlinkSync('trace.json', join(folder, 'soft'))
  linkSync(join(folder, 'trace.json'), join(folder, 'hard'))
  symlinkSync('sub', join(folder, 'other'))
  symlinkSync('.', join(folder, 'same'))
})

describe('a file that a command reads', () => {
  it.each([
    ['check', './lock.ts', '--out', 'lock.ts', 'model'],
    ['check', './lock.ts', '--html', 'same/lock.ts', 'model'],
    ['show', 'trace.json', '--html', 'soft', 'trace'],
    ['show', 'trace.json', '--itf', 'hard', 'trace'],
    ['show', 'hard', '--mermaid', 'sub/../trace.json', 'trace'],
    ['show', 'trace.json', '--html', 'lock.ts', 'model'],
    ['validate', 'log.jsonl', '--out', './log.jsonl', 'log'],
    ['validate', 'log.jsonl', '--out', 'lock.ts', 'model'],
    ['verify', 'history.jsonl', '--html', 'same/history.jsonl', 'history'],
    ['verify', 'history.jsonl', '--model', './spec.mjs', '--out', 'spec.mjs', 'specification'],
    ['maelstrom', '--workload', 'echo', '--bin', './node.mjs', '--out', 'node.mjs', 'program'],
  ])('is not overwritten: %s %s %s %s', async (...words) => {
    const [argv, what] = [words.slice(0, -1), words.at(-1)]
    const before = readdirSync(folder).map((name) => [
      name,
      /^(other|same|sub)$/.test(name) ? '' : readFileSync(join(folder, name), 'utf8'),
    ])
    const { status, stderr } = await cli(...argv)
    expect(stderr).toBe(`error: ${argv.slice(-2).join(' ')}: this would overwrite the ${what}; choose another file\n`)
    expect(status).toBe(2)
    for (const [name = '', text] of before) if (text !== '') expect(readFileSync(join(folder, name), 'utf8')).toBe(text)
  })

  it('may be gzipped and start with a byte-order mark', async () => {
    const trace = readFileSync(join(folder, 'trace.json'), 'utf8')
    writeFileSync(join(folder, 'packed'), gzipSync(`\ufeff${trace}`))
    expect(await cli('replay', 'packed')).toMatchObject({ status: 1, stderr: '' })
    writeFileSync(join(folder, 'packed-log'), gzipSync(log))
    expect(await cli('validate', 'packed-log')).toMatchObject({ status: 0, stderr: '' })
  })
})

describe('two files that a command writes', () => {
  it('must differ, even through symbolic links', async () => {
    expect((await cli('show', 'trace.json', '--html', 'sub/page', '--itf', 'other/page')).stderr).toBe(
      'error: --itf other/page: --html also writes to this file; choose another file\n',
    )
  })
})

describe('a file named -', () => {
  it('goes to stdout, and all other output goes to stderr', async () => {
    const { stdout, stderr } = await cli('check', './lock.ts', '--bug', 'no-guard', '--html', '-')
    expect(stdout).toMatch(/^<!doctype html>.*<\/html>\s*$/s)
    expect(stderr).toContain('exclusive requires')
    expect(JSON.parse((await cli('check', './lock.ts', '--bug', 'no-guard', '--out', '-')).stdout)).toMatchObject({ property: 'exclusive' })
    expect((await cli('show', 'trace.json', '--mermaid', '-')).stdout).toMatch(/^sequenceDiagram\n/)
    expect(JSON.parse((await cli('verify', 'history.jsonl', '--out', '-')).stdout)).toMatchObject({ file: 'history.jsonl' })
    expect(readdirSync(folder)).not.toContain('-')
  })

  it('is rejected together with --json', async () => {
    expect(await cli('check', './lock.ts', '--json', '--html', '-')).toMatchObject({
      status: 2,
      stdout: '',
      stderr: 'error: --html -: --json already uses standard output; name a file\n',
    })
  })
})
