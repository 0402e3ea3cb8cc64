/** The pools of a program that uses a PostgreSQL primary and its replica. */
import pg from 'pg'

const ignore = () => {}

export const [primary, replica] = ['db', 'replica'].map((host) =>
  new pg.Pool({ host, user: 'app', database: 'app' }).on('error', ignore).on('connect', (client) => client.on('error', ignore)),
)
