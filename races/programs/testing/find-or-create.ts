/** Checks for a user and then inserts one, with generated IDs and timestamps. Uses Knex. */
import { randomUUID } from 'node:crypto'
import knex, { type Knex } from 'knex'
import { defineOptions, type ProgramVariant, type RaceProgram } from './program.ts'

function createAccounts(db: Knex, variant: ProgramVariant) {
  async function findOrCreate(email: string): Promise<{ id: number }> {
    const existing = await db('users').where({ email }).first('id')
    if (existing) return existing
    const user = { email, api_key: randomUUID() }
    if (variant === 'racy') return (await db('users').insert(user).returning('id'))[0]
    const [created] = await db('users')
      .insert({ ...user, handle: email })
      .onConflict('handle')
      .ignore()
      .returning('id')
    return created ?? db('users').where({ email }).first('id')
  }
  return {
    async logIn(email: string, device: string) {
      const { id } = await findOrCreate(email)
      await db('logins').insert({ user_id: id, device })
      return { userId: id }
    },
  }
}

export const findOrCreate: RaceProgram = {
  name: 'find or create',
  servers: ['postgres'],
  symptom: /no serial order.*this schedule:[^\n]*ann@example\.com[^\n]*ann@example\.com/s,
  async open(variant, urls) {
    const db = knex({ client: 'pg', connection: urls.postgres, searchPath: ['accounts'] })
    await db.raw(`drop schema if exists accounts cascade; create schema accounts;
      create table users (id serial primary key, email text not null, handle text unique, api_key uuid, created_at timestamptz default now());
      create table logins (id serial primary key, user_id int references users, device text)`)
    const options = defineOptions({
      async setup() {
        await db.raw('delete from logins; delete from users')
        return createAccounts(db, variant)
      },
      calls: { phone: (app) => app.logIn('ann@example.com', 'phone'), laptop: (app) => app.logIn('ann@example.com', 'laptop') },
    })
    return { options, close: () => db.destroy() }
  },
}
