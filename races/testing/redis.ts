/** A private Redis server for the tests of race searches. */
import { RedisServer, redisProgram, redisRemedy } from '../../traces/replay/redis/redis-server.ts'
import { ServerSandbox } from '../../traces/replay/servers/server-sandbox.ts'

/** What to install before `startRedis` can work, or `null` if nothing is missing. */
export const missingRedis: string | null = redisProgram() === null ? redisRemedy : null

export async function startRedis(): Promise<{ readonly url: string; stop(): Promise<void> }> {
  const sandbox = new ServerSandbox('races-redis')
  try {
    const { port } = await RedisServer.start(sandbox, redisProgram() ?? '')
    return { url: `redis://127.0.0.1:${port}`, stop: () => sandbox.close() }
  } catch (error) {
    await sandbox.close()
    throw error
  }
}
