// Moves the events of the outbox to a queue, and charges the order of each job.
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Worker } from 'bullmq'
import { eq, inArray } from 'drizzle-orm'
import { Redis } from 'ioredis'
import { db, orders, outbox, pool } from './database.js'

const { REDIS_URL, PROVIDER_URL, MISTAKE } = process.env
const connection = new Redis(REDIS_URL, { maxRetriesPerRequest: null }).on('error', console.error)
const defaultJobOptions = { attempts: 10, backoff: { type: 'exponential', delay: 1000 } }
const queue = new Queue('payments', { connection, defaultJobOptions }).on('error', console.error)
const worker = new Worker('payments', ({ data }) => charge(data.orderId), { connection, concurrency: 5 }).on('error', console.error)

async function charge(orderId) {
  const [order] = await db.select().from(orders).where(eq(orders.id, orderId))
  if (order.status === 'paid') return
  const headers = MISTAKE === 'no-provider-key' ? {} : { 'idempotency-key': `order-${orderId}` }
  const response = await fetch(`${PROVIDER_URL}/charges/${orderId}`, { method: 'POST', headers, signal: AbortSignal.timeout(10_000) })
  if (!response.ok) throw new Error(`the provider answered ${response.status}`)
  await db.update(orders).set({ status: 'paid' }).where(eq(orders.id, orderId))
}

function enqueue(events) {
  return queue.addBulk(events.map(({ id, orderId }) => ({ name: 'charge', data: { orderId }, opts: { jobId: `outbox-${id}` } })))
}

async function publish() {
  const marked = await db.transaction(async (tx) => {
    const events = await tx.select().from(outbox).where(eq(outbox.published, false)).limit(50).for('update', { skipLocked: true })
    if (events.length === 0) return events
    if (MISTAKE !== 'mark-first') await enqueue(events)
    const ids = events.map(({ id }) => id)
    await tx.update(outbox).set({ published: true }).where(inArray(outbox.id, ids))
    return events
  })
  if (MISTAKE === 'mark-first' && marked.length > 0) await enqueue(marked)
}

let isStopping = false
async function relay() {
  while (!isStopping) {
    await publish().catch(console.error)
    await sleep(1000)
  }
}
const relaying = relay()

process.once('SIGTERM', async () => {
  isStopping = true
  await relaying
  await worker.close()
  await queue.close()
  await pool.end()
  process.exit(0)
})
