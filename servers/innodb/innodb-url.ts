/** Turns the URL of --target into options for mysql2. */
import type { SslOptions } from 'mysql2/promise'
import { checkParameters, isSwitchedOff, parseTargetUrl, readParameterFile, type TargetUrl, urlError } from '../target-url.ts'
import { targetTimeoutMs } from '../timeout.ts'
import type { InnodbConfig } from './innodb-server.ts'

/** Options of mysql2 that affect only the connection. Others, such as `nestTables`, would change the rows that a replay reads. */
const driverParameters: readonly string[] = [
  ...['charset', 'charsetNumber', 'compress', 'connectAttributes', 'connectTimeout', 'localAddress', 'enableKeepAlive'],
  ...['insecureAuth', 'enableCleartextPlugin'],
]
const textParameters: readonly string[] = ['password1', 'password2', 'password3']
const modeParameters: readonly string[] = ['ssl-mode', 'ssl_mode', 'sslmode', 'sslMode']
const publicKeyParameters: readonly string[] = ['allowPublicKeyRetrieval', 'get-server-public-key']
/** The parameters that name a file, each with its option in mysql2. */
const fileParameters = { 'ssl-ca': 'ca', 'ssl-cert': 'cert', 'ssl-key': 'key' } as const

/**
 * Parses the URL, with a warning for each parameter that has no effect.
 *
 * @throws UserError `bad-option` if the URL is invalid
 */
export function parseInnodbUrl(text: string): { readonly config: InnodbConfig; readonly warnings: readonly string[] } {
  const url = parseTargetUrl(text, { schemes: /^(?!postgres|redis|valkey|http)/, example: 'mysql://USER:PASSWORD@HOST:3306' })
  const { user, password, host, port, path, parameters } = url
  const supported = [...driverParameters, ...textParameters, 'database']
  // Only the first of several synonyms takes effect, so the others get a warning.
  const read: ParameterReader = (...synonyms) => {
    const name = synonyms.find((synonym) => parameters.has(synonym))
    if (name === undefined) return undefined
    supported.push(name)
    return parameters.get(name)
  }
  const socketPath = read('socketPath', 'socket', 'unix_socket') ?? (host.startsWith('/') ? host : undefined)
  const tls = readTlsOptions(text, url, read)
  const publicKeyRetrieval = read(...publicKeyParameters)
  const pick = (names: readonly string[]): (readonly [string, string])[] => [...parameters].filter(([name]) => names.includes(name))
  const config: InnodbConfig = {
    host: host || '127.0.0.1',
    port: Number(port || 3306),
    user: user || 'root',
    password,
    database: parameters.get('database') ?? path.slice(1),
    connectTimeout: targetTimeoutMs,
    ...(socketPath !== undefined && { socketPath }),
    // MySQL's client encrypts a Unix socket only if it must.
    ...((socketPath === undefined || !tls.isTlsOptional) && tls),
    ...(publicKeyRetrieval !== undefined && { allowPublicKeyRetrieval: /^(?:true|1|yes|on|)$/i.test(publicKeyRetrieval) }),
    ...Object.fromEntries(pick(textParameters)),
    ...Object.fromEntries(pick(driverParameters).map(([name, value]) => [name, parseValue(value)])),
  }
  const requiresTls = tls.ssl !== undefined && !tls.isTlsOptional
  return { config, warnings: checkParameters(url, supported, requiresTls ? null : 'add ssl-mode=REQUIRED or ssl-mode=VERIFY_IDENTITY') }
}

/** Returns the value of the first of the parameters that the URL has, and marks it as supported. */
type ParameterReader = (...synonyms: readonly string[]) => string | undefined

/** Reads the TLS options of a URL. Understands `ssl` of mysql2, and `ssl-mode` and the certificate files of MySQL's own clients. */
function readTlsOptions(
  text: string,
  { scheme, parameters }: TargetUrl,
  read: ParameterReader,
): Pick<InnodbConfig, 'ssl' | 'isTlsOptional'> {
  const addFiles = (options: SslOptions): SslOptions => {
    for (const [name, option] of Object.entries(fileParameters)) {
      const path = read(name)
      if (path !== undefined) options[option] = readParameterFile(text, name, path)
    }
    return options
  }
  const ssl = parameters.get('ssl')
  if (ssl && !isSwitchedOff(ssl)) {
    read('ssl')
    return { ssl: /^(?:true|1)$/i.test(ssl) ? addFiles({ verifyIdentity: true }) : (parseValue(ssl) as SslOptions | string) }
  }
  const hasAuthority = parameters.has('ssl-ca')
  const hasTlsScheme = /^(?:mysql|mariadb)s$/.test(scheme)
  const mode = read(...modeParameters) ?? (hasTlsScheme ? 'VERIFY_IDENTITY' : read('ssl') || (hasAuthority ? 'VERIFY_CA' : 'PREFERRED'))
  if (isSwitchedOff(mode)) return {}
  if (/^prefer(?:red)?$/i.test(mode)) {
    if (hasAuthority) throw urlError(text, `ssl-mode ${mode} does not verify the server against ssl-ca; use ssl-mode=VERIFY_CA`)
    return { ssl: addFiles({ rejectUnauthorized: false }), isTlsOptional: true }
  }
  if (/^required?$/i.test(mode)) return { ssl: addFiles({ rejectUnauthorized: hasAuthority }) }
  if (/^verify[-_](?:ca|identity|full)$/i.test(mode)) return { ssl: addFiles({ verifyIdentity: !/ca$/i.test(mode) }) }
  throw urlError(text, `unknown ssl-mode ${mode}; expected DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY`)
}

/** Parses the value of a parameter. As in mysql2, a value is JSON if it can be parsed, and otherwise a string. */
function parseValue(value: string): unknown {
  try {
    return JSON.parse(value)
  } catch {
    return value
  }
}
