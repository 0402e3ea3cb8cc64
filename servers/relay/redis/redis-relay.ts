/** Relays the connections of a simulated Redis and of its replicas to one database of a real server. */
import { clearTimeout, setTimeout } from 'node:timers'
import type { Redis } from 'ioredis'
import { redact } from '../../../core/redact.ts'
import type { Relay, RelayClock, RelayOptions } from '../relay.ts'
import { ClaimedDatabase } from './claimed-database.ts'
import { RedisPrimary } from './primary.ts'
import { RedisReplica } from './replica.ts'
import { redisPort } from './replication-status.ts'
import { StreamServer } from './user-code.ts'

type RedisRelayOptions = RelayOptions<(url: string) => unknown, (redis: Redis) => unknown>

/** @throws UserError `bad-option` if the server cannot be used, or `prepare` fails */
export async function openRedisRelay(options: RedisRelayOptions): Promise<Relay> {
  const database = new ClaimedDatabase(options)
  try {
    await database.open()
    const replicas: RedisReplica[] = []
    const primary = new RedisPrimary(options, database, replicas)
    replicas.push(...options.replicas.map((one) => new RedisReplica(one, database, primary)))
    await prepareNodes(options, primary, replicas)
    return createRelay(options.context, database, primary, replicas)
  } catch (error) {
    await database.close().catch(() => {})
    throw error
  }
}

/** Opens the nodes, and runs `prepare` on the primary. The date stands still for that, but its timers are real. */
async function prepareNodes(options: RedisRelayOptions, primary: RedisPrimary, replicas: readonly RedisReplica[]): Promise<void> {
  const { context, prepare, preparedAtMs, runPrepare } = options
  const streams = new StreamServer((client) => primary.accept(client, 'prepare'))
  const startTimer: RelayClock['startTimer'] = (delayMs, _text, fire) => {
    const timer = setTimeout(() => streams.enqueue(fire), delayMs).unref()
    return () => clearTimeout(timer)
  }
  for (const node of [primary, ...replicas]) await node.open({ dateMs: preparedAtMs, startTimer })
  if (prepare !== undefined)
    await streams.runOption(`${context}.prepare`, () => streams.listenDuring((url) => runPrepare(() => prepare(url))))
  await primary.save()
}

function createRelay(context: string, database: ClaimedDatabase, primary: RedisPrimary, replicas: readonly RedisReplica[]): Relay {
  return {
    port: redisPort,
    replicas,
    start: (clock) => primary.start(clock),
    stop: () => primary.stop(),
    accept: (client) => primary.accept(client),
    isObservationStale: (dateMs) => primary.isObservationStale(dateMs),
    observe: (dateMs) => primary.observe(dateMs),
    takeCommits: () => primary.log.takeCommits(),
    async reset(seed) {
      for (const node of [...replicas, primary]) await node.reset(seed)
    },
    async rewind(position) {
      for (const replica of replicas) await replica.apply(position)
      await primary.rewind(position)
      for (const replica of replicas) await replica.moveTo(primary.position)
      return primary.position
    },
    reviewRun: () => database.review('changed'),
    reviewCheck: () => database.review('all'),
    listWarnings() {
      if (database.unownedKey === undefined) return []
      const problem = `another client has written keys such as ${database.unownedKey}, which stay, and which the nodes could read`
      return [redact(`${context.replace(/^\w+: /, '')}.server: ${problem}; give a database that nothing else uses`)]
    },
    close: () => database.close(),
  }
}
