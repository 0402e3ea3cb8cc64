import { eq } from 'drizzle-orm'
import { integer, pgTable } from 'drizzle-orm/pg-core'
import { drizzle } from 'drizzle-orm/pg-proxy'
import fc from 'fast-check'
import knex from 'knex'
import { Kysely, PostgresDialect, type PostgresPool } from 'kysely'
import { describe, expect, it } from 'vitest'
import type { Schedule } from './dependency-wrapper.ts'
import { ConcurrentProgram } from './program.ts'
import { runProgram } from './run-program.ts'

/** Runs `body` as the only operation of a program, and returns the steps after its start. */
async function listSteps(body: (schedule: Schedule) => Promise<void>): Promise<string[]> {
  const scheduler = fc.schedulerFor(Array.from({ length: 100 }, (_, i) => i + 1))
  const program = new ConcurrentProgram([[{ f: 'run', input: null }]])
  const { history, steps } = await runProgram(program, scheduler, (schedule) => ({ run: () => body(schedule) }))
  expect(history.at(-1)?.type).toBe('ok')
  return steps.slice(1).map(({ text }) => text)
}

describe('a scheduled dependency', () => {
  it('returns data and built-in objects unchanged', async () => {
    const values = [{ rows: [{ id: 1 }] }, [1], new Date(0), new Map(), Buffer.from('a'), new URL('file:///a'), new Error('a')]
    await listSteps(async (schedule) => {
      const store = schedule({ values, get: async (i: number) => values[i] })
      expect(store.values).toBe(values)
      for (const [i, value] of values.entries()) expect(await store.get(i)).toBe(value)
    })
  })

  it('preserves the identity of objects and functions that pass through it', async () => {
    await listSteps(async (schedule) => {
      const store = schedule(new Map<string, unknown>())
      for (const token of [{ release: () => {} }, () => {}]) {
        await store.set('owner', token)
        expect(await store.get('owner')).toBe(token)
      }
      const connection = { query: async () => 1 }
      const pool = schedule({ connect: () => connection, owns: (other: object) => other === connection })
      expect(await pool.connect()).toBe(await pool.connect())
      expect(await pool.owns(await pool.connect())).toBe(true)
    })
  })

  it('keeps the synchronous methods and private fields of nested objects', async () => {
    class Sequence {
      #last = 0
      next(): number {
        return ++this.#last
      }
    }
    const steps = await listSteps(async (schedule) => {
      const db = schedule({ ids: new Sequence(), codec: Object.freeze({ encode: String }) })
      expect([db.ids.next(), db.ids instanceof Sequence, db.codec.encode(1)]).toEqual([1, true, '1'])
    })
    expect(steps).toEqual([])
  })
})

describe('a query builder is scheduled when it executes', () => {
  const rows = [{ n: 1 }]

  /** Returns a stand-in for `pg.Pool` that appends its statements to `statements`. */
  function createPool(statements: string[]): object {
    const query = async (request: string | { text: string }, callback?: unknown): Promise<object> => {
      const result = { command: 'SELECT', rows }
      statements.push(typeof request === 'string' ? request : request.text)
      if (typeof callback === 'function') callback(null, result)
      return result
    }
    return { query, connect: async () => ({ query, release: () => {} }) }
  }

  /** The type `Scheduled` does not describe chains, so a builder keeps its own type. */
  const wrappers: [string, <T extends object>(schedule: Schedule, db: T) => Promise<{ db: T }>][] = [
    ['as the dependency', async (schedule, db) => ({ db: schedule(db, 'db') as never })],
    ['as a member', async (schedule, db) => ({ db: schedule({ db }).db as never })],
    ['as a result', async (schedule, db) => ({ db: (await schedule(() => db, 'open')()) as never })],
  ]

  it.each(wrappers)('with Knex %s', async (_, wrap) => {
    const statements: string[] = []
    const connection = createPool(statements)
    const original = knex({ client: 'pg' })
    const steps = await listSteps(async (schedule) => {
      const { db } = await wrap(schedule, original)
      const query = db('t')
      query.where({ n: db.raw('1 + 1') }).whereIn('n', db('u').select('n'))
      expect(await query.connection(connection)).toEqual(rows)
      expect(await query).toEqual(rows)
    })
    expect(statements).toEqual(new Array(2).fill('select * from "t" where "n" = 1 + 1 and "n" in (select "n" from "u")'))
    expect(steps.filter((text) => text.endsWith('→ [ { n: 1 } ]'))).toHaveLength(2)
  })

  it.each(wrappers)('with Kysely %s', async (_, wrap) => {
    const statements: string[] = []
    const original = new Kysely<{ t: { n: number } }>({ dialect: new PostgresDialect({ pool: createPool(statements) as PostgresPool }) })
    const steps = await listSteps(async (schedule) => {
      const { db } = await wrap(schedule, original)
      expect(await db.transaction().execute((trx) => trx.selectFrom('t').select('n').where('n', '=', 1).execute())).toEqual(rows)
    })
    expect(statements).toEqual(['begin', 'select "n" from "t" where "n" = $1', 'commit'])
    expect(steps).toContain("Transaction.selectFrom('t').select('n').where('n', '=', 1).execute() → [ { n: 1 } ]")
  })

  it.each(wrappers)('with Drizzle %s', async (_, wrap) => {
    const statements: string[] = []
    const table = pgTable('t', { n: integer() })
    const original = drizzle(async (sql) => {
      statements.push(sql)
      return { rows: [[1]] }
    })
    const steps = await listSteps(async (schedule) => {
      const { db } = await wrap(schedule, original)
      expect(await db.select().from(table).where(eq(table.n, 1))).toEqual(rows)
    })
    expect(statements).toEqual(['select "n" from "t" where "t"."n" = $1'])
    expect(steps.at(-1)).toMatch(/select\(\)\.from\(.*→ \[ \{ n: 1 \} \]$/s)
  })
})
