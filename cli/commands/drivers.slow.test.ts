import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readTrace, type TraceDocument } from '../../api/traces.ts'
import type { ChoicesResponse, ExplorerErrorResponse, PathResponse, TraceResponse } from '../../reports/explorer/api.ts'
import { callApi } from '../../reports/explorer/testing/api-client.ts'
import { omitFields } from '../../traces/drawing/internal-state.ts'
import { electionDriver } from '../../traces/drivers/testing/election-command.ts'
import { runExplorer } from '../testing/explorer.ts'
import { type CliResult, runCli } from '../testing/io.ts'
import { shell } from '../testing/process.ts'
import { hasProcessList, processesOf } from '../testing/processes.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-driver-commands-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const run = (...argv: readonly string[]): Promise<CliResult> => runCli(argv, { cwd, interruptsAt: argv[0] === 'explore' ? [0] : [] })
const read = (file: string): string => readFileSync(join(cwd, file), 'utf8')
const unwrap = (text: string): string => text.replace(/\n +/g, ' ')

const correct = ['--driver', electionDriver()]
const buggy = ['--driver', electionDriver('forgets-vote')]
const small = ['--set', 'servers=2', '--set', 'elections=1', '--set', 'restarts=0']
const plumbing = /~node|\bwire\b|\bspent\b|\bstage\b/

/** Returns the data of an HTML report, without the downloadable trace, which must be complete. */
function reportData(file: string): string {
  const [, json = ''] = /<script type="application\/json"[^>]*>(.*?)<\/script>/s.exec(read(file)) ?? []
  return JSON.stringify(omitFields(JSON.parse(json), ['json']))
}

let reproduced: CliResult
let real: TraceDocument
beforeAll(async () => {
  await run('check', 'raft', '--bug', 'vote-not-persisted', '--workers', '1', '--out', 'model.json')
  reproduced = await run('replay', 'model.json', ...buggy, '--out', 'real.json', '--html', 'real.html')
  real = readTrace(read('real.json'), 'real.json')
})

describe('check --driver', () => {
  it('exits with 0 and states its bounds if the search is exhaustive', async () => {
    const { status, stdout } = await run('check', 'raft', ...correct, ...small, '--html', 'holds.html')
    expect(status).toBe(0)
    expect(unwrap(stdout)).toMatch(/covers only these bounds: servers=2/)
    expect(reportData('holds.html')).toContain('"title":"election"')
    expect(reportData('holds.html')).not.toMatch(plumbing)
  })

  it('draws only the states of a counterexample, so that the report explores nothing', async () => {
    await run('check', 'raft', '--driver', electionDriver('panics'), ...small, '--html', 'early.html')
    const { graph } = JSON.parse(reportData('early.html')).views.at(-1)
    expect(graph.nodes).toMatchObject([{ isOnTrace: true }, { isOnTrace: true }, { isOnTrace: true }])
  })

  it('names a skipped property in its pass and in the command that repeats it', async () => {
    const { status, stdout } = await run('check', 'raft', ...buggy, '--strategy', 'bfs', '--skip-property', 'electionSafety')
    expect(status).toBe(0)
    expect(unwrap(stdout)).toMatch(/skipped, and may be violated: electionSafety.*reproduce: .*--skip-property electionSafety/s)
  })

  it.each([
    [[...correct, '--skip-property', 'electionSafty'], 'did you mean "electionSafety"'],
    [[...correct, '--skip-property', 'noFailure', '--property', 'noFailure'], 'leaves no property to check'],
    [['--skip-property', 'electionSafety'], 'requires a node driver'],
  ])('rejects a property that it cannot skip (%#)', async (options, message) => {
    expect(await run('check', 'raft', ...options)).toMatchObject({ status: 2, stderr: expect.stringContaining(message) })
  })

  it('exits with 3 at a limit, and prints only JSON with --json', async () => {
    const { status, stdout } = await run('check', 'raft', ...correct, '--max-states', '10', '--json')
    expect([status, JSON.parse(stdout)]).toMatchObject([3, { verdict: 'inconclusive', driver: { name: 'election' } }])
  })

  it('exits with 1 and saves the counterexample if a property is violated', async () => {
    const outputs = ['--out', 'panic.json', '--html', 'panic.html']
    const { status, stdout } = await run('check', 'raft', '--driver', electionDriver('panics'), ...small, ...outputs)
    expect(status).toBe(1)
    expect(readTrace(read('panic.json'), 'panic.json')).toMatchObject({ property: 'noFailure', driver: { name: 'election' } })
    expect(stdout + reportData('panic.html')).not.toMatch(plumbing)
  })

  it("prints a driver's fault on several lines, and exits with 2", async () => {
    const { status, stderr } = await run('check', 'raft', '--driver', electionDriver('logs-before'), ...small)
    expect(status).toBe(2)
    expect(stderr).toMatch(
      /^error: driver .* not JSON.*\nlast exchange:\n(?: {2}.*\n)* {2}← INFO got a message\nstderr:\n {2}election driver/,
    )
  })
})

describe('replay --driver', () => {
  it('exits with 1, and draws the real counterexample without internal state', () => {
    expect(reproduced).toMatchObject({ status: 1, stderr: '' })
    expect(reproduced.stdout).toMatch(/^election · real nodes · 7 steps/)
    expect(reproduced.stdout).toContain('counterpoint explore real.json --driver')
    expect(reproduced.stdout + reportData('real.html')).not.toMatch(plumbing)
  })

  it('exits with 0 and writes nothing if the violation is prevented', async () => {
    const { status, stdout } = await run('replay', 'model.json', ...correct, '--runs', '20', '--out', 'none.json')
    expect([status, existsSync(join(cwd, 'none.json'))]).toEqual([0, false])
    expect(stdout).toMatch(/prevented: no violation in 20 runs near the trace[\s\S]*nothing was written to none\.json/)
  })

  it('searches with the given seed, and repeats it in the command that saves the counterexample', async () => {
    const { stdout } = await run('replay', 'model.json', ...buggy, '--seed', '7', '--runs', '50')
    expect(stdout).toContain('--seed 7 --runs 50 --out real.json')
    expect(JSON.parse((await run('replay', 'model.json', ...buggy, '--seed', '7', '--json')).stdout).trace.seed).toBe(7)
  })

  it('exits with 3 if the property of the trace is skipped', async () => {
    expect(await run('replay', 'real.json', ...buggy, '--skip-property', 'electionSafety')).toMatchObject({ status: 3 })
  })

  it('reports the first difference from a trace of real nodes as JSON', async () => {
    const { status, stdout } = await run('replay', 'real.json', ...correct, '--json')
    expect(status).toBe(0)
    expect(JSON.parse(stdout).divergence.message).toMatch(/^after step \d, restart\(1\), node\[1\]\.vote is 0, but null in the trace$/)
  })

  it('prints a difference that does not prevent the violation', async () => {
    writeFileSync(join(cwd, 'edited.json'), read('real.json').replaceAll('"role":"candidate"', '"role":"precandidate"'))
    const { status, stdout } = await run('replay', 'edited.json', ...buggy)
    expect(status).toBe(1)
    expect(unwrap(stdout)).toMatch(/first difference: after step 1, election\(0\), node\[0\]\.role is candidate, but precandidate/)
  })
})

describe('show with a trace of real nodes', () => {
  it('suggests commands that take the driver from the environment', async () => {
    const { stdout } = await run('show', 'real.json')
    expect(stdout).toContain('counterpoint replay real.json --driver "$DRIVER"')
    expect(stdout).not.toContain('raft-driver')
  })

  it.each(['--mermaid', '--itf'])('omits internal state from %s', async (format) => {
    const { stdout } = await run('show', 'real.json', format, '-')
    expect(stdout).toContain('requestVote')
    expect(stdout).not.toMatch(plumbing)
  })

  it.each([0, 1, 2])("prints inputs that bring the driver to node %i's final state", async (node) => {
    writeFileSync(join(cwd, 'inputs.jsonl'), (await run('show', 'real.json', '--inputs', `${node}`)).stdout)
    const replies = shell(`${electionDriver('forgets-vote')} < inputs.jsonl`, cwd).stdout.trimEnd()
    const last = real.steps.flatMap(({ did }) => did?.writes[`node[${node}]`] ?? []).at(-1)
    expect(JSON.parse(replies.split('\n').at(-1) as string).state).toEqual(omitFields(last ?? null, ['~node']))
  })
})

describe('explore --driver', () => {
  it('opens the real counterexample that a trace of a model leads to, and saves a confirmed trace', async () => {
    const { status, stdout } = await runExplorer(['model.json', ...buggy, '--set', 'elections=2'], cwd, async (explorer, path) => {
      const drawn = (await callApi(explorer, 'path', { path })) as PathResponse
      const choices = (await callApi(explorer, 'choices', { path })) as ChoicesResponse
      const misspelt = await callApi(explorer, 'find', { path, predicate: 's.server[0].term === 1' })
      expect(choices.findings).toContainEqual(expect.objectContaining({ property: 'electionSafety' }))
      expect(choices.refused).toContainEqual(expect.objectContaining({ text: 'election(1)', reason: 'the budget elections=2 is used up' }))
      expect(JSON.stringify([drawn, choices, misspelt])).not.toMatch(plumbing)
      const { file } = (await callApi(explorer, 'trace', { path })) as TraceResponse
      expect(readTrace(read(file as string), 'saved').driver).toMatchObject({ name: 'election', inputs: { length: 3 } })
    })
    expect(status).toBe(0)
    expect(stdout).toMatch(/^reproduced in 7 steps.*\nexploring real nodes of election; press Ctrl-C to stop\n/)
  })

  it('opens a trace of real nodes as far as a repaired driver follows it, with larger budgets', async () => {
    const { stdout } = await runExplorer(['real.json', ...correct, '--set', 'elections=3'], cwd, async (explorer, path) => {
      const { findings, possible } = (await callApi(explorer, 'choices', { path })) as ChoicesResponse
      expect(findings).toEqual([])
      expect(possible.map(({ step }) => step.text)).toContain('election(1)')
    })
    expect(stdout).toMatch(/^first difference: after step \d, restart\(1\), node\[1\]\.vote is 0, but null in the trace\n/)
  })

  it('shows a fault in the page and once in the terminal, and exits with 2', async () => {
    const { status, stderr } = await runExplorer(['raft', '--driver', electionDriver('exits', 'spawns-child')], cwd, async (explorer) => {
      for (const path of [
        [0, 0],
        [0, 1],
      ]) {
        const { error } = (await callApi(explorer, 'choices', { path })) as ExplorerErrorResponse
        expect(error).toMatch(/^driver .* exited with status 0.*\nlast exchange:\n/)
      }
    })
    expect([status, stderr.match(/^error: driver .* exited with status 0/gm)?.length]).toEqual([2, 1])
    if (hasProcessList) await expect.poll(() => processesOf(cwd)).toEqual([])
  })

  it('refuses to save a trace that a fresh process does not repeat', async () => {
    const { status } = await runExplorer(['real.json', '--driver', electionDriver('reports-pid')], cwd, async (explorer, path) => {
      expect(await callApi(explorer, 'trace', { path })).toEqual({ error: expect.stringContaining('in a fresh process') })
    })
    expect(status).toBe(2)
  })
})

it.each([
  [['check', 'raft', ...correct, '--bug', 'vote-not-persisted'], /--bug cannot be combined with --driver/],
  [['check', 'raft', '--driver-timeout', '1s'], /--driver-timeout requires --driver/],
  [['replay', 'model.json', ...correct, '--on', 'redis'], /--on cannot be combined with/],
  [['replay', 'model.json', '--max-states', '5'], /--max-states requires a node driver/],
  [['replay', 'real.json'], /found on real nodes of election; give the driver's command with --driver/],
  [['replay', 'real.json', ...correct, '--set', 'restarts=2'], /repeated step by step/],
  [['explore', 'real.json'], /found on real nodes of election; give the driver's command with --driver/],
  [['explore', 'raft', ...correct, '--bug', 'vote-not-persisted'], /--bug cannot be combined with --driver/],
  [['explore', 'paxos', ...correct], /node drivers support the models/],
  [['show', 'real.json', '--model', 'raft'], /has no model; remove --model/],
  [['show', 'real.json', '--inputs', '3'], /no such node; choose one from 0 to 2/],
  [['show', 'real.json', '--inputs', '0', '--html', 'a.html'], /--html cannot be combined with --inputs/],
  [['show', 'model.json', '--inputs', '0'], /--inputs requires a trace of real nodes/],
])('rejects the options of case %# with a one-line error', async (argv, expected) => {
  const { status, stdout, stderr } = await run(...argv)
  expect({ status, stdout, lines: stderr.trimEnd().split('\n').length }).toEqual({ status: 2, stdout: '', lines: 1 })
  expect(stderr).toMatch(expected)
})
