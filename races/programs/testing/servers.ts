/** The private servers that the programs need. */
import { mariadbSkipNote, startTestMariadb } from '../../testing/mariadb.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'
import { redisSkipNote, startTestRedis } from '../../testing/redis.ts'
import type { OpenProgram, ProgramServer, ProgramUrls, ProgramVariant, RaceProgram } from './program.ts'

const launchers = {
  postgres: { skipNote: postgresSkipNote, start: startTestPostgres },
  mariadb: { skipNote: mariadbSkipNote, start: startTestMariadb },
  redis: { skipNote: redisSkipNote, start: startTestRedis },
}

/** Returns a suffix for a title that says what to install, or an empty string if the program can run. */
export function formatSkipNote({ servers }: RaceProgram): string {
  return servers.map((name) => launchers[name].skipNote).join('')
}

/** Starts each server when a program first needs it. */
export class ProgramServers {
  readonly #started: Map<ProgramServer, { readonly url: string; stop(): Promise<void> }> = new Map()

  /** Opens a program, passes it to `use`, and closes it. Calls must not overlap. */
  async run<T>(program: RaceProgram, variant: ProgramVariant, use: (options: OpenProgram['options']) => Promise<T>): Promise<T> {
    for (const name of program.servers) if (!this.#started.has(name)) this.#started.set(name, await launchers[name].start())
    const urls = Object.fromEntries([...this.#started].map(([name, { url }]) => [name, url])) as ProgramUrls
    const { options, close } = await program.open(variant, urls)
    try {
      return await use(options)
    } finally {
      await close()
    }
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#started.values()].map((server) => server.stop()))
  }
}
