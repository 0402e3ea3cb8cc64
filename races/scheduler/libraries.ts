/** The table of the libraries that a search treats differently from the application, and the lookup of a file in it. */
import { getOrMake } from '../../core/get-or-make.ts'
import { findPackageName } from '../../runtime/caller-files.ts'

/**
 * | role | meaning |
 * |---|---|
 * | `realTimers` | Its timers are not the application's, and outlive a run, so they stay real. |
 * | `timeouts` | Its real timeouts are postponed while a run is busy; see adapters/client-timers.ts. |
 * | `stopwatch` | It reads the date only to time its own work; see search-clock.ts. |
 * | `patchedClient` | It is a database client with an adapter of its own. |
 * | `wireClient` | It is a database client whose pools also connect outside any call. Runs wait for those connections. |
 * | `pool` | It is a general pool, which may belong to the application or to a `poolOwner`. |
 * | `poolTimeout` | Its timer limits the wait for a connection. |
 * | `retryBackoff` | Its sleeps are random delays before a retry. The search varies the moment of the retry anyway. |
 * | `slicedComputation` | It computes a hash in JavaScript, in slices between which it yields with `setImmediate`. |
 * | `logger`, `logStream` | It formats the lines of a log, or writes them to a file. |
 * | `socketMock` | It relays every connection through a second socket, which must not be tapped. |
 */
type LibraryRole =
  | 'realTimers'
  | 'timeouts'
  | 'stopwatch'
  | 'patchedClient'
  | 'wireClient'
  | 'pool'
  | 'poolOwner'
  | 'poolTimeout'
  | 'retryBackoff'
  | 'slicedComputation'
  | 'logger'
  | 'logStream'
  | 'socketMock'

/** A role of a whole package, or of those of its files that match. */
type RoleEntry = LibraryRole | readonly [LibraryRole, files: RegExp]

const wireClient: readonly RoleEntry[] = ['realTimers', 'timeouts', 'wireClient']
const pool: readonly RoleEntry[] = ['realTimers', 'timeouts', 'stopwatch', 'pool']

/** A name that ends in `*` stands for all packages that begin with the rest. */
const libraries: Readonly<Record<string, readonly RoleEntry[]>> = {
  pg: ['realTimers', 'timeouts', 'patchedClient'],
  mysql2: ['realTimers', 'timeouts', 'patchedClient', 'stopwatch'],
  // The delay before ioredis reconnects is no timeout, because a run may be waiting for a command that needs the new connection.
  ioredis: ['realTimers', ['timeouts', /\/built\/(Redis|Command)\.js$/], 'patchedClient'],
  postgres: wireClient,
  mysql: wireClient,
  mariadb: [...wireClient, 'stopwatch'],
  mongodb: [...wireClient, ['retryBackoff', /\/lib\/sessions\.js$/]],
  '@redis/*': [...wireClient, 'poolOwner'],
  mssql: ['poolOwner'],

  'pg-pool': ['realTimers', 'timeouts'],
  tarn: [...pool, ['poolTimeout', /\/PendingOperation\.js$/]],
  'generic-pool': pool,
  'sequelize-pool': [...pool, ['poolTimeout', /\/lib\/Deferred\.js$/]],
  knex: ['realTimers', 'timeouts', 'stopwatch', 'poolOwner'],
  sequelize: [['stopwatch', /\/lib\/dialects\//], 'poolOwner'],
  typeorm: [['stopwatch', /\/typeorm\/driver\//]],

  bullmq: ['realTimers'],
  'pg-boss': [['stopwatch', /\/pg-boss\/\w+\/worker\.js$/]],

  undici: ['realTimers', 'stopwatch'],
  fastify: ['realTimers'],
  avvio: ['realTimers'],
  'light-my-request': ['realTimers'],
  '@mswjs/interceptors': ['socketMock'],

  bcryptjs: ['slicedComputation'],
  'bcrypt-ts': ['slicedComputation'],
  'scrypt-js': ['slicedComputation'],

  debug: ['stopwatch'],
  pino: ['stopwatch', 'logger'],
  'pino-*': ['logger'],
  'winston*': ['logger'],
  'bunyan*': ['logger'],
  'morgan*': ['logger'],
  'log4js*': ['logger'],
  streamroller: ['logger'],
  'file-stream-rotator': ['logger'],
  'sonic-boom': ['logStream'],
}

/** The roles of Node's own files. */
const nodeRoles: readonly RoleEntry[] = [
  'realTimers',
  'stopwatch',
  ['logger', /^node:internal\/console\//],
  ['logStream', /^node:internal\/fs\/streams$/],
]

/** Caches the roles of each file, since every reading of the clock looks one up. */
const rolesByFile = new Map<string, readonly LibraryRole[]>()

/** @param file a path, or the URL of a module */
export function hasRole(file: string | undefined, role: LibraryRole): boolean {
  return file !== undefined && getOrMake(rolesByFile, file, () => listRoles(file.replaceAll('\\', '/'))).includes(role)
}

function listRoles(file: string): LibraryRole[] {
  const name = findPackageName(file) ?? ''
  const isMatch = (key: string): boolean => (key.endsWith('*') ? name.startsWith(key.slice(0, -1)) : key === name)
  const entries = file.startsWith('node:') ? nodeRoles : Object.entries(libraries).flatMap(([key, roles]) => (isMatch(key) ? roles : []))
  return entries.flatMap((entry) => (typeof entry === 'string' ? entry : entry[1].test(file) ? entry[0] : []))
}
