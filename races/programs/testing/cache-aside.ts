/** A read fills the cache with an old price after an update has invalidated it. Uses Fastify, pg and ioredis. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { fastify } from 'fastify'
import { Redis } from 'ioredis'
import type pg from 'pg'
import { createSchema, defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

/** Fills the cache only if the reader's lease is still there. An invalidation deletes the lease too. */
const fillIfLeased = "if redis.call('get', KEYS[2]) == ARGV[1] then redis.call('set', KEYS[1], ARGV[2], 'EX', 300) end"

function createCatalogue(pool: pg.Pool, redis: Redis, variant: ProgramVariant) {
  const app = fastify()
  app.get<{ Params: { id: string } }>('/products/:id', async ({ params: { id } }) => {
    const cached = await redis.get(`product:${id}`)
    if (cached !== null) return JSON.parse(cached)
    const lease = randomUUID()
    if (variant === 'fixed') await redis.set(`lease:${id}`, lease, 'EX', 10)
    const { rows } = await pool.query('select name, cents from products where id = $1', [id])
    if (variant === 'fixed') await redis.eval(fillIfLeased, 2, `product:${id}`, `lease:${id}`, lease, JSON.stringify(rows[0]))
    else await redis.set(`product:${id}`, JSON.stringify(rows[0]), 'EX', 300)
    return rows[0]
  })
  app.put<{ Params: { id: string }; Body: { cents: number } }>('/products/:id', async ({ params: { id }, body }, reply) => {
    await pool.query('update products set cents = $1 where id = $2', [body.cents, id])
    await redis.del(`product:${id}`, `lease:${id}`)
    return reply.code(204).send()
  })
  return app
}

export const cacheAside: RaceProgram = {
  name: 'cache-aside',
  servers: ['postgres', 'redis'],
  symptom: /the old price is still served/,
  async open(variant, urls) {
    const pool = await createSchema(urls.postgres, 'catalogue', 'create table products (id int primary key, name text, cents int)')
    const redis = new Redis(urls.redis)
    const app = createCatalogue(pool, redis, variant)
    const url = `${await app.listen({ host: '127.0.0.1', port: 0 })}/products/1`
    const view = async () => (await (await fetch(url)).json()) as { cents: number }
    const options = defineOptions({
      async setup() {
        await pool.query("delete from products; insert into products values (1, 'mug', 900)")
        await redis.del('product:1', 'lease:1')
      },
      calls: {
        view,
        reprice: () => fetch(url, { method: 'PUT', headers: { 'content-type': 'application/json' }, body: '{"cents":1200}' }),
      },
      // Whether the product is cached does not matter, so the stored data need not equal that of a serial order.
      check: async () => assert.equal((await view()).cents, 1200, 'the old price is still served'),
    })
    return { options, close: () => app.close().then(() => Promise.all([pool.end(), redis.quit()])) }
  },
}
