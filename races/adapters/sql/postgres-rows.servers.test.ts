import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { seeded } from '../../../core/random.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'
import { PostgresRows } from './postgres-rows.ts'

describe.skipIf(postgresSkipNote !== '')(`the changes to a PostgreSQL table${postgresSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  let pool: pg.Pool
  const query = async (text: string): Promise<object[][]> => [await pool.query(text)].flat().map(({ rows }) => rows)

  beforeAll(async () => {
    server = await startTestPostgres('create table seats (hall int, number int, n int)')
    pool = new pg.Pool({ connectionString: server.url })
  })
  afterAll(() => pool?.end().then(() => server.stop()))

  it.each([[['hall', 'number']], [[]]])('add up to its rows with the key %j, beside a long transaction', async (key) => {
    const [random, follower, slow] = [seeded(1), new PostgresRows(query, 'seats', key), await pool.connect()]
    onTestFinished(() => slow.release(true))
    const known: string[] = []
    await query('delete from seats')
    for (let hall = 0; hall < 60; hall++) {
      const where = `where hall = ${random(hall + 1)} and number <= ${random(4)}`
      const statements = [`update seats set n = n + 1 ${where}`, `delete from seats ${where}`, 'select 1']
      if (hall % 10 === 2) await slow.query(`begin; savepoint a; insert into seats values (-${hall}, 1, 0)`)
      if (hall % 10 === 6) await slow.query('commit')
      await query(`insert into seats select ${hall}, generate_series(1, ${random(4)}), 0; ${statements[random(3)]}`)
      const { added, removed } = await follower.readChanges()
      known.push(...added.map((row) => JSON.stringify(row)))
      for (const row of removed) expect(known.splice(known.indexOf(JSON.stringify(row)), 1)).toEqual([JSON.stringify(row)])
      expect(known.sort()).toEqual((await query('select * from seats'))[0]?.map((row) => JSON.stringify(row)).sort())
    }
  })

  it('leave out the rows of earlier transactions, also if a row is deleted', async () => {
    const follower = new PostgresRows(query, 'seats', [])
    await query('delete from seats')
    for (let hall = 0; hall < 5; hall++) {
      await query(`insert into seats select ${hall}, generate_series(1, 10), 0`)
      expect((await follower.readChanges()).added).toHaveLength(10)
    }
    await query('delete from seats where hall = 2 and number = 1')
    expect(await follower.readChanges()).toMatchObject({ added: { length: 9 }, removed: { length: 10 } })
  })
})
