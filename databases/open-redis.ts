/** Opens a range of scratch keys on Redis or Valkey. */
import { RedisClients } from '../servers/redis/redis-clients.ts'
import {
  keyPrefixOf,
  type RedisAddress,
  RedisConnection,
  RedisServer,
  redisFor,
  redisProgram,
  redisRemedy,
} from '../servers/redis/redis-server.ts'
import { requireInstalled } from '../servers/require-installed.ts'
import { ServerSandbox } from '../servers/server-sandbox.ts'
import { createKeyNamer, type DatabaseConnection, type DatabaseSetup, type ScratchDatabase } from './database.ts'

/** The server settings without which Redis does not promise durability. */
const durableSettings: readonly string[] = ['--appendonly', 'yes', '--appendfsync', 'always']

export async function openRedis({ url, replica, name, defer }: DatabaseSetup): Promise<ScratchDatabase> {
  const createSandbox = (): ServerSandbox => {
    const sandbox = new ServerSandbox('redis')
    defer(() => sandbox.close())
    return sandbox
  }
  const own =
    url === undefined ? await RedisServer.start(createSandbox(), requireInstalled(redisProgram(), redisRemedy), durableSettings) : undefined
  const locations = []
  for (const one of [url, replica]) locations.push(one === undefined ? undefined : await redisFor({ url: one }, createSandbox))
  const address = own?.address ?? { url: url ?? '' }
  const [created, nameKeys, clients] = [[] as string[], createKeyNamer(keyPrefixOf(name)), new RedisClients([address])]
  defer(() => clients.closeAndDelete(created))
  return {
    name: await (await clients.of('monitor')).product(),
    warnings: locations.flatMap((location) => location?.warnings ?? []),
    connect: () => connect(address),
    connectReplica: replica === undefined ? undefined : () => connect({ url: replica }),
    crash: own && (() => own.restart()),
    statements: {
      begin: () => 'MULTI',
      end: (action) => (action === 'commit' ? 'EXEC' : 'DISCARD'),
      append: (key, element) => `APPEND ${key} ,${element}`,
      readLists: (keys) => `MGET ${keys.join(' ')}`,
      write: (key, value) => `SET ${key} ${value}`,
      read: (key) => `GET ${key}`,
    },
    createKeys: async (count) => {
      const keys = nameKeys(count)
      created.push(...keys)
      return keys
    },
  }
}

async function connect(address: RedisAddress): Promise<DatabaseConnection> {
  const connection = await RedisConnection.open(address)
  return {
    run: (statement) => connection.command(...(statement.split(' ') as [string, ...string[]])),
    close: async () => connection.close(),
  }
}
