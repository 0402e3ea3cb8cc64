/** Gives the TLS parameters of a URL their meaning in libpq. node-postgres treats most modes as `verify-full`, and prints a warning. */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { ConnectionOptions } from 'node:tls'
import { isSwitchedOff, readParameterFile, type TargetUrl, urlError } from '../target-url.ts'

/** The TLS options of a connection to PostgreSQL. */
export interface PostgresTls {
  readonly ssl: ConnectionOptions | false
  /** Replaces `ssl` in a second attempt, if the server refuses the first. */
  readonly fallbackSsl?: ConnectionOptions | false
}

/** The parameters that name a file, each with its option in Node and its default in `~/.postgresql`. */
const fileParameters = [
  { name: 'sslrootcert', option: 'ca', defaultFile: 'root.crt' },
  { name: 'sslcrl', option: 'crl', defaultFile: 'root.crl' },
  { name: 'sslcert', option: 'cert', defaultFile: 'postgresql.crt' },
  { name: 'sslkey', option: 'key', defaultFile: 'postgresql.key' },
] as const

export const tlsParameters: readonly string[] = ['sslmode', 'uselibpqcompat', ...fileParameters.map(({ name }) => name)]

const modes: readonly string[] = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full']

/**
 * Reads the TLS options from a URL and the environment.
 * @throws UserError `bad-option` if the mode is unknown, or a file cannot be read
 */
export function readPostgresTls(text: string, url: TargetUrl): PostgresTls {
  const mode = chooseMode(url)
  // `no-verify` is an addition of node-postgres.
  if (!modes.includes(mode) && mode !== 'no-verify') {
    const source = url.parameters.get('sslmode') ? 'sslmode' : 'PGSSLMODE'
    throw urlError(text, `unknown ${source} ${mode}; expected one of ${modes.join(', ')}`)
  }
  const isSocket = (url.host || process.env.PGHOST)?.startsWith('/')
  if (mode === 'disable' || isSocket) return { ssl: false }

  const ssl = readFiles(text, url)
  const usesSystemRoots = readSetting(url, 'sslrootcert') === 'system'
  if (usesSystemRoots && mode !== 'verify-full') throw urlError(text, `sslrootcert=system needs sslmode=verify-full, not ${mode}`)
  // A root certificate turns on verification in every mode of libpq.
  ssl.rejectUnauthorized = mode.startsWith('verify') || (ssl.ca !== undefined && mode !== 'no-verify')
  // Anybody can get a certificate from a public authority, so without `ca` even `verify-ca` checks the host name.
  if (mode !== 'verify-full' && ssl.ca !== undefined) ssl.checkServerIdentity = () => undefined

  if (mode === 'allow') return { ssl: false, fallbackSsl: ssl }
  if (mode === 'prefer') return { ssl, fallbackSsl: false }
  return { ssl }
}

function chooseMode(url: TargetUrl): string {
  const { parameters } = url
  const driverMode = parameters.get('ssl')
  if (driverMode && !parameters.has('sslmode')) {
    if (isSwitchedOff(driverMode)) return 'disable'
    return driverMode === 'no-verify' ? driverMode : 'verify-full'
  }
  const mode = readSetting(url, 'sslmode')
  if (mode !== undefined) return mode
  if (readSetting(url, 'sslrootcert') === 'system') return 'verify-full'
  // A URL that configures TLS must not fall back to an unencrypted connection unless it says so.
  const configuresTls = readSetting(url, 'sslnegotiation') === 'direct' || fileParameters.some(({ name }) => parameters.has(name))
  return configuresTls ? 'require' : 'prefer'
}

function readFiles(text: string, url: TargetUrl): ConnectionOptions {
  const options: ConnectionOptions = {}
  for (const { name, option, defaultFile } of fileParameters) {
    const defaultPath = join(homedir(), '.postgresql', defaultFile)
    const path = readSetting(url, name) ?? (existsSync(defaultPath) ? defaultPath : undefined)
    if (path === undefined || (name === 'sslrootcert' && path === 'system')) continue
    options[option] = readParameterFile(text, name, path)
  }
  return options
}

/** Returns a parameter, or else its environment variable, such as `PGSSLMODE`. */
function readSetting({ parameters }: TargetUrl, name: string): string | undefined {
  return parameters.get(name) || process.env[`PG${name.toUpperCase()}`] || undefined
}
