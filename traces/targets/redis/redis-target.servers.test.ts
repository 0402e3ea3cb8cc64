/** Replays on a user's Redis in restrictive configurations. Database 0 holds a key of the user's that must survive. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { sqs } from '../../../models/index.ts'
import { RedisConnection, RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { fuzz } from '../../fuzz/fuzz.ts'
import { ReusableTarget } from '../../replay/reusable-target.ts'
import { targetNamed } from '../targets.ts'
import { lockTrace, lostUpdateTrace, replayOnUrl } from '../testing/user-servers.ts'

const program = redisProgram()
const locks = lockTrace()
const lostUpdate = lostUpdateTrace()

describe.skipIf(program === null)(`a user's Redis${program === null ? ` (skipped: ${redisRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let admin: RedisConnection
  let host = ''
  beforeEach(async () => {
    sandbox = new ServerSandbox('redis-target-test')
    const server = await RedisServer.start(sandbox, program ?? '')
    host = `127.0.0.1:${server.port}`
    admin = await RedisConnection.open(server.address)
    await admin.commandOrThrow('SET', 'lock', 'mine')
  })
  afterEach(async () => {
    const keys = await admin.commandOrThrow('KEYS', '*')
    admin.close()
    await sandbox.close()
    expect(keys).toEqual(['lock'])
  })

  it('uses the database of the URL, and refuses one that does not exist', async () => {
    expect(await replayOnUrl('redis-lock', locks, { url: `redis://${host}/3`, keep: true })).toMatch(/^reproduced: /)
    expect(await admin.info('keyspace')).toContain('db3:')
    await expect(replayOnUrl('redis-transactions', lostUpdate, { url: `redis://${host}/16`, keep: true })).rejects.toThrow(
      /rejected the connection: ERR DB index is out of range/,
    )
  })

  it.each([
    [/maxmemory/, async () => admin.commandOrThrow('CONFIG', 'SET', 'maxmemory', 1)],
    [/read only replica/, async () => admin.commandOrThrow('REPLICAOF', '127.0.0.1', await sandbox.freePort())],
    [/good replicas/, async () => admin.commandOrThrow('CONFIG', 'SET', 'min-replicas-to-write', 1)],
    [/permissions|can't run this command/, async () => admin.commandOrThrow('ACL', 'SETUSER', 'default', '-@write')],
  ])('is inconclusive if the server refuses writes: %s', async (error, configure) => {
    await configure()
    const url = `redis://${host}`
    const fuzzed = async (name: string, model: typeof sqs): Promise<string> => {
      const { verdict, reason } = await fuzz(model, targetNamed(name), { url, runs: 10 })
      return `${verdict}: ${reason}`
    }
    for (const result of [
      await replayOnUrl('redis-lock', locks, { url }),
      await replayOnUrl('redis-lock', locks, { url, level: 'SET NX PX with fencing token' }),
      await replayOnUrl('redis-transactions', lostUpdate, { url }),
      await fuzzed('redis-stream', sqs),
    ]) {
      expect(result).toMatch(/^inconclusive: /)
      expect(result).toMatch(error)
    }
  })

  it('works for a user without the INFO permission, and reports a wrong login', async () => {
    await admin.commandOrThrow('ACL', 'SETUSER', 'ada', 'on', '>s3@cret', '~*', '+@all', '-@dangerous')
    expect(await replayOnUrl('redis-lock', locks, { url: `redis://ada@${host}?password=s3@cret` })).toMatch(/^reproduced: /)
    await expect(replayOnUrl('redis-lock', locks, { url: `redis://ada@${host}?password=wrong` })).rejects.toThrow(
      `the Redis server at redis://ada@${host} rejected the connection: WRONGPASS`,
    )
  })

  it('reports the keys that it lacks permission to delete', async () => {
    await admin.commandOrThrow('ACL', 'SETUSER', 'default', '-del')
    await expect(replayOnUrl('redis-lock', locks, { url: `redis://${host}/1` })).rejects.toThrow(/could not remove .*keys \{counterpoint_/)
  })

  it('warns if the server evicts keys', async () => {
    await admin.commandOrThrow('CONFIG', 'SET', 'maxmemory', '1gb')
    await admin.commandOrThrow('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru')
    const target = targetNamed('redis-lock')
    const ready = new ReusableTarget(target, { url: `redis://${host}` })
    await ready.ready(target.plan(locks), locks)
    await ready.close()
    expect(ready.caveats.warnings).toEqual([expect.stringContaining('maxmemory-policy allkeys-lru')])
  })
})
