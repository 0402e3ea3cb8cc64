import { RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { electionPlan } from '../../replay/locks/election-plan.ts'
import { openInSandbox, rejectKeepOption, requirePrivate, type Target } from '../../replay/target.ts'
import { Redlock } from './redlock.ts'

const checkedLevel = 'lock checked before each request'

/** The persistence settings for each level, which determine whether locks survive a crash. */
const settingsByLevel: Readonly<Record<string, readonly string[]>> = {
  'appendonly no': [],
  'appendfsync always': ['--appendonly', 'yes', '--appendfsync', 'always'],
  [checkedLevel]: [],
}

const [defaultLevel = ''] = Object.keys(settingsByLevel)

/** The `redlock` target, which replays traces of the `chubby-cell` model. */
export const redlockTarget: Target = {
  name: 'redlock',
  about: 'a lock granted by a majority of Redis servers (private servers)',
  models: ['chubby-cell'],
  levels: Object.keys(settingsByLevel),
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: electionPlan,
  open: (options, { nodes = 5 }) =>
    openInSandbox('redlock', options, async ({ sandbox, name }) => {
      rejectKeepOption('redlock', options)
      const { level = defaultLevel } = options
      requirePrivate(options, 'redlock crashes servers, which needs private servers')
      const program = requireInstalled(redisProgram(), redisRemedy)
      const servers: RedisServer[] = []
      while (servers.length < nodes) servers.push(await RedisServer.start(sandbox(), program, settingsByLevel[level]))
      return { adapter: new Redlock(servers, { level, key: name, checksLock: level === checkedLevel }), where: `key ${name}` }
    }),
}
