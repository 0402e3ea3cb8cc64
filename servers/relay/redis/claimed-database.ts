/**
 * The Redis database of one check. The check owns it while it holds the *claim*, a key with a random name that nodes cannot see. Only a
 * script that has found the claim empties the database, and no script leaves it without the claim until the check ends.
 */
import { createHash, randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
import { badOption, thrownText } from '../../../core/errors.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { redact } from '../../../core/redact.ts'
import { ProcessReaper } from '../../../io/reaper.ts'
import { type RedisAddress, RedisConnection, redisFor } from '../../redis/redis-server.ts'
import { parseRedisUrl } from '../../redis/redis-url.ts'
import { ServerSandbox } from '../../server-sandbox.ts'
import { decodeMessage, encodeValue } from '../../wire/resp.ts'
import { RedisLink } from './link.ts'
import { script as releaseScript } from './release-database.embedded.ts'
import type { ReleaseRequest } from './release-database.program.ts'

export interface CommandFacts {
  /** The number of words, or its minimum negated. */
  readonly arity: number
  /** What the command does to the keys that it names. One without keys may reach beyond the database. */
  readonly access: 'read' | 'write' | 'none'
}

/** An entry of the reply to COMMAND. */
type CommandEntry = [name: Buffer, arity: number, flags: Buffer[], firstKey: number]

const claimPrefix = 'counterpoint:claim:'
const privateRemedy = "write server: 'redis' for a private server"

export class ClaimedDatabase {
  readonly claim: string = `${claimPrefix}${randomBytes(8).toString('hex')}`
  readonly commands: Map<string, CommandFacts> = new Map()
  /** The lines of INFO that name the product and its version. */
  versionLines = ''
  /** The connection for every command but those of a session that watches keys. */
  link!: RedisLink
  readonly #context: string
  /** The steps of `close`, last first. */
  readonly #cleanups: (() => unknown)[] = []
  #address!: RedisAddress
  /** The name, the expiry time and the dump of each key with which a run begins. */
  #saved: string[] = []

  constructor(context: string) {
    this.#context = context
  }

  /**
   * Connects to the server at `url`, or starts a private one, and claims its database. `close` must follow, even if this throws.
   * @throws UserError `bad-option`
   */
  async open(url: string | undefined): Promise<void> {
    this.#address = url === undefined ? (await redisFor({}, () => this.#createSandbox())).address : { url }
    this.link = await this.connect()
    const info = String(await this.#call('info'))
    if (!(Number(/^redis_version:(\d+)/m.exec(info)?.[1]) >= 7) || /^cluster_enabled:1/m.test(info))
      throw this.#fail(`Redis before version 7 and Redis Cluster are not supported; ${privateRemedy}`)
    this.versionLines = info.match(/^(?:redis_version|server_name|valkey_version):.*\r\n/gm)?.join('') as string
    for (const [word, arity, flags, firstKey] of (await this.#call('command')) as CommandEntry[]) {
      const [name, has] = [String(word).toLowerCase(), (flag: string): boolean => flags.some((one) => String(one) === flag)]
      // The modules other than JSON have clocks, randomness or indexes of their own.
      const hasKeys =
        (firstKey > 0 || has('movablekeys') || name === 'xgroup') && !/^(move|migrate|pfdebug|restore-asking|(?!json\.).*\..*)$/.test(name)
      const writes = has('write') || name === 'xgroup'
      this.commands.set(name, { arity, access: hasKeys && writes ? 'write' : hasKeys && has('readonly') ? 'read' : 'none' })
    }
    if (url !== undefined) this.#releaseLater(url)
    const claim = `if redis.call('dbsize') > 0 then return #redis.call('keys', '${claimPrefix}*') end redis.call('hset', '${this.claim}', '', '')`
    const rivals = await this.#call('eval', claim, '0')
    if (rivals === null) return
    const problem = rivals === 0 ? 'the database has keys, and a check would delete them' : 'another check is using the database'
    throw this.#fail(`${problem}; give the number of an empty one, as in redis://HOST:6379/9, or ${privateRemedy}`)
  }

  /** Opens a connection, which `close` ends. */
  async connect(): Promise<RedisLink> {
    const connection = await RedisConnection.open(this.#address).catch((error: unknown) => {
      throw this.#fail(`${thrownText(error).replace(/^--target:? /, '')}; correct the URL, or ${privateRemedy}`)
    })
    const link = new RedisLink(connection, this.#fail(`the server has closed the connection; ${privateRemedy}`))
    this.#cleanups.push(() => link.close())
    return link
  }

  /** Loads a script, and returns its digest, or the server's error if it does not compile. */
  async load(source: string): Promise<string | Buffer> {
    const reply = await this.link.send([encodeValue(['script', 'load', source])])
    return decodeMessage(reply) instanceof Error ? reply : digestScript(source)
  }

  /** Records the data with which every run begins. */
  async save(): Promise<void> {
    const script = `local rows = {}
      for i, key in ipairs(redis.call('keys', '*')) do
        rows[i] = {key, string.format('%.0f', math.max(0, redis.call('pexpiretime', key))), redis.call('dump', key)}
      end
      return rows`
    this.#saved = ((await this.#call('eval', script, '0')) as Buffer[][]).flat().map((word) => word.toString('latin1'))
  }

  async restore(): Promise<void> {
    const restore = "for i = 1, #ARGV, 3 do redis.call('restore', ARGV[i], ARGV[i + 1], ARGV[i + 2], 'absttl') end return 1"
    if ((await this.#call(['eval', `${this.#emptyScript} ${restore}`, '0', ...this.#saved])) === null)
      throw this.#fail(`another client has emptied the database during the check; give one that nothing else uses, or ${privateRemedy}`)
  }

  async close(): Promise<void> {
    const errors: unknown[] = []
    for (const cleanup of this.#cleanups.splice(0)) await (async () => cleanup())().catch((error: unknown) => errors.push(error))
    if (errors.length > 0) throw errors[0]
  }

  get #emptyScript(): string {
    return `if redis.call('exists', '${this.claim}') == 0 then return end redis.call('flushdb')`
  }

  #createSandbox(): ServerSandbox {
    const sandbox = new ServerSandbox('redis')
    this.#cleanups.unshift(() => sandbox.close())
    return sandbox
  }

  /** Makes `close` empty the database, or else a reaper if this process dies or has lost its connection. */
  #releaseLater(url: string): void {
    const clientPath = createRequire(import.meta.url).resolve('ioredis')
    const request: ReleaseRequest = { ...parseRedisUrl(url), clientPath, script: this.#emptyScript }
    const reaper = new ProcessReaper()
    const release = reaper.registerScript(releaseScript, request)
    this.#cleanups.unshift(
      () => this.#call('eval', request.script, '0').then(release),
      () => reaper.end(),
    )
  }

  async #call(...words: (string | readonly string[])[]): Promise<unknown> {
    const reply = decodeMessage(await this.link.send([encodeValue(words.flat())], 2))
    if (reply instanceof Error)
      throw this.#fail(`${reply.message}; give a primary and a user who may run every command, or ${privateRemedy}`)
    return reply
  }

  #fail(problem: string): Error {
    return badOption(redact(`${this.#context}.server: ${problem}`))
  }
}

/** Libraries send the same long scripts on every connection. The limit is for programs that write their values into the text. */
const digests = new Map<string, string>()
const maxDigests = 1000

export function digestScript(source: string): string {
  if (digests.size === maxDigests) digests.clear()
  return getOrMake(digests, source, () => createHash('sha1').update(source, 'latin1').digest('hex'))
}
