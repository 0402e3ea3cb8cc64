/** Ten correct request handlers of 6 to 15 queries on PostgreSQL, which measure the cost of a default pass of `checkRaces`. */
import type { ProgramOptions } from '../races/programs/testing/program.ts'

/** Sends a statement with its parameters. */
type Query = (sql: string, ...values: unknown[]) => Promise<unknown>

export const handlerTables: string = `create table users (name text primary key, visits int); create table products (id int, stock int);
  create table settings (key text, value text); create table events (name text, step int); create table totals (requests int)`

/** The statements that the handlers take turns from: reads, writes of the caller's own rows, and atomic updates of shared rows. */
const statements: readonly ((query: Query, user: string, step: number) => Promise<unknown>)[] = [
  (query, user) => query('select * from users where name = $1', user),
  (query) => query('select * from settings'),
  (query) => query('update products set stock = stock - 1 where id = 1 and stock > 0'),
  (query, user, step) => query('insert into events values ($1, $2)', user, step),
  (query) => query('select * from products where id = 1'),
  (query, user) => query('update users set visits = visits + 1 where name = $1', user),
  (query) => query('update totals set requests = requests + 1'),
]

/** Returns the name and the options of each handler's test. Those of 8 and 12 queries have three callers, and the others two. */
export function listCorrectHandlers(query: Query): [name: string, options: ProgramOptions][] {
  const setup = (): Promise<unknown> =>
    query(`delete from users; delete from products; delete from events; delete from totals; insert into totals values (0);
      insert into users values ('ann', 0), ('bob', 0), ('cat', 0); insert into products values (1, 100)`)
  return Array.from({ length: 10 }, (_, index) => {
    const length = 6 + index
    const handle = async (user: string): Promise<void> => {
      for (let step = 0; step < length; step++) await statements[(index + step) % statements.length]?.(query, user, step)
    }
    const users = ['ann', 'bob', 'cat'].slice(0, length % 4 === 0 ? 3 : 2)
    const calls = Object.fromEntries(users.map((user) => [user, () => handle(user)]))
    return [`${users.length} calls of ${length} queries`, { setup, calls }]
  })
}
