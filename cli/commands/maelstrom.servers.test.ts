/** Tests the exit statuses, output files and process cleanup of `counterpoint maelstrom`. */
import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { example, Programs } from '../../maelstrom/testing/node-programs.ts'
import { runCli } from '../testing/io.ts'
import { binary } from '../testing/process.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-maelstrom-'))
const programs = new Programs()
afterAll(() => {
  programs.remove()
  rmSync(folder, { recursive: true, force: true })
})

const maelstrom = (...args: readonly string[]) => runCli(['maelstrom', ...args], { cwd: folder })

describe('counterpoint maelstrom', () => {
  it('exits with 0 and names the clock when there is no violation', async () => {
    const { status, stdout } = await maelstrom(
      '--bin',
      example('lin-kv-proxy.mjs'),
      '--workload',
      'lin-kv',
      '--schedules',
      '2',
      '--ops',
      '6',
    )
    expect(status).toBe(0)
    expect(stdout).toMatch(
      /^✓ holds: no violation in 2 schedules\n {2}lin-kv · 3 nodes · virtual clock · 2 schedules · \d+ operations · [\d.]+\n? *s\n {2}a sample, not a proof; faults that took effect: none\n$/,
    )
  })

  it('exits with 1 for a stale cache, and saves a schedule that reproduces the violation', async () => {
    const bin = ['--bin', example('lin-kv-cached.mjs'), '--workload', 'lin-kv']
    const { status, stdout } = await maelstrom(...bin, '--nodes', '2', '--ops', '12', '--out', 'stale.json')
    expect(status).toBe(1)
    expect(stdout).toContain('✗ not linearizable')
    expect(stdout).toMatch(/the smallest schedule found, \d+ of \d+ steps; no step can be removed/)
    expect(stdout).toContain('replay: counterpoint maelstrom --replay stale.json')

    const again = await maelstrom('--replay', 'stale.json', '--json')
    expect(again.status).toBe(1)
    const { verdict, wrong, schedule } = JSON.parse(again.stdout)
    expect([verdict, wrong]).toEqual(['violated', 'consistency'])
    expect(schedule.steps).toEqual(JSON.parse(readFileSync(join(folder, 'stale.json'), 'utf8')).steps)

    const right = await maelstrom('--replay', 'stale.json', '--bin', example('lin-kv-proxy.mjs'), 'extra')
    expect([right.status, right.stdout.includes('no violation')]).toEqual([0, true])
  })

  it('saves no argument of a program that has a password among them, and replays only with them', async () => {
    const args = ['--', '--password', 'hunter2']
    const bin = ['--bin', example('lin-kv-cached.mjs'), '--workload', 'lin-kv', '--nodes', '2', '--ops', '12']
    const { stdout } = await maelstrom(...bin, '--out', 'secret.json', ...args)
    expect(stdout).toContain('--replay secret.json -- --password "$PASSWORD"\n')
    expect(stdout + readFileSync(join(folder, 'secret.json'), 'utf8')).not.toContain('hunter2')
    expect(await maelstrom('--replay', 'secret.json')).toMatchObject({ status: 2, stderr: expect.stringContaining('give them again') })
    expect((await maelstrom('--replay', 'secret.json', ...args)).status).toBe(1)
  })

  it('warns of fault budgets that no schedule used', async () => {
    const args = ['--bin', example('lin-kv-proxy.mjs'), '--workload', 'lin-kv', '--nodes', '1', '--schedules', '2', '--json']
    const { status, stdout } = await maelstrom(...args, '--drops', '2', '--duplicates', '1', '--partitions', '1', '--fail-on-warning')
    expect([JSON.parse(stdout).verdict, status]).toEqual(['holds', 1])
    expect(JSON.parse(stdout).warnings).toEqual([
      expect.stringMatching(/^--duplicates had no effect/),
      '--partitions had no effect: a partition requires at least 2 nodes.',
    ])
  })

  it('exits with 3 at the time limit', async () => {
    const { status, stdout } = await maelstrom(
      '--bin',
      example('broadcast.mjs'),
      '--workload',
      'broadcast',
      '--time-limit',
      '1ms',
      '--ops',
      '4',
    )
    expect([status, stdout.split('\n')[0]]).toEqual([3, '? inconclusive: the time limit was reached after 0 of 20 schedules, without a'])
  })

  it('passes the arguments after -- to the program', async () => {
    const bin = programs.node(`node.on('generate', () => ({ type: 'generate_ok', id: process.argv[2] }))`)
    const { status, stdout } = await maelstrom('--bin', bin, '--workload', 'unique-ids', '--ops', '2', '--', '--same')
    expect(status).toBe(1)
    expect(stdout).toMatch(/the identifier "--same" was given to c\d and again to c\d/)
  })

  it.each([
    ['no program', ['--workload', 'echo'], 'no program given; add --bin PROGRAM, or --replay FILE'],
    ['a missing program', ['--bin', 'no.js', '--workload', 'echo'], '--bin no.js: file not found; pass a JavaScript file or an executable'],
    ['no workload', ['--bin', 'no.js'], 'no workload given; choose one with --workload: echo, unique-ids, broadcast, g-set,'],
    ['an unknown workload', ['--bin', 'no.js', '--workload', 'mutex'], "option '--workload <name>' argument 'mutex' is invalid."],
    [
      'an unknown level',
      ['--bin', 'no.js', '--workload', 'txn-list-append', '--level', 'serialisable'],
      'unknown isolation level "serialisable"; did you mean "serializable"?',
    ],
    [
      'a level for a workload without levels',
      ['--bin', 'no.js', '--workload', 'echo', '--level', 'serializable'],
      'workload echo has no isolation levels; remove level',
    ],
    ['a missing schedule file', ['--replay', 'no.json'], 'no.json: file not found; give a schedule saved with --out'],
    [
      'a schedule file that is not JSON',
      ['--replay', 'none.json'],
      'none.json: not valid JSON; pass a file saved with counterpoint maelstrom --out',
    ],
    [
      'an option that the schedule file sets',
      ['--replay', 'none.json', '--nodes', '3'],
      '--nodes cannot be combined with --replay: the schedule file sets it',
    ],
    ['a file that cannot be written', ['--out', 'no/a.json'], '--out no/a.json: folder no not found; create it first'],
  ])('exits with 2 for %s', async (_, args, message) => {
    writeFileSync(join(folder, 'none.json'), 'none')
    const { status, stderr } = await maelstrom(...args)
    expect(status).toBe(2)
    expect(stderr).toContain(message)
    expect(stderr.trim().split('\n')).toHaveLength(1)
  })

  it('prints help with examples in at most 100 columns', async () => {
    const { status, stdout } = await maelstrom('--help')
    expect([status, stdout.includes('Examples:\n  counterpoint maelstrom ')]).toEqual([0, true])
    for (const line of stdout.split('\n')) expect(line.length, line).toBeLessThanOrEqual(100)
  })

  it('exits with 130 after Ctrl-C', async () => {
    const { status } = await runCli(['maelstrom', '--bin', example('broadcast.mjs'), '--workload', 'broadcast'], {
      cwd: folder,
      interruptsAt: [0],
    })
    expect(status).toBe(130)
  })

  it('leaves no node process running when it is killed', async () => {
    const pidFile = join(folder, 'pids')
    const bin = programs.node(`
      import { appendFileSync } from 'node:fs'
      appendFileSync(${JSON.stringify(pidFile)}, process.pid + '\\n')
      node.on('echo', () => new Promise(() => {}))`)
    const args = ['maelstrom', '--bin', bin, '--workload', 'echo', '--clock', 'real']
    const run = spawn(process.execPath, [binary, ...args], { stdio: 'ignore' })
    await expect.poll(() => readPids(pidFile).length >= 3).toBe(true)
    run.kill('SIGKILL')
    await expect.poll(() => readPids(pidFile).every((pid) => !isAlive(pid))).toBe(true)
  })
})

function readPids(file: string): readonly number[] {
  try {
    return readFileSync(file, 'utf8').trim().split('\n').map(Number)
  } catch {
    return []
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}
