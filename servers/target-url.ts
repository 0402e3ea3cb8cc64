/**
 * Parses the URL given with --target. Client libraries silently ignore parts that they do not support and fall back to defaults, so every
 * part is checked here.
 */
import { readFileSync } from 'node:fs'
import { UserError } from '../core/errors.ts'
import { hasUnescapedPassword, redactUrl } from '../core/redact.ts'

/** The parts of a server's URL. All parts are percent-decoded. A missing part is an empty string. */
export interface TargetUrl {
  /** The scheme in lower case, without the colon. */
  readonly scheme: string
  readonly user: string
  readonly password: string
  readonly host: string
  readonly port: string
  /** The path, with its leading slash. */
  readonly path: string
  /** The query parameters, except those consumed by the fields above. */
  readonly parameters: ReadonlyMap<string, string>
}

export interface UrlSyntax {
  /** Matches the accepted schemes. */
  readonly schemes: RegExp
  /** The scheme to assume if the URL has none. Without it, the scheme is required. */
  readonly defaultScheme?: string
  /** A valid URL to show in error messages. */
  readonly example: string
}

/**
 * Parses the URL of --target. As in libpq, `user`, `password`, `host` and `port` may also be query parameters, which take precedence.
 * @throws UserError `bad-option`
 */
export function parseTargetUrl(text: string, { schemes, defaultScheme, example }: UrlSyntax): TargetUrl {
  if (text.trim() === '') throw new UserError('bad-option', `--target is empty; expected a URL such as ${example}`)
  if (hasUnescapedPassword(text)) throw urlError(text, 'the password contains /, ? or #; write them as %2F, %3F and %23')
  const hasScheme = /^\s*[a-z][a-z0-9+.-]*:\/\//i.test(text)
  const absolute = hasScheme || defaultScheme === undefined ? text : `${defaultScheme}://${text.replace(/^\/\//, '')}`
  // `postgres://user@/database?host=/run` is common, but the URL standard does not allow userinfo without a host.
  const withHost = absolute.replace(/^([^/]*\/\/[^/?]*@)(?=[/?]|$)/, `$1${missingHost}`)
  const url = (hasScheme || defaultScheme !== undefined) && URL.canParse(withHost) ? new URL(withHost) : null
  if (url === null || !schemes.test(url.protocol.slice(0, -1))) throw urlError(text, `expected a URL such as ${example}`)
  const parameters = new Map(url.searchParams)
  const take = (name: string, fallback: string): string => {
    const value = parameters.get(name)
    parameters.delete(name)
    return value || fallback
  }
  const port = take('port', url.port)
  if (!/^\d*$/.test(port) || port === '0' || Number(port) > 65_535) throw urlError(text, 'the port must be a number from 1 to 65535')
  return {
    scheme: url.protocol.slice(0, -1),
    user: take('user', take('username', decode(url.username))),
    password: take('password', decode(url.password)),
    host: take('host', url.hostname === missingHost ? '' : decode(url.hostname.replace(/^\[|\]$/g, ''))),
    port,
    path: decode(url.pathname),
    parameters,
  }
}

/**
 * Returns a warning for each query parameter that is not in `supported`.
 *
 * @param tlsRemedy Instructions for enabling TLS, or null if the connection already uses it.
 * @throws UserError `bad-option` if an unsupported parameter requests TLS, since ignoring it would send the password unencrypted
 */
export function checkParameters(
  { parameters }: Pick<TargetUrl, 'parameters'>,
  supported: readonly string[],
  tlsRemedy: string | null,
): readonly string[] {
  // A name without a value may be the rest of a password that contains an unescaped `&`.
  const ignored = [...parameters].filter(([name, value]) => !supported.includes(name) && value !== '')
  const tls = ignored.find(([name, value]) => /ssl|tls/i.test(name) && !isSwitchedOff(value))
  if (tls !== undefined && tlsRemedy !== null)
    throw new UserError('bad-option', `--target: the parameter ${tls[0]} is not supported; to use TLS, ${tlsRemedy}`)
  return ignored.map(([name]) => `The parameter ${name} of --target has no effect.`)
}

/**
 * Reads the certificate or key that a parameter names.
 * @throws UserError `bad-option`
 */
export function readParameterFile(url: string, name: string, path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    throw urlError(url, `cannot read ${name} ${path} (${(error as NodeJS.ErrnoException).code}); give the path of a readable PEM file`)
  }
}

export function isSwitchedOff(value: string): boolean {
  return /^(?:false|0|no|off|disabled?)$/i.test(value)
}

export function urlError(url: string, problem: string): UserError {
  return new UserError('bad-option', `--target ${redactUrl(url)}: ${problem}`)
}

const missingHost = 'missing.invalid'

/** Percent-decodes text, or returns it unchanged if it contains an invalid escape sequence. */
function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
