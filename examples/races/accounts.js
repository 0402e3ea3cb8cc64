import { pool } from './database.js'

/**
 * Has a race: the balance can change between the two statements.
 * @param {string} owner
 * @param {number} amount
 */
export async function withdraw(owner, amount) {
  const { rows } = await pool.query('select balance from accounts where owner = $1', [owner])
  if (rows[0].balance < amount) return 'refused'
  await pool.query('update accounts set balance = balance - $2 where owner = $1', [owner, amount])
  return 'paid'
}

/**
 * Checks and changes the balance in one statement.
 * @param {string} owner
 * @param {number} amount
 */
export async function withdrawAtomically(owner, amount) {
  const { rowCount } = await pool.query('update accounts set balance = balance - $2 where owner = $1 and balance >= $2', [owner, amount])
  return rowCount === 1 ? 'paid' : 'refused'
}
