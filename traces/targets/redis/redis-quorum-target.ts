import { positions, type Ring } from '../../../models/dynamo/ring.ts'
import { RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import type { Replay } from '../../document/replay.ts'
import { quorumPlan } from '../../replay/quorum/quorum-plan.ts'
import type { QuorumOptions } from '../../replay/quorum/quorum-request.ts'
import type { ReplayableBug } from '../../replay/quorum/replayable.ts'
import { openInSandbox, rejectKeepOption, requirePrivate, type Target } from '../../replay/target.ts'
import { RedisQuorum, type RedisQuorumOptions } from './redis-quorum.ts'

const withoutBugs = 'without bugs'

/** Maps each replay level to the coordinator options that override those of the trace. */
const levels: Readonly<Record<string, (as: QuorumOptions) => Partial<QuorumOptions>>> = {
  'as in the trace': () => ({}),
  'R + W > N': ({ N, W }) => ({ R: N - W + 1 }),
  'write-back': () => ({ writeBack: 'at once' }),
  'timestamps after the newest': () => ({ stamps: 'query at once' }),
  'strict quorum': () => ({ quorum: 'strict' }),
  [withoutBugs]: () => ({}),
}

/** The settings that give the store each bug of the model. A tombstone is collected whenever the trace does so, which needs no setting. */
const bugSettings: Readonly<Record<ReplayableBug, (ring: Ring) => Partial<RedisQuorumOptions>>> = {
  'ties-unbroken': () => ({ conflicts: 'timestamp' }),
  'last-message-wins': () => ({ conflicts: 'arrival' }),
  'no-tombstones': () => ({ omitsTombstones: true }),
  'tombstones-collected-early': () => ({}),
  'hint-deleted-when-sent': () => ({ deletesHintsEarly: true }),
  'buffered-writes': () => ({ isVolatile: true }),
  'virtual-nodes-counted-twice': (ring) => ({ preferenceList: positions(ring) }),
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
      const quorum = quorumOptions(replayed, level, name)
      const servers: RedisServer[] = []
      while (servers.length < nodes) servers.push(await RedisServer.start(sandbox(), program, quorum.isVolatile ? [] : durableSettings))
      return { adapter: new RedisQuorum(servers, quorum), where: `keys ${name}*` }
    }),
}

/** Derives the coordinator options from the trace's constants and bugs, then applies the level's overrides. */
export function quorumOptions({ trace, states, simulation }: Replay, level: string, key: string): RedisQuorumOptions {
  const constants = trace.constants as unknown as Constants
  const { N, R, W, nodes, quorum, readRepair, stamps } = constants
  const first = simulation.record(states[0] ?? [])
  const ahead = Array.from({ length: nodes }, (_, i) => first[`ahead[${i}]`] as number)
  const writeBack = { none: 'none', async: 'after', sync: 'before' } as const
  const traceOptions: QuorumOptions = { N, R, W, quorum, stamps, writeBack: writeBack[readRepair] }
  const bugs = trace.bugs as readonly ReplayableBug[]
  const store: Partial<RedisQuorumOptions> =
    level === withoutBugs
      ? { guardsTombstones: bugs.includes('tombstones-collected-early') }
      : Object.assign({}, ...bugs.map((bug) => bugSettings[bug](constants)))
  return { ...traceOptions, ...store, ...levels[level]?.(traceOptions), level, isAsInTrace: level === defaultLevel, key, ahead }
}

interface Constants extends Ring, Pick<QuorumOptions, 'R' | 'W'> {
  readonly readRepair: 'none' | 'async' | 'sync'
  readonly stamps: 'clock' | 'query'
}
