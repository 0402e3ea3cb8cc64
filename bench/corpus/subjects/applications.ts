/** The mistakes of five applications, rebuilt as small programs with the fixes that their maintainers chose. */
import { mkdir, readFile, rename, rmdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { MongoClient } from 'mongodb'
import { createSchema, defineOptions, type RaceProgram } from '../../../races/programs/testing/program.ts'
import { resetFolder } from './folder.ts'

/**
 * A limiter reads its count in one transaction, and writes it in another.
 * https://github.com/tj/node-ratelimiter/commit/ab76167
 */
const splitTransaction: RaceProgram = {
  name: 'limiter counts in two transactions',
  servers: ['redis'],
  symptom: /no serial order.*quota:left/s,
  async open(variant, urls) {
    // A watch belongs to a connection, so each call takes its own.
    const clients = [0, 1, 2].map(() => new Redis(urls.redis)) as [Redis, ...Redis[]]
    async function take(idle: Redis[]): Promise<number> {
      const redis = idle.pop() as Redis
      for (;;) {
        if (variant === 'fixed') await redis.watch('quota:left')
        const reply = await redis[variant === 'fixed' ? 'pipeline' : 'multi']().get('quota:left').exec()
        const left = Number(reply?.[0]?.[1] ?? 5) - 1
        if ((await redis.multi().set('quota:left', left, 'PX', 10_000).exec()) !== null) return left
      }
    }
    const options = defineOptions({
      setup: () => clients[0].set('quota:left', 4, 'PX', 10_000).then(() => [...clients]),
      calls: { ann: take, bob: take },
    })
    return { options, close: () => Promise.all(clients.map((redis) => redis.quit())) }
  },
}

/**
 * A recall tests a flag that it has read, and then sets it unconditionally.
 * https://github.com/Nitya-003/CropChain/commit/3267c2c
 */
const doubleRecall: RaceProgram = {
  name: 'batch is recalled twice',
  servers: ['mongodb'],
  symptom: /no serial order.*notices/s,
  async open(variant, urls) {
    const client = await new MongoClient(urls.mongodb).connect()
    const [lots, notices] = [client.db().collection('lots'), client.db().collection('notices')]
    async function recall(): Promise<string> {
      const [filter, update] = [{ code: 'rice', isRecalled: false }, { $set: { isRecalled: true } }]
      const lot = await (variant === 'fixed' ? lots.findOneAndUpdate(filter, update) : lots.findOne({ code: 'rice' }))
      if (lot === null || lot['isRecalled']) return 'already recalled'
      if (variant === 'racy') await lots.updateOne({ _id: lot._id }, update)
      await notices.insertOne({ code: 'rice' })
      return 'recalled'
    }
    async function setup(): Promise<void> {
      for (const collection of [lots, notices]) await collection.deleteMany()
      await lots.insertOne({ code: 'rice', isRecalled: false })
    }
    return { options: defineOptions({ setup, calls: { ann: recall, bob: recall } }), close: () => client.close() }
  },
}

/**
 * A task is added by loading a file and rewriting it. The fix takes a lock by creating a folder.
 * https://github.com/h0x91b/dev-3.0/commit/f81718f9
 */
const rewrittenList: RaceProgram = {
  name: 'task list is rewritten',
  servers: [],
  symptom: /no serial order.*tasks\.json/s,
  async open(variant) {
    async function withLock<T>(path: string, work: () => Promise<T>): Promise<T> {
      const isTaken = (error: NodeJS.ErrnoException): true | Promise<never> => error.code === 'EEXIST' || Promise.reject(error)
      while (await mkdir(path).catch(isTaken)) await new Promise((resolve) => setTimeout(resolve, 10))
      return work().finally(() => rmdir(path))
    }
    const add = (title: string) => (path: string) => {
      async function append(): Promise<number> {
        const titles: string[] = [...JSON.parse(await readFile(path, 'utf8')), title]
        await writeFile(`${path}.${title}`, JSON.stringify(titles))
        await rename(`${path}.${title}`, path)
        return titles.length
      }
      return variant === 'fixed' ? withLock(`${path}.lock`, append) : append()
    }
    async function setup(): Promise<string> {
      const path = join(resetFolder(), 'tasks.json')
      await writeFile(path, '[]')
      return path
    }
    return { options: defineOptions({ setup, calls: { ann: add('plan'), bob: add('test') } }), close: async () => {} }
  },
}

/**
 * A quota counts the uses, and records the new one later. The maintainers' serializable transaction leaves a failed commit unhandled, so
 * the fix here also retries.
 * https://github.com/Sachinchaurasiya360/InternHack/commit/794b53e7
 */
const countedQuota: RaceProgram = {
  name: 'quota is counted before its use',
  servers: ['postgres'],
  symptom: /no serial order.*table \S*uses/s,
  async open(variant, urls) {
    const pool = await createSchema(urls.postgres, 'quota', 'create table uses (account int)')
    async function use(): Promise<{ status: number }> {
      const client = await pool.connect()
      try {
        if (variant === 'fixed') await client.query('begin isolation level serializable')
        const isAllowed = (await client.query('select count(*)::int from uses where account = 1')).rows[0].count < 2
        if (isAllowed) await client.query('insert into uses values (1)')
        if (variant === 'fixed') await client.query('commit')
        return { status: isAllowed ? 200 : 403 }
      } catch (error) {
        await client.query('rollback')
        if (Object(error).code !== '40001') throw error
      } finally {
        client.release()
      }
      return use()
    }
    const setup = () => pool.query('delete from uses; insert into uses values (1)')
    return { options: defineOptions({ setup, calls: { phone: use, laptop: use } }), close: () => pool.end() }
  },
}

/**
 * A balance is read, increased and saved. The maintainers' atomic update reads the balance back in a further query, which needs
 * `results: { ignore: true }`, so the fix here returns it from the update.
 * https://github.com/kenlasko/monize/commit/c2f1182db
 */
const savedBalance: RaceProgram = {
  name: 'balance is read and saved',
  servers: ['postgres'],
  symptom: /no serial order.*table \S*accounts/s,
  async open(variant, urls) {
    const pool = await createSchema(urls.postgres, 'balances', 'create table accounts (id int primary key, balance int)')
    async function book(amount: number): Promise<unknown> {
      const [{ balance }] = (await pool.query('select balance from accounts where id = 1')).rows
      const base = variant === 'fixed' ? 'balance' : balance
      return (await pool.query(`update accounts set balance = ${base} + $1 where id = 1 returning balance`, [amount])).rows[0]
    }
    const options = defineOptions({
      setup: () => pool.query('delete from accounts; insert into accounts values (1, 1000)'),
      calls: { rent: () => book(-50), salary: () => book(200) },
    })
    return { options, close: () => pool.end() }
  },
}

export const applications: readonly RaceProgram[] = [splitTransaction, doubleRecall, rewrittenList, countedQuota, savedBalance]
