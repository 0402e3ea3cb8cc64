/** The state of a connection, and the commands that the relay answers from it. None of them reaches the server. */
import { encodeValue, type RespValue, retypeArray } from '../../wire/resp.ts'
import type { RelayClient } from '../relay.ts'
import type { RedisLink } from './link.ts'
import { encodeError, ok } from './plan.ts'
import type { ReplicationStatus } from './replication-status.ts'
import { describeRedisReply, type RedisRelayRequest } from './requests.ts'

/** What sessions share until the node crashes. */
export interface ServerState {
  /** The sessions that have not been closed, oldest first. */
  readonly sessions: Set<RedisSession>
  /** The scripts by their digests. */
  readonly scripts: Map<string, string>
  /** The value of `notify-keyspace-events`. Until a node sets it, expired keys are announced, as if the server were configured so. */
  events: string | undefined
  readonly versionLines: string
  readonly status: ReplicationStatus
}

export class RedisSession {
  readonly id: number
  /** Whether the session is that of `prepare` or `observe`, or of a node. */
  readonly owner: 'prepare' | 'observe' | 'node'
  /** The requests that wait behind a blocked one. */
  readonly queue: RedisRelayRequest[] = []
  /** The channels and patterns, by the command that subscribes to them. */
  readonly subscriptions: Readonly<Record<string, Set<string>>> = { subscribe: new Set(), psubscribe: new Set(), ssubscribe: new Set() }
  version = 2
  /** The number that the client has selected. It has no bearing on the real database. */
  database = '0'
  /** The commands since MULTI, and whether one has been rejected. */
  transaction: { readonly requests: RedisRelayRequest[]; isAborted: boolean } | undefined
  /** The keys that the session watches, on a real connection of its own. A watch is broken if a change has been seen before EXEC. */
  watch: { readonly link: RedisLink; readonly keys: string[]; isBroken: boolean } | undefined
  /** The primary's position after the session's latest write. */
  position = 0
  hasEnded = false
  readonly #client: RelayClient
  readonly #server: ServerState
  #name = ''

  constructor(id: number, owner: RedisSession['owner'], client: RelayClient, server: ServerState) {
    this.id = id
    this.owner = owner
    this.#client = client
    this.#server = server
  }

  /** Whether the connection accepts only the commands of pub/sub. */
  get isSubscriber(): boolean {
    return this.version === 2 && Object.values(this.subscriptions).some(({ size }) => size > 0)
  }

  write(value: RespValue, request?: RedisRelayRequest): void {
    const bytes = encodeValue(value, this.version)
    const describe = () => (request?.isShown === false ? undefined : describeRedisReply(bytes))
    this.#client.write({ bytes, request, describe })
  }

  encodePush(items: readonly RespValue[]): Buffer {
    return retypeArray(encodeValue(items, this.version), '>', this.version)
  }

  end(): void {
    this.hasEnded = true
    this.#client.end()
  }

  /** Executes a command without keys, and returns its reply, or `undefined` if it cannot be simulated. */
  answer({ name, args }: RedisRelayRequest): RespValue | undefined {
    const [first = '', ...rest] = args
    if (/^[ps]?(un)?subscribe$/.test(name)) return this.#subscribe(name, args)
    switch (/^(client|config|script)$/.test(name) ? `${name} ${first.toLowerCase()}` : name) {
      case 'auth':
      case 'unwatch':
      case 'client setinfo':
      case 'client capa':
        return ok
      case 'client no-evict':
      case 'client no-touch':
        return /^(on|off)$/i.test(String(rest)) ? ok : encodeError('ERR syntax error')
      case 'client maint_notifications':
        return encodeError(`ERR unknown subcommand '${first}'. Try CLIENT HELP.`)
      case 'ping':
        if (rest.length > 0) return encodeError("ERR wrong number of arguments for 'ping' command")
        return this.isSubscriber ? ['pong', first] : (args[0] ?? Buffer.from('+PONG\r\n'))
      case 'echo':
        return first
      case 'select':
        if (/^-[1-9]\d*$/.test(first)) return encodeError('ERR DB index is out of range')
        if (!/^(0|[1-9]\d*)$/.test(first)) return encodeError('ERR value is not an integer or out of range')
        this.database = first
        return ok
      case 'hello':
        return this.#greet(args)
      case 'reset':
        for (const names of Object.values(this.subscriptions)) names.clear()
        ;[this.version, this.database, this.#name] = [2, '0', '']
        return Buffer.from('+RESET\r\n')
      case 'info':
        return this.#formatInfo(args.map((section) => section.toLowerCase()))
      case 'role':
        return this.#server.status.describeRole()
      case 'client id':
        return this.id
      case 'client setname':
        if (/[^!-~]/.test(String(rest))) return encodeError('ERR Client names cannot contain spaces, newlines or special characters.')
        this.#name = String(rest)
        return ok
      case 'client getname':
        return this.#name || null
      case 'client info':
      case 'client list':
        return (/^info$/i.test(first) ? [this] : [...this.#server.sessions].filter(({ owner }) => owner === 'node'))
          .map((one) => `id=${one.id} name=${one.#name} db=${one.database}\n`)
          .join('')
      case 'config get': {
        const settings = { 'notify-keyspace-events': this.#server.events ?? 'xKE', maxmemory: '0', 'maxmemory-policy': 'noeviction' }
        const found = Object.entries(settings).filter(([setting]) => rest.includes(setting))
        return found.length < rest.length ? undefined : this.#encodeMap(found.flat())
      }
      case 'config set':
        if (rest.length !== 2 || rest[0]?.toLowerCase() !== 'notify-keyspace-events') return undefined
        this.#server.events = rest[1]
        return ok
      case 'script exists':
        return rest.map((digest) => Number(this.#server.scripts.has(digest.toLowerCase())))
      case 'script flush':
        if (!/^(a?sync)?$/i.test(String(rest))) return encodeError('ERR SCRIPT FLUSH only support SYNC|ASYNC option')
        this.#server.scripts.clear()
        return ok
      default:
        return undefined
    }
  }

  /** Returns the facts that clients read as they connect, without statistics. It refuses to count keys, since every `INFO` would read them all. */
  #formatInfo(wanted: readonly string[]): string | undefined {
    if (wanted.includes('keyspace')) return undefined
    const sections = {
      Server: `${this.#server.versionLines}redis_mode:standalone\r\n`,
      Memory: 'maxmemory:0\r\nmaxmemory_policy:noeviction\r\n',
      Persistence: 'loading:0\r\n',
      Replication: this.#server.status.formatInfo(),
      Cluster: 'cluster_enabled:0\r\n',
    }
    const wantsAll = wanted.length === 0 || wanted.some((section) => /^(all|default|everything)$/.test(section))
    return Object.entries(sections)
      .flatMap(([title, lines]) => (wantsAll || wanted.includes(title.toLowerCase()) ? `# ${title}\r\n${lines}` : []))
      .join('\r\n')
  }

  #greet([version = String(this.version), ...options]: readonly string[]): RespValue {
    if (version !== '2' && version !== '3') return encodeError('NOPROTO unsupported protocol version')
    this.version = Number(version)
    if (/^setname$/i.test(options.at(-2) ?? '')) this.#name = options.at(-1) as string
    const [, product, release] = /(redis|valkey)_version:(\S+)\s*$/.exec(this.#server.versionLines) as unknown as [string, string, string]
    const role = this.#server.status.isReplica ? 'replica' : 'master'
    const facts = { server: product, version: release, proto: this.version, id: this.id, mode: 'standalone', role, modules: [] }
    return this.#encodeMap(Object.entries(facts).flat())
  }

  #subscribe(name: string, args: readonly string[]): Buffer {
    const { subscribe, psubscribe, ssubscribe } = this.subscriptions
    const names = this.subscriptions[name.replace('un', '')] as Set<string>
    const confirm = (channel: string | null): Buffer => {
      if (channel !== null) names[name.includes('un') ? 'delete' : 'add'](channel)
      return this.encodePush([name, channel, names === ssubscribe ? names.size : (subscribe?.size ?? 0) + (psubscribe?.size ?? 0)])
    }
    return Buffer.concat((args.length > 0 ? args : names.size > 0 ? [...names] : [null]).map(confirm))
  }

  #encodeMap(items: readonly RespValue[]): Buffer {
    return retypeArray(encodeValue(items), '%', this.version)
  }
}
