import { drizzle } from 'drizzle-orm/node-postgres'
import { boolean, integer, pgTable, serial, text } from 'drizzle-orm/pg-core'
import pg from 'pg'

export const orders = pgTable('orders', {
  id: serial().primaryKey(),
  key: text().notNull().unique(),
  amount: integer().notNull(),
  status: text().notNull().default('pending'),
})

export const outbox = pgTable('outbox', {
  id: serial().primaryKey(),
  orderId: integer('order_id').notNull(),
  published: boolean().notNull().default(false),
})

export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, connectionTimeoutMillis: 5000 })
// Without these listeners, a broken connection ends the process.
pool.on('error', console.error).on('connect', (client) => client.on('error', console.error))

export const db = drizzle(pool)
