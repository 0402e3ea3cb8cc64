/** Handlers whose races need two context switches among many harmless operations, so that a search cannot exhaust them. */
import { Redis } from 'ioredis'
import { createSchema, defineOptions, type RaceProgram } from '../../../races/programs/testing/program.ts'

/** A lock is written and read back, which is not atomic. One switch lets two calls enter, and another loses a deposit. */
const readBackLock: RaceProgram = {
  name: 'read-back lock on Redis',
  servers: ['redis'],
  symptom: /check failed/,
  async open(variant, urls) {
    const clients = [0, 1, 2].map(() => new Redis(urls.redis, { keyPrefix: 'bank:' })) as [Redis, ...Redis[]]
    async function deposit(redis: Redis, token: string): Promise<void> {
      if (await redis.get('lock')) return
      await (variant === 'fixed' ? redis.setnx('lock', token) : redis.set('lock', token))
      if ((await redis.get('lock')) !== token) return
      await redis.set('balance', Number(await redis.get('balance')) + 1)
      await redis.incr('deposits')
      await redis.del('lock')
    }
    async function handle(idle: Redis[]): Promise<void> {
      const redis = idle.pop() as Redis
      await redis.incr('rate')
      await redis.hincrby('stats', 'started', 1)
      await deposit(redis, `instance ${clients.indexOf(redis)}`)
      await redis.hincrby('stats', 'done', 1)
      await redis.lpush('audit', 'deposit')
    }
    const options = defineOptions({
      setup: () => clients[0].del('lock', 'balance', 'deposits', 'rate', 'stats', 'audit').then(() => [...clients]),
      calls: { ann: handle, bob: handle },
      check: async () => (await clients[0].get('balance')) === (await clients[0].get('deposits')),
    })
    return { options, close: () => Promise.all(clients.map((redis) => redis.quit())) }
  },
}

/** The delivery of the last parcel completes an order. Two deliveries can both be the last, which pays the seller twice. */
const lastParcel: RaceProgram = {
  name: 'last parcel',
  servers: ['postgres'],
  symptom: /payouts/,
  hasFixedCallers: true,
  async open(variant, urls) {
    const pool = await createSchema(
      urls.postgres,
      'delivery',
      `create table orders (status text); create table parcels (id int primary key, status text); create table payouts (cents int);
       create table events (parcel int, kind text); create table depots (scans int)`,
    )
    async function deliver(id: number): Promise<void> {
      await pool.query("insert into events values ($1, 'scanned')", [id])
      await pool.query('update depots set scans = scans + 1')
      await pool.query("update parcels set status = 'delivered' where id = $1", [id])
      const underway = await pool.query("select id from parcels where status <> 'delivered'")
      const open = await pool.query("select from orders where status = 'open'")
      if (underway.rowCount === 0 && open.rowCount === 1) {
        const { rowCount } = await pool.query(`update orders set status = 'complete' ${variant === 'fixed' ? "where status = 'open'" : ''}`)
        if (rowCount === 1) await pool.query('insert into payouts values (900)')
      }
      await pool.query("insert into events values ($1, 'delivered')", [id])
    }
    const options = defineOptions({
      setup: () =>
        pool.query(`delete from orders; delete from parcels; delete from payouts; delete from events; delete from depots;
          insert into depots values (0); insert into orders values ('open');
          insert into parcels values (1, 'shipped'), (2, 'shipped'), (3, 'shipped')`),
      calls: { ann: () => deliver(1), bob: () => deliver(2), cat: () => deliver(3) },
    })
    return { options, close: () => pool.end() }
  },
}

export const handlers: readonly RaceProgram[] = [readBackLock, lastParcel]
