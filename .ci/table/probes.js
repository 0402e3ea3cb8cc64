/**
 * The probes for each row of the table in docs/reference/bun-and-deno.md. A probe checks a program with a bug, or with its fix. It rejects if
 * it finds the bug, and otherwise resolves to the result of the check.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import crypto from 'node:crypto'
import { once } from 'node:events'
import fs, { appendFileSync, rmSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import http from 'node:http'
import net from 'node:net'
import { devNull, tmpdir } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import zlib from 'node:zlib'
import { checkCluster } from 'counterpoint/cluster'
import { checkRaces, controlled } from 'counterpoint/races'
import { Redis } from 'ioredis'
import mariadb from 'mariadb'
import { MongoClient } from 'mongodb'
import mysql from 'mysql2/promise'
import pg from 'pg'
import postgres from 'postgres'
import { createClient } from 'redis'
import { startTestMariadb } from '../../races/testing/mariadb.ts'
import { startTestMongodb } from '../../races/testing/mongodb.ts'
import { startTestPostgres } from '../../races/testing/postgres.ts'
import { startTestRedis } from '../../races/testing/redis.ts'

const ownFile = fileURLToPath(import.meta.url)
const work = controlled(async () => {}, 'work')
const savedNow = Date.now
const savedPbkdf2 = promisify(crypto.pbkdf2)

/** Returns a probe in which two calls increment a counter, and `wait` between their read and their write unless it is fixed. */
function probeCounter(wait) {
  return (isFixed) => {
    const increment = async (app) => {
      const { count } = app
      await wait()
      app.count = (isFixed ? app.count : count) + 1
    }
    return checkRaces({ setup: () => ({ count: 0 }), calls: { ann: increment, bob: increment }, check: ({ count }) => count === 2 })
  }
}

/** Like `probeCounter`, with a scheduling point besides the I/O, without which nothing would be explored. */
function probeIo(perform) {
  return probeCounter(async () => {
    await work()
    await perform()
  })
}

/** Returns a probe of a mutex whose woken waiter does not test it again. The gap opens after `awaits` awaits, which nothing else reveals. */
export function probeMutex(awaits) {
  return (isFixed) => {
    const use = async (app) => {
      for (let isWoken = false; app.isHeld && (isFixed || !isWoken); isWoken = true) await new Promise((wake) => app.waiters.push(wake))
      app.isHeld = true
      app.most = Math.max(app.most, ++app.inside)
      await work()
      app.inside--
      void release(app)
    }
    const release = async (app) => {
      for (let passed = 0; passed < awaits; passed++) await null
      app.isHeld = false
      app.waiters.shift()?.()
    }
    const setup = () => ({ isHeld: false, waiters: [], inside: 0, most: 0 })
    return checkRaces({ setup, calls: { ann: use, bob: use, cat: use }, check: ({ most }) => most === 1 })
  }
}

/** Returns a probe of a cluster whose nodes `store` each message. Unless it is fixed, a duplicate makes that reject unhandled. */
export function probeCluster(store) {
  return (isFixed) => {
    const start = ({ peers, send, onMessage }) => {
      const rows = new Set()
      const insert = async (row) => {
        await null
        await store()
        if (rows.has(row) && !isFixed) throw new Error(`duplicate row ${row}`)
        rows.add(row)
      }
      onMessage((row) => void insert(row))
      return { add: (row) => peers.map((peer) => send(peer, row)).length }
    }
    return checkCluster({ runs: 50, start, calls: { add: (node, row) => node.add(row) } })
  }
}

/** Finds a rejection that nothing handles if two flushes overlap. */
function probeRejection(isFixed) {
  const flush = async (app) => {
    if (app.isFlushing && !isFixed) throw new Error('a flush is under way')
    app.isFlushing = true
    await work()
    app.isFlushing = false
  }
  const save = async (app) => {
    app.saves++
    void flush(app)
    await work()
    await sleep(10)
  }
  return checkRaces({ setup: () => ({ isFlushing: false, saves: 0 }), operations: { save }, observe: (app) => app.saves, schedules: 300 })
}

/** Returns a probe that calls `probe` with the URL of a local server. */
function withHttpServer(createProbe) {
  return async (isFixed) => {
    const server = http.createServer((_, response) => response.end())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return createProbe(new URL(`http://127.0.0.1:${server.address().port}`))(isFixed).finally(() => server.close())
  }
}

/** Returns a probe of a counter at a private server. `connect` resolves to functions that get, set and increment it, and disconnect. */
function probeServer(startServer, connect) {
  return async (isFixed) => {
    const server = await startServer()
    const { get, set, increment, close } = await connect(server.url)
    const call = async () => void (await (isFixed ? increment() : set(Number(await get()) + 1)))
    try {
      return await checkRaces({ setup: async () => void (await set(0)), calls: { ann: call, bob: call } })
    } finally {
      await close()
      await server.stop()
    }
  }
}

function probeSql(startServer, connect) {
  return probeServer(startServer, async (url) => {
    const [query, close] = connect(url)
    await query('create table counter (id int primary key, n int)')
    await query('insert into counter values (1, 0)')
    const set = (value) => query(`update counter set n = ${value}`)
    return { get: async () => (await query('select n from counter'))[0].n, set, increment: () => set('n + 1'), close }
  })
}

function probeRedis(connect) {
  return probeServer(startTestRedis, async (url) => {
    const client = await connect(url)
    return {
      get: () => client.get('n'),
      set: (n) => client.set('n', String(n)),
      increment: () => client.incr('n'),
      close: () => client.quit(),
    }
  })
}

/** Returns a probe that runs a command, which must exit with 1 for the bug and with 0 for the fix. */
function probeCommand(forBug, forFix) {
  return async (isFixed) => {
    const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))
    const flags = 'Deno' in globalThis ? ['run', '--allow-all', '--no-lock'] : ['--no-install']
    try {
      execFileSync(process.execPath, [...flags, main, ...(isFixed ? forFix : forBug).split(' ')], { stdio: 'pipe' })
      return { warnings: [] }
    } catch (error) {
      assert.equal(error.status, 1, String(error.stderr))
      throw Object.assign(error, { name: 'ViolationError' })
    }
  }
}

/** Returns a probe in which only the comparison of a table shows the lost update. */
function probeSqlite(name) {
  return async (isFixed) => {
    const { Database, DatabaseSync } = await import(name)
    const db = new (Database ?? DatabaseSync)(':memory:')
    db.exec('create table counter (n int)')
    const write = db.prepare(`update counter set n = ${isFixed ? 'n + 1 + 0 *' : '1 +'} ?`)
    const increment = async () => {
      const { n } = db.prepare('select n from counter').get()
      await work()
      write.run(n)
    }
    return checkRaces({
      setup: () => db.exec('delete from counter; insert into counter values (0)'),
      calls: { ann: increment, bob: increment },
    })
  }
}

/** Returns a check whose statements are all prepared beforehand, so that nothing reveals their connection. */
export async function checkPreparedStatements(name) {
  const { Database, DatabaseSync } = await import(name)
  const db = new (Database ?? DatabaseSync)(':memory:')
  db.exec('create table counter (n int); insert into counter values (0)')
  const [read, write] = ['select n from counter', 'update counter set n = ?'].map((sql) => db.prepare(sql))
  const increment = async () => {
    const { n } = read.get()
    await work()
    write.run(n + 1)
    return { added: 1 }
  }
  return checkRaces({ setup: () => void write.run(0), calls: { ann: increment, bob: increment } })
}

/** Asserts that `fetch` sends no POST to a public host. The server is on loopback, and the guard is made to take that for public. */
export async function assertFetchIsGuarded() {
  const methods = new Set()
  const server = http.createServer((request, response) => response.end(String(methods.add(request.method))))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}`
  const search = (method, accept) => {
    const send = controlled(() => fetch(url, { method }).then((response) => response.text(), String), 'request')
    return checkRaces({ setup: () => ({}), calls: { ann: () => send(), bob: () => send() }, check: () => true, accept })
  }
  const { check } = net.BlockList.prototype
  net.BlockList.prototype.check = () => false
  try {
    await search('GET', [])
    await assert.rejects(search('POST', []), /refused to send a POST request to 127\.0\.0\.1/)
    assert.deepEqual([...methods], ['GET'])
    await search('POST', ['127.0.0.1'])
    assert.deepEqual([...methods], ['GET', 'POST'])
  } finally {
    net.BlockList.prototype.check = check
    server.closeAllConnections()
    await new Promise((resolve) => server.close(resolve))
  }
}

/** Checks nodes that replicate only through a set that they share. */
export function checkSharedSet(isReset) {
  const items = new Set()
  const isEverywhere = (nodes, item) => nodes.every((node) => node.list().includes(item))
  return checkCluster({
    runs: 20,
    start: () => ({ add: (item) => void items.add(item), list: () => [...items] }),
    ...(isReset && { beforeRun: () => items.clear() }),
    calls: { add: (node, item) => node.add(item) },
    eventually: { complete: (nodes, history) => history.every(({ type, process }) => type !== 'ok' || isEverywhere(nodes, process)) },
  })
}

/** Searches for a holder that outlasts its lease, which ends by a saved `Date.now`. */
export function checkSavedClock() {
  const hold = async (app) => {
    await work()
    while (savedNow() < app.expiresAt) await sleep(40_000)
    app.expiresAt = savedNow() + 30_000
    app.most = Math.max(app.most, ++app.inside)
    await sleep(60_000)
    app.inside--
    app.expiresAt = 0
  }
  return checkRaces({
    setup: () => ({ expiresAt: 0, inside: 0, most: 0 }),
    calls: { ann: hold, bob: hold },
    check: ({ most }) => most === 1,
  })
}

/** Checks a node that fails once a minute has passed by a saved `Date.now`. */
export function checkSavedNodeClock() {
  const start = () => {
    const expiresAt = savedNow() + 60_000
    return { wait: () => sleep(61_000), isExpired: () => savedNow() > expiresAt }
  }
  const always = { fresh: (nodes) => nodes.every((node) => !node.isExpired()) }
  return checkCluster({ runs: 20, nodes: 1, durationMs: 200_000, start, calls: { wait: (node) => node.wait() }, always })
}

/** Asserts that a node cannot change a real file through a function that was imported by name. */
export async function assertFilesAreGuarded() {
  const folder = fs.mkdtempSync(`${tmpdir()}/counterpoint-`)
  const file = `${folder}/data`
  writeFileSync(file, 'old')
  const listing = fs.readdirSync('.')
  try {
    for (const change of [() => writeFileSync(file, 'new'), () => rmSync(file)]) {
      await assert.rejects(checkCluster({ runs: 3, start: () => ({}), calls: { change } }), /was stopped from changing the real file/)
      assert.deepEqual([fs.readFileSync(file, 'utf8'), fs.readdirSync('.')], ['old', listing])
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

export const probes = {
  'models and histories': [
    probeCommand('check ./examples/lost-update.ts', 'check ./examples/lost-update.ts --set workers=1'),
    probeCommand('verify examples/stale-read.edn', 'verify examples/stale-read.edn --level sequential'),
  ],
  'races between awaits, and in `controlled` functions': [probeMutex(1), probeMutex(20), probeCounter(work)],
  'races with timers and immediates': [
    probeCounter(() => new Promise((resolve) => setTimeout(resolve, 60_000))),
    probeCounter(() => sleep(60_000)),
    probeCounter(() => sleep(60_000, 0, { signal: AbortSignal.timeout(5) }).then(assert.fail, () => {})),
    probeCounter(() => new Promise((resolve) => setImmediate(resolve))),
    probeCounter(() => (globalThis.Bun?.sleep ?? sleep)(60_000)),
  ],
  'races with WebCrypto': [probeCounter(() => crypto.subtle.digest('SHA-256', new Uint8Array(1)))],
  'races with `pg`, postgres.js, `mysql2` and `mariadb`': [
    probeSql(startTestPostgres, (url) => {
      const pool = new pg.Pool({ connectionString: url })
      return [async (text) => (await pool.query(text)).rows, () => pool.end()]
    }),
    probeSql(startTestPostgres, (url) => {
      const sql = postgres(url)
      return [(text) => sql.unsafe(text), () => sql.end()]
    }),
    probeSql(startTestMariadb, (url) => {
      const pool = mysql.createPool(url)
      return [async (text) => (await pool.query(text))[0], () => pool.end()]
    }),
    probeSql(startTestMariadb, (url) => {
      const pool = mariadb.createPool(url.replace(/^mysql/, 'mariadb'))
      return [(text) => pool.query(text), () => pool.end()]
    }),
  ],
  'races with ioredis, node-redis and MongoDB': [
    probeRedis((url) => new Redis(url)),
    probeRedis((url) => createClient({ url }).connect()),
    probeServer(
      () => startTestMongodb('counter'),
      (url) => {
        const client = new MongoClient(url)
        const counter = client.db().collection('counter')
        const update = (change) => counter.updateOne({ _id: 1 }, change, { upsert: true })
        return {
          get: async () => (await counter.findOne()).n,
          set: (n) => update({ $set: { n } }),
          increment: () => update({ $inc: { n: 1 } }),
          close: () => client.close(),
        }
      },
    ),
  ],
  'races with `node:sqlite` and `bun:sqlite`': [probeSqlite('node:sqlite'), ...('Bun' in globalThis ? [probeSqlite('bun:sqlite')] : [])],
  'races with files, `node:crypto`, `zlib` and other I/O': [
    probeIo(() => fs.promises.readFile(ownFile)),
    probeIo(() => readFile(ownFile)),
    probeIo(() => fs.rmSync(`${ownFile}.absent`, { force: true })),
    probeIo(() => writeFileSync(devNull, 'text')),
    probeIo(() => appendFileSync(devNull, 'text')),
    probeIo(() => promisify(crypto.pbkdf2)('password', 'salt', 1, 8, 'sha1')),
    // This takes as long as a real hash, so it ends after the run has gone idle.
    probeIo(() => savedPbkdf2('password', 'salt', 20_000, 8, 'sha1')),
    probeIo(() => promisify(zlib.gzip)('text')),
    probeIo(() => globalThis.Bun?.file(ownFile).text() ?? globalThis.Deno.readTextFile(ownFile)),
  ],
  'races with HTTP requests': [
    withHttpServer((url) => probeIo(() => fetch(url))),
    withHttpServer((url) => probeIo(() => once(http.get(url), 'response'))),
  ],
  'races with HTTP requests or files inside `controlled`': [
    withHttpServer((url) => probeCounter(controlled(async () => (await fetch(url)).status, 'request'))),
    probeCounter(controlled(async () => (await fs.promises.stat(ownFile)).size, 'stat')),
  ],
  '`operations`, with unhandled rejections': [probeRejection],
  'clusters with `send`, `disk` and timers, with unhandled rejections': [probeCluster(() => {}), probeCluster(() => sleep(5))],
  'clusters with sockets, HTTP, channels or real I/O': [
    withHttpServer((url) => probeCluster(() => fetch(url))),
    withHttpServer((url) => probeCluster(() => net.connect(Number(url.port), url.hostname))),
    probeCluster(() => new MessageChannel()),
    probeCluster(() => readFile(ownFile)),
    // The node resumes outside the simulation, and changes only its memory.
    () =>
      checkCluster({
        start: () => ({ hash: () => savedPbkdf2('password', 'salt', 1, 8, 'sha1').then(String) }),
        calls: { hash: (node) => void node.hash() },
      }),
  ],
  'clusters of `programs`': [() => checkCluster({ programs: { idle: { entry: ownFile } } })],
}
