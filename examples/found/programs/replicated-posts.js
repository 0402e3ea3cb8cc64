/** A list of posts with the logic reported for Payload. For `PRIMARY_MS` after a write or its start, it reads the primary. */
import { primary, replica } from './replicated-pools.js'

let writtenAt = Date.now()

export async function add(item) {
  await primary.query('insert into post values ($1)', [item])
  writtenAt = Date.now()
}

export async function list() {
  const pool = Date.now() - writtenAt < Number(process.env.PRIMARY_MS) ? primary : replica
  return (await pool.query('select item from post')).rows.map(({ item }) => item)
}
