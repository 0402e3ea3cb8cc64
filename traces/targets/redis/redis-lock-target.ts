/** The `redis-lock` target, which replays traces of the `chubby` model. */
import { UserError } from '../../../checker/index.ts'
import { describeKeys, keyPrefixOf, redisFor, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { LockAdapter } from '../../replay/locks/lock-adapter.ts'
import { lockPlan } from '../../replay/locks/lock-plan.ts'
import { openInSandbox, rejectKeepOption, type Target } from '../../replay/target.ts'
import { RedisLock } from './redis-lock.ts'

const [single, fenced, redlock] = ['SET NX PX', 'SET NX PX with fencing token', 'Redlock'] as const

export const redisLockTarget: Target = {
  name: 'redis-lock',
  about: 'a lock in Redis: one private server, your own, or five servers',
  models: ['chubby'],
  levels: [single, fenced, redlock],
  acceptsUrl: true,
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: lockPlan,
  open: (options) =>
    openInSandbox('redis-lock', options, async ({ sandbox, name }) => {
      rejectKeepOption('redis-lock', options)
      const { url, level = single, keep = false } = options
      if (url !== undefined && level === redlock)
        throw new UserError('bad-option', `${redlock} needs five private servers; remove --target to start them`)
      const { address, warnings } = await redisFor(options, sandbox)
      const servers = [address]
      while (level === redlock && servers.length < 5) servers.push((await redisFor(options, sandbox)).address)
      const lock = new RedisLock(servers, { level, root: keyPrefixOf(name), isFenced: level === fenced, keep })
      return { adapter: new LockAdapter(lock), where: describeKeys(name, options), warnings }
    }),
}
