import { Redis } from 'ioredis'
import mysql from 'mysql2/promise'
import pg from 'pg'
import { expect, it, onTestFinished } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { mariadbSkipNote, startTestMariadb } from '../testing/mariadb.ts'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'
import { redisSkipNote, startTestRedis } from '../testing/redis.ts'
import { toEffect } from './http/request-effect.ts'

const format = (wei: bigint): string => `{"wei": ${wei}}`

/** Expects a lost update of a balance that a double cannot tell from its neighbours. Only the stored JSON shows it. */
async function expectLostUpdate(write: (json: string) => Promise<unknown>): Promise<void> {
  const initial = 5000000000000000000n
  let balance = initial
  const read = controlled(async () => balance)
  async function deposit(): Promise<void> {
    balance = (await read()) + 1n
    await write(format(balance))
  }
  async function setup(): Promise<void> {
    balance = initial
    await write(format(balance))
  }
  await expect(checkRaces({ setup, calls: { a: deposit, b: deposit } })).rejects.toThrow(/this schedule: .*wei: '5000000000000000001'/)
}

it.skipIf(postgresSkipNote !== '')(`compares a long number in a JSON column of PostgreSQL${postgresSkipNote}`, async () => {
  const server = await startTestPostgres("create table wallets (balances jsonb); insert into wallets values ('{}')")
  const pool = new pg.Pool({ connectionString: server.url })
  onTestFinished(() => pool.end().then(() => server.stop()))
  await expectLostUpdate((json) => pool.query('update wallets set balances = $1', [json]))
})

it.skipIf(mariadbSkipNote !== '')(`compares a long number in a JSON column of MySQL${mariadbSkipNote}`, async () => {
  const server = await startTestMariadb("create table wallets (balances json); insert into wallets values ('{}')")
  const pool = mysql.createPool(server.url)
  onTestFinished(() => pool.end().then(() => server.stop()))
  await expectLostUpdate((json) => pool.query('update wallets set balances = ?', [json]))
})

it.skipIf(redisSkipNote !== '')(`compares a long number in a JSON text in Redis${redisSkipNote}`, async () => {
  const server = await startTestRedis()
  const redis = new Redis(server.url)
  onTestFinished(() => redis.quit().then(() => server.stop()))
  await expectLostUpdate((json) => redis.set('wallet', json))
})

it('keeps a long number in the body of a request', async () => {
  const effect = toEffect({ method: 'POST', target: '/', headers: new Map(), readBody: () => Buffer.from(format(5000000000000000001n)) })
  expect(await effect?.read()).toMatchObject({ payload: { body: { wei: '5000000000000000001' } } })
})
