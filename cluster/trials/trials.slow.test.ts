import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { type ClusterProgramOptions, checkCluster } from '../../api/cluster.ts'
import { clock } from '../../core/clock.ts'
import type { Untyped } from '../disk.ts'
import { createProject } from '../testing/project.ts'

const store = `const fs = require('fs'), file = __dirname + '/log'
  require('http').createServer((request, response) => {
    fs.appendFileSync(file, request.url + '\\n')
    response.end('ok')
  }).listen(80)
  exports.read = () => fs.existsSync(file) ? fs.readFileSync(file, 'utf8').trim().split('\\n') : []`
const prelude = `const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
  const send = async (path) => (await fetch('http://store' + path)).text()\n`
const twoRequests = `exports.order = async (id) => { await send('/reserve/' + id); await send('/charge/' + id); return id }`

function createOptions(source: string, more: Partial<ClusterProgramOptions> = {}, spare: Untyped = {}): ClusterProgramOptions {
  const locate = createProject({ 'app.cjs': prelude + source, 'store.cjs': store })
  const programs = { app: { entry: locate('app.cjs'), spare: spare.app }, store: { entry: locate('store.cjs'), spare: spare.store } }
  return { programs, calls: { order: { nodes: 'app', run: (node, id) => node.order(id) } }, runs: 30, quiet: true, ...more }
}
const check = (...args: Parameters<typeof createOptions>) => checkCluster(createOptions(...args))
const fail = (options: ClusterProgramOptions) =>
  checkCluster(options).then(
    ({ summary }) => expect.unreachable(summary),
    (error) => error,
  )

describe('the trials', () => {
  it('strike each distinct request with each fault, and count as runs', async () => {
    const { summary, runs } = await check(twoRequests)
    expect(runs).toBe(30)
    expect(summary).toContain('Each of 2 requests survived each of 5 faults, and 18 random runs passed.')
    expect(summary).not.toContain('had no effect')
  })

  it('obey faults and spare', async () => {
    expect((await check(twoRequests, { faults: ['crash', 'pause'] })).summary).toContain('each of 3 faults, and 22 random')
    expect((await check(twoRequests, {}, { store: ['crash', 'drop'] })).summary).toContain('each of 3 faults, and 22 random')
    const { summary, faults } = await check(twoRequests, { faults: ['delay'] })
    expect([summary.includes('survived'), Object.keys(faults)]).toEqual([false, ['delay']])
  })

  it('say how many remain', async () => {
    expect((await check(twoRequests, { runs: 6 })).summary).toMatch(/3 of 10 trials .* 7 remain/)
  })

  it('find a retry that only the loss of one reply among many exposes, and replay it', async () => {
    const source = `exports.order = async (id) => {
      for (const step of ['a', 'b', 'c', 'd']) await send('/' + step + '/' + id)
      await send('/charge/' + id).catch(() => send('/charge/' + id))
    }`
    const isUnique = (lines: string[]) => new Set(lines).size === lines.length
    const always = { once: ({ store }: Untyped) => store.every((node: Untyped) => isUnique(node.read())) }
    const options = createOptions(source, { always, faults: ['drop'], runs: 12 })
    const { message, replay } = await fail(options)
    expect(message).toMatch(/^once is violated.*1 fault/s)
    expect(await fail({ ...options, replay })).toMatchObject({ property: 'once', runs: 1, replay })
  })

  it('find a loop that gives up during a long outage', async () => {
    const source = `const queue = []
      exports.order = (id) => void queue.push(id)
      exports.queue = queue
      ;(async () => {
        for (let failures = 0; failures < 50; await sleep(1000))
          failures = await send('/poll').then(() => (queue.length = 0), () => failures + 1)
      })()`
    const eventually = { drained: ({ app }: Untyped) => app[0].queue.length === 0 }
    expect((await fail(createOptions(source, { eventually, runs: 8 }))).message).toMatch(/^drained is violated.*store crashes/s)
  })

  describe('under the default time limit', () => {
    const checkSlowly = (executionMs: number) => {
      let nowMs = 0
      vi.spyOn(clock, 'now').mockImplementation(() => nowMs)
      onTestFinished(() => void vi.restoreAllMocks())
      const { runs: _, ...options } = createOptions(twoRequests, { beforeRun: () => (nowMs += executionMs) })
      return checkCluster(options)
    }

    it('make a pass of fewer than 100 runs once they are finished, even after 30 s', async () => {
      const { summary, runs } = await checkSlowly(2000)
      expect(summary).toContain('Each of 2 requests survived')
      expect(runs).toBeLessThan(20)
    })

    it('take the turns of random runs once they need all the remaining time', async () => {
      await expect(checkSlowly(2800)).rejects.toThrow(/9 of 10 trials .* and 1 random run passed/)
    })

    it('leave a gap if they are not', () => expect(checkSlowly(4000)).rejects.toThrow(/the gap too-few-runs.*remain/s))
  })
})

describe('the final calls', () => {
  const lock = (release: string) => `let turn = Promise.resolve()
    exports.order = async (id) => {
      const previous = turn
      let release
      turn = new Promise((resolve) => (release = resolve))
      await previous
      ${release}
    }`
  const leaking = lock(`await send('/charge/' + id); release()`)

  it('find a service that never answers again, and pass its fix', async () => {
    const options = createOptions(leaking)
    const { message, replay, findings } = await fail(options)
    expect(message).toMatch(/^callsSettle is violated: order\(\d+\) on app never returns or throws/)
    expect(findings).toEqual([{ name: 'callsSettle:order', property: 'callsSettle', replay }])
    expect(await fail({ ...options, replay })).toMatchObject({ property: 'callsSettle', runs: 1 })
    expect((await check(lock(`await send('/charge/' + id).finally(release)`))).summary).toContain('callsSettle, noFailure.')
  })

  it('need not settle if that is accepted', async () => {
    expect(await check(leaking, { accept: ['callsSettle:order'] })).toMatchObject({ accepted: ['callsSettle:order'], warnings: [] })
  })

  it('need not settle if they wait for another call by design', async () => {
    const source = `const items = [], waiters = []
      exports.order = async (id) => { await send('/put'); waiters.length > 0 ? waiters.shift()(id) : items.push(id) }
      exports.take = () => items.shift() ?? new Promise((resolve) => waiters.push(resolve))`
    const calls = {
      order: { nodes: 'app', run: (node: Untyped, id: number) => node.order(id) },
      take: { nodes: 'app', run: (node: Untyped) => node.take() },
    }
    expect((await check(source, { calls })).summary).toContain('take can wait forever even without faults')
  })

  it('do not hide work that only a later call wakes up', async () => {
    const source = `const queue = (exports.queue = [])
      exports.order = (id) => {
        queue.push(id)
        send('/flush').then(() => (queue.length = 0), () => {})
      }`
    const eventually = { flushed: ({ app }: Untyped) => app[0].queue.length === 0 }
    expect((await fail(createOptions(source, { eventually }))).property).toBe('flushed')
  })
})

describe('an uncaught error of a program', () => {
  const source = `exports.order = (id) => {
    send('/a/' + id).catch(() => { throw new RangeError('lost order ' + id) })
    send('/b/' + id).catch(() => { throw new TypeError('no reply') })
  }`
  const names = ['app throws RangeError: lost order ?', 'app throws TypeError: no reply']

  it('is one finding for each kind of error, each with its own replay string', async () => {
    const options = createOptions(source)
    const { findings, message } = await fail(options)
    expect(findings.map(({ name }: Untyped) => name).sort()).toEqual(names)
    for (const { name, replay } of findings) {
      expect(message).toContain(`replay: '${replay}'\nIf it is intended, add accept: ["${name}"]`)
      expect((await fail({ ...options, replay })).findings).toEqual([{ name, property: 'noFailure', replay }])
    }
  })

  it('can be accepted by its name, or together with all others', async () => {
    expect((await fail(createOptions(source, { accept: names.slice(0, 1) }))).findings).toMatchObject([{ name: names[1] }])
    for (const accept of [names, ['noFailure']]) {
      const { accepted, warnings, summary } = await check(source, { accept })
      expect([accepted.toSorted(), warnings, summary.includes('noFailure')]).toEqual([names, [], false])
    }
  })

  it('restarts the program, and hides no violation that follows', async () => {
    const crashing = `const fs = require('fs'), file = __dirname + '/started'
      exports.hasRestarted = fs.existsSync(file)
      process.on('exit', () => fs.writeFileSync(file, ''))
      exports.order = () => void Promise.reject(new Error('unhandled'))`
    const always = { neverRestarts: ({ app }: Untyped) => !app[0]?.hasRestarted }
    const { findings, message } = await fail(createOptions(crashing, { always, faults: [] }))
    expect(findings.map(({ property }: Untyped) => property)).toEqual(['neverRestarts', 'noFailure'])
    expect(message).toMatch(/1 other failure.*noFailure is violated: app throws Error: unhandled/s)
  })

  it('is reported in place of the crash loop that it causes, unless it is accepted', async () => {
    const options = createOptions("throw new Error('no configuration')")
    expect((await fail(options)).findings).toMatchObject([{ name: 'app throws Error: no configuration' }])
    expect((await fail({ ...options, accept: ['noFailure'] })).message).toContain('again and again')
  })

  it('is named in the progress before it is shrunk', async () => {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    vi.stubEnv('COUNTERPOINT_PROGRESS', '1')
    onTestFinished(() => void vi.restoreAllMocks().unstubAllEnvs())
    await fail(createOptions(source, { quiet: false }))
    expect(write.mock.calls.join('')).toMatch(/checkCluster: app throws TypeError: no reply in run \d+; the search goes on/)
  })
})

describe('a condition with its own time bound', () => {
  const checkBound = (withinMs: number) =>
    checkCluster({
      nodes: 1,
      faults: [],
      runs: 3,
      quiet: true,
      start: () => ({ dueMs: Date.now() + 600_000 }),
      calls: { idle: () => {} },
      eventually: { due: { holds: ([node]) => Date.now() > (node?.dueMs ?? 0), withinMs }, quick: () => true },
    })

  it('may take longer than the others', async () => expect((await checkBound(700_000)).gaps).toEqual([]))
  it('is violated at that bound', () => expect(checkBound(5000)).rejects.toThrow('due is violated: it does not hold 5,000 ms after'))
  it('is rejected without a valid bound', async () => {
    await expect(checkBound(-1)).rejects.toThrow('eventually.due.withinMs')
    await expect(checkBound(undefined as never)).rejects.toThrow('eventually.due lacks withinMs')
  })
})
