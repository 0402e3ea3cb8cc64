/** A private MariaDB server for the tests of race searches. */
import { connectTo, mariadbPrograms, mariadbRemedy, startInnodb } from '../../traces/replay/innodb/innodb-server.ts'
import { ServerSandbox } from '../../traces/replay/servers/server-sandbox.ts'
import { requireInstalled } from '../../traces/replay/target.ts'

const programs = mariadbPrograms()

/** The suffix for the title of a skipped suite, or an empty string if MariaDB is installed. */
export const mariadbSkipNote: string = programs === null ? ` (skipped: ${mariadbRemedy})` : ''

/** Starts a server on loopback. The URL names an empty database. */
export async function startTestMariadb(): Promise<{ readonly url: string; stop(): Promise<void> }> {
  const sandbox = new ServerSandbox('races-mariadb')
  try {
    const { port } = await startInnodb(sandbox, requireInstalled(programs, mariadbRemedy))
    const admin = await connectTo({ port })
    await admin.query('create database app')
    await admin.end()
    return { url: `mysql://root@127.0.0.1:${port}/app`, stop: () => sandbox.close() }
  } catch (error) {
    await sandbox.close()
    throw error
  }
}
