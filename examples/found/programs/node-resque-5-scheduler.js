/** A scheduler of node-resque 5 that also adds delayed jobs. */
const { Queue, Scheduler } = (await import(process.env.PACKAGE)).default
const connection = { pkg: 'ioredis', host: 'db', port: 6379 }
const scheduler = new Scheduler({ connection }).on('error', () => {})
const queue = new Queue({ connection }, {}).on('error', () => {})
await scheduler.connect()
await queue.connect()
scheduler.start()

export const enqueue = (id) => queue.enqueueIn(1000, 'q', 'job', [id])
