/** A client of one mutex of redis-semaphore. */
import Redis from 'ioredis'

const { Mutex } = await import(process.env.PACKAGE)
export const mutex = new Mutex(new Redis('redis://db'), 'm', { onLockLost() {} })
