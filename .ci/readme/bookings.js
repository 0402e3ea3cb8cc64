/** The application that the README's race example tests. It sells a seat twice if `$BOOKING` is `racy`. */
import { Pool } from 'pg'

const pool = new Pool({ connectionString: process.env.DATABASE_URL })

export async function resetSeats() {
  await pool.query('create table if not exists seats (customer text); delete from seats; insert into seats values (null)')
}

/** Returns whether the customer got the seat. */
export async function book(customer) {
  const free = await pool.query('select from seats where customer is null')
  if (free.rowCount === 0) return false
  const condition = process.env.BOOKING === 'racy' ? 'true' : 'customer is null'
  const booked = await pool.query(`update seats set customer = $1 where ${condition}`, [customer])
  return booked.rowCount === 1
}

export function disconnect() {
  return pool.end()
}
