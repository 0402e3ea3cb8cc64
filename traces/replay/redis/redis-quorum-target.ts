import type { Replay } from '../../document/replay.ts'
import { quorumPlan } from '../quorum/quorum-plan.ts'
import type { QuorumOptions } from '../quorum/quorum-request.ts'
import { openInSandbox, rejectKeepOption, requireInstalled, requirePrivate, type Target } from '../target.ts'
import { RedisQuorum, type RedisQuorumOptions } from './redis-quorum.ts'
import { RedisServer, redisProgram, redisRemedy } from './redis-server.ts'

/** For each level, the coordinator options that override those of the trace. */
const levels: Readonly<Record<string, (as: QuorumOptions) => Partial<QuorumOptions>>> = {
  'as in the trace': () => ({}),
  'R + W > N': ({ N, W }) => ({ R: N - W + 1 }),
  'write-back': () => ({ writeBack: 'at once' }),
  'timestamps after the newest': () => ({ stamps: 'query at once' }),
  'strict quorum': () => ({ quorum: 'strict' }),
}

const [defaultLevel = ''] = Object.keys(levels)

/** Makes servers sync each write to disk before replying, so that a crash loses no data. */
export const durableSettings: readonly string[] = ['--appendonly', 'yes', '--appendfsync', 'always']

/** The `redis-quorum` target, which replays traces of the `dynamo` model. */
export const redisQuorumTarget: Target = {
  name: 'redis-quorum',
  about: "independent Redis servers with Counterpoint's own quorum coordinator (private servers)",
  models: ['dynamo'],
  levels: Object.keys(levels),
  missing: () => (redisProgram() === null ? redisRemedy : null),
  plan: quorumPlan,
  open: (options, { nodes = 3 }, replayed) =>
    openInSandbox('redis-quorum', options, async ({ sandbox, name }) => {
      rejectKeepOption('redis-quorum', options)
      const { level = defaultLevel } = options
      requirePrivate(options, 'redis-quorum crashes servers, which needs private servers')
      const program = requireInstalled(redisProgram(), redisRemedy)
      const servers: RedisServer[] = []
      while (servers.length < nodes) servers.push(await RedisServer.start(sandbox(), program, durableSettings))
      return { adapter: new RedisQuorum(servers, quorumOptions(replayed, level, name)), where: `keys ${name}*` }
    }),
}

/** Derives the coordinator options from the trace's constants, then applies the level's overrides. */
export function quorumOptions({ trace, states, simulation }: Replay, level: string, key: string): RedisQuorumOptions {
  const { N, R, W, nodes, quorum, readRepair, stamps } = trace.constants as unknown as Constants
  const first = simulation.record(states[0] ?? [])
  const ahead = Array.from({ length: nodes }, (_, i) => first[`ahead[${i}]`] as number)
  const writeBack = { none: 'none', async: 'after', sync: 'before' } as const
  const traceOptions: QuorumOptions = { N, R, W, quorum, stamps, writeBack: writeBack[readRepair] }
  return { ...traceOptions, ...levels[level]?.(traceOptions), level, isAsInTrace: level === defaultLevel, key, ahead }
}

interface Constants extends Pick<QuorumOptions, 'N' | 'R' | 'W' | 'quorum'> {
  readonly nodes: number
  readonly readRepair: 'none' | 'async' | 'sync'
  readonly stamps: 'clock' | 'query'
}
