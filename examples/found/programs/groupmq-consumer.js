/** A queue of groupmq, and a worker for it unless `ONLY_ADDS` is set. */
import { Redis } from 'ioredis'

const { Queue, Worker } = await import(process.env.PACKAGE)
export const queue = new Queue({ redis: new Redis('redis://redis', { maxRetriesPerRequest: null }).on('error', () => {}), namespace: 'q' })
if (!process.env.ONLY_ADDS) new Worker({ queue, handler: () => new Promise((resolve) => setTimeout(resolve, 100)) }).on('error', () => {})
