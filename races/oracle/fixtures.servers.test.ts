import { randomUUID } from 'node:crypto'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkRaces } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'

describe.skipIf(postgresSkipNote !== '')(`fixtures that setup does not return${postgresSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  let pool: pg.Pool
  beforeAll(async () => {
    server = await startTestPostgres(`create table numbered (id serial primary key); create table notes (user_id text);
      create table named (id uuid primary key default gen_random_uuid()); create table wallets (age int, cents bigint)`)
    pool = new pg.Pool({ connectionString: server.url })
  })
  afterAll(() => pool?.end().then(() => server.stop()))
  const insert = async (sql: string) => (await pool.query(`insert into ${sql} returning id`)).rows[0].id as unknown

  it.each([
    ['a sequence', 'numbered', () => insert('numbered default values')],
    ['the server', 'named', () => insert('named default values')],
    ['the application', 'named', () => insert(`named values ('${randomUUID()}')`)],
  ])('are told apart by IDs that %s generates', async (_, table, createUser) => {
    const search = (isShared: boolean) => {
      let [ann, bob, current]: unknown[] = []
      async function authenticate(id: unknown) {
        current = id
        await pool.query(`select from ${table} where id = $1`, [id])
        return isShared ? current : id
      }
      return checkRaces({
        async setup() {
          ann = await createUser()
          bob = await createUser()
        },
        calls: {
          post: async () => void (await pool.query('insert into notes values ($1)', [await authenticate(ann)])),
          browse: async () => void (await authenticate(bob)),
        },
      })
    }
    expect((await raceOf(search(true))).message).toMatch(/table notes\.user_id holds setup's ID .* instead of setup's ID/)
    await search(false)
  })

  it('are a gap if the calls change a random number of theirs, and not if they leave it alone', async () => {
    let seed = 1
    const search = (columns: string) => {
      const deposit = async () => void (await pool.query('update wallets set cents = cents + 5'))
      const setup = () => pool.query(`delete from wallets; insert into wallets (${columns}) values (${(seed++ * 5005) % 907}, 100)`)
      return checkRaces({ setup, calls: { a: deposit, b: deposit } })
    }
    await expect(search('cents, age')).rejects.toThrow(/the gap not-compared.*table wallets\.cents/s)
    await search('age, cents')
  })
})
