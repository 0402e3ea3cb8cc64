/** Tests the breakpoints of replays, walks and clusters through Node's inspector, and the commands on the options of a cluster. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { debugProcess } from '../testing/debugger.ts'
import { binary, root, runSequentially, start } from '../testing/process.ts'

const files = {
  'model.mjs': `
    import { defineModel, network } from 'counterpoint'
    export default defineModel({
      name: 'bell',
      about: 'A node rings another, and rings again after a timeout',
      state: () => ({ rings: 0, heard: 0, net: network({ nodes: 2 }) }),
      actions: (on) => ({
        ring: on.action({ each: [0], when: (s) => s.rings === 0, then: (s) => s.net.send(0, 1, ++s.rings) }),
        repeat: on.action({ each: [0], when: (s) => s.rings === 1 && s.heard === 1, then: (s) => s.net.send(0, 1, ++s.rings) }),
        hear: on.receive('net', { then: (s) => void s.heard++ }),
      }),
      properties: (on) => ({ once: on.always((s) => s.heard < 2) }),
    })`,
  'bell.mjs': `
    export class Bell {
      heard = 0
      constructor({ send, onMessage }, increment = 1) {
        this.send = send
        onMessage((number) => {
          console.log('heard ring ' + number)
          this.heard += increment
        })
      }
      ring() {
        this.send(1, 1)
        setTimeout(() => this.send(1, 2), 60_000)
      }
    }`,
  'nodes.mjs': `
    import { Bell } from './bell.mjs'
    export default {
      nodes: 2,
      start: (context) => new Bell(context),
      calls: { ring: { run: (bell) => bell.ring(), nodes: [0] } },
      actions: { repeat: 'timeout' },
      see: { real: (nodes) => ({ heard: nodes[1].heard }), model: ({ heard }) => ({ heard }) },
    }`,
  'deaf.mjs': `
    import { Bell } from './bell.mjs'
    import nodes from './nodes.mjs'
    export default { ...nodes, start: (context) => new Bell(context, 0) }`,
  'adapter.mjs': `
    import { implementation } from 'counterpoint/drivers'
    import model from './model.mjs'
    export default implementation({
      name: 'bell',
      model,
      start: () => ({ heard: 0 }),
      actions: { ring: null, repeat: null, hear: (bell) => bell.heard++ },
      see: { real: (bell) => bell.heard, model: (s) => s.heard },
    })`,
  'cluster.mjs': `
    import { checkCluster } from 'counterpoint/cluster'
    import nodes from './nodes.mjs'
    const options = { ...nodes, faults: [], always: { once: (bells) => bells.every(({ heard }) => heard < 2) }, quiet: true }
    const { replay, message } = await checkCluster(options).catch((error) => error)
    const breakAt = Number(process.argv[2] ?? /(\\d+) +.*\\n.*heard ring/.exec(message)[1])
    await checkCluster({ ...options, replay, breakAt }).catch((error) => console.log(breakAt, error.message))`,
  'server.cjs': `
    require('node:http').createServer((request, response) => {
      exports.requests = (exports.requests ?? 0) + 1
      response.end()
    }).listen(80)
    setInterval(() => console.log('tick'), 1)`,
  'programs.mjs': `
    import { checkCluster } from 'counterpoint/cluster'
    const options = {
      programs: { server: { entry: './server.cjs' }, client: {} },
      calls: { get: () => new Promise((resolve) => setTimeout(resolve, 200)).then(() => fetch('http://server')) },
      always: { idle: (nodes) => !nodes.server[0]?.requests },
      faults: [],
      durationMs: 100,
    }
    const { replay, message } = await checkCluster(options).catch((error) => error)
    const last = [...message.matchAll(/^ +(\\d+) +[^m ]/gm)].at(-1)[1]
    await checkCluster({ ...options, replay, html: 'programs.html', breakAt: Number(process.argv[2] ?? last) }).catch((error) => console.log(error.message))`,
  'test.mjs': `
    import { readFileSync } from 'node:fs'
    import { readTrace, replayOnTarget } from 'counterpoint/drivers'
    import model from './model.mjs'
    import nodes from './nodes.mjs'
    console.log((await replayOnTarget(model, readTrace(readFileSync('trace.json', 'utf8')), nodes, { breakAt: 2 })).verdict)`,
}

let folder = ''
const readReport = (name: string) =>
  JSON.parse(/data-kind="report">(.*?)<\/script>/s.exec(readFileSync(join(folder, name), 'utf8'))?.[1] ?? '')
const replay = (file: string, step: number): string[] => ['replay', 'trace.json', '--on', file, '--break-at', String(step)]

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'counterpoint-break-at-'))
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(root, join(folder, 'node_modules/counterpoint'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  await start(['check', 'model.mjs', '--out', 'trace.json'], folder)
})
afterAll(() => rmSync(folder, { recursive: true }))

describe('replay --break-at', () => {
  it.each([
    ['a call', 1, 'ring', 'nodes.mjs', 3],
    ['a delivery', 2, 'hear', 'bell.mjs', 12],
    ['a timeout', 3, 'repeat', 'bell.mjs', 80],
  ])('waits for a debugger, and stops once before %s, near the code of the node', async (_, number, action, file, maxSteps) => {
    const result = await debugProcess([binary, ...replay('nodes.mjs', number)], folder, async ({ evaluate, stepInto }) => {
      expect(await evaluate('step')).toMatchObject({ number, action })
      expect(await evaluate('[before.heard, nodes[1].heard, expected.heard]')).toEqual([number > 2, number > 2, number > 1].map(Number))
      expect(await stepInto(file)).toBeLessThanOrEqual(maxSteps)
    })
    expect(result).toMatchObject({
      status: 1,
      pauses: 1,
      stderr: expect.stringMatching(/Waiting for a debugger.*node inspect.*ws:..127\.0\.0\.1:\d+/s),
    })
    expect(result.stdout).toContain('✗ reproduced')
  })

  it('stops before the call of an implementation, and does not report a long pause as a slow step', async () => {
    const result = await debugProcess([binary, ...replay('adapter.mjs', 4)], folder, async ({ evaluate, stepInto }) => {
      expect(await evaluate('[step.text, system.heard, expected.heard]')).toEqual(['hear(1, {from: 0, message: 2})', 1, 2])
      await new Promise((resolve) => setTimeout(resolve, 5500))
      expect(await stepInto('adapter.mjs')).toBeLessThanOrEqual(3)
    })
    expect(result).toMatchObject({ status: 1, pauses: 1, stderr: expect.not.stringContaining('has not returned') })
  })

  it('warns if the run ends before the step', async () => {
    const result = await debugProcess([binary, ...replay('deaf.mjs', 4)], folder, async () => {})
    expect(result).toMatchObject({ status: 3, pauses: 0, stdout: expect.stringContaining('The run ended before step 4') })
  })

  it('is rejected if nothing would stop', () => {
    const results = runSequentially(
      [replay('nodes.mjs', 5), ['replay', 'trace.json', '--break-at', '1'], [...replay('nodes.mjs', 1), '--runs', '2']],
      folder,
    )
    expect(results).toMatchObject(
      ['the trace has 4 steps; choose a step from 1 to 4', 'requires --on', 'cannot be combined with --break-at'].map((text) => ({
        status: 2,
        stderr: expect.stringContaining(text),
      })),
    )
  })
})

it('fuzz --break-at stops only in the last run of the shrunk walk', async () => {
  const result = await debugProcess([binary, 'fuzz', 'model.mjs', '--on', 'deaf.mjs', '--break-at', '2'], folder, async ({ evaluate }) => {
    expect(await evaluate('step.action')).toBe('hear')
  })
  expect(result).toMatchObject({ status: 1, pauses: 1 })
})

describe('breakAt', () => {
  it("stops checkCluster once, before the step with that number in the failure's diagram", async () => {
    const result = await debugProcess(['--inspect-brk', 'cluster.mjs'], folder, async ({ evaluate, stepInto }) => {
      expect(await evaluate('[step.node, step.message.content, nodes[1].heard, expected.outputs]')).toEqual([
        1,
        1,
        0,
        [['console', 'heard ring 1']],
      ])
      expect(await stepInto('bell.mjs')).toBeLessThanOrEqual(12)
    })
    expect(result).toMatchObject({ pauses: 1, stdout: expect.stringContaining('once is violated') })
  })

  it('counts the steps that a long diagram of programs omits as one', async () => {
    const result = await debugProcess(['--inspect-brk', 'programs.mjs'], folder, async ({ evaluate }) => {
      expect(await evaluate('[step.message.segment.messages, nodes[0].requests ?? 0]')).toMatchObject([[{ text: 'GET /' }], 0])
    })
    expect(result).toMatchObject({ pauses: 1, stdout: expect.stringContaining('steps omitted') })
  })

  it('stops before a step that only the HTML report draws, by its number there', async () => {
    await debugProcess(['--inspect-brk', 'programs.mjs'], folder, async () => {})
    const steps: { number: string; action: string }[] = readReport('programs.html').views[0].steps
    const { number = '', action } = steps.find((step) => /\.\d*10$/.test(step.number)) ?? {}
    const result = await debugProcess(['--inspect-brk', 'programs.mjs', number], folder, async ({ evaluate }) => {
      expect(await evaluate("'at ' + Math.floor(step.atMs) + ' ms, ' + step.text")).toBe(action)
    })
    expect(result).toMatchObject({ pauses: 1 })
  })

  it('is rejected by checkCluster beyond the end of the diagram', async () => {
    const result = await debugProcess(['--inspect-brk', 'cluster.mjs', '99'], folder, async () => {})
    expect(result).toMatchObject({ pauses: 0, stdout: expect.stringContaining('cannot stop before step 99') })
  })

  it('stops replayOnTarget', async () => {
    expect(await debugProcess(['--inspect-brk', 'test.mjs'], folder, async () => {})).toMatchObject({ pauses: 1, stdout: 'reproduced\n' })
  })

  it.each(['cluster.mjs', 'test.mjs'])('is rejected in %s if the process has no inspector', async (file) => {
    const { stdout, stderr } = await debugProcess([file], folder, async () => {})
    expect(stdout + stderr).toContain('breakAt needs a debugger')
  })
})

it('replay --html draws the nodes, and marks their first difference from the model', async () => {
  expect((await start(['replay', 'trace.json', '--on', 'deaf.mjs', '--html', 'report.html'], folder)).status).toBe(3)
  const { header, views } = readReport('report.html')
  const [nodes, ...others] = views
  expect(nodes.steps).toMatchObject([
    { number: '1', messageSources: [{ source: 'bell.mjs:12', isSent: true }] },
    { number: '2', messageSources: [{ source: 'bell.mjs:12', isSent: false }] },
  ])
  expect(header.opening.next[1]).toMatchObject({ command: expect.stringMatching(/trace.json --on deaf.mjs --break-at$/), takesStep: true })
  expect(others).toMatchObject([{ kind: 'replay' }, { kind: 'trace' }])
  expect(JSON.stringify(nodes.steps)).toContain('heard ring 1')
  expect(nodes.comparisons.map(({ of }: { of: number }) => of)).toEqual([0, 1, 2])
  expect(nodes.comparisons[2]).toMatchObject({
    isAllowed: false,
    values: [{ name: 'heard', model: '1', real: '0', differs: true }, { differs: false }],
  })
})
