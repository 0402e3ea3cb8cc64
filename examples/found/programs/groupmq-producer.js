import { Redis } from 'ioredis'

const { Queue } = await import(process.env.PACKAGE)

const redis = new Redis('redis://redis').on('error', () => {})

// The proposed fix, which no release has: a script that the server has forgotten is sent again.
if (process.env.RELOADS_SCRIPTS === 'true') {
  const sources = new Map()
  const [script, evalsha] = [redis.script.bind(redis), redis.evalsha.bind(redis)]
  redis.script = async (action, source) => {
    const digest = await script(action, source)
    sources.set(digest, source)
    return digest
  }
  redis.evalsha = (digest, ...args) =>
    evalsha(digest, ...args).catch((error) =>
      error.message.startsWith('NOSCRIPT') ? redis.eval(sources.get(digest), ...args) : Promise.reject(error),
    )
}

const queue = new Queue({ redis, namespace: 'jobs' })

export const add = async (data) => void (await queue.add({ groupId: 'group', data }))
