/** One call locks two rows in one order, and the foreign keys of an insert lock them in the other. Uses plain pg. */
import type pg from 'pg'
import { createSchema, defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

function createTracker(pool: pg.Pool, variant: ProgramVariant) {
  const lock = variant === 'fixed' ? 'for no key update' : 'for update'
  return {
    async releaseIfFinished(issue: number, run: number) {
      const client = await pool.connect()
      try {
        await client.query('begin')
        await client.query(`select id from issues where id = $1 ${lock}`, [issue])
        const { rows } = await client.query(`select finished from runs where id = $1 ${lock}`, [run])
        if (rows[0].finished) await client.query('update issues set owner = null where id = $1', [issue])
        await client.query('commit')
      } catch (error) {
        await client.query('rollback')
        throw error
      } finally {
        client.release()
      }
    },
    async attach(issue: number, run: number, name: string) {
      await pool.query('insert into files (run_id, issue_id, name) values ($1, $2, $3)', [run, issue, name])
    },
  }
}

export const deadlock: RaceProgram = {
  name: 'deadlock',
  servers: ['postgres'],
  symptom: /deadlock detected/,
  async open(variant, urls) {
    const pool = await createSchema(
      urls.postgres,
      'tracker',
      `create table issues (id int primary key, owner text);
       create table runs (id int primary key, finished boolean);
       create table files (id serial primary key, run_id int references runs, issue_id int references issues, name text)`,
    )
    const options = defineOptions({
      async setup() {
        await pool.query(`delete from files; delete from runs; delete from issues;
          insert into issues values (1, 'ann'); insert into runs values (7, true)`)
        return createTracker(pool, variant)
      },
      calls: { release: (app) => app.releaseIfFinished(1, 7), attach: (app) => app.attach(1, 7, 'log.txt') },
    })
    return { options, close: () => pool.end() }
  },
}
