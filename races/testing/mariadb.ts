/** A private MariaDB server for the tests of race searches. */
import { connectTo, type InnodbPrograms, mariadbPrograms, mariadbRemedy, startInnodb } from '../../servers/innodb/innodb-server.ts'
import { requireInstalled } from '../../servers/require-installed.ts'
import { ServerSandbox } from '../../servers/server-sandbox.ts'
import { guardTwin, type TestServer } from './twin.ts'

const programs = mariadbPrograms()

/** The suffix for the title of a skipped suite, or an empty string if MariaDB is installed. */
export const mariadbSkipNote: string = programs === null ? ` (skipped: ${mariadbRemedy})` : ''

/**
 * Starts a server on loopback. The URL names the database `app`.
 * @param schema statements that create tables. They also run in the database `twin`.
 */
export async function startTestMariadb(schema = 'do 0', server: InnodbPrograms | null = programs): Promise<TestServer> {
  const sandbox = new ServerSandbox('races-mariadb')
  try {
    const { port } = await startInnodb(sandbox, requireInstalled(server, mariadbRemedy))
    const admin = await connectTo({ port })
    for (const name of ['app', 'twin']) await admin.query(`create database ${name}; use ${name}; ${schema}`)
    await admin.end()
    return await guardTwin(
      `mysql://root@127.0.0.1:${port}/app`,
      () => dumpTwin(port),
      () => sandbox.close(),
    )
  } catch (error) {
    await sandbox.close()
    throw error
  }
}

/** Returns the definitions, counters and rows of all tables. */
async function dumpTwin(port: number): Promise<unknown> {
  const admin = await connectTo({ port })
  const [tables] = await admin.query('show tables from twin')
  const dumps = (tables as unknown as [string][]).map(
    async ([name]) => (await admin.query('show create table twin.??; select * from twin.??', [name, name]))[0],
  )
  return Promise.all(dumps).finally(() => admin.end())
}
