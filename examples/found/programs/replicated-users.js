/** An upsert with the logic reported for MikroORM. It loads the row again to learn the values that the database has generated. */
import { primary, replica } from './replicated-pools.js'

export async function register(email) {
  await primary.query('insert into account (email) values ($1) on conflict do nothing', [email])
  const pool = process.env.READS_PRIMARY === 'true' ? primary : replica
  const { rows } = await pool.query('select id from account where email = $1', [email])
  return rows[0].id
}
