/** A queue of BullMQ and a worker for it, with default options. */
import { Queue, Worker } from 'bullmq'

const connection = { host: 'db' }
const queue = new Queue('q', { connection }).on('error', () => {})
new Worker('q', () => new Promise((resolve) => setTimeout(resolve, 100)), { connection }).on('error', () => {})

export const add = async (id) => void (await queue.add('job', id))
