/**
 * Opens the adapter's own connections beside those of clients that it knows only by their protocol.
 *
 * The server is not verified, because only the application has the certificates. A login therefore proves that it knows the password, and
 * never sends the password itself.
 */
import { createRequire } from 'node:module'
import { dirname, extname } from 'node:path'
import type { AuthPlugin } from 'mysql2'
import type { SideConnection } from '../sql/database.ts'
import { connectOwnConnection, type MysqlConnection } from '../sql/mysql2.ts'
import { connectOwnClient, type PgModule } from '../sql/pg.ts'
import type { WireAddress } from './protocol.ts'
import { tlsOptions } from './tapped-socket.ts'

/** Where and as whom one of the application's connections has logged in. */
export interface Login {
  readonly address: WireAddress
  readonly isEncrypted: boolean
  readonly user: string
  readonly database: string | undefined
  readonly password: string | undefined
}

/** Loads the optional clients on first use. Jest has no dynamic `import` by default. */
const require = createRequire(import.meta.url)

/** Matches the startup parameters of PostgreSQL that are no settings, or that `pg` sends itself. */
const ownParameter = /^(user|database|options|replication|client_encoding|_pq_\..*)$/

/** @param parameters the application's startup parameters, which may select a role or a search path */
export async function logInToPostgres(login: Login, parameters: Readonly<Record<string, string>>): Promise<SideConnection> {
  const { address, isEncrypted, user, database = user, password } = login
  const settings = Object.entries({ ...parameters, statement_timeout: '0', idle_in_transaction_session_timeout: '0' })
    .filter(([name]) => !ownParameter.test(name))
    .map(([name, value]) => `-c ${`${name}=${value}`.replace(/[\s\\]/g, '\\$&')}`)
  let usesScram = false
  const own = new (require('pg') as PgModule).Client({
    // `pg` names a Unix socket by its folder and the port at the end of its name.
    ...('path' in address ? { host: dirname(address.path), port: extname(address.path).slice(1) } : address),
    user,
    database,
    options: [parameters.options ?? '', ...settings].join(' '),
    ssl: isEncrypted && tlsOptions,
    password: () => {
      if (!password) throw new Error('the server requires a password')
      if (!usesScram) throw new Error('the server asks for the password without SCRAM, which would reveal it')
      return password
    },
  })
  own.connection.once('authenticationSASL', () => {
    usesScram = true
  })
  return connectOwnClient(own)
}

/** The packet by which `caching_sha2_password` asks for the password itself, if the server has not accepted its hash. */
const fullAuthentication = Buffer.of(4)
/** The reply to a request for the password itself. The server then refuses the login, and gives its reason. */
const emptyPassword = Buffer.of(0)

export async function logInToMysql({ address, isEncrypted, user, password = '' }: Login): Promise<SideConnection> {
  const mysql = require('mysql2') as typeof import('mysql2')
  // The application's own login has put the hash into the server's cache.
  const sendOnlyHash: AuthPlugin = (context) => {
    const answer = mysql.authPlugins.caching_sha2_password({})(context)
    return (data) => (data.equals(fullAuthentication) ? emptyPassword : answer(data)) as Buffer
  }
  const own = mysql.createConnection({
    ...('path' in address ? { socketPath: address.path } : address),
    ...(isEncrypted && { ssl: tlsOptions }),
    user,
    password,
    authPlugins: { caching_sha2_password: sendOnlyHash, sha256_password: () => () => emptyPassword },
    supportBigNumbers: true,
    dateStrings: true,
    jsonStrings: true,
  })
  return connectOwnConnection(own as unknown as MysqlConnection)
}
