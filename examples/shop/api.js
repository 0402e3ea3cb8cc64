// Takes orders. Each is stored together with an event in the outbox, which the workers publish.
import { eq } from 'drizzle-orm'
import Fastify from 'fastify'
import { db, orders, outbox, pool } from './database.js'

async function createOrder(tx, key, amount) {
  const [created] = await tx.insert(orders).values({ key, amount }).onConflictDoNothing().returning()
  if (created === undefined) return (await tx.select().from(orders).where(eq(orders.key, key)))[0]
  await tx.insert(outbox).values({ orderId: created.id })
  return created
}

const app = Fastify()
app.post('/orders', async ({ body: { key, amount } }) => {
  if (process.env.MISTAKE === 'no-transaction') return createOrder(db, key, amount)
  return db.transaction((tx) => createOrder(tx, key, amount))
})
await app.listen({ port: 3000, host: '0.0.0.0' })

process.once('SIGTERM', async () => {
  await app.close()
  await pool.end()
  process.exit(0)
})
