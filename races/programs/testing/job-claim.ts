/** Two workers select the oldest queued job without locking it, and both claim it. Uses mysql2. */
import mysql, { type Pool, type RowDataPacket } from 'mysql2/promise'
import { defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

function createQueue(pool: Pool, variant: ProgramVariant) {
  const lock = variant === 'fixed' ? 'for update skip locked' : ''
  return {
    async claim(worker: string): Promise<string | null> {
      const connection = await pool.getConnection()
      try {
        await connection.beginTransaction()
        const [[job]] = await connection.query<RowDataPacket[]>(
          `select id, task from jobs where state = 'queued' order by id limit 1 ${lock}`,
        )
        if (job !== undefined)
          await connection.execute("update jobs set state = 'running', worker = ?, claimed_at = now() where id = ?", [worker, job['id']])
        await connection.commit()
        return job?.['task'] ?? null
      } catch (error) {
        await connection.rollback()
        throw error
      } finally {
        connection.release()
      }
    },
  }
}

export const jobClaim: RaceProgram = {
  name: 'job claim',
  servers: ['mariadb'],
  symptom: /no serial order.*this schedule:[^\n]*(resize[^\n]*){2}/s,
  async open(variant, urls) {
    const pool = mysql.createPool(urls.mariadb)
    await pool.query('drop table if exists jobs')
    await pool.query(`create table jobs (
      id int auto_increment primary key, task text not null, state varchar(10) not null default 'queued', worker text, claimed_at datetime)`)
    const options = defineOptions({
      async setup() {
        await pool.query('delete from jobs')
        await pool.query("insert into jobs (task) values ('resize'), ('email')")
        return createQueue(pool, variant)
      },
      calls: { east: (queue) => queue.claim('east'), west: (queue) => queue.claim('west') },
    })
    return { options, close: () => pool.end() }
  },
}
