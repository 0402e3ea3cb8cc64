import { electionPlan } from '../locks/election-plan.ts'
import { openInSandbox, required, requirePrivate, type Target } from '../target.ts'
import { RedisServer, redisProgram, redisRemedy } from './redis-server.ts'
import { Redlock } from './redlock.ts'

/** The persistence settings for each level, which determine whether locks survive a crash. */
const settingsOf: Readonly<Record<string, readonly string[]>> = {
  'appendonly no': [],
  'appendfsync always': ['--appendonly', 'yes', '--appendfsync', 'always'],
}

const [usualLevel = ''] = Object.keys(settingsOf)

/** The `redlock` target, which replays traces of the `chubby-cell` model. */
export const redlockTarget: Target = {
  name: 'redlock',
  about: 'a lock granted by a majority of Redis servers (private servers)',
  models: ['chubby-cell'],
  levels: Object.keys(settingsOf),
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: electionPlan,
  open: (options, { nodes = 5 }) =>
    openInSandbox('redlock', options, async ({ sandbox, name }) => {
      const { level = usualLevel } = options
      requirePrivate(options, 'redlock crashes servers, which needs private ones')
      const program = required(redisProgram(), redisRemedy)
      const servers: RedisServer[] = []
      while (servers.length < nodes) servers.push(await RedisServer.start(sandbox(), program, settingsOf[level]))
      return { adapter: new Redlock(servers, { level, key: name }), where: `key ${name}` }
    }),
}
