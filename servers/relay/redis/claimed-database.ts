/**
 * The Redis database of one check. The check owns it while the connection that the claim names is open (see `ledger.ts`). Other checks wait
 * for their turn meanwhile, and remove what the owner has left once the server has ended that connection.
 */
import { createHash, randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
import { badOption, thrownText } from '../../../core/errors.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { redact } from '../../../core/redact.ts'
import { startRealTimer } from '../../../core/timers.ts'
import { ProcessReaper } from '../../../io/reaper.ts'
import { formatArgument } from '../../redis/redis-commands.ts'
import { type RedisAddress, RedisConnection, redisFor } from '../../redis/redis-server.ts'
import { parseRedisUrl } from '../../redis/redis-url.ts'
import { ServerSandbox } from '../../server-sandbox.ts'
import { decodeMessage, encodeValue } from '../../wire/resp.ts'
import { createLossError, type RelayOptions } from '../relay.ts'
import {
  changedSuffix,
  claimScript,
  type LedgerDetail,
  releaseScript,
  reserveScript,
  restoreScript,
  rewindScript,
  saveScript,
  sealScript,
  surplusScript,
  unownedKeyScript,
  type Writes,
} from './ledger.ts'
import { RedisLink } from './link.ts'
import { ok, type Plan, toText } from './plan.ts'
import { script as releaseProgram } from './release-database.embedded.ts'
import type { ReleaseRequest } from './release-database.program.ts'
import { type CommandFacts, createWrapper, nameStampsKey } from './virtual-script.ts'

/** An entry of the reply to COMMAND. */
type CommandEntry = [name: Buffer, arity: number, flags: Buffer[], firstKey: number, lastKey: number, ...rest: unknown[]]

const privateRemedy = "write server: 'redis' for a private server"
/** The real time between two attempts to claim a database. */
const retryMs = 100
/** The connection names of this thread's open databases. Waiting for one of them could deadlock, since the same check may hold it. */
const localOwners: Set<string> = new Set()

export class ClaimedDatabase {
  readonly owner: string = `counterpoint:${randomBytes(8).toString('hex')}`
  readonly stampsKey: string = nameStampsKey(this.owner)
  /** Whether a replica or a crash may lack writes. */
  readonly hasCommits: boolean
  readonly commands: Map<string, CommandFacts> = new Map()
  /** The commands and subcommands that a replica rejects. */
  readonly writeCommands: Set<string> = new Set()
  /** The number of the database that the nodes have used in this run. */
  selected: string | undefined
  /** The lines of INFO that name the product and its version. */
  versionLines = ''
  /** The connection for every command but those of a session that watches keys. */
  link!: RedisLink
  /** The first unowned key that has been found, as reports show it. */
  unownedKey: string | undefined
  readonly #options: RelayOptions<unknown, unknown>
  /** The steps of `close`, last first. */
  readonly #cleanups: (() => unknown)[] = []
  #address!: RedisAddress
  readonly #detail: LedgerDetail
  #wrap!: (source: string) => string
  /** For each script, the digest of its wrapped form on the server, or the error with which that does not compile. */
  readonly #compiled: Map<string, string | Buffer> = new Map()
  /** The keys that have been reserved during this run, if the ledger has only names. */
  readonly #reserved: Set<string> = new Set()

  constructor(options: RelayOptions<unknown, unknown>) {
    this.#options = options
    this.hasCommits = options.replicas.length > 0 || options.losesUnsyncedWrites
    this.#detail = options.url !== undefined ? 'owners' : this.hasCommits ? 'changes' : 'names'
  }

  /**
   * Connects to the server at `url`, or starts a private one, and claims its database. `close` must follow, even if this throws.
   * @throws UserError `bad-option`
   */
  async open(): Promise<void> {
    const { url } = this.#options
    this.#address = url === undefined ? (await redisFor({}, () => this.#createSandbox())).address : { url }
    this.link = await this.connect()
    const info = String(await this.#call('info'))
    if (!(Number(/^redis_version:(\d+)/m.exec(info)?.[1]) >= 7) || /^cluster_enabled:1/m.test(info))
      throw this.#fail(`Redis before version 7 and Redis Cluster are not supported; ${privateRemedy}`)
    this.versionLines = info.match(/^(?:redis_version|server_name|valkey_version):.*\r\n/gm)?.join('') as string
    for (const [word, arity, flags, firstKey, lastKey, ...rest] of (await this.#call('command')) as CommandEntry[]) {
      const [name, has] = [String(word).toLowerCase(), (flag: string): boolean => flags.some((one) => String(one) === flag)]
      // The modules other than JSON have clocks, randomness or indexes of their own.
      const hasKeys =
        (firstKey > 0 || has('movablekeys') || name === 'xgroup') && !/^(move|migrate|pfdebug|restore-asking|(?!json\.).*\..*)$/.test(name)
      const writes = has('write') || name === 'xgroup'
      const access = hasKeys && writes ? 'write' : hasKeys && has('readonly') ? 'read' : 'none'
      const subcommands = new Map((rest[4] as CommandEntry[]).map(([one, count]) => [String(one), count]))
      this.commands.set(name, { arity, access, subcommands, hasOneKey: firstKey === 1 && lastKey === 1 && !has('movablekeys') })
      for (const [one, , ownFlags] of [[name, arity, flags] as const, ...(rest[4] as CommandEntry[])])
        if (ownFlags.map(String).includes('write')) this.writeCommands.add(String(one))
    }
    this.#wrap = createWrapper(this.owner, this.#detail, this.commands)
    await this.#claim()
    if (url !== undefined) this.#releaseLater(url)
  }

  /** Opens a connection, which `close` ends. */
  async connect(): Promise<RedisLink> {
    const loss = createLossError(this.#options.context, this.#options.url)
    const connection = await RedisConnection.open(this.#address).catch((error: unknown) => {
      if (this.link !== undefined) throw loss
      throw this.#fail(`${thrownText(error).replace(/^--target:? /, '')}; correct the URL, or ${privateRemedy}`)
    })
    const link = new RedisLink(connection, loss)
    this.#cleanups.push(() => link.close())
    return link
  }

  /** Loads the wrapped form of a script, and returns its digest, or the server's error if the script does not compile. */
  async compile(source: string): Promise<string | Buffer> {
    if (!this.#compiled.has(source)) {
      const wrapped = await this.#load(this.#wrap(source))
      // The error of the script itself has the right line and token.
      const own = typeof wrapped === 'string' ? wrapped : await this.#load(source)
      this.#compiled.set(source, typeof own === 'string' ? wrapped : own)
    }
    return this.#compiled.get(source) as string | Buffer
  }

  /** Returns the keys of a command. The server finds none in one that it is going to reject. */
  async listKeys(name: string, args: readonly string[]): Promise<string[]> {
    if (this.commands.get(name)?.hasOneKey) return args.slice(0, 1)
    const keys = decodeMessage(await this.link.send([encodeValue(['command', 'getkeys', name, ...args])]))
    return Array.isArray(keys) ? keys.map(toText) : []
  }

  /** Returns what must precede the writing of keys in its transaction. */
  planReservation(written: readonly string[]): Plan[] {
    const keys = written.filter((key) => !this.#reserved.has(key))
    if (keys.length === 0) return []
    if (this.#detail !== 'names') return [this.planScript(reserveScript, keys)]
    const finish = (reply: Buffer): Buffer => {
      for (const key of keys) this.#reserved.add(key)
      return reply
    }
    return [{ request: encodeValue(['sadd', this.owner + changedSuffix, ...keys]), finish }]
  }

  /** Returns what must end a transaction that may write. It throws a `UserError` if one of the keys is unowned. */
  planSeal(needsImages: boolean, use: (writes: Writes) => void): Plan[] {
    if (!needsImages && this.#detail !== 'owners') return []
    const finish = (reply: unknown): void => {
      const [, , unownedKey] = reply as Writes
      if (unownedKey !== undefined) throw this.createConflictError(unownedKey)
      use(reply as Writes)
    }
    return [this.planScript(sealScript, needsImages ? ['images'] : [], finish)]
  }

  /** Plans a script that begins with `ledgerHeader`. It is sent whole, since a flushed script would leave half a transaction. */
  planScript(script: string, args: readonly string[], use?: (reply: unknown) => void): Plan {
    const finish = (bytes: Buffer): Buffer => {
      const reply = this.#decode(bytes)
      use?.(reply)
      return ok
    }
    return { request: encodeValue(['eval', script, '0', this.owner, this.#detail, ...args]), finish }
  }

  /**
   * Gives keys their earlier images.
   * @throws UserError `bad-option` if one is unowned
   */
  async rewind(images: ReadonlyMap<string, string>): Promise<void> {
    const unowned = await this.#evaluate(rewindScript, [...images].flat())
    if (unowned !== null) throw this.createConflictError(unowned as Buffer)
  }

  createFlushError(): Error {
    return this.#fail(`another client has flushed the scripts; ${privateRemedy}`)
  }

  createConflictError(key: Buffer): Error {
    return this.#failShared(`another client has written the key ${formatArgument(key)}, which the check needs too`)
  }

  /** Records the data with which every run begins. */
  async save(): Promise<void> {
    await this.#evaluate(saveScript)
  }

  async restore(): Promise<void> {
    this.#reserved.clear()
    this.selected = undefined
    await Promise.all([this.#evaluate(restoreScript), this.review('changed')])
  }

  /**
   * Looks for the effects of other clients, and sets `unownedKey`.
   * @param scope the keys whose contents are compared
   * @throws UserError `bad-option` if they have deleted keys of the check
   */
  async review(scope: 'changed' | 'all'): Promise<void> {
    if (this.#options.url === undefined) return
    const surplus = (await this.#evaluate(surplusScript, scope === 'all' ? [scope] : [])) as number | null
    if (surplus === null || surplus < 0) throw this.#failShared('another client has deleted keys during the check')
    if (surplus > 0) this.unownedKey ??= formatArgument(((await this.#evaluate(unownedKeyScript)) as Buffer | null) ?? '')
  }

  async close(): Promise<void> {
    const errors: unknown[] = []
    for (const cleanup of this.#cleanups.splice(0)) await (async () => cleanup())().catch((error: unknown) => errors.push(error))
    if (errors.length > 0) throw errors[0]
  }

  /** Waits until no living check owns the database, and claims it. */
  async #claim(): Promise<void> {
    await this.#call('client', 'setname', this.owner)
    localOwners.add(this.owner)
    this.#cleanups.push(() => localOwners.delete(this.owner))
    const remedy = `give the number of an empty one, as in redis://HOST:6379/9, or ${privateRemedy}`
    for (;;) {
      const owner = (await this.#evaluate(claimScript))?.toString()
      if (owner === this.owner) return
      if (owner === undefined) throw this.#fail(`the database has keys that belong to no check; ${remedy}`)
      if (!String(await this.#call('client', 'list')).includes(` name=${owner} `)) await this.#call('eval', releaseScript, '0', owner)
      else if (localOwners.has(owner)) throw this.#fail(`another program or check in this process is using the database; ${remedy}`)
      else {
        this.#options.signal?.throwIfAborted()
        await new Promise<void>((resolve) => startRealTimer(retryMs, resolve))
      }
    }
  }

  #createSandbox(): ServerSandbox {
    const sandbox = new ServerSandbox('redis')
    this.#cleanups.unshift(() => sandbox.close())
    return sandbox
  }

  /** Makes `close` delete the check's keys, or else a reaper if this process dies or has lost its connection. */
  #releaseLater(url: string): void {
    const clientPath = createRequire(import.meta.url).resolve('ioredis')
    const request: ReleaseRequest = { ...parseRedisUrl(url), clientPath, script: releaseScript, owner: this.owner }
    const reaper = new ProcessReaper()
    const release = reaper.registerScript(releaseProgram, request)
    this.#cleanups.unshift(
      () => this.#evaluate(releaseScript).then(release),
      () => reaper.end(),
    )
  }

  async #load(source: string): Promise<string | Buffer> {
    const reply = await this.link.send([encodeValue(['script', 'load', source])])
    return decodeMessage(reply) instanceof Error ? reply : digestScript(source)
  }

  #evaluate(script: string, args: readonly string[] = []): Promise<unknown> {
    return this.#call('eval', script, '0', this.owner, this.#detail, args)
  }

  async #call(...words: (string | readonly string[])[]): Promise<unknown> {
    return this.#decode(await this.link.send([encodeValue(words.flat())], 2))
  }

  #decode(bytes: Buffer): unknown {
    const reply = decodeMessage(bytes)
    if (reply instanceof Error)
      throw this.#fail(`${reply.message}; give a primary and a user who may run every command, or ${privateRemedy}`)
    return reply
  }

  #failShared(problem: string): Error {
    return this.#fail(`${problem}; give a database that nothing else uses, or ${privateRemedy}`)
  }

  #fail(problem: string): Error {
    return badOption(redact(`${this.#options.context}.server: ${problem}`))
  }
}

/** Libraries send the same long scripts on every connection. The limit is for programs that write their values into the text. */
const digests = new Map<string, string>()
const maxDigests = 1000

export function digestScript(source: string): string {
  if (digests.size === maxDigests) digests.clear()
  return getOrMake(digests, source, () => createHash('sha1').update(source, 'latin1').digest('hex'))
}
