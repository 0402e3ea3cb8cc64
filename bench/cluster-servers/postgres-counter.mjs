/** A counter in one row, which each increment locks. */
import pg from 'pg'

function connect(host) {
  const pool = new pg.Pool({ connectionString: `postgres://app@${host}/app` })
  return pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
}

const pool = connect('db')
const reader = process.env.REPLICA ? connect(process.env.REPLICA) : pool

export const read = async () => (await reader.query('select n from counter')).rows[0].n

export async function increment() {
  const client = await pool.connect()
  try {
    await client.query('begin')
    const { rows } = await client.query('select n from counter for update')
    await client.query('update counter set n = $1', [rows[0].n + 1])
    await client.query('commit')
    client.release()
  } catch (error) {
    client.release(error)
    throw error
  }
}
