/** A private PostgreSQL server for the tests of race searches. */
import { postgresPrograms, postgresRemedy, startPostgres } from '../../traces/replay/postgres/postgres-server.ts'
import { ServerSandbox } from '../../traces/replay/servers/server-sandbox.ts'
import { requireInstalled } from '../../traces/replay/target.ts'

const programs = postgresPrograms()

/** The suffix for the title of a skipped suite, or an empty string if PostgreSQL is installed. */
export const postgresSkipNote: string = programs === null ? ` (skipped: ${postgresRemedy})` : ''

/** Starts a server on loopback, with PostgreSQL's default deadlock timeout. */
export async function startTestPostgres(): Promise<{ readonly url: string; stop(): Promise<void> }> {
  const sandbox = new ServerSandbox('races-postgres')
  try {
    const { port } = await startPostgres(sandbox, requireInstalled(programs, postgresRemedy), ['deadlock_timeout=1s'])
    return { url: `postgres://postgres@127.0.0.1:${port}/postgres`, stop: () => sandbox.close() }
  } catch (error) {
    await sandbox.close()
    throw error
  }
}
