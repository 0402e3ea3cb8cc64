import pg from 'pg'
import postgres from 'postgres'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { raceOf } from '../../testing/outcomes.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'

type Query = (text: string) => Promise<readonly unknown[]>

describe.skipIf(postgresSkipNote !== '')(`PostgreSQL notifications${postgresSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  beforeAll(async () => {
    server = await startTestPostgres('create table orders (paid bool); insert into orders values (false)')
  })
  afterAll(() => server?.stop())

  async function connectPg(): Promise<Query> {
    const client = new pg.Client(server.url)
    await client.connect()
    onTestFinished(() => client.end())
    return async (text) => (await client.query(text)).rows
  }

  async function connectPostgresJs(): Promise<Query> {
    const sql = postgres(server.url, { max: 1 })
    onTestFinished(() => sql.end())
    return async (text) => sql.unsafe(text)
  }

  describe.each([
    ['pg', connectPg],
    ['postgres.js', connectPostgresJs],
  ])('through %s', (_, connect) => {
    /** Each call sends the statements if the order is unpaid, and then pays it. */
    async function search(statements: readonly string[], options: { harmless?: RegExp; accept?: string[] } = {}) {
      const [a, b] = [await connect(), await connect()]
      const pay = (query: Query) => async () => {
        if ((await query('select 1 from orders where paid')).length > 0) return
        for (const statement of statements) await query(statement).catch(() => {})
        await query('update orders set paid = true')
      }
      return checkRaces({
        setup: () => a('update orders set paid = false'),
        calls: { a: pay(a), b: pay(b) },
        separate: true,
        schedules: 8,
        ...options,
      })
    }

    it.each([[["select pg_notify('paid', '1')"]], [['begin', 'notify paid', 'commit']]])(
      'reports %j if it is sent twice',
      async (statements) => {
        expect((await raceOf(search(statements))).message).toContain('effect NOTIFY sent 2 times')
      },
    )

    it.each([
      ['a rollback', ['begin', 'notify paid', 'rollback']],
      ['a rollback to a savepoint', ['begin', 'savepoint s', 'notify paid', 'rollback to s', 'commit']],
      ['a failed transaction', ['begin', 'notify paid', 'select 1 / 0', 'commit']],
      ['a condition', ["update orders set paid = true where not paid returning pg_notify('paid', '1')"]],
    ])('does not count a notification that %s prevents', async (_, statements) => {
      expect(await search(statements)).toMatchObject({ uncontrolled: [] })
    })

    it('ignores a harmless notification, and names a listener that is older than the search', async () => {
      await (await connect())('listen paid')
      expect(await search(['notify paid'], { harmless: /^NOTIFY paid/, accept: ['not-reordered'] })).toMatchObject({
        uncontrolled: ['PostgreSQL notifications (LISTEN)'],
      })
    })
  })
})
