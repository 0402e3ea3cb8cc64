import childProcess from 'node:child_process'
import crypto from 'node:crypto'
import dgram from 'node:dgram'
import fs from 'node:fs'
import { createRequire } from 'node:module'
import net from 'node:net'
import timers from 'node:timers/promises'
import tls from 'node:tls'
import { Worker } from 'node:worker_threads'
import { expect, it, onTestFinished, vi } from 'vitest'
import { checkBriefly, findFailure, observeRuns } from '../testing/check.ts'
import { createProject } from '../testing/project.ts'

const throwError = () => {
  throw new Error('boom')
}

it.each([
  ['Math.random', () => Math.random()],
  ['randomUUID', () => crypto.randomUUID() + globalThis.crypto.randomUUID()],
  ['randomBytes', () => crypto.randomBytes(8).toString('hex')],
  ['randomInt', () => crypto.randomInt(2 ** 30)],
  ['getRandomValues', () => crypto.getRandomValues(new Uint32Array(2)).join()],
])('seeds %s for each node', async (_, draw) => {
  const drawn: unknown[] = []
  await observeRuns({ start: () => drawn.push(draw()), faults: [] })
  expect(new Set(drawn.slice(0, 3)).size).toBe(3)
  expect(drawn.slice(3, 6)).toEqual(drawn.slice(0, 3))
})

it('shows a property the monotonic clock of a node that has restarted', async () => {
  const start = () => {
    let beatMs = performance.now()
    setInterval(() => (beatMs = performance.now()), 50)
    return { measureSilence: () => performance.now() - beatMs }
  }
  const { faults } = await checkBriefly({
    start,
    faults: ['crash'],
    always: { fresh: (nodes) => nodes.every((node) => node.measureSilence() <= 50) },
  })
  expect(faults.crash).toBeGreaterThan(0)
})

it('checks invariants only after all ticks and microtasks of an event', async () => {
  const work = async (node: { isBusy: boolean }) => {
    node.isBusy = true
    for (let i = 0; i < 5; i++) await new Promise((resolve) => process.nextTick(() => queueMicrotask(() => resolve(null))))
    node.isBusy = false
  }
  const { calls } = await checkBriefly({
    start: () => ({ isBusy: false }),
    nodes: 1,
    runs: 2,
    calls: { work },
    always: { idle: (nodes) => !nodes.some((node) => node.isBusy) },
  })
  expect(calls['work']?.ok).toBeGreaterThan(0)
})

it.each([
  ['an exception', throwError],
  ['an unhandled rejection', async () => throwError()],
  [
    'a rejection that is handled too late',
    () => setTimeout((late: Promise<void>) => late.catch(() => {}), 5, Promise.reject(new Error('boom'))),
  ],
  ['an exception in a tick', () => process.nextTick(throwError)],
  ['an exception in a microtask', () => queueMicrotask(throwError)],
  ['an exit', () => process.exit(1)],
])('reports %s as a failure of its node', async (_, fail) => {
  const { message } = await findFailure({ start: ({ id }) => id === 1 && setTimeout(fail, 70) })
  expect(message).toMatch(/^noFailure is violated: node 1 throws Error.*0 calls and 0 faults.*at 70 ms/s)
})

it('catches the exception of a tick before Node does, even if nextTick was saved earlier', async () => {
  const { nextTick } = process
  const onUncaught = vi.fn()
  process.on('uncaughtExceptionMonitor', onUncaught)
  onTestFinished(() => void process.off('uncaughtExceptionMonitor', onUncaught))
  expect(await findFailure({ start: () => setTimeout(nextTick, 1, throwError) })).toMatchObject({ property: 'noFailure' })
  expect(onUncaught).not.toHaveBeenCalled()
})

const savedSetTimeout = setTimeout

it.each([
  ['a file system call', () => fs.promises.stat('.')],
  ['a child process', () => childProcess.execSync('true')],
  ['a socket that it did not open', () => new net.Socket().write('query')],
  ['a child process', () => childProcess.spawn('true')],
  ['a worker thread', () => new Worker('', { eval: true })],
  ['an asynchronous crypto', () => crypto.pbkdf2('a', 'b', 1, 8, 'sha256', () => {})],
  ['a real timer', () => savedSetTimeout(throwError, 1)],
])('rejects %s, even if the node catches the error', async (what, use) => {
  await expect(checkBriefly({ start: () => ({}), calls: { use } })).rejects.toThrow(new RegExp(`node \\d started.*${what}`))
})

const saved = { BroadcastChannel, MessageChannel, Worker, setInterval, watchFile: fs.watchFile }
const doNothing = () => {}
const countHandles = () => process.getActiveResourcesInfo().filter((type) => /MessagePort|FSEventWrap|StatWatcher/.test(type)).length

it.each<[string, () => unknown]>([
  ['BroadcastChannel', () => new saved.BroadcastChannel('tabs')],
  ['MessageChannel', () => new saved.MessageChannel().port1.on('message', doNothing)],
  ['Worker', () => new saved.Worker('setInterval(() => {}, 1000)', { eval: true })],
  ['FSWatcher', () => fs.watch('LICENSE', doNothing)],
  ['StatWatcher', () => fs.watchFile('LICENSE', doNothing)],
  ['StatWatcher', () => saved.watchFile('CONTRIBUTING.md', doNothing)],
  ['ChildProcess', () => childProcess.exec('true')],
  ['TLSSocket', () => tls.connect({ port: 443 })],
])('names the class %s in a refusal, and leaves no handle open', async (className, start) => {
  onTestFinished(() => fs.unwatchFile('CONTRIBUTING.md'))
  const before = countHandles()
  await expect(observeRuns({ start })).rejects.toThrow(`, with ${className}), which`)
  await expect.poll(countHandles, { timeout: 30_000 }).toBeLessThanOrEqual(before)
})

it('releases what a node opens after its check was rejected', async () => {
  const before = countHandles()
  const timer = await new Promise<NodeJS.Timeout>((resolve) => {
    const resume = () => {
      fs.watch('LICENSE', doNothing)
      new saved.BroadcastChannel('tabs')
      resolve(saved.setInterval(doNothing, 1000))
    }
    observeRuns({ nodes: 1, start: () => crypto.pbkdf2('a', 'b', 1, 8, 'sha256', resume) }).catch(doNothing)
  })
  onTestFinished(() => clearInterval(timer))
  await expect.poll(() => !timer.hasRef() && countHandles() <= before, { timeout: 30_000 }).toBe(true)
})

it('names the package that starts real I/O through Node', async () => {
  const path = createProject({ 'node_modules/watcher/index.js': `module.exports = () => require('fs').watch(__dirname)` })
  const start = createRequire(path('main.js'))('watcher')
  await expect(observeRuns({ start })).rejects.toThrow('(a file watcher of the package watcher, with FSWatcher)')
})

it('mentions synchronous file access', async () => {
  const { summary } = await observeRuns({ nodes: 1, start: () => fs.readFileSync('LICENSE') })
  expect(summary).toContain('real I/O (fs.readFileSync)')
})

it('simulates the functions that were saved in load', async () => {
  let now = Date.now
  const years = new Set<number>()
  await observeRuns({ load: () => (now = Date.now), start: () => years.add(new Date(now()).getUTCFullYear()) })
  expect([...years]).toEqual([2024])
})

it('restores everything after a pass and after a failure', async () => {
  const targets = [
    Date,
    Date.prototype,
    Map.prototype,
    performance,
    Math,
    console,
    crypto,
    crypto.webcrypto,
    fs,
    timers,
    net.Socket.prototype,
    net.Server.prototype,
    dgram.Socket.prototype,
  ]
  const listFunctions = () => [
    ...[setTimeout, setImmediate, Date, fetch, process.emit, process.on, process.exit, process.hrtime.bigint, process.stdout.write],
    ...targets.flatMap((target) =>
      Object.values(Object.getOwnPropertyDescriptors(target)).map(({ value }) => typeof value === 'function' && value),
    ),
  ]
  const before = listFunctions()
  await Promise.all([observeRuns({ start: () => ({}) }), findFailure({ start: throwError })])
  expect(listFunctions()).toEqual(before)
})

it('gives the nodes their virtual date if load mocks Date', async () => {
  onTestFinished(() => void vi.useRealTimers())
  const years = new Set<number>()
  await checkBriefly({
    load: () => vi.setSystemTime('2001-06-01'),
    start: () => ({}),
    calls: { read: () => void years.add(new Date().getUTCFullYear()) },
    faults: [],
  })
  expect([...years]).toEqual([2024])
})

it("works under the test runner's fake timers", async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const { calls } = await checkBriefly({
    start: () => ({}),
    calls: { wait: () => new Promise((resolve) => setTimeout(resolve, 50)) },
    faults: [],
  })
  expect(calls['wait']?.ok).toBeGreaterThan(100)
})
