import { spawnSync } from 'node:child_process'
import { Redis } from 'ioredis'
import knex from 'knex'
import pg from 'pg'
import { describe, expect, it, onTestFinished } from 'vitest'
import { advanceClock } from '../../api/races.ts'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'
import { redisSkipNote, startTestRedis } from '../testing/redis.ts'
import { listFindings } from './testing/objects.ts'

describe.skipIf(postgresSkipNote)(`operations on PostgreSQL${postgresSkipNote}`, () => {
  it.each(['pg', 'knex'])('tell a duplicate row from its fix through %s, despite generated IDs and times', async (client) => {
    const columns = 'id serial primary key, created timestamptz default now(), name text'
    const server = await startTestPostgres(`create table tags (${columns}); create table unique_tags (${columns} unique)`)
    const pool = new pg.Pool({ connectionString: server.url })
    const builder = knex({ client: 'pg', connection: server.url })
    onTestFinished(() => Promise.all([pool.end(), builder.destroy()]).then(() => server.stop()))
    const query = async (sql: string) => (await (client === 'pg' ? pool.query(sql) : builder.raw(sql))).rows[0]
    const check = (table: string) => {
      const find = (_: unknown, name: string) => query(`select * from ${table} where name = '${name}'`)
      const ensure = async (_: unknown, name: string) =>
        void ((await find(_, name)) ?? (await query(`insert into ${table} (name) values ('${name}') on conflict do nothing`)))
      const setup = () => query(`delete from ${table}`)
      return listFindings({ setup, operations: { ensure: [['a', 'b'], ensure], find: [['a', 'b'], find] }, schedules: 300 })
    }
    expect(await check('tags')).toContain('ensure | ensure: table tags differs at the end')
    expect(await check('unique_tags')).toEqual([])
  })
})

describe.skipIf(redisSkipNote)(`operations on Redis${redisSkipNote}`, () => {
  it('tell a lost update from its fix, and let keys expire', async () => {
    const server = await startTestRedis()
    const redis = new Redis(server.url)
    onTestFinished(() => redis.quit().then(() => server.stop()))
    const remaining = new Set<unknown>()
    const expire = () => advanceClock(61_000).then(async () => void remaining.add(await redis.get('old')))
    const setup = () => redis.del('n').then(() => redis.set('old', 1, 'EX', 60))
    const check = (hit: () => unknown) => listFindings({ setup, operations: { hit, expire }, schedules: 200 })
    expect(await check(async () => redis.set('n', Number(await redis.get('n')) + 1, 'EX', 60))).toEqual([
      'hit | hit: key n.value differs at the end',
    ])
    expect(await check(() => redis.multi().incr('n').expire('n', 60).exec())).toEqual([])
    expect([...remaining]).toEqual([null])
  })
})

it.runIf(process.platform === 'linux')('does not end the process while a step is paused and another thread is busy', () => {
  const busy = `const flag = require('node:worker_threads').workerData
    while (process.cpuUsage().user < 13e6) for (let count = 0; count < 1e7; count++);
    Atomics.store(flag, 0, 1)
    Atomics.notify(flag, 0)`
  const program = `import { Worker } from 'node:worker_threads'
    import { checkRaces, criticalSection } from 'counterpoint/races'
    const flag = new Int32Array(new SharedArrayBuffer(4))
    new Worker(${JSON.stringify(busy)}, { eval: true, execArgv: [], workerData: flag })
    const task = criticalSection(3)
    await checkRaces({ setup: () => {}, operations: { run: () => task().then(() => void Atomics.wait(flag, 0, 0)) }, schedules: 10 })`
  expect(spawnSync(process.execPath, ['--input-type=module', '-e', program])).toMatchObject({ signal: null, status: 0 })
})

it('names the scenario of an endless loop, and ends the process', () => {
  const program = `import { checkRaces, criticalSection } from 'counterpoint/races'
    const task = criticalSection()
    const run = async (lock) => { while (lock.isHeld) await null; lock.isHeld = true; await task().finally(() => { lock.isHeld = false }) }
    await checkRaces({ setup: () => ({}), operations: { run } })`
  const { signal, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' })
  expect([signal, stderr]).toEqual(['SIGKILL', expect.stringMatching(/endless loop.*Two clients were each calling every operation/s)])
})
