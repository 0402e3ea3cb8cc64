import { drizzle } from 'drizzle-orm/node-postgres'
import { integer, pgTable, withReplicas } from 'drizzle-orm/pg-core'
import pg from 'pg'

const comments = pgTable('comments', { id: integer().primaryKey() })

function connect(connectionString) {
  const pool = new pg.Pool({ connectionString })
  // Without these listeners, a broken connection ends the process.
  pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
  return drizzle(pool)
}

const replicas = process.env.REPLICA_URLS.split(' ').map(connect)
const db = withReplicas(connect(process.env.DATABASE_URL), replicas)

export async function addComment(id) {
  await db.insert(comments).values({ id })
}

export async function listComments() {
  const rows = await db.select().from(comments)
  return rows.map(({ id }) => id)
}
