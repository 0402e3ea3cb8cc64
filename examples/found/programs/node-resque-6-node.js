/** A client of node-resque 6 whose jobs are all due at one time. The node `scheduler` adds the first job, and then promotes the jobs. */
const { Queue, Scheduler } = (await import(process.env.PACKAGE)).default
const connection = { pkg: 'ioredis', host: 'db', port: 6379 }
const queue = new Queue({ connection }, {})
await queue.connect()

export const enqueue = (id) => queue.enqueueAt(Date.UTC(2024, 0, 1), 'q', 'job', [id])

if (process.env.HOSTNAME === 'scheduler') {
  await enqueue(1)
  const scheduler = new Scheduler({ connection })
  await scheduler.connect()
  scheduler.start()
}
