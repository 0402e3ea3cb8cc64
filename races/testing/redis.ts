/** A private Redis server for the tests of race searches. */
import { RedisServer, redisProgram, redisRemedy } from '../../traces/replay/redis/redis-server.ts'
import { ServerSandbox } from '../../traces/replay/servers/server-sandbox.ts'
import { requireInstalled } from '../../traces/replay/target.ts'

const program = redisProgram()

/** The suffix for the title of a skipped suite, or an empty string if Redis is installed. */
export const redisSkipNote: string = program === null ? ` (skipped: ${redisRemedy})` : ''

/** Starts a server on loopback. */
export async function startTestRedis(): Promise<{ readonly url: string; stop(): Promise<void> }> {
  const sandbox = new ServerSandbox('races-redis')
  try {
    const { port } = await RedisServer.start(sandbox, requireInstalled(program, redisRemedy))
    return { url: `redis://127.0.0.1:${port}`, stop: () => sandbox.close() }
  } catch (error) {
    await sandbox.close()
    throw error
  }
}
