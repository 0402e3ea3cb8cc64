/** Turns the URL of --target into options for node-postgres. */
import { checkParameters, parseTargetUrl, urlError } from '../target-url.ts'
import { targetTimeoutMs } from '../timeout.ts'
import type { PostgresConfig } from './postgres-server.ts'
import { readPostgresTls, tlsParameters } from './postgres-tls.ts'

/** The query parameters that are left to node-postgres, besides user, password, host and port. */
const driverParameters: readonly string[] = [
  ...['sslnegotiation', 'options', 'application_name', 'fallback_application_name', 'client_encoding'],
  ...['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'query_timeout'],
]

/** Parameters that select a server or a login, but that node-postgres ignores. It would connect somewhere else. */
const replacements: Readonly<Record<string, string>> = { hostaddr: 'host', service: 'host, port and dbname' }

/**
 * Parses the URL, with a warning for each parameter that has no effect.
 *
 * @throws UserError `bad-option` if the URL is invalid
 */
export function parsePostgresUrl(text: string): { readonly config: PostgresConfig; readonly warnings: readonly string[] } {
  // The two notations of node-postgres for a Unix socket.
  if (/^(?:\/(?!\/)|socket:)/.test(text)) {
    const parameters = new Map(new URLSearchParams(text.split('?')[1]))
    return {
      config: { connectionString: text, connectionTimeoutMillis: targetTimeoutMs, ssl: false },
      warnings: checkParameters({ parameters }, [...driverParameters, 'db', 'encoding', 'user', 'password', 'port'], null),
    }
  }
  const url = parseTargetUrl(text.replace(/^\/\//, 'postgres://'), {
    schemes: /^(?!mysql|mariadb|redis|valkey|http)/,
    example: 'postgres://USER:PASSWORD@HOST:5432/DATABASE',
  })
  const { parameters } = url
  for (const [name, replacement] of Object.entries(replacements))
    if (parameters.has(name)) throw urlError(text, `the parameter ${name} is not supported; use ${replacement}`)
  const tls = readPostgresTls(text, url)
  const requiresTls = tls.ssl !== false && tls.fallbackSsl === undefined
  const supported = [...driverParameters, ...tlsParameters, 'connect_timeout']
  supported.push(parameters.has('dbname') ? 'dbname' : 'database')
  if (!parameters.has('sslmode')) supported.push('ssl')
  const warnings = checkParameters(url, supported, requiresTls ? null : 'add sslmode=verify-full')
  const timeoutSeconds = Number(parameters.get('connect_timeout') || targetTimeoutMs / 1000)
  if (!Number.isInteger(timeoutSeconds)) throw urlError(text, 'connect_timeout must be a whole number of seconds')
  // node-postgres reads the database only from the path.
  const database = parameters.get('dbname') ?? parameters.get('database') ?? url.path.slice(1)
  const { user, password, host, port } = url
  const query = new URLSearchParams([
    ...Object.entries({ user, password, host, port }).filter(([, value]) => value !== ''),
    // In a connection string, `sslnegotiation` would replace the TLS options.
    ...[...parameters].filter(([name]) => driverParameters.includes(name) && name !== 'sslnegotiation'),
  ])
  const sslnegotiation = parameters.get('sslnegotiation') as PostgresConfig['sslnegotiation']
  const config: PostgresConfig = {
    connectionString: `postgres:///${encodeURI(database)}?${query}`,
    connectionTimeoutMillis: timeoutSeconds * 1000,
    ...tls,
    ...(sslnegotiation && { sslnegotiation }),
  }
  return { config, warnings }
}
