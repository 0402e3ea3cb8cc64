/**
 * Removes secrets from connection strings, and from text that quotes them. Logs and reports get shared, so every address that is printed
 * or stored passes through this file.
 *
 * The input need not be a valid URL: the addresses that end up in error messages are often the malformed ones.
 */

const secretName = /pass|pwd|secret|token|credential|^auth$|(?:api|access|private)[-_]?key/i

/** Matches the part of a URL before the `?` that starts its query: `[userinfo@]host[:port][/path]`. */
const beforeQuery = /^(?:.*?@)??(?:\[[^\]]*\]|[^:/?@]*)(?::\d*)?(?:\/[^?@]*)?(?=\?[^=&@]*=)/s

/** A libpq `keyword = value` pair; the value may be quoted. */
const keywordPair = /(^|\s+)(\w+)\s*=\s*(?:'(?:\\.|[^'\\])*'?|(?:\\.|\S)*)/gs

/**
 * Matches the keywords of a connection string whose values are secret. It is narrower than `secretName`, because an argument such as
 * `--set tokens=3` looks like such a string too.
 */
const secretKeyword = /^(?:(?:ssl)?password|pwd|oauth_client_secret)$/i

const windowsPath = /^[a-z]:(?:\\|\/(?!\/))/i

/** Returns a connection string without its password and secret parameters. Everything else stays, so the result can be used in a command. */
export function redactUrl(url: string): string {
  if (/^\s*\w+\s*=/.test(url) && !/^\S*:\/\//.test(url))
    return url.replace(keywordPair, (pair, _space, name: string) => (secretKeyword.test(name) ? '' : pair)).trim()
  const { scheme, address, query } = splitUrl(url)
  return `${scheme}${redactAddress(address, scheme !== '')}${redactQuery(query)}`
}

/**
 * Returns text without the secrets of the URLs in it.
 * @param sources strings that the text may quote, such as command-line arguments. Their secrets are removed even if they contain spaces or
 * quotes, or if the address has no scheme.
 */
export function redactText(text: string, sources: readonly string[] = []): string {
  let redacted = text
  for (const source of sources.map((argument) => argument.replace(/^--?[\w-]+=/, ''))) {
    const safe = redactUrl(source)
    if (safe.trim() === source.trim() || windowsPath.test(source)) continue
    redacted = redacted.replaceAll(source, () => safe).replaceAll(escapeJson(source), () => escapeJson(safe))
  }
  return redacted.replace(/(?<![a-z0-9+.-])([a-z][a-z0-9+.-]*:\/\/\S+?)(?=['"`),.;:]*(?:\s|$))/gi, (url) =>
    // Our own messages show the syntax with these placeholders.
    /:(?:PASSWORD@|PORT\b)/.test(url) ? url : redactUrl(url),
  )
}

/**
 * Whether the password contains an unescaped `/`, `?` or `#`. A URL parser would take part of such a password for the host, the port or the
 * database, and client libraries quote those in their errors. Reject such an address before connecting.
 */
export function hasUnescapedPassword(url: string): boolean {
  return /^[^:/]*:.*[/?#].*@/s.test(splitUrl(url).address)
}

interface UrlParts {
  readonly scheme: string
  /** Userinfo, host, port and path. */
  readonly address: string
  /** The query string with its leading `?`, or an empty string. */
  readonly query: string
}

/** Splits a URL into its scheme, address and query without validating or decoding it. The parts concatenate to `url`. */
function splitUrl(url: string): UrlParts {
  // The scheme is optional because Redis clients accept `user:password@host`.
  const scheme = /^(?:[^@?/]*:)?\/\//.exec(url)?.[0] ?? ''
  const rest = url.slice(scheme.length)
  const queryStart = beforeQuery.exec(rest)?.[0].length ?? rest.indexOf('?', rest.lastIndexOf('@') + 1)
  return queryStart < 0
    ? { scheme, address: rest, query: '' }
    : { scheme, address: rest.slice(0, queryStart), query: rest.slice(queryStart) }
}

function redactAddress(address: string, hasScheme: boolean): string {
  // The password ends at the last `@`, so it may contain any character.
  if (/^[^:/[]*:.*@/s.test(address)) return address.replace(/:.*@/s, '@').replace(/^@/, '')
  // `user:password` with the host missing or cut off. Digits alone are a port.
  return hasScheme ? address.replace(/^([^:/@[]*):(?!\d*(?:[/,#]|$)).*$/s, '$1') : address
}

function redactQuery(query: string): string {
  // A piece without `=` is the rest of a value that contains an unescaped `&`.
  const parameters = query.slice(1).split(/&(?=[^&=]*=)/)
  const kept = parameters.filter((parameter) => !isSecretParameter(decodePercents(parameter)))
  if (kept.length === parameters.length) return query
  return kept.length === 0 ? '' : `?${kept.join('&')}`
}

/**
 * Returns whether a query parameter contains a secret. It also looks inside the value: mysql2 takes JSON such as
 * `ssl={"passphrase":"..."}`, and some users separate parameters with `;`.
 */
function isSecretParameter(parameter: string): boolean {
  const names = parameter.matchAll(/(?:^|[;?&\s])([^=;?&\s]+)\s*=|"([^"]+)"\s*:/g)
  return [...names].some(([, name, field]) => field === 'key' || secretName.test(name ?? field ?? ''))
}

/**
 * Decodes percent escapes without ever throwing, unlike `decodeURIComponent`. Only ASCII matters, because the result is only compared with
 * names.
 */
function decodePercents(text: string): string {
  return text.replace(/%([0-9a-f]{2})/gi, (_escape, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
}

function escapeJson(text: string): string {
  return JSON.stringify(text).slice(1, -1)
}
