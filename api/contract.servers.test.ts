/** Holds all checks to their shared options and results. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { check, defineModel, isUserError } from '../checker/index.ts'
import type { SharedCheckResult } from '../core/caveats.ts'
import type { SharedCheckOptions } from '../core/check-options.ts'
import { useSteppingClock } from '../core/testing/clock.ts'
import { checkDatabase } from '../databases/check-database.ts'
import type { EventList } from '../properties/history.ts'
import { queue, verify } from '../properties/index.ts'
import { RedisServer, redisProgram, redisRemedy } from '../servers/redis/redis-server.ts'
import { ServerSandbox } from '../servers/server-sandbox.ts'
import { fuzz } from '../traces/fuzz/fuzz.ts'
import { implementation } from '../traces/fuzz/implementation.ts'
import { defineSystem } from '../traces/systems/define-system.ts'
import { connectLock } from '../traces/systems/testing/locks.ts'
import { assertConforms, assertDatabase, assertHolds, assertLinearizable } from './assert.ts'
import { checkCluster } from './cluster.ts'
import { checkRaces, controlled } from './races.ts'

/** `doubtful` passes with a warning, and `long` takes long enough to reach a time limit. */
type Scenario = 'correct' | 'doubtful' | 'broken' | 'long'
type RunCheck<Result> = (scenario: Scenario, options: SharedCheckOptions) => Promise<Result>

interface CheckForms {
  readonly returning: RunCheck<SharedCheckResult>
  readonly throwing: RunCheck<unknown>
  /** Matches the failure of the scenario `broken`. */
  readonly violation: RegExp
}

const counter = defineModel({
  name: 'counter',
  about: 'Counts up to a bound',
  constants: { end: 3, forbidden: 1e7 },
  state: () => ({ count: 0 }),
  actions: (on, c) => ({ add: on.action({ when: (s) => s.count < c.end, then: (s) => void s.count++ }) }),
  properties: (on, c) => ({ allowed: on.always((s) => s.count !== c.forbidden) }),
})
const modelOptions = { correct: {}, doubtful: { walks: 2 }, broken: { constants: { forbidden: 2 } }, long: { constants: { end: 1e6 } } }
const walkOptions = { correct: { runs: 3 }, doubtful: { runs: 3, accept: ['unused'] }, broken: {}, long: {} }

function createTarget(scenario: Scenario) {
  return implementation<{ count: number }, { count: number }>({
    name: 'Counter',
    model: counter,
    start: () => ({ count: 0 }),
    actions: {
      add: (real) => {
        real.count += scenario === 'broken' ? 2 : 1
      },
    },
    see: { real: ({ count }) => count, model: ({ count }) => count },
  })
}

/** Returns unnumbered events: concurrent enqueues, and then a dequeue. */
function createHistory(scenario: Scenario): EventList {
  const clients = [...Array(scenario === 'long' ? 9 : 2).keys()]
  return [
    ...(['invoke', 'ok'] as const).flatMap((type) => clients.map((id) => ({ process: id, type, f: 'enqueue', value: id }))),
    { process: 0, type: 'invoke', f: 'dequeue', value: null, ...(scenario === 'doubtful' && { colour: 'red' }) },
    { process: 0, type: 'ok', f: 'dequeue', value: scenario === 'broken' || scenario === 'long' ? 99 : 0 },
  ]
}

const runRaces: RunCheck<SharedCheckResult> = (scenario, options) => {
  const read = controlled(async (row: { count: number }) => row.count)
  const add = async (row: { count: number }): Promise<void> => {
    const seen = await read(row)
    row.count = (scenario === 'broken' ? seen : row.count) + 1
  }
  const unused = scenario === 'doubtful' && { accept: ['unused'] }
  return checkRaces({ setup: () => ({ count: 0 }), calls: { a: add, b: add }, check: ({ count }) => count === 2, ...unused, ...options })
}

const runCluster: RunCheck<SharedCheckResult> = (scenario, options) =>
  checkCluster({
    runs: 5,
    nodes: 1,
    accept: scenario === 'doubtful' ? ['unused'] : [],
    faults: [],
    start: () => ({ count: 0 }),
    calls: { add: (node) => (node.count += scenario === 'broken' ? -1 : 1) },
    always: { natural: (nodes) => nodes.every(({ count }) => count >= 0) },
    ...options,
  })

function createSystem(scenario: Scenario) {
  return defineSystem(connectLock(scenario === 'broken' ? 'no fencing' : undefined))
}

const systemOptions = { correct: {}, doubtful: { accept: ['unused'] }, broken: {}, long: {} }

const redis = redisProgram()
let sandbox: ServerSandbox | undefined
let urls: Readonly<Record<Scenario, string>>

beforeAll(async () => {
  if (redis === null) return
  sandbox = new ServerSandbox('test')
  const correct = await RedisServer.start(sandbox, redis)
  const broken = await RedisServer.start(sandbox, redis, ['--rename-command', 'INCR', 'UNUSED', '--rename-command', 'DECR', 'INCR'])
  const url = `redis://127.0.0.1:${correct.port}`
  urls = { correct: url, long: url, doubtful: `${url}?colour=red`, broken: `redis://127.0.0.1:${broken.port}` }
})
afterAll(() => sandbox?.close())

const checks: Readonly<Record<string, CheckForms>> = {
  check: {
    returning: async (scenario, options) => check(counter, { ...modelOptions[scenario], ...options }),
    throwing: async (scenario, options) => assertHolds(counter, { ...modelOptions[scenario], ...options }),
    violation: /allowed: violated/,
  },
  checkRaces: { returning: runRaces, throwing: runRaces, violation: /replay: / },
  checkCluster: { returning: runCluster, throwing: runCluster, violation: /natural is violated/ },
  fuzz: {
    returning: (scenario, options) => fuzz(counter, createTarget(scenario), { ...walkOptions[scenario], ...options }),
    throwing: (scenario, options) => assertConforms(counter, createTarget(scenario), { ...walkOptions[scenario], ...options }),
    violation: /diverged/,
  },
  'system.check': {
    returning: (scenario, options) => createSystem(scenario).check({ schedules: 5, ...systemOptions[scenario], ...options }),
    throwing: (scenario, options) => createSystem(scenario).assert({ schedules: 5, ...systemOptions[scenario], ...options }),
    violation: /late-write +reproduced/,
  },
  verify: {
    returning: async (scenario, options) => verify(createHistory(scenario), queue, { algorithm: 'general', ...options }),
    throwing: async (scenario, options) => assertLinearizable(createHistory(scenario), queue, { algorithm: 'general', ...options }),
    violation: /99/,
  },
  checkDatabase: {
    returning: (scenario, options) => checkDatabase(urls[scenario], { transactions: 40, ...options }),
    throwing: (scenario, options) => assertDatabase(urls[scenario], { transactions: 40, ...options }),
    violation: /counters .*: violated/,
  },
}

let printed: string[]

beforeEach(() => {
  printed = []
  for (const method of ['log', 'warn'] as const) vi.spyOn(console, method).mockImplementation((text) => void printed.push(text))
})
afterEach(() => void vi.restoreAllMocks())

for (const [name, { returning, throwing, violation }] of Object.entries(checks)) {
  const isSkipped = name === 'checkDatabase' && redis === null

  describe.skipIf(isSkipped)(isSkipped ? `${name} (skipped: ${redisRemedy})` : name, () => {
    it('passes a correct system with all shared options, and reports progress', async () => {
      const options = { timeMs: 1e9, signal: new AbortController().signal, failOnWarning: true, onProgress: vi.fn() }
      expect(await returning('correct', options)).toMatchObject({ warnings: [], untested: expect.any(Array), summary: expect.any(String) })
      expect(options.onProgress).toHaveBeenCalledWith(expect.any(String))
      await throwing('correct', options)
      expect(printed.join()).not.toContain('warning')
    })

    it('throws a violation, which is not a user error', async () => {
      const failure = throwing('broken', {})
      await expect(failure).rejects.toThrow(violation)
      expect(await failure.catch(isUserError)).toBe(false)
    })

    it('returns and prints a warning, and throws it with failOnWarning', async () => {
      const { warnings, summary } = await returning('doubtful', {})
      const line = `warning: ${warnings[0]}`
      expect(summary).toContain(line)
      await throwing('doubtful', {})
      expect(printed.join()).toContain(line)
      for (const run of [returning, throwing]) await expect(run('doubtful', { failOnWarning: true })).rejects.toThrow(line)
    })

    it('says that the time limit ended it', async () => {
      useSteppingClock(50)
      const timeMs = Number.MIN_VALUE
      const result = await returning('long', { timeMs })
      expect(result.summary).toMatch(/time limit|raise timeMs/)
      const assertion = throwing('long', { timeMs, failOnWarning: true })
      // `fuzz` and the checks without a verdict only sample, so the user's limit is their scope.
      if ('verdict' in result && result.verdict !== 'conforms') await expect(assertion).rejects.toThrow(/time limit|raise timeMs/)
      else expect(await assertion.then(() => printed.join())).toMatch(/time limit|raise timeMs/)
    })

    it('fails if its signal is already aborted', async () => {
      await expect(throwing('long', { signal: AbortSignal.abort() })).rejects.toThrow(/interrupted|aborted/)
    })

    it('stops if its signal aborts while it runs', async () => {
      useSteppingClock(50)
      const controller = new AbortController()
      let reports = 0
      const onProgress = (): void => {
        if (++reports === 2) controller.abort()
      }
      await expect(throwing('long', { signal: controller.signal, onProgress })).rejects.toThrow(/interrupted|aborted/)
    })

    it.each([
      [{ timMs: 1 }, 'unknown option "timMs"; did you mean "timeMs"?'],
      [{ timeMs: 0 }, 'timeMs must be a number greater than 0, not 0'],
      [{ signal: new AbortController() }, 'signal must be an AbortSignal'],
      [{ failOnWarning: 'no' }, 'failOnWarning must be true or false'],
      [{ onProgress: true }, 'onProgress must be a function'],
    ])('rejects %j as a user error', async (options, message) => {
      const failure = returning('correct', options as never)
      await expect(failure).rejects.toThrow(`${name}: ${message}`)
      expect(await failure.catch(isUserError)).toBe(true)
    })
  })
}

it.each([
  ['a specification', () => verify([], 'queue' as never)],
  ['an event', () => verify([null as never], queue)],
  ['a recorder', () => assertLinearizable({ history: [] }, queue)],
  ['a model', () => check(undefined as never)],
  ['a target', () => fuzz(counter, {} as never)],
  ['a controlled function', () => controlled({} as never)],
  ['the calls of a race', () => checkRaces({ setup: () => 1, calls: { a: () => 1, b: () => 1 } })],
])('isUserError recognizes a mistake in %s', async (_, run) => {
  const attempt = async (): Promise<unknown> => run()
  expect(await attempt().catch(isUserError)).toBe(true)
})

it.skipIf(redis === null)('checkRaces does not warn after it has tried every order at the servers and every single delay', async () => {
  const { Redis } = await import('ioredis')
  const clients = [new Redis(urls.correct), new Redis(urls.correct)] as const
  onTestFinished(() => Promise.all(clients.map((client) => client.quit())).then(() => {}))
  const increment = async (id: 0 | 1): Promise<void> => {
    for (let i = 0; i < 6; i++) await clients[id].incr(`count:${id}`)
  }
  const options = {
    setup: () => Promise.all(clients.map((client, id) => client.del(`count:${id}`))),
    calls: { a: () => increment(0), b: () => increment(1) },
    failOnWarning: true,
  }
  expect(await checkRaces(options)).toMatchObject({ exhausted: false, warnings: [], untested: [expect.stringContaining('late replies')] })
  expect(printed).toEqual([])
  expect((await checkRaces({ ...options, schedules: 6 })).untested.join()).toContain('raise schedules')
})
