/** The connection to the Redis or Valkey server that holds the queue. It reconnects by itself, and commands wait until it has. */

import { createRequire } from 'node:module'
import { isIP } from 'node:net'
import type { Redis, RedisOptions } from 'ioredis'
import { clock } from '../../core/clock.ts'
import { thrownText, UserError } from '../../core/errors.ts'
import { hasUnescapedPassword, redact, redactUrl } from '../../core/redact.ts'
import { visible } from '../../core/text/text.ts'
import { settlesWithin } from '../../core/timers.ts'
import { requireClient } from '../../servers/require-installed.ts'
import type { Io } from '../io.ts'
import { queueTimeouts } from './timeouts.ts'

export interface QueueConnection {
  readonly bullmq: typeof import('bullmq')
  readonly redis: Redis
  /** Explains an error of the server or the connection in one line, with a remedy if there is one. Contains no password. */
  explain(error: unknown): string
  /** Never waits for the server. Pending commands may never settle. */
  close(): void
}

const bullmqPackage = 'bullmq@6'

const clientOptions = {
  lazyConnect: true,
  maxRetriesPerRequest: null,
  retryStrategy: () => 500,
  keepAlive: 10_000,
  disconnectTimeout: 100,
  // The ready check needs INFO, which restricted users lack.
  enableReadyCheck: false,
  disableClientInfo: true,
  protocol: 2,
} satisfies RedisOptions

/** @throws UserError if the address is invalid, a client library is missing, or the server does not accept the connection */
export async function openQueue(address: string, { env }: Pick<Io, 'env'>): Promise<QueueConnection> {
  const { url, options } = parseAddress(address, env)
  const bullmq = await requireClient('BullMQ', bullmqPackage, import('bullmq'))
  // The peer dependency allows any version, so that a project which has another one for its own jobs can still install this package.
  const { version } = createRequire(import.meta.url)('bullmq/package.json') as { readonly version: string }
  if (!/^6\.(9|\d\d+)\./.test(version))
    throw new UserError('bad-option', `--queue does not work with BullMQ ${version}; run: npm install ${bullmqPackage}`)
  const ioredis = await requireClient('Redis', 'ioredis', import('ioredis'))
  const redis = new ioredis.Redis(url.href, { ...clientOptions, ...options })
  const explain = (error: unknown): string => visible(redact(explainError(error, redactUrl(url.href)), [address]))
  const failure = new Promise<never>((_, reject) => {
    redis.on('error', (error) => {
      // After a failed SELECT, ioredis would carry on in database 0.
      if (commandOf(error) === 'select') redis.disconnect(true)
      reject(error)
    })
  })
  try {
    // A server that requires a password accepts the connection and rejects only the first command.
    const ping = Promise.race([failure, redis.connect().then(() => redis.ping())])
    if (!(await settlesWithin(ping, queueTimeouts.connectMs))) throw new Error(`no reply in ${queueTimeouts.connectMs / 1000} s`)
    await ping
  } catch (error) {
    redis.disconnect()
    throw new UserError('bad-option', `--queue: ${explain(error)}`)
  }
  const silenceTimer = replaceWhenSilent(redis)
  const close = (): void => {
    clearInterval(silenceTimer)
    redis.disconnect()
  }
  return { bullmq, redis, explain, close }
}

/** The slowest upload that is not mistaken for silence. */
const minBytesPerSecond = 50_000

/**
 * Reconnects when the server owes a reply and sends nothing, as after a failover or a NAT gateway has dropped the connection without a
 * reset. The limit grows with the unanswered bytes; ioredis's fixed `socketTimeout` would cut off every try to upload a large history.
 */
function replaceWhenSilent(redis: Redis): NodeJS.Timeout {
  let lastBytesRead = 0
  // It counts ticks, so that time during which this process was busy or suspended does not count.
  let seconds = 0
  return setInterval(() => {
    const { stream } = redis
    const unanswered = redis.commandQueue.toArray().flatMap(({ command }) => [command.name, ...command.args])
    seconds = unanswered.length === 0 || stream.bytesRead !== lastBytesRead ? 0 : seconds + 1
    lastBytesRead = stream.bytesRead
    const bytes = unanswered.reduce((sum: number, argument) => sum + (Buffer.isBuffer(argument) ? argument : String(argument)).length, 0)
    if (seconds < queueTimeouts.silenceSeconds + bytes / minBytesPerSecond) return
    stream.destroy(new Error(`no reply in ${seconds} s`))
    seconds = 0
  }, 1000).unref()
}

type AddressOptions = Pick<RedisOptions, 'db' | 'username' | 'password' | 'tls'>

/** Separates the credentials and the database from the rest of the address, which ioredis interprets. */
function parseAddress(address: string, env: Io['env']): { readonly url: URL; readonly options: AddressOptions } {
  const invalid = (message: string): UserError => new UserError('bad-option', `--queue: ${message}`)
  const encodingHint = 'percent-encode the characters /, ?, # and % in the user name and password, such as %2F for /'
  if (/^rediss?:\/\//i.test(address) && hasUnescapedPassword(address)) throw invalid(encodingHint)
  const url = URL.canParse(address) ? new URL(address) : null
  if (url === null || !/^rediss?:$/.test(url.protocol)) throw invalid('expected a Redis or Valkey URL, such as redis://localhost:6379')
  const decode = (text: string): string => {
    try {
      return decodeURIComponent(text)
    } catch {
      throw invalid(encodingHint)
    }
  }
  const query = url.searchParams
  const username = decode(url.username) || query.get('username')
  const password = decode(url.password) || query.get('password') || env['COUNTERPOINT_QUEUE_PASSWORD']
  const db = url.pathname.replace(/^\/|\/$/g, '') || (query.get('db') ?? '0')
  if (!/^\d+$/.test(db)) throw invalid(`the database must be a number, as in redis://localhost:6379/0, not "${db}"`)
  if (query.has('keyPrefix')) throw invalid('the keyPrefix parameter is not supported; use a separate database instead')
  url.username = ''
  url.password = ''
  for (const name of ['username', 'password']) if (query.has(name)) query.delete(name)
  // Node sends no server name by default, and hosted services route by it.
  const tls = url.protocol === 'rediss:' && isIP(url.hostname.replace(/^\[|\]$/g, '')) === 0 && { tls: { servername: url.hostname } }
  return { url, options: { db: Number(db), ...(username && { username }), ...(password && { password }), ...tls } }
}

/** Whether the server replied with an error, as opposed to not replying. */
export function isServerError(error: unknown): boolean {
  return error instanceof Error && error.name === 'ReplyError'
}

function commandOf(error: unknown): string | undefined {
  return (error as { readonly command?: { readonly name?: string } } | null)?.command?.name
}

const permissionDenied = /NOPERM|ACL failure|user executing the script/

export function isPermissionError(error: unknown): boolean {
  return isServerError(error) && permissionDenied.test(thrownText(error))
}

/** The wording differs between versions, and between commands and scripts. */
const remedies: readonly (readonly [error: RegExp, remedy: string])[] = [
  [/\bOOM\b/, 'free memory on the server, or raise its maxmemory'],
  [/READONLY|MASTERDOWN/, 'connect to the primary, not to a replica'],
  [/CROSSSLOT|MOVED|CLUSTERDOWN|cluster mode/, 'Redis Cluster is not supported, so use a standalone server'],
  [permissionDenied, 'the user needs the ACL rules ~bull:counterpoint* +@all -@dangerous'],
  [/DB index/, 'correct the database number at the end of the URL'],
  [/LOADING|BUSY/, 'try again later'],
]

function explainError(error: unknown, address: string): string {
  const text = thrownText(error instanceof AggregateError ? error.errors[0] : error)
    .replace(/ script: \w+, on @user_script.*/s, '')
    .replace(/\s+/g, ' ')
    .replace(/[. ]+$/, '')
  if (/WRONGPASS|NOAUTH|invalid password/.test(text))
    return `authentication failed at ${new URL(address).host}; give the credentials as in redis://USER:PASSWORD@HOST`
  if (isServerError(error)) {
    const [, remedy = 'the queue needs a standalone Redis or Valkey server that accepts writes and scripts'] =
      remedies.find(([pattern]) => pattern.test(text)) ?? []
    return `${address} replied "${text}"; ${remedy}`
  }
  if (/certificate/i.test(text))
    return `cannot verify the TLS certificate of ${address}: ${text}; for a private CA, set NODE_EXTRA_CA_CERTS to its certificate file`
  return `cannot reach a Redis server at ${address}: ${text}; start one, or correct the URL`
}

/** Waits briefly for a cleanup, and ignores its failure. */
export async function tryCleanup(cleanup: Promise<unknown>): Promise<void> {
  await settlesWithin(cleanup, queueTimeouts.cleanupMs)
}

/** The server stayed unavailable. A command that already has results prints them before it reports this error. */
export class QueueOutageError extends UserError {}

const recoveryMs = 2000

/** Reports an outage of the server once, and measures how long it lasts. */
export class OutageMonitor {
  /** Rejects with a QueueOutageError when an outage has lasted for the timeout. */
  readonly timedOut: Promise<never>
  readonly #connection: QueueConnection
  readonly #io: Io
  readonly #timer: NodeJS.Timeout
  /** Since the last success. Counts timer ticks, so that time during which this process was suspended does not count. */
  #seconds = 0
  #lastError: unknown = null
  #notice: string | null = null
  #reportedAt = 0

  constructor(connection: QueueConnection, timeoutSeconds: number, io: Io) {
    this.#connection = connection
    this.#io = io
    let giveUp: (error: UserError) => void
    this.timedOut = new Promise((_, reject) => {
      giveUp = reject
    })
    this.timedOut.catch(() => {})
    this.#timer = setInterval(() => {
      this.#seconds++
      if (this.#seconds >= queueTimeouts.outageNoticeSeconds && this.#notice === null) this.#report('the queue is not responding')
      if (this.#seconds < timeoutSeconds) return
      const reason = connection.explain(this.#lastError ?? new Error('no reply'))
      giveUp(new QueueOutageError('bad-option', `--queue: timed out after ${timeoutSeconds} s (COUNTERPOINT_QUEUE_TIMEOUT): ${reason}`))
    }, 1000)
    connection.redis.on('close', this.#onClose).on('error', this.#onError)
  }

  recordSuccess(): void {
    this.#seconds = 0
    this.#lastError = null
    // Failures that alternate with successes are one outage.
    if (this.#notice === null || clock.wall() - this.#reportedAt < recoveryMs) return
    this.#io.stderr.write('the queue is available again\n')
    this.#notice = null
  }

  recordFailure(error: unknown): void {
    this.#lastError = error
    // After a failover, the host name may resolve to the new primary.
    if (/READONLY/.test(thrownText(error))) this.#connection.redis.disconnect(true)
    this.#report(this.#connection.explain(error))
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#connection.redis.off('close', this.#onClose).off('error', this.#onError)
  }

  readonly #onClose = (): void => {
    if (this.#notice === null) this.#report('lost the connection to the queue')
  }

  /** The server's errors arrive as events if they concern the login or the database of a new connection. */
  readonly #onError = (error: unknown): void => {
    if (isServerError(error)) this.recordFailure(error)
    else this.#lastError = error
  }

  #report(notice: string): void {
    if (notice !== this.#notice) this.#io.stderr.write(`${notice}; retrying (Ctrl-C to stop)\n`)
    this.#notice = notice
    this.#reportedAt = clock.wall()
  }
}
