/** A private PostgreSQL server for the tests of race searches. */

import pg from 'pg'
import { postgresPrograms, postgresRemedy, startPostgres } from '../../servers/postgres/postgres-server.ts'
import { requireInstalled } from '../../servers/require-installed.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { guardTwin, type TestServer } from './twin.ts'

const programs = postgresPrograms()

/** The suffix for the title of a skipped suite, or an empty string if PostgreSQL is installed. */
export const postgresSkipNote: string = programs === null ? ` (skipped: ${postgresRemedy})` : ''

/**
 * Starts a server on loopback, with PostgreSQL's default deadlock timeout.
 * @param schema statements that create tables. They also run in a twin schema and a twin database, both named `twin`.
 */
export async function startTestPostgres(schema = ''): Promise<TestServer> {
  const sandbox = new ServerSandbox('races-postgres')
  try {
    const { port } = await startPostgres(sandbox, requireInstalled(programs, postgresRemedy), ['deadlock_timeout=1s'])
    const [url, twinUrl] = ['postgres', 'twin'].map((name) => `postgres://postgres@127.0.0.1:${port}/${name}`) as [string, string]
    await runSql(url, 'create database twin')
    await runSql(twinUrl, schema)
    await runSql(url, `${schema}; create schema twin; set search_path = twin; ${schema}`)
    return await guardTwin(
      url,
      () => Promise.all([dumpSchema(url, 'twin'), dumpSchema(twinUrl, 'public')]),
      () => sandbox.close(),
    )
  } catch (error) {
    await sandbox.close()
    throw error
  }
}

/** Returns the rows of all tables and the positions of all sequences. */
function dumpSchema(url: string, schema: string): Promise<unknown> {
  return runSql(
    url,
    `select relname, query_to_xml(format('table %s', oid::regclass), true, false, '') from pg_class
    where relnamespace = '${schema}'::regnamespace and relkind in ('r', 'S') order by 1`,
  )
}

async function runSql(url: string, text: string): Promise<unknown> {
  const client = new pg.Client(url)
  await client.connect()
  return (await client.query(text).finally(() => client.end())).rows
}
