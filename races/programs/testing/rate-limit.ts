/** A fixed-window rate limiter reads the count and writes it back. Uses ioredis. */
import { Redis } from 'ioredis'
import { defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

const limit = 2
const windowSeconds = 60

function createLimiter(redis: Redis, variant: ProgramVariant) {
  return {
    async allow(user: string) {
      const key = `rate:${user}`
      if (variant === 'fixed') {
        const replies = await redis.multi().set(key, 0, 'EX', windowSeconds, 'NX').incr(key).exec()
        return Number(replies?.[1]?.[1]) <= limit
      }
      const count = Number(await redis.get(key)) + 1
      await redis.set(key, count, 'EX', windowSeconds)
      return count <= limit
    },
  }
}

export const rateLimit: RaceProgram = {
  name: 'rate limit',
  servers: ['redis'],
  symptom: /no serial order.*this schedule:[^\n]*rate:ann = [^\n]*'[12]'/s,
  async open(variant, urls) {
    const redis = new Redis(urls.redis)
    const options = defineOptions({
      async setup() {
        await redis.del('rate:ann')
        return createLimiter(redis, variant)
      },
      calls: { first: (app) => app.allow('ann'), second: (app) => app.allow('ann'), third: (app) => app.allow('ann') },
    })
    return { options, close: () => redis.quit() }
  },
}
