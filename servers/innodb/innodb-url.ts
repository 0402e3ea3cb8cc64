/** Turns the URL of --target into options for mysql2. */
import { readFileSync } from 'node:fs'
import type { ConnectionOptions, SslOptions } from 'mysql2/promise'
import { checkParameters, isSwitchedOff, parseTargetUrl, type TargetUrl, urlError } from '../target-url.ts'
import { targetTimeoutMs } from '../timeout.ts'

/** Options of mysql2 that affect only the connection. Others, such as `nestTables`, would change the rows that a replay reads. */
const driverParameters: readonly string[] = [
  ...['charset', 'charsetNumber', 'compress', 'connectAttributes', 'connectTimeout', 'localAddress', 'enableKeepAlive'],
  ...['insecureAuth', 'enableCleartextPlugin'],
]
const textParameters: readonly string[] = ['socketPath', 'password1', 'password2', 'password3']
const modeParameters: readonly string[] = ['ssl-mode', 'ssl_mode', 'sslmode', 'sslMode']

/**
 * Parses the URL, with a warning for each parameter that has no effect.
 *
 * @throws UserError `bad-option` if the URL is invalid
 */
export function parseInnodbUrl(text: string): { readonly config: ConnectionOptions; readonly warnings: readonly string[] } {
  const url = parseTargetUrl(text, { schemes: /^(?!postgres|redis|valkey|http)/, example: 'mysql://USER:PASSWORD@HOST:3306' })
  const { user, password, host, port, path, parameters } = url
  const ssl = readTlsOptions(text, url)
  const socketPath = parameters.get('socket') ?? parameters.get('unix_socket') ?? (host.startsWith('/') ? host : undefined)
  const pick = (names: readonly string[]): (readonly [string, string])[] => [...parameters].filter(([name]) => names.includes(name))
  const config: ConnectionOptions = {
    host: host || '127.0.0.1',
    port: Number(port || 3306),
    user: user || 'root',
    password,
    database: parameters.get('database') ?? path.slice(1),
    connectTimeout: targetTimeoutMs,
    ...(socketPath !== undefined && { socketPath }),
    ...(ssl !== null && { ssl }),
    ...Object.fromEntries(pick(textParameters)),
    ...Object.fromEntries(pick(driverParameters).map(([name, value]) => [name, parseValue(value)])),
  }
  const handled = ['socket', 'unix_socket', 'database', 'ssl', ...(ssl === null ? [] : ['ssl-ca'])]
  const supported = [...driverParameters, ...textParameters, ...modeParameters, ...handled]
  return { config, warnings: checkParameters(url, supported, ssl === null ? 'add ssl-mode=REQUIRED or ssl-mode=VERIFY_IDENTITY' : null) }
}

/** Understands `ssl` of mysql2, and `ssl-mode` and `ssl-ca` of MySQL's own clients. Returns `null` for an unencrypted connection. */
function readTlsOptions(text: string, { scheme, parameters }: TargetUrl): SslOptions | string | null {
  const caFile = parameters.get('ssl-ca')
  const verified = (verifyIdentity: boolean): SslOptions => ({ verifyIdentity, ...(caFile !== undefined && { ca: readFileSync(caFile) }) })
  const ssl = parameters.get('ssl')
  if (ssl !== undefined && !isSwitchedOff(ssl)) return /^(?:true|1)$/i.test(ssl) ? verified(true) : (parseValue(ssl) as SslOptions | string)
  const mode = modeParameters.map((name) => parameters.get(name)).find((value) => value !== undefined)
  if (mode === undefined) return /^(?:mysql|mariadb)s$/.test(scheme) ? verified(true) : null
  if (isSwitchedOff(mode)) return null
  // The meaning of PREFERRED allows an unencrypted connection, and mysql2 cannot fall back from TLS.
  if (/^prefer(?:red)?$/i.test(mode)) return null
  if (/^required?$/i.test(mode)) return caFile === undefined ? { rejectUnauthorized: false } : verified(false)
  if (/^verify[-_](?:ca|identity|full)$/i.test(mode)) return verified(!/ca$/i.test(mode))
  throw urlError(text, `unknown ssl-mode ${mode}; expected DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY`)
}

/** As in mysql2, a value is JSON if it can be parsed, and otherwise a string. */
function parseValue(value: string): unknown {
  try {
    return JSON.parse(value)
  } catch {
    return value
  }
}
