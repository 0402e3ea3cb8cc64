/**
 * A voucher is checked and then marked as used, in each kind of store. It is valid only around the date of the test, so calls that read
 * another date are all refused, and the race is missed. The fix marks it only if it is still unused.
 */
import { randomUUID } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import os from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '@libsql/client'
import { controlled } from 'counterpoint/races'
import { Redis } from 'ioredis'
import { MongoClient } from 'mongodb'
import mysql from 'mysql2/promise'
import { listen } from '../../../races/programs/testing/listen.ts'
import { createSchema, type ProgramOptions, type ProgramUrls, type RaceProgram } from '../../../races/programs/testing/program.ts'
import { resetFolder } from './folder.ts'

/** The habits of the suite to which the test is added. */
export interface SuiteHabits {
  /** The date that the suite has frozen, if any. */
  readonly dateMs?: number
  /** Whether the store holds the vouchers of other tests: many at first, and one more before each run. */
  readonly hasOtherRows?: boolean
  /** Whether `setup` creates a voucher with a new code and a numbered owner, and deletes nothing. */
  readonly hasFreshFixtures?: boolean
  /** Whether `setup` starts an interval that reads another voucher. */
  readonly hasSweeper?: boolean
  /** Whether the test runs in a SQL transaction that is never committed. */
  readonly isInTransaction?: boolean
}

interface Voucher {
  readonly code: string
  readonly owner: string
  readonly expiresMs: number
}

interface Store {
  /** Adds unused vouchers, or replaces those with the same codes. */
  put(vouchers: readonly Voucher[]): Promise<unknown>
  /** Resolves to the expiry time of a voucher, or to `undefined` if it is used. */
  findUnused(code: string): Promise<number | undefined>
  /** Records the date of use, and resolves to whether it did. If `isConditional`, it leaves a used voucher alone. */
  markUsed(code: string, isConditional: boolean): Promise<boolean>
  close(): Promise<unknown>
}

type StoreOpener = (urls: ProgramUrls, habits: SuiteHabits) => Promise<Store>

const dayMs = 86_400_000
/** More than the rows of a table that the search reads in every run. */
const otherRows = 1200

async function openMemory(wait: () => unknown): Promise<Store> {
  const unused = new Map<string, number>()
  return {
    put: async (vouchers) => vouchers.map(({ code, expiresMs }) => unused.set(code, expiresMs)),
    findUnused: async (code) => [unused.get(code), await wait()][0] as number | undefined,
    markUsed: async (code, isConditional) => unused.delete(code) || !isConditional,
    close: async () => {},
  }
}

async function openHttp(): Promise<Store> {
  const store = await openMemory(() => {})
  const { url, close } = await listen(async (request, response) => {
    const [, code = '', condition] = (request.url as string).split('/')
    const value = await (condition === undefined ? store.findUnused(code) : store.markUsed(code, condition === 'true'))
    response.end(JSON.stringify({ value }))
  })
  const send = async <T>(method: string, path: string): Promise<T> => JSON.parse(await (await fetch(url + path, { method })).text()).value
  return { ...store, findUnused: (code) => send('GET', `/${code}`), markUsed: (code, is) => send('PUT', `/${code}/${is}`), close }
}

async function openFiles(): Promise<Store> {
  const folder = resetFolder()
  const read = (code: string, name: string): Promise<string> => readFile(join(folder, code, name), 'utf8').catch(() => '')
  return {
    async put(vouchers) {
      for (const voucher of vouchers) {
        rmSync(join(folder, voucher.code), { recursive: true, force: true })
        mkdirSync(join(folder, voucher.code))
        writeFileSync(join(folder, voucher.code, 'voucher.json'), JSON.stringify(voucher))
      }
    },
    findUnused: async (code) => ((await read(code, 'used')) ? undefined : JSON.parse(await read(code, 'voucher.json')).expiresMs),
    markUsed: (code, isConditional) =>
      writeFile(join(folder, code, 'used'), new Date().toISOString(), { flag: isConditional ? 'wx' : 'w' }).then(
        () => true,
        () => false,
      ),
    close: async () => {},
  }
}

const table = 'create table vouchers (code varchar(36) primary key, owner text, expires_ms bigint, used_at text)'

/** Resolves to the rows of a result, and the number of rows that the statement has changed. */
type Query = (sql: string) => Promise<readonly [rows: readonly Record<string, unknown>[], changed: number | null]>

/** @param condition a further condition for a voucher to be found */
function createSqlStore(query: Query, close: () => Promise<unknown>, condition = 'true'): Store {
  return {
    async put(vouchers) {
      await query(`delete from vouchers where code in (${vouchers.map(({ code }) => `'${code}'`)})`)
      await query(
        `insert into vouchers values ${vouchers.map(({ code, owner, expiresMs }) => `('${code}', '${owner}', ${expiresMs}, null)`)}`,
      )
    },
    async findUnused(code) {
      const [[row]] = await query(`select expires_ms from vouchers where code = '${code}' and used_at is null and ${condition}`)
      return row && Number(row['expires_ms'])
    },
    async markUsed(code, isConditional) {
      const update = `update vouchers set used_at = '${new Date().toISOString()}' where code = '${code}'`
      return (await query(isConditional ? `${update} and used_at is null` : update))[1] === 1 || !isConditional
    },
    close,
  }
}

async function openPostgres({ postgres }: ProgramUrls, { isInTransaction }: SuiteHabits, condition?: string): Promise<Store> {
  const pool = await createSchema(postgres, 'vouchers', table)
  const client = isInTransaction ? await pool.connect() : undefined
  await client?.query('begin')
  const query: Query = (sql) => (client ?? pool).query(sql).then(({ rows, rowCount }) => [rows, rowCount])
  return createSqlStore(query, async () => [client?.release(true), await pool.end()], condition)
}

async function openMariadb({ mariadb }: ProgramUrls, { isInTransaction }: SuiteHabits): Promise<Store> {
  const db = isInTransaction ? await mysql.createConnection(mariadb) : mysql.createPool(mariadb)
  for (const sql of ['drop table if exists vouchers', table, ...(isInTransaction ? ['begin'] : [])]) await db.query(sql)
  const query: Query = (sql) => db.query<mysql.ResultSetHeader>(sql).then(([result]) => [result as never, result.affectedRows])
  return createSqlStore(query, () => db.end())
}

async function openSqlite(_: ProgramUrls, { isInTransaction }: SuiteHabits): Promise<Store> {
  const client = createClient({ url: `file:${join(resetFolder(), 'app.db')}` })
  await client.executeMultiple(`pragma synchronous = off; ${table}`)
  const db = isInTransaction ? await client.transaction() : client
  const query: Query = (sql) => db.execute(sql).then(({ rows, rowsAffected }) => [rows, rowsAffected])
  return createSqlStore(query, async () => [db.close(), client.close()])
}

/** The mark of use expires with the voucher, at an absolute time. */
async function openRedis(urls: ProgramUrls): Promise<Store> {
  const redis = new Redis(urls.redis)
  return {
    async put(vouchers) {
      await redis.del(vouchers.map(({ code }) => `used:${code}`))
      await redis.mset(vouchers.flatMap(({ code, expiresMs }) => [`voucher:${code}`, expiresMs]))
    },
    findUnused: (code) => redis.mget(`voucher:${code}`, `used:${code}`).then(([expiresMs, used]) => (used ? undefined : Number(expiresMs))),
    async markUsed(code, isConditional) {
      const expiresMs = (await redis.get(`voucher:${code}`)) as string
      return (await redis.call('set', `used:${code}`, Date.now(), 'PXAT', expiresMs, ...(isConditional ? ['NX'] : []))) === 'OK'
    },
    close: () => redis.quit(),
  }
}

async function openMongodb({ mongodb }: ProgramUrls): Promise<Store> {
  // The driver would otherwise use `import()`, which fails in Jest.
  const client = new MongoClient(mongodb, { runtimeAdapters: { os } })
  const collection = client.db().collection<Omit<Voucher, 'code'> & { _id: string; usedAt?: Date }>('vouchers')
  await collection.deleteMany()
  const unused = { usedAt: { $exists: false } }
  return {
    async put(vouchers) {
      await collection.deleteMany({ _id: { $in: vouchers.map(({ code }) => code) } })
      await collection.insertMany(vouchers.map(({ code, ...fields }) => ({ _id: code, ...fields })))
    },
    findUnused: async (code) => (await collection.findOne({ _id: code, ...unused }))?.expiresMs,
    markUsed: async (code, isConditional) =>
      (await collection.updateOne({ _id: code, ...(isConditional && unused) }, { $set: { usedAt: new Date() } })).matchedCount === 1,
    close: () => client.close(),
  }
}

/** A program that adapts its test to the habits of a suite. */
export interface SuiteProgram extends Omit<RaceProgram, 'open'> {
  /** Whether the test lists `operations` instead of `calls`. */
  readonly hasOperations?: boolean
  /** The habits that the program can follow, besides a frozen date. */
  readonly habits?: readonly (keyof SuiteHabits)[]
  open(...args: [...Parameters<RaceProgram['open']>, habits: SuiteHabits]): ReturnType<RaceProgram['open']>
}

function defineVoucher(place: string, openStore: StoreOpener, traits: Partial<SuiteProgram> = {}): SuiteProgram {
  return {
    name: `voucher ${place}`,
    servers: [],
    habits: ['hasOtherRows', 'hasFreshFixtures', 'hasSweeper'],
    symptom: /('redeemed'.*){2}/s,
    ...traits,
    async open(variant, urls, habits) {
      const store = await openStore(urls, habits)
      const expiresMs = (habits.dateMs ?? Date.now()) + dayMs
      let owners = 0
      const createVoucher = (): Voucher => ({ code: randomUUID(), owner: `user${++owners}@example.com`, expiresMs })
      const swept = createVoucher()
      await store.put([swept, ...Array.from({ length: habits.hasOtherRows ? otherRows : 0 }, createVoucher)])
      let sweeper: NodeJS.Timeout | undefined
      async function setup(): Promise<string> {
        const voucher = habits.hasFreshFixtures ? createVoucher() : { code: 'WELCOME', owner: 'ann@example.com', expiresMs }
        await store.put([voucher, ...(habits.hasOtherRows ? [createVoucher()] : [])])
        if (habits.hasSweeper) sweeper = setInterval(() => void store.findUnused(swept.code), 500)
        return voucher.code
      }
      async function redeem(code: string): Promise<string> {
        const leftMs = ((await store.findUnused(code)) ?? Number.NaN) - Date.now()
        return leftMs > 0 && leftMs < 2 * dayMs && (await store.markUsed(code, variant === 'fixed')) ? 'redeemed' : 'refused'
      }
      const test = traits.hasOperations ? { operations: { redeem } } : { calls: { ann: redeem, bob: redeem } }
      // These searches cannot be exhaustive, and their default budgets would take most of the corpus's time.
      const budget = (traits.hasOperations || habits.hasSweeper) && { schedules: 50 }
      return { options: { setup, teardown: () => clearInterval(sweeper), ...test, ...budget } as ProgramOptions, close: store.close }
    },
  }
}

const inSql = { habits: ['hasOtherRows', 'hasFreshFixtures', 'hasSweeper', 'isInTransaction'] } as const
const inPostgres = { ...inSql, servers: ['postgres'] } as const

export const vouchers: readonly SuiteProgram[] = [
  defineVoucher('in memory', () => openMemory(controlled(async () => {}, 'read'))),
  defineVoucher('behind a timer', () => openMemory(() => sleep(600))),
  defineVoucher('behind a timer', () => openMemory(() => sleep(600)), { hasOperations: true }),
  defineVoucher('over HTTP', openHttp),
  defineVoucher('in files', openFiles),
  defineVoucher('in PostgreSQL', openPostgres, inPostgres),
  defineVoucher('in PostgreSQL', openPostgres, {
    ...inPostgres,
    hasOperations: true,
    habits: ['hasOtherRows', 'hasFreshFixtures', 'isInTransaction'],
  }),
  defineVoucher("by PostgreSQL's clock", (...args) => openPostgres(...args, 'to_timestamp(expires_ms / 1000) > now()'), {
    ...inPostgres,
    habits: [],
  }),
  defineVoucher('in MariaDB', openMariadb, { ...inSql, servers: ['mariadb'] }),
  defineVoucher('in SQLite', openSqlite, inSql),
  defineVoucher('in Redis', openRedis, { servers: ['redis'] }),
  defineVoucher('in MongoDB', openMongodb, { servers: ['mongodb'] }),
]
