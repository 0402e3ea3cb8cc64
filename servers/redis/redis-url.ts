/** Turns the URL of --target into options for ioredis. */
import { isIP } from 'node:net'
import type { RedisOptions } from 'ioredis'
import { checkParameters, isSwitchedOff, parseTargetUrl, urlError } from '../target-url.ts'

export interface RedisEndpoint {
  readonly options: Pick<
    RedisOptions,
    'host' | 'port' | 'path' | 'username' | 'password' | 'tls' | 'family' | 'keyPrefix' | 'connectionName'
  >
  /** The number of the database to select. It is not among the options, because ioredis stays in database 0 if its SELECT fails. */
  readonly database: number
  readonly warnings: readonly string[]
}

/**
 * Parses the URL of a Redis server. It accepts what ioredis accepts (`redis://`, `rediss://`, `host:port`, a port, a socket path), and
 * `valkey://`, `valkeys://` and `unix://`.
 * @throws UserError `bad-option`
 */
export function parseRedisUrl(text: string): RedisEndpoint {
  const url = parseTargetUrl(/^\d+$/.test(text) ? `localhost:${text}` : text, {
    schemes: /^(?:rediss?|valkeys?|(?:redis\+)?unix)$/,
    defaultScheme: /^\/(?!\/)/.test(text) ? 'unix' : 'redis',
    example: 'redis://USER:PASSWORD@HOST:6379/0',
  })
  const { scheme, user, password, host, port, path, parameters } = url
  const isSocket = scheme.endsWith('unix')
  const database = (isSocket ? '' : path.replace(/^\/|\/$/g, '')) || (parameters.get('db') ?? '0')
  if (!/^\d+$/.test(database)) throw urlError(text, 'the database must be a number, as in redis://HOST:6379/0')
  const usesTls = /^(?:rediss|valkeys)$/.test(scheme) || ['tls', 'ssl'].some((name) => !isSwitchedOff(parameters.get(name) ?? 'false'))
  const socket = isSocket ? path : parameters.get('path')
  const { family, keyPrefix, connectionName } = Object.fromEntries(parameters)
  return {
    options: {
      ...(socket === undefined ? { host: host || 'localhost', port: Number(port || 6379) } : { path: socket }),
      ...(user !== '' && { username: user }),
      password,
      // Node sends no server name by default, and hosted services route by it.
      ...(usesTls && { tls: host === '' || isIP(host) !== 0 ? {} : { servername: host } }),
      ...(family !== undefined && { family: Number(family) }),
      ...(keyPrefix !== undefined && { keyPrefix }),
      ...(connectionName !== undefined && { connectionName }),
    },
    database: Number(database),
    warnings: checkParameters(url, ['db', 'tls', 'ssl', 'path', 'family', 'keyPrefix', 'connectionName'], usesTls ? null : 'use rediss://'),
  }
}
