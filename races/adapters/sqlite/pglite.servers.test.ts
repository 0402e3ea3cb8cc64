import { createRequire } from 'node:module'
import { PGlite, type Transaction } from '@electric-sql/pglite'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { raceOf } from '../../testing/outcomes.ts'

type Queries = Pick<Transaction, 'query' | 'exec' | 'sql'>

describe('PGlite', () => {
  let db: PGlite
  const twice = (call: (buyer: string) => unknown, target = db) => ({
    setup: () => target.exec('delete from orders; update stock set count = 5'),
    calls: { ann: () => call('ann'), bob: () => call('bob') },
    separate: true,
    schedules: 20,
  })

  async function sell(queries: Queries): Promise<void> {
    const { rows } = await queries.sql<{ count: number }>`select count from stock where id = ${1}`
    await queries.query('update stock set count = $1', [Number(rows[0]?.count) - 1])
  }

  async function transactByStatements(body: (queries: Queries) => Promise<void>): Promise<void> {
    await db.query('begin')
    await body(db)
    await db.query('commit')
  }

  beforeAll(async () => {
    db = new PGlite()
    await db.exec(`create table stock (id int primary key, count int); insert into stock values (1, 5);
      create table orders (id serial primary key, buyer text, token uuid default gen_random_uuid(), at timestamptz default now());
      create function place(text) returns void language sql as 'insert into orders (buyer) values ($1)'`)
  })
  afterAll(() => db.close())
  beforeEach(() => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    return () => warn.mockRestore()
  })

  it('reports a lost update from the table alone, and replays it', async () => {
    const { message, replay } = await raceOf(checkRaces(twice(() => sell(db))))
    expect(message).toContain('this schedule: table stock = [ { id: 1, count: 4 } ]')
    expect(message).toMatch(/bob +update stock set count = 4 → 1 row +at .*pglite.servers.test.ts/)
    await raceOf(checkRaces({ ...twice(() => sell(db)), replay }))
  })

  it('passes atomic statements without a warning, although they return generated values', async () => {
    const order = async (buyer: string) => {
      const { rows } = await db.query('insert into orders (buyer) values ($1) returning *', [buyer])
      await db.exec('update stock set count = count - 1')
      return rows
    }
    expect(await checkRaces(twice(order))).toMatchObject({ exhausted: true })
    expect(console.warn).not.toHaveBeenCalled()
  })

  it('compares the writes of a function', async () => {
    const orderOnce = async (buyer: string) => {
      if ((await db.query('select 1 from orders')).rows.length === 0) await db.sql`select place(${buyer})`
    }
    expect((await raceOf(checkRaces(twice(orderOnce)))).message).toContain('table orders')
  })

  it.each([
    ['its method', () => db.transaction(sell)],
    ['statements', () => transactByStatements(sell)],
  ])('keeps transactions by %s apart, rolls them back after a crash, and is inconclusive', async (_, call) => {
    await expect(checkRaces({ ...twice(call), faults: { crash: /commit/ } })).rejects.toThrow(/one-connection.*PGlite/s)
  })

  it('passes a statement that a server would divide, and lists that as untested', async () => {
    const { untested } = await checkRaces(twice((buyer) => db.sql`select place(${buyer})`))
    expect(untested).toContainEqual(expect.stringContaining('PGlite ran one statement or transaction at a time'))
  })

  it('reports a transaction that waits for a statement outside it, and leaves the database usable', async () => {
    await expect(checkRaces(twice(() => db.transaction(() => sell(db))))).rejects.toThrow(/fails without concurrency/)
    expect((await db.query('select count from stock')).rows).toEqual([{ count: 5 }])
  })

  it('counts a notification only if its transaction commits', async () => {
    const announce = (end: (transaction: Transaction) => unknown) => async () => {
      if ((await db.query('select 1 from stock where count = 0')).rows.length > 0) return
      await db.transaction(async (transaction) => {
        await transaction.exec('notify sold')
        await end(transaction)
      })
      await db.exec('update stock set count = 0')
    }
    expect((await raceOf(checkRaces(twice(announce(() => {}))))).message).toContain('effect NOTIFY sent 2 times')
    await checkRaces({ ...twice(announce((transaction) => transaction.rollback())), accept: ['one-connection'] })
  })

  it('schedules the CommonJS copy', async () => {
    const Copy: typeof PGlite = createRequire(import.meta.url)('@electric-sql/pglite').PGlite
    const copy = new Copy({ loadDataDir: await db.dumpDataDir('none') })
    onTestFinished(() => copy.close())
    expect((await raceOf(checkRaces(twice(() => sell(copy), copy)))).message).toContain('table stock')
  })
})
