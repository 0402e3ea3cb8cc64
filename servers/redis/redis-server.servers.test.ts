/** Tests private Redis servers and the outcomes of commands. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ServerSandbox } from '../server-sandbox.ts'
import { RedisConnection, RedisServer, redisProgram, redisRemedy } from './redis-server.ts'

const program = redisProgram()

describe.skipIf(program === null)(`a private Redis server${program === null ? ` (${redisRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let server: RedisServer

  beforeAll(async () => {
    sandbox = new ServerSandbox('redis-test')
    server = await RedisServer.start(sandbox, program ?? '')
  })
  afterAll(() => sandbox?.close())

  it('returns command results, and errors with their codes', async () => {
    const connection = await RedisConnection.open(server.address)
    expect(await connection.product()).toMatch(/^(Redis|Valkey) \d+\.\d+/)
    expect(await connection.command('SET', 'x', 1)).toEqual({ kind: 'ok', value: 'OK' })
    expect(await connection.command('SET', 'x', 2, 'NX')).toEqual({ kind: 'ok', value: null })
    expect(await connection.command('GET', 'x')).toEqual({ kind: 'ok', value: '1' })
    expect(await connection.command('LPUSH', 'x', 1)).toMatchObject({ kind: 'error', code: 'WRONGTYPE', definite: true })
    await expect(connection.commandOrThrow('NONE')).rejects.toThrow('unknown command')
    connection.close()
  })

  it('loses its data in a crash, and connections do not reconnect', async () => {
    const connection = await RedisConnection.open(server.address)
    await connection.commandOrThrow('SET', 'y', 1)
    const waiting = connection.command('BLPOP', 'nothing', 0)
    await server.crash()
    expect(await waiting).toMatchObject({ kind: 'error', code: 'lost', definite: false })
    await server.restart()
    expect(await connection.command('GET', 'y')).toMatchObject({ kind: 'error', code: 'not connected', definite: true })
    const next = await RedisConnection.open(server.address)
    expect(await next.command('GET', 'y')).toEqual({ kind: 'ok', value: null })
    next.close()
    connection.close()
  })

  it('reports an unreachable server without revealing the password', async () => {
    const port = await sandbox.freePort()
    await expect(RedisConnection.open({ url: `redis://me:secret@127.0.0.1:${port}/0` })).rejects.toThrow(
      `cannot reach Redis at redis://me@127.0.0.1:${port}/0`,
    )
  })
})
