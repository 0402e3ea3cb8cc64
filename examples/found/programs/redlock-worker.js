/** A worker that locks a job on one Redis. With `AWAITS_REPLICA`, the lock counts only once the replica has it. */
import { Redis } from 'ioredis'

const { default: Redlock } = await import(process.env.PACKAGE)
const redis = new Redis({ host: 'db' }).on('error', () => {})
const redlock = new Redlock([redis], { retryCount: 0 }).on('error', () => {})
let held

/** After a failover, `WAIT` runs on a new connection and says nothing about the lock. So the lock is read again. */
const isReplicated = async ({ value }) => (await redis.wait(1, 1000)) === 1 && (await redis.get('job')) === value

export async function acquire(ms) {
  try {
    const lock = await redlock.acquire(['job'], ms)
    if (process.env.AWAITS_REPLICA === 'true' && !(await isReplicated(lock))) return false
    held = lock
    return lock.expiration > Date.now()
  } catch {
    return false
  }
}

export const release = async () => void (await held?.release())
