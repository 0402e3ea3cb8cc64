import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import type { ReportDocument } from '../../reports/html/document.ts'
import { loadTla } from '../../tla/index.ts'
import { runCli } from '../testing/io.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-warnings-'))
afterAll(() => rmSync(cwd, { recursive: true }))

/** Runs a command as text, with wrapped lines joined, and as JSON. Both must end with the same status and have the same warnings. */
async function runBoth(...argv: readonly string[]): Promise<{ status: number; text: string; warnings: string[] }> {
  const [plain, json] = [await runCli(argv, { cwd }), await runCli([...argv, '--json'], { cwd })]
  const text = plain.stdout.replaceAll(/\n {2}/g, ' ')
  const { warnings } = JSON.parse(json.stdout) as { warnings: string[] }
  expect(json.status).toBe(plain.status)
  expect(text.match(/(?<=^warning: ).*/gm) ?? []).toEqual(warnings)
  return { status: plain.status, text, warnings }
}

let specifications = 0

/** Writes a specification of a counter modulo 4 and returns the name of its file. */
function writeDial(configuration: string, extra = ''): string {
  const name = `Dial${++specifications}`
  const body = `CONSTANT P\nVARIABLE n\nInit == n = 0\nNext == n' = (n + 1) % 4\nSmall == n < 4\nPerms == Permutations(P)\n${extra}`
  writeFileSync(join(cwd, `${name}.tla`), `---- MODULE ${name} ----\nEXTENDS Naturals, TLC\n${body}\n====\n`)
  writeFileSync(join(cwd, `${name}.cfg`), `INIT Init NEXT Next CONSTANT P = {p, q} ${configuration}`)
  return `${name}.tla`
}

describe('a specification without properties', () => {
  it.each([
    ['', '', 'there is no deadlock'],
    ['CHECK_DEADLOCK FALSE', 'ASSUME 1 < 2', 'every ASSUME is true'],
    ['', 'ASSUME 1 < 2', 'every ASSUME is true, and there is no deadlock'],
    ['INVARIANT Small', '', 'every property holds'],
  ])('with "%s" and "%s" claims only that %s', async (configuration, extra, claim) => {
    const { status, text, warnings } = await runBoth('check', writeDial(configuration, extra))
    expect([status, warnings]).toEqual([0, []])
    expect(text).toContain(`✓ holds: ${claim}; all 4 reachable states explored`)
  })

  it('is inconclusive if nothing at all is checked', async () => {
    const { status, text } = await runBoth('check', writeDial('CHECK_DEADLOCK FALSE'))
    expect([status, text]).toEqual([3, expect.stringContaining('--accept no-properties')])
  })

  it('keeps the property assumptions in its result', () => {
    const { properties } = check(loadTla(join(cwd, writeDial(''))))
    expect(properties['assumptions']?.verdict).toBe('holds')
  })

  it('has the gap in its HTML report', async () => {
    const { stdout } = await runCli(['check', writeDial('CHECK_DEADLOCK FALSE'), '--html', '-'], { cwd })
    const [, data = '{}'] = /<script type="application\/json"[^>]*>(.*?)<\/script>/s.exec(stdout) ?? []
    expect((JSON.parse(data) as ReportDocument).header).toMatchObject({
      tone: 'unsure',
      opening: { headline: 'no violation in the 4 states explored' },
      warnings: [expect.stringContaining('nothing was checked')],
    })
  })
})

describe('options without effect', () => {
  const small = ['check', 'two-phase-commit', '--set', 'resourceManagers=2']
  const split = (options: string): string[] => options.split(' ').filter(Boolean)

  it.each([
    ['--walks 3 --seed 2 --bug-depth 2', 0, ['--walks', '--bug-depth']],
    ['--strategy bfs --seed 2', 0, ['--seed']],
    ['--strategy random --walks 3 --workers 2', 3, ['--workers']],
    ['--set resourceManagers=1', 0, ['--set']],
    ['', 0, []],
    ['--workers 2', 0, []],
    ['--symmetry', 0, []],
    ['--strategy dfs', 0, []],
    ['--strategy pct --walks 3', 3, []],
  ])('check %s ends with %i and warns of %j', async (options, status, flags) => {
    const ran = await runBoth(...small, ...split(options))
    expect([ran.status, ran.warnings.map((warning) => warning.split(' ')[0])]).toEqual([status, flags])
  })

  it.each([
    ['VIEW n', '--strategy dfs', [/^VIEW n has no effect/]],
    ['VIEW n', '--strategy random --walks 3', [/^VIEW n has no effect/]],
    ['VIEW n', '--workers 2', [/^--workers has no effect: a search with VIEW n/]],
    ['VIEW n', '', []],
    ['SYMMETRY Perms', '--workers 2', []],
    ['SYMMETRY Perms', '--strategy dfs', [/^SYMMETRY has no effect: .*needs the strategy bfs/]],
    ['SYMMETRY Perms', '--no-symmetry --workers 2', []],
    ['SYMMETRY Perms', '', []],
  ])('%s with "%s"', async (configuration, options, expected) => {
    const { warnings } = await runBoth('check', writeDial(`INVARIANT Small ${configuration}`), ...split(options))
    expect(warnings).toEqual(expected.map((pattern) => expect.stringMatching(pattern)))
  })

  it('--minimize does not warn if only liveness is checked', async () => {
    const { warnings } = await runBoth('check', 'peterson', '--property', 'process0GetsIn', '--minimize')
    expect(warnings).toEqual([])
  })

  it('--max-hidden warns if no action is hidden', async () => {
    writeFileSync(join(cwd, 'log.jsonl'), '{"action": "Next"}\n')
    const validate = ['validate', 'log.jsonl', '--model', writeDial(''), '--max-hidden', '2']
    expect(await runBoth(...validate)).toMatchObject({ status: 0, warnings: [expect.stringMatching(/^--max-hidden .* has no effect/)] })
    expect(await runBoth(...validate, '--hidden', 'Next')).toMatchObject({ status: 0, warnings: [] })
  })

  it.each(['check rpc --table --workers 1', 'compare memcached'])('%s has an empty list of warnings', async (command) => {
    expect(await runBoth(...split(command))).toMatchObject({ status: 0, warnings: [] })
  })
})

describe('--fail-on-warning', () => {
  beforeAll(() => {
    writeFileSync(join(cwd, 'next.jsonl'), '{"action": "Next"}\n')
    const events = ['write', 'read'].flatMap((f) => ['invoke', 'ok'].map((type) => JSON.stringify({ process: 0, type, f, value: 1 })))
    writeFileSync(join(cwd, 'history.jsonl'), events.join('\n'))
  })

  it.each([
    [`validate next.jsonl --model ${writeDial('')}`, ['--max-hidden', '2']],
    ['verify history.jsonl --model register --level linearizable', ['--merge']],
    ['fuzz last-writer-wins-register --on yjs --runs 1 --steps 2', ['--level', 'one entry']],
  ])('fails %s only with %j', async (command, ineffective) => {
    const run = async (...flags: string[]): Promise<number> => (await runCli([...command.split(' '), ...flags], { cwd })).status
    expect([await run('--fail-on-warning'), await run(...ineffective), await run(...ineffective, '--fail-on-warning')]).toEqual([0, 0, 1])
  })

  it('keeps the explorer from starting', async () => {
    const ran = await runCli('explore raft --set servers=2 --set servers=3 --fail-on-warning'.split(' '), { cwd })
    expect(ran).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('--fail-on-warning is set') })
  })
})
