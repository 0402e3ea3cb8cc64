/** The private servers that the programs need. */
import { mariadbSkipNote, startTestMariadb } from '../../testing/mariadb.ts'
import { mongodbSkipNote, startTestMongodb } from '../../testing/mongodb.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'
import { redisSkipNote, startTestRedis } from '../../testing/redis.ts'
import type { OpenProgram, ProgramServer, ProgramUrls, ProgramVariant, RaceProgram } from './program.ts'

const launchers = {
  postgres: { skipNote: postgresSkipNote, start: startTestPostgres },
  mariadb: { skipNote: mariadbSkipNote, start: startTestMariadb },
  redis: { skipNote: redisSkipNote, start: startTestRedis },
  mongodb: { skipNote: mongodbSkipNote, start: () => startTestMongodb('vouchers') },
}

/** Returns a suffix for a title that says what to install, or an empty string if the program can run. */
export function formatSkipNote({ servers }: Pick<RaceProgram, 'servers'>): string {
  return servers.map((name) => launchers[name].skipNote).join('')
}

/** Starts each server when a program first needs it. */
export class ProgramServers {
  readonly #started: Map<ProgramServer, { readonly url: string; stop(): Promise<void> }> = new Map()

  /** Starts these servers, and returns the URLs of all that are running. Calls must not overlap. */
  async start(names: readonly ProgramServer[]): Promise<ProgramUrls> {
    for (const name of names) if (!this.#started.has(name)) this.#started.set(name, await launchers[name].start())
    return Object.fromEntries([...this.#started].map(([name, { url }]) => [name, url])) as ProgramUrls
  }

  /** Opens a program, passes it to `use`, and closes it. Calls must not overlap. */
  async run<T>(program: RaceProgram, variant: ProgramVariant, use: (options: OpenProgram['options']) => Promise<T>): Promise<T> {
    const { options, close } = await program.open(variant, await this.start(program.servers))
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
