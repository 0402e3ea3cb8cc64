import { hasSubscribers } from 'node:diagnostics_channel'
import { expect, it } from 'vitest'
import { observeProject } from './testing/starts.ts'

it("runs pino's transports without a thread", async () => {
  const { results } = await observeProject({
    'main.mjs': `import stream from 'pino'; import { once } from 'node:events'
      await once(stream, 'ready')
      export async function observe() { stream.write('line'); stream.end(); await once(stream, 'close'); return stream.closed }`,
    'node_modules/pino/index.js': `module.exports = new (require('thread-stream'))({})`,
  })
  expect(results).toEqual([true])
})

it('names the package that starts a worker thread', async () => {
  const files = { 'main.mjs': `import 'pool'`, 'node_modules/pool/index.js': `new (require('worker_threads').Worker)('', { eval: true })` }
  await expect(observeProject(files)).rejects.toThrow('a worker thread of the package pool')
})

it('shows an idle process', async () => {
  const main = `import { monitorEventLoopDelay } from 'node:perf_hooks'
    export const observe = () => [performance.eventLoopUtilization(), monitorEventLoopDelay().mean, process.cpuUsage().user, process.memoryUsage.rss()]`
  expect((await observeProject({ 'main.mjs': main })).results).toEqual([[{ idle: 100, active: 0, utilization: 0 }, 1e7, 0, 48 * 2 ** 20]])
})

it('hides the files that measure the real process', async () => {
  const main = `import fs from 'node:fs'; export const observe = () => ['status', 'fd'].filter((name) => fs.existsSync('/proc/self/' + name))`
  expect((await observeProject({ 'main.mjs': main })).results).toEqual([[]])
})

it('gives each start its own marks, measures and observers', async () => {
  const main = `performance.mark('boot')
    export const observe = () => new Promise((done) => {
      new PerformanceObserver((list) => done([Math.round(list.getEntries()[0].duration / 10), performance.getEntries().length])).observe({ type: 'measure' })
      performance.measure('boot', 'boot')
    })`
  expect((await observeProject({ 'main.mjs': main }, { starts: 2, count: 2 })).results).toEqual(new Array(4).fill([10, 2]))
  expect(performance.getEntriesByName('boot')).toEqual([])
})

it("confines a package's subscribers and hooks to one start of its node", async () => {
  const files = {
    'main.mjs': `export * from 'tracer'`,
    'node_modules/tracer/index.js': `const channel = require('diagnostics_channel').channel('orders'), hooks = require('async_hooks'), seen = []
      channel.subscribe((message) => seen.push(message))
      hooks.createHook({ init: (_, type) => type === 'order' && seen.push(type) }).enable()
      exports.observe = () => (channel.publish('message'), new hooks.AsyncResource('order'), seen)`,
  }
  expect((await observeProject(files, { starts: 2, count: 2 })).results).toEqual(new Array(4).fill(['message', 'order']))
  expect(hasSubscribers('orders')).toBe(false)
})

it('keeps an asynchronous context across timers and file calls, and disables its storage after the run', async () => {
  const main = `import { AsyncLocalStorage } from 'node:async_hooks'; import fs from 'node:fs'
    const storage = new AsyncLocalStorage()
    const readAfter = (wait) => new Promise((done) => wait(() => done(storage.getStore())))
    export const observe = () => storage.run(7, () => Promise.all([storage, readAfter(setTimeout), readAfter((next) => fs.stat('.', next))]))`
  const [[storage, ...stores]] = (await observeProject({ 'main.mjs': main })).results
  expect(stores).toEqual([7, 7])
  expect(storage.enabled).toBeFalsy()
})

it('resolves missing files, folders and built-in modules with import.meta.resolve', async () => {
  const main = `export const observe = () => ['./missing.db', './', 'fs'].map((name) => import.meta.resolve(name).replace(/^file:.*project/, ''))`
  expect((await observeProject({ 'main.mjs': main, 'index.js': '' })).results).toEqual([['/missing.db', '/', 'node:fs']])
})

it('keeps the modification time of a file whose mode or owner changes', async () => {
  const main = `import fs from 'node:fs'; fs.writeFileSync('a', '')
    export function observe() { fs.chmodSync('a', 0o600); fs.chownSync('a', 1, 1); return fs.statSync('a') }`
  expect((await observeProject({ 'main.mjs': main })).results).toMatchObject([{ mode: 0o100600, mtimeMs: Date.UTC(2024, 0) }])
})

it('reads seeded bytes from /dev/urandom', async () => {
  const main = `import fs from 'node:fs'
    export function observe() { const bytes = Buffer.alloc(8); fs.readSync(fs.openSync('/dev/urandom'), bytes); return bytes.toString('hex') }`
  const read = async () => (await observeProject({ 'main.mjs': main }, { count: 2 })).results
  const results = await read()
  expect(results[0]).not.toEqual(results[1])
  expect(await read()).toEqual(results)
})

it('takes no event for the file that a package reads or closes once, so that it stays shared', async () => {
  const files = {
    'main.cjs': `exports.observe = async () => [await require('client').readVersion(), await require('fs').promises.readFile(__filename).then(() => 'own')]`,
    'node_modules/client/package.json': '{ "version": "1.2.3" }',
    'node_modules/client/index.js': `const fs = require('fs')
      fs.close(fs.openSync(process.execPath), () => {})
      let version
      exports.readVersion = async () => (version ??= JSON.parse(await fs.promises.readFile(__dirname + '/package.json')).version)`,
  }
  const { results, events, host } = await observeProject(files, { starts: 2 })
  expect(results).toEqual(new Array(2).fill(['1.2.3', 'own']))
  expect(host.sharesPackages).toBe(true)
  // Each start reads the project's file in three events.
  expect(events.filter((text) => text.startsWith('fs.'))).toEqual(new Array(6).fill('fs.readFile'))
})

it("gives a start none of the connections in a shared package's agent", async () => {
  const files = {
    'main.cjs': `require('http').createServer({ keepAliveTimeout: 0 }, (_, response) => response.end()).listen(80); exports.observe = require('sdk')`,
    'node_modules/sdk/index.js': `const http = require('http'), agent = new http.Agent({ keepAlive: true })
      const get = () => new Promise((done, fail) => {
        const request = http.get('http://app', { agent }, (response) => response.resume().on('end', () => setTimeout(done, 1, request.reusedSocket))).on('error', fail)
      })
      module.exports = async () => [await get(), await get()]`,
  }
  expect((await observeProject(files, { starts: 2 })).results).toEqual(new Array(2).fill([false, true]))
})
