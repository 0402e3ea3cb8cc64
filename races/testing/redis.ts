/** A private Redis server for the tests of race searches. */

import { Redis } from 'ioredis'
import { RedisServer, redisProgram, redisRemedy } from '../../servers/redis/redis-server.ts'
import { requireInstalled } from '../../servers/require-installed.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { guardTwin, type TestServer } from './twin.ts'

const program = redisProgram()

/** The suffix for the title of a skipped suite, or an empty string if Redis is installed. */
export const redisSkipNote: string = program === null ? ` (skipped: ${redisRemedy})` : ''

/**
 * Starts a server on loopback.
 * @param twinKeys the keys to create in the twin, database 9, with a day to live. The tests must then avoid FLUSHALL.
 */
export async function startTestRedis(twinKeys: readonly string[] = []): Promise<TestServer> {
  const sandbox = new ServerSandbox('races-redis')
  try {
    const { port } = await RedisServer.start(sandbox, requireInstalled(program, redisRemedy))
    const url = `redis://127.0.0.1:${port}`
    const twin = new Redis(url, { db: 9 })
    for (const key of twinKeys) await twin.set(key, 'twin', 'EX', 86_400)
    const readKey = async (key: string): Promise<unknown> => [key, await twin.get(key), await twin.pexpiretime(key)]
    const readTwin = async (): Promise<unknown> => Promise.all((await twin.keys('*')).sort().map(readKey))
    return await guardTwin(url, readTwin, () => {
      twin.disconnect()
      return sandbox.close()
    })
  } catch (error) {
    await sandbox.close()
    throw error
  }
}
