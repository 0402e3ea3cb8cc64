/** A lock expires while its holder pauses, and the holder then overwrites the next holder's update. Uses ioredis. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

const deleteIfHeld = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"
const setIfHeld = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('set', KEYS[2], ARGV[2]) end"

function createWallet(redis: Redis, variant: ProgramVariant) {
  async function acquire(): Promise<string | null> {
    const token = randomUUID()
    for (let attempt = 0; attempt < 3; attempt++) {
      if (await redis.set('lock:wallet', token, 'PX', 5000, 'NX')) return token
      await sleep(200)
    }
    return null
  }
  return {
    /** Returns whether the deposit was made. */
    async deposit(amount: number): Promise<boolean> {
      const token = await acquire()
      if (token === null) return false
      try {
        const balance = Number(await redis.get('wallet')) + amount
        if (variant === 'racy') return (await redis.set('wallet', balance)) === 'OK'
        return (await redis.eval(setIfHeld, 2, 'lock:wallet', 'wallet', token, balance)) === 'OK'
      } finally {
        await redis.eval(deleteIfHeld, 1, 'lock:wallet', token)
      }
    },
  }
}

export const expiringLock: RaceProgram = {
  name: 'expiring lock',
  servers: ['redis'],
  symptom: /a deposit was lost.*expires/s,
  hasFixedCallers: true,
  async open(variant, urls) {
    const redis = new Redis(urls.redis)
    const options = defineOptions({
      async setup() {
        await redis.del('lock:wallet', 'wallet')
        return createWallet(redis, variant)
      },
      calls: { ten: (wallet) => wallet.deposit(10), five: (wallet) => wallet.deposit(5) },
      // A deposit may be refused when the lock is busy, which never happens in a serial order.
      async check(_, { ten, five }) {
        assert.equal(Number(await redis.get('wallet')), (ten ? 10 : 0) + (five ? 5 : 0), 'a deposit was lost')
      },
    })
    return { options, close: () => redis.quit() }
  },
}
