import pg from 'pg'

if (!process.env.DATABASE_URL) throw new Error('set DATABASE_URL to a disposable PostgreSQL database, such as postgres://localhost/scratch')

// The example keeps to its own schema, so it cannot touch another table named accounts.
export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, options: '-c search_path=races_example' })

await pool.query(`
  create schema if not exists races_example;
  create table if not exists accounts (owner text primary key, balance int not null)`)

/** Leaves one account, Ann's, with a balance of 100. */
export async function resetAccounts() {
  await pool.query("delete from accounts; insert into accounts values ('ann', 100)")
}
