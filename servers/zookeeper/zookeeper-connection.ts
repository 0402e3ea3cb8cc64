/**
 * A minimal ZooKeeper client that never pings or fails over, so an idle client behaves like a paused one. Unlike the clients on npm, it
 * supports `sync` and taking over another connection's session.
 */
import { connect, type Socket } from 'node:net'
import { JuteReader, JuteWriter } from './jute.ts'

/** The credentials that let a connection take over a session. */
export interface ZookeeperSession {
  readonly id: bigint
  readonly password: Buffer
}

export interface ZnodeStat {
  /** The zxid of the transaction that created the node. */
  readonly created: number
  readonly version: number
  /** The owning session of an ephemeral node, or 0. */
  readonly owner: bigint
}

export class ZookeeperError extends Error {
  override readonly name = 'ZookeeperError'
  /** ZooKeeper's name for the error, such as `NONODE`. */
  readonly code: string

  constructor(code: string) {
    super(errorMessages[code] ?? `the server returned ${code}`)
    this.code = code
  }
}

interface Pending {
  readonly resolve: (answer: JuteReader) => void
  readonly reject: (error: ZookeeperError) => void
}

export class ZookeeperConnection {
  readonly #socket: Socket
  readonly #pending = new Map<number, Pending>()
  #rest: Buffer = Buffer.alloc(0)
  #requests = 0
  #isClosed = false
  #session: ZookeeperSession | null = null
  #opened: Pending | null = null

  private constructor(port: number) {
    this.#socket = connect(port, '127.0.0.1')
    this.#socket.setNoDelay(true)
    this.#socket.on('data', (chunk) => this.#receive(chunk))
    // Ignore errors; a `close` event always follows.
    this.#socket.on('error', () => {})
    this.#socket.on('close', () => this.#end())
  }

  /**
   * Connects to the server on a loopback port.
   *
   * @param session A session to take over. By default, a new one is created.
   * @throws ZookeeperError if the connection is lost or the session has expired
   */
  static async open(port: number, session: ZookeeperSession = { id: 0n, password: Buffer.alloc(16) }): Promise<ZookeeperConnection> {
    const connection = new ZookeeperConnection(port)
    const answer = new Promise<JuteReader>((resolve, reject) => {
      connection.#opened = { resolve, reject }
    })
    const hello = new JuteWriter().int(0).long(0n).int(sessionMs).long(session.id).bytes(session.password).boolean(false)
    connection.#socket.write(hello.packet())
    await answer
    return connection
  }

  get session(): ZookeeperSession {
    if (this.#session === null) throw new Error('the connection has no session')
    return this.#session
  }

  async create(path: string, data: string, options: { readonly isEphemeral?: boolean } = {}): Promise<void> {
    const { isEphemeral = false } = options
    await this.#request(operations.create, (request) => writeOpenAcl(request.bytes(path).bytes(data)).int(isEphemeral ? ephemeral : 0))
  }

  async remove(path: string): Promise<void> {
    await this.#request(operations.remove, (request) => request.bytes(path).int(anyVersion))
  }

  /** Returns a node's metadata, or null if it does not exist. */
  async stat(path: string): Promise<ZnodeStat | null> {
    const answer = await nullIfMissing(this.#request(operations.exists, (request) => request.bytes(path).boolean(false)))
    return answer === null ? null : statOf(answer)
  }

  async get(path: string): Promise<{ readonly data: string; readonly stat: ZnodeStat }> {
    const answer = await this.#request(operations.get, (request) => request.bytes(path).boolean(false))
    return { data: answer.bytes().toString(), stat: statOf(answer) }
  }

  async set(path: string, data: string, version: number = anyVersion): Promise<void> {
    await this.#request(operations.set, (request) => request.bytes(path).bytes(data).int(version))
  }

  /** Waits until a follower has applied everything that the leader has committed. The leader itself replies immediately. */
  async sync(path: string): Promise<void> {
    await this.#request(operations.sync, (request) => request.bytes(path))
  }

  /** Closes the session, which deletes its ephemeral nodes. */
  async closeSession(): Promise<void> {
    await this.#request(operations.closeSession, (request) => request)
    this.drop()
  }

  /** Closes the connection without ending the session. */
  drop(): void {
    this.#socket.destroy()
  }

  #request(operation: number, write: (request: JuteWriter) => JuteWriter): Promise<JuteReader> {
    if (this.#isClosed) return Promise.reject(new ZookeeperError(connectionLoss))
    this.#requests += 1
    const number = this.#requests
    return new Promise((resolve, reject) => {
      this.#pending.set(number, { resolve, reject })
      this.#socket.write(write(new JuteWriter().int(number).int(operation)).packet())
    })
  }

  #receive(chunk: Buffer): void {
    this.#rest = Buffer.concat([this.#rest, chunk])
    while (this.#rest.length >= 4) {
      const end = 4 + this.#rest.readInt32BE(0)
      if (this.#rest.length < end) return
      const answer = new JuteReader(this.#rest.subarray(4, end))
      this.#rest = this.#rest.subarray(end)
      if (this.#session === null) this.#open(answer)
      else this.#answer(answer)
    }
  }

  #open(answer: JuteReader): void {
    answer.int()
    const timeout = answer.int()
    const id = answer.long()
    this.#session = { id, password: Buffer.from(answer.bytes()) }
    if (timeout > 0) this.#opened?.resolve(answer)
    else this.#opened?.reject(new ZookeeperError('SESSIONEXPIRED'))
  }

  #answer(answer: JuteReader): void {
    const number = answer.int()
    answer.long()
    const error = answer.int()
    const pending = this.#pending.get(number)
    this.#pending.delete(number)
    if (error === 0) pending?.resolve(answer)
    else pending?.reject(new ZookeeperError(codes[error] ?? `error ${error}`))
  }

  #end(): void {
    this.#isClosed = true
    const lost = new ZookeeperError(connectionLoss)
    this.#opened?.reject(lost)
    for (const { reject } of this.#pending.values()) reject(lost)
    this.#pending.clear()
  }
}

/** The session timeout. It is longer than any run, so that sessions end only through an explicit step. */
const sessionMs = 600_000

const operations = { create: 1, remove: 2, exists: 3, get: 4, set: 5, sync: 9, closeSession: -11 } as const
const anyVersion = -1
const ephemeral = 1
const allPermissions = 31
const connectionLoss = 'CONNECTIONLOSS'

const codes: Readonly<Record<number, string>> = {
  [-4]: connectionLoss,
  [-101]: 'NONODE',
  [-103]: 'BADVERSION',
  [-110]: 'NODEEXISTS',
  [-112]: 'SESSIONEXPIRED',
  [-118]: 'SESSIONMOVED',
}

const errorMessages: Readonly<Record<string, string>> = {
  [connectionLoss]: 'the server closed the connection',
  NONODE: 'the node does not exist',
  BADVERSION: 'the node version does not match',
  NODEEXISTS: 'the node already exists',
  SESSIONEXPIRED: 'the session has expired',
  SESSIONMOVED: 'the session has moved to another connection',
}

/** Writes an ACL that grants all permissions to everyone. */
function writeOpenAcl(request: JuteWriter): JuteWriter {
  return request.int(1).int(allPermissions).bytes('world').bytes('anyone')
}

async function nullIfMissing<T>(answer: Promise<T>): Promise<T | null> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof ZookeeperError && error.code === 'NONODE') return null
    throw error
  }
}

function statOf(answer: JuteReader): ZnodeStat {
  const created = Number(answer.long())
  for (const _ of ['modified', 'created at', 'modified at']) answer.long()
  const version = answer.int()
  for (const _ of ['version of children', 'version of permissions']) answer.int()
  return { created, version, owner: answer.long() }
}
