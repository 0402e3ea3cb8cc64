import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'

describe.skipIf(postgresSkipNote !== '')(`the clock beside that of PostgreSQL${postgresSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  let pool: pg.Pool

  beforeAll(async () => {
    server = await startTestPostgres('create table notices (created_at timestamptz(3) default now())')
    pool = new pg.Pool({ connectionString: server.url })
  })

  afterAll(async () => {
    await pool.end()
    await server.stop()
  })

  const readAlternately = (sleepMs: number) => async (times: number[]) => {
    await sleep(sleepMs)
    for (let i = 0; i < 20; i++) times.push(Date.now(), Number((await pool.query('select now()::timestamptz(3)')).rows[0].now))
  }

  it.each([1, 80, 60_000])('orders the readings of both after a sleep of %i ms', async (sleepMs) => {
    const check = (times: number[]) => times.every((ms, i) => ms > (times[i - 1] ?? 0))
    expect((await checkRaces({ setup: (): number[] => [], calls: { read: readAlternately(sleepMs) }, check })).untested).toEqual([])
  })

  it("tells a cursor from the application's clock from one that the database has returned", async () => {
    function search(isFixed: boolean) {
      async function digest(app: { cursor: Date; mailed: number }) {
        const { rows } = await pool.query('select * from notices where created_at > $1 order by 1', [app.cursor])
        app.mailed += rows.length
        app.cursor = isFixed ? (rows.at(-1)?.created_at ?? app.cursor) : new Date()
      }
      return checkRaces({
        setup: () => pool.query('delete from notices').then(() => ({ cursor: new Date(0), mailed: 0 })),
        calls: { digest, notify: async () => void (await pool.query('insert into notices default values')) },
        recover: digest,
        observe: ({ mailed }) => mailed,
      })
    }
    expect((await raceOf(search(false))).message).toContain('observed = 0')
    expect(await search(true)).toMatchObject({ exhausted: true, warnings: [] })
  })

  describe('with a mocked date', () => {
    function freeze() {
      vi.setSystemTime('2024-03-01T12:00:00Z')
      onTestFinished(() => void vi.useRealTimers())
    }

    it('tells a race from its fix if the statements only store readings of both clocks', async () => {
      freeze()
      const search = (lock: string) => {
        async function notifyOnce() {
          const client = await pool.connect()
          await client.query(`begin; ${lock}`)
          if ((await client.query('select * from notices')).rowCount === 0)
            await client.query('insert into notices values (now()), ($1)', [new Date()])
          await client.query('commit')
          client.release()
        }
        return checkRaces({ setup: () => pool.query('delete from notices'), calls: { a: notifyOnce, b: notifyOnce } })
      }
      await raceOf(search(''))
      expect(await search('lock notices')).toMatchObject({ warnings: [], untested: [] })
    })

    it('starts the clock of statements at that date, in setup too', async () => {
      freeze()
      const result = await checkRaces({
        setup: () =>
          pool.query("drop table if exists tokens; create table tokens (until timestamptz); insert into tokens values (now() + '1 hour')"),
        calls: { read: async () => (await pool.query('select until from tokens where until > now()')).rows[0]?.until.toISOString() },
        check: (_, { read }) => expect(read).toMatch(/^2024-03-01T13:00:0/),
      })
      expect(result.exhausted).toBe(true)
    })

    it('has a gap if the calls depend on a default that the first setup has filled, but not on one that they fill themselves', async () => {
      freeze()
      const [clear, fill] = [() => pool.query('delete from notices'), () => pool.query('insert into notices default values')]
      const count = async () => (await pool.query('select * from notices where created_at <= now()')).rowCount
      const search = (setup: () => unknown, call: () => unknown) =>
        checkRaces({ setup, calls: { call }, check: (_, { call }) => call === 1 })
      await expect(search(() => clear().then(fill), count)).rejects.toThrow(/real-clock.*default values.*restore Date/s)
      expect(await search(clear, () => fill().then(count))).toMatchObject({ exhausted: true })
    })
  })

  it('lets a poller find a job that the application has scheduled for the present', async () => {
    const poll = () => pool.query('delete from notices where created_at <= now()')
    const result = await checkRaces({
      setup: () => pool.query('delete from notices').then(() => setInterval(poll, 2000)),
      calls: { schedule: () => pool.query('insert into notices values ($1)', [new Date()]) },
      check: async () => (await pool.query('select * from notices')).rowCount === 0,
    })
    expect(result.warnings).toEqual([])
  })
})
