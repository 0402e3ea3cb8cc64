import { AsyncResource } from 'node:async_hooks'
import { pbkdf2, pbkdf2Sync, randomBytes, webcrypto } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setImmediate as yieldTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import { createGzip, gunzip, gzip } from 'node:zlib'
import { parseAstAsync } from 'rolldown/parseAst'
import { describe, expect, it, onTestFinished } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { runOutside } from './context.ts'

const require = createRequire(import.meta.url)
const derive = promisify(pbkdf2)
const hash = () => derive('password', 'salt', 1, 8, 'sha256')
const query = controlled(async () => {})

/** Two sign-ups that wait between the check and the write. An initial query keeps them from interleaving at plain awaits. */
function searchSignUps(wait: () => unknown, { hasQuery = true, checksAgain = false, replay = '' } = {}) {
  const signUp = async (accounts: string[]) => {
    if (hasQuery) await query()
    if (accounts.length > 0) return
    await wait()
    if (!checksAgain || accounts.length === 0) accounts.push('ann')
  }
  const calls = { a: signUp, b: signUp }
  return checkRaces({ setup: (): string[] => [], calls, check: (accounts) => accounts.length === 1, ...(replay && { replay }) })
}

/** Expects the wait to be exactly one step of each call, besides its start. */
async function expectOneStep(wait: () => unknown) {
  const { replay } = await searchSignUps(wait, { hasQuery: false }).catch((error) => error)
  expect(replay).toMatch(/^[ab]{4}$/)
  await expect(searchSignUps(wait, { hasQuery: false, replay })).rejects.toMatchObject({
    replay,
    message: expect.stringContaining('waits for'),
  })
  expect(await searchSignUps(wait, { hasQuery: false, checksAgain: true })).toMatchObject({ exhausted: true, notes: [] })
}

/** Returns the promisified function that a package of this name exports. */
function installPackage(name: string, source: string): () => Promise<unknown> {
  const root = mkdtempSync(join(tmpdir(), 'computations-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const folder = join(root, 'node_modules', name)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'index.js'), `const { randomBytes } = require('node:crypto'); module.exports = ${source}`)
  return promisify(require(folder))
}

it.each<[string, () => unknown]>([
  ['a promisified crypto function', hash],
  ['a crypto function with a callback', () => new Promise((resolve) => randomBytes(8, resolve))],
  ['WebCrypto', () => webcrypto.subtle.digest('SHA-256', Buffer.alloc(8))],
  ['an immediate that resolves a promise', () => new Promise((resolve) => setImmediate(resolve))],
  ['the promise of an immediate', () => yieldTurn()],
  ['compression', () => promisify(gzip)('text')],
  ['failed decompression', () => promisify(gunzip)('text').catch(() => {})],
  ['a compression stream', () => buffer(createGzip().end('text'))],
  ['a native addon that returns a promise', () => parseAstAsync('0')],
])('schedules the result of %s', (_, wait) => expectOneStep(wait))

it.each([
  ['hasher', '(done) => randomBytes(8, () => randomBytes(8, () => randomBytes(8, done)))'],
  ['bcryptjs', '(done) => setImmediate(() => setImmediate(done))'],
])('makes one step of a chain of callbacks within the package %s', (name, source) => expectOneStep(installPackage(name, source)))

it.each<[string, () => unknown]>([
  ['a synchronous hash', () => pbkdf2Sync('password', 'salt', 1, 8, 'sha256')],
  ['a WebCrypto call that needs no thread', () => webcrypto.subtle.importKey('raw', Buffer.alloc(16), 'AES-GCM', false, ['encrypt'])],
])('invents no race at %s', async (_, wait) => {
  expect(await searchSignUps(wait)).toMatchObject({ exhausted: true })
})

it('repeats its runs if a database client authenticates in only some of them', async () => {
  const authenticate = installPackage('postgres', '(done) => randomBytes(8, done)')
  let count = 0
  const wait = () => (count++ % 3 === 0 ? authenticate().then(hash) : hash())
  await expectOneStep(wait)
})

it('names the results of a long loop as uncontrolled', async () => {
  const loop = async () => {
    for (let i = 0; i <= 100; i++) await hash()
  }
  const { uncontrolled } = await checkRaces({
    setup: () => {},
    calls: { loop, other: () => {} },
    check: () => true,
    schedules: 1,
    accept: ['not-reordered'],
  })
  expect(uncontrolled).toEqual([expect.stringContaining('first 100')])
})

describe('an addon with callbacks', () => {
  const uncontrolled = /the gap not-reordered.*an asynchronous resource of type Worker/s

  /** Imitates an addon whose function calls back a number of times, from a resource that is not an `AsyncResource`. */
  function loadAddon(callbacks: number) {
    const work = (done: (value: unknown) => void) => {
      const resource = Reflect.construct(AsyncResource, ['Worker'], Object)
      const complete = () => AsyncResource.prototype.runInAsyncScope.call(resource, done as () => void)
      for (let i = 0; i < callbacks; i++) runOutside(() => setImmediate(complete))
    }
    const exports = { work }
    Reflect.set(require.cache, 'imitation.node', { exports })
    onTestFinished(() => void Reflect.deleteProperty(require.cache, 'imitation.node'))
    return exports
  }

  it('is scheduled, and restored after the search', async () => {
    const addon = loadAddon(1)
    const { work } = addon
    await expectOneStep(() => new Promise((resolve) => addon.work(resolve)))
    expect(addon.work).toBe(work)
  })

  it('is uncontrolled if its function was saved before the search', async () => {
    const { work } = loadAddon(1)
    await expect(searchSignUps(() => work(() => {}))).rejects.toThrow(uncontrolled)
  })

  it('is uncontrolled if it calls back repeatedly', async () => {
    const addon = loadAddon(2)
    await expect(searchSignUps(() => addon.work(() => {}))).rejects.toThrow(uncontrolled)
  })

  it('is uncontrolled if it never calls back', async () => {
    const addon = loadAddon(0)
    await expect(searchSignUps(() => addon.work(() => {}))).rejects.toThrow(uncontrolled)
  })
})

it('passes a lock that polls with immediates, and keeps their order', async () => {
  const call = async (state: { isLocked: boolean; order: number[] }) => {
    while (state.isLocked) await yieldTurn()
    state.isLocked = true
    await query()
    await Promise.all([1, 2].map(async (number) => state.order.push(await yieldTurn(number))))
    state.isLocked = false
  }
  const setup = () => ({ isLocked: false, order: [] as number[] })
  const result = await checkRaces({ setup, calls: { a: call, b: call }, check: ({ order }) => order.join('') === '1212' })
  expect(result).toMatchObject({ exhausted: true, warnings: [] })
})
