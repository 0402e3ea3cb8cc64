/** A worker of BullMQ that also adds jobs. */
const { Queue, Worker } = await import(process.env.PACKAGE)
const connection = { host: 'db', port: 6379 }
const queue = new Queue('q', { connection }).on('error', () => {})
new Worker('q', async () => {}, { connection }).on('error', () => {})

export const enqueue = async (id) => void (await queue.add('job', { id }))
