/** Turns the URL of --target into options for node-postgres. */
import type { ClientConfig } from 'pg'
import { checkParameters, parseTargetUrl, urlError } from '../target-url.ts'
import { targetTimeoutMs } from '../timeout.ts'

/** The query parameters that node-postgres reads, besides user, password, host and port. */
const driverParameters: readonly string[] = [
  ...['ssl', 'sslmode', 'sslcert', 'sslkey', 'sslrootcert', 'sslnegotiation', 'uselibpqcompat'],
  ...['options', 'application_name', 'fallback_application_name', 'client_encoding'],
  ...['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'query_timeout'],
]

/** Parameters that select a server or a login, but that node-postgres ignores. It would connect somewhere else. */
const replacements: Readonly<Record<string, string>> = { hostaddr: 'host', service: 'host, port and dbname' }

/**
 * Parses the URL, with a warning for each parameter that has no effect.
 *
 * @throws UserError `bad-option` if the URL is invalid
 */
export function parsePostgresUrl(text: string): { readonly config: ClientConfig; readonly warnings: readonly string[] } {
  const configFor = (connectionString: string): ClientConfig => ({ connectionString, connectionTimeoutMillis: targetTimeoutMs })
  // The two notations of node-postgres for a Unix socket.
  if (/^(?:\/(?!\/)|socket:)/.test(text)) return { config: configFor(text), warnings: [] }
  const url = parseTargetUrl(text.replace(/^\/\//, 'postgres://'), {
    schemes: /^(?!mysql|mariadb|redis|valkey|http)/,
    example: 'postgres://USER:PASSWORD@HOST:5432/DATABASE',
  })
  const { parameters } = url
  for (const [name, replacement] of Object.entries(replacements))
    if (parameters.has(name)) throw urlError(text, `the parameter ${name} is not supported; use ${replacement}`)
  const usesTls = driverParameters.some((name) => name.startsWith('ssl') && parameters.has(name))
  const warnings = checkParameters(url, [...driverParameters, 'dbname', 'database'], usesTls ? null : 'add sslmode=verify-full')
  // node-postgres reads the database only from the path.
  const database = parameters.get('dbname') ?? parameters.get('database') ?? url.path.slice(1)
  const { user, password, host, port } = url
  const query = new URLSearchParams([...Object.entries({ user, password, host, port }).filter(([, value]) => value !== ''), ...parameters])
  return { config: configFor(`postgres:///${encodeURI(database)}?${query}`), warnings }
}
