import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import { readTrace } from '../../api/traces.ts'
import { program } from '../../checker/index.ts'
import { raft, tokenRing } from '../../models/index.ts'
import type { ChoicesResponse, TraceResponse } from '../../reports/explorer/api.ts'
import { ExplorerSession } from '../../reports/explorer/session.ts'
import { callApi } from '../../reports/explorer/testing/api-client.ts'
import { runExplorer } from '../testing/explorer.ts'
import { runCli } from '../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-explore-'))
afterAll(() => rmSync(folder, { recursive: true }))

const toggle = `import { cell, defineModel } from 'counterpoint'
export default defineModel({
  name: 'toggle',
  about: 'It goes to and fro',
  state: () => ({ x: cell(0) }),
  actions: (on) => ({ flip: on.action({ then: (s) => { s.x = 1 - s.x } }) }),
  properties: (on) => ({ two: on.eventually('x is two', (s) => s.x === 2) }),
})
`

describe('counterpoint explore', () => {
  it('prints the URL, and exits with 0 on Ctrl-C', async () => {
    const { status, stdout, stderr } = await runCli(['explore', 'raft', '--set', 'servers=2'], { interruptsAt: [0] })
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
    expect(stdout).toMatch(/^exploring raft; press Ctrl-C to stop\nhttp:\/\/127\.0\.0\.1:\d+\/\?token=[\w-]{32}\n$/)
  })

  it.each(['path=0.2.1', '#path=0.2.1', 'http://127.0.0.1:1/?token=gone#path=0.2.1'])(
    'starts at the state of the link %s',
    async (link) => {
      const { stdout } = await runCli(['explore', 'raft', '--at', link], { interruptsAt: [0] })
      expect(stdout).toMatch(/\?token=[\w-]+#path=0\.2\.1\n$/)
    },
  )

  it.each([
    [['explore', 'raff'], /^error: unknown model "raff"; did you mean "raft"\?/],
    [['explore', 'raft', '--bug', 'none'], /^error: model raft: unknown bug "none"/],
    [['explore', 'raft', '--set', 'servers'], /^error: --set servers: expected name=value/],
    [['explore', 'raft', '--property', 'none'], /^error: model raft: unknown property "none"/],
    [['explore', 'raft', '--at', 'step=3'], /^error: --at step=3: not an explorer link; expected a link that ends in #path=/],
    [['explore', 'raft', '--at', "path=0'$(x)"], /^error: --at .*: not an explorer link/],
    [['explore', 'raft', '--out', 'nowhere'], /^error: --out nowhere: folder not found; create it first/],
    [['explore', 'missing.json'], /^error: missing\.json: file not found/],
    [['explore', 'missing.json', '--bug', 'none'], /^error: --bug cannot be combined with a trace/],
    [['explore', 'raft', '--model', 'paxos'], /^error: --model requires a trace/],
    [['explore', 'raft', '--port', '0'], /Expected a whole number of at least 1/],
    [['explore', 'raft', '--port', '65536'], /^error: --port 65536: out of range; choose a port from 1 to 65535/],
  ])('rejects %j with a one-line error', async (argv, said) => {
    const { status, stdout, stderr } = await runCli(argv, { interruptsAt: [0] })
    expect({ status, stdout }).toEqual({ status: 2, stdout: '' })
    expect(stderr).toMatch(said)
    expect(stderr.trimEnd()).not.toContain('\n')
  })

  it('rejects a port that is in use with a one-line error', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    await new Promise((done) => server.once('listening', done))
    const { port } = server.address() as AddressInfo
    const { status, stderr } = await runCli(['explore', 'raft', '--port', String(port)], { interruptsAt: [0] })
    expect({ status, stderr }).toEqual({
      status: 2,
      stderr: `error: port ${port} of 127.0.0.1 is already in use; choose another one, or remove --port\n`,
    })
    server.close()
  })

  it("saves traces of a user's model so that show and replay find the model from any directory", { tags: 'slow' }, async () => {
    const [models, traces] = [join(folder, 'models'), join(folder, 'work', 'traces')]
    mkdirSync(models)
    mkdirSync(traces, { recursive: true })
    writeFileSync(join(models, 'toggle.ts'), toggle)
    const saved = async (argv: readonly string[]): Promise<readonly string[]> => {
      const files: string[] = []
      const { status, stderr } = await runCli(['explore', '../models/toggle.ts', ...argv], {
        cwd: join(folder, 'work'),
        beforeInterrupt: async (stdout) => {
          const url = /http:\S+/.exec(stdout)?.[0] ?? ''
          for (const question of [{ path: [0, 0] }, { path: [0, 0] }, { path: [0, 0, 0], loop: 0 }])
            files.push(((await callApi({ url }, 'trace', question)) as TraceResponse).file ?? 'none')
        },
      })
      expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
      return files
    }
    expect(await saved([])).toEqual(['toggle-trace.json', 'toggle-trace-2.json', 'toggle-trace-3.json'])
    expect(await saved(['--out', 'traces'])).toEqual([
      'traces/toggle-trace.json',
      'traces/toggle-trace-2.json',
      'traces/toggle-trace-3.json',
    ])
    const { file } = readTrace(readFileSync(join(traces, 'toggle-trace.json'), 'utf8'), 'it')
    expect(file).toBe('../../models/toggle.ts')
    for (const [cwd, name, status] of [
      [join(folder, 'work'), 'toggle-trace.json', 0],
      [join(folder, 'work'), join('traces', 'toggle-trace-2.json'), 0],
      [folder, join('work', 'toggle-trace-3.json'), 1],
      [models, join(traces, 'toggle-trace-3.json'), 1],
    ] as const) {
      expect(await runCli(['replay', name], { cwd })).toMatchObject({ status, stderr: '' })
      expect((await runCli(['show', name], { cwd })).stdout).toContain('toggle · ')
    }
    const lasso = (await runCli(['show', 'toggle-trace-3.json'], { cwd: join(folder, 'work') })).stdout
    expect(lasso).toContain('╰⟲ back to the initial state, forever')
    expect(lasso).toContain('✗ no state of this execution satisfies it: steps 1 to 2 repeat forever\n  two requires')
  })

  it('replays a lasso that violates no property, and rejects one whose loop does not close', async () => {
    const session = new ExplorerSession(program(tokenRing))
    const path = session.walker.extend(
      [0],
      [0, 1, 2].map((i) => ({ action: 'pass', args: [i] })),
    )
    const { text } = (await session.handle('trace', { path, loop: 0 }, new AbortController().signal)) as TraceResponse
    writeFileSync(join(folder, 'ring.json'), text)
    const replayed = await runCli(['replay', 'ring.json'], { cwd: folder })
    expect(replayed).toMatchObject({ status: 0, stderr: '' })
    expect(replayed.stdout).toContain('3 steps of model token-ring replayed, with the steps after step 0 repeated forever')
    expect(replayed.stdout).toContain('the model allows this trace; it was chosen step by step in the explorer')
    const shown = await runCli(['show', 'ring.json'], { cwd: folder })
    expect(shown.stdout).toContain('╰⟲ back to the initial state, forever')
    writeFileSync(join(folder, 'open.json'), text.replace('"loop": 0', '"loop": 1'))
    const refused = await runCli(['replay', 'open.json'], { cwd: folder })
    expect(refused.status).toBe(2)
    expect(refused.stderr).toContain('its last state differs from the state after step 1')
  })

  it('saves paths that show and replay accept', async () => {
    const session = new ExplorerSession(program(raft))
    const { text } = (await session.handle('trace', { path: [0, 0, 1] }, new AbortController().signal)) as TraceResponse
    writeFileSync(join(folder, 'trace.json'), text)
    const shown = await runCli(['show', 'trace.json'], { cwd: folder })
    expect(shown.stdout).toMatch(/^raft · valid path · 2 steps by hand\n/)
    await runCli(['show', 'trace.json', '--html', 'trace.html'], { cwd: folder })
    expect(readFileSync(join(folder, 'trace.html'), 'utf8')).toMatch(/allows these steps; this path \W?was chosen step by step/)
    const replayed = await runCli(['replay', 'trace.json'], { cwd: folder })
    expect(replayed).toMatchObject({ status: 0, stderr: '' })
    expect(replayed.stdout).toContain('the model allows this trace; it was chosen step by step in the explorer')
  })
})

describe('counterpoint explore with a trace', () => {
  const save = (file: string, ...argv: readonly string[]) => runCli(['check', ...argv, '--workers', '1', '--out', file], { cwd: folder })
  const open = async (...argv: readonly string[]) => {
    let end: (ChoicesResponse & { readonly steps: number }) | undefined
    const result = await runExplorer(argv, folder, async (explorer, path) => {
      end = { ...((await callApi(explorer, 'choices', { path })) as ChoicesResponse), steps: path.length - 1 }
    })
    return { ...result, end }
  }

  it("opens a bundled model's counterexample at its violation, also if it is compressed or has no extension", {
    tags: 'slow',
  }, async () => {
    await save('vote', 'raft', '--bug', 'vote-not-persisted')
    writeFileSync(join(folder, 'vote.json.gz'), gzipSync(readFileSync(join(folder, 'vote'))))
    for (const file of ['vote', 'vote.json.gz']) expect((await open(file)).end?.findings).toMatchObject([{ property: 'electionSafety' }])
    expect((await open('vote', '--at', 'path=0.1')).stdout).toMatch(/token=[\w-]+#path=0\.1\n$/)
    expect((await open('vote', '--model', 'paxos')).stderr).toBe('error: vote: the trace belongs to model raft, not paxos\n')
  })

  it('opens a lasso that stutters although an unfair step is enabled', { tags: 'slow' }, async () => {
    writeFileSync(join(folder, 'unfair.ts'), toggle)
    await save('stutter.json', './unfair.ts')
    expect((await open('stutter.json')).end?.lasso).toMatchObject({
      loop: 0,
      reasons: [expect.stringContaining('flip is enabled, but more fairness would not make two hold')],
      violated: [{ property: 'two' }],
    })
  })

  it('opens a lasso with a cycle, and as much of it as a changed model allows', async () => {
    writeFileSync(join(folder, 'fair.ts'), toggle.replace('{ then:', "{ fair: 'weak', then:"))
    writeFileSync(join(folder, 'once.ts'), toggle.replace('{ then:', '{ when: (s) => s.x === 0, then:'))
    await save('cycle.json', './fair.ts')
    expect((await open('cycle.json')).end).toMatchObject({ steps: 2, lasso: { loop: 0, violated: [{ property: 'two' }] } })
    const { stdout, end } = await open('cycle.json', '--model', './once.ts')
    expect(stdout).toContain("opened 1 of the trace's 2 steps: step 2, flip(), is not enabled\n")
    expect(end).toMatchObject({ steps: 1, refused: [{ text: 'flip()' }] })
  })

  it('opens a trace of a TLA+ specification that starts in any of its initial states', async () => {
    const definitions = ['Init == x \\in {0, 10}', "Next == \\E d \\in 1..2 : x < 14 /\\ x' = x + d", 'Small == x < 13']
    writeFileSync(
      join(folder, 'Count.tla'),
      ['---- MODULE Count ----', 'EXTENDS Naturals', 'VARIABLE x', ...definitions, '===='].join('\n'),
    )
    writeFileSync(join(folder, 'small.cfg'), 'INIT Init NEXT Next INVARIANT Small')
    await save('count.json', 'Count.tla', '--config', 'small.cfg')
    for (const options of [[], ['--model', 'Count.tla', '--config', 'small.cfg']])
      expect((await open('count.json', ...options)).end).toMatchObject({ steps: 2, findings: [{ property: 'Small' }] })
  })
})
