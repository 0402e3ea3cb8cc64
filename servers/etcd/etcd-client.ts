/** A minimal client for the JSON gateway of one etcd server. Requests are not retried, except after an authentication token expires. */
import { ResponseTimeoutError, targetTimeoutMs } from '../timeout.ts'

/** An error response from the server. */
export class EtcdError extends Error {
  override readonly name = 'EtcdError'
  /** The gRPC status code, or the HTTP status if the response has none. */
  readonly code: number

  constructor(message: string, code: number) {
    super(message)
    this.code = code
  }
}

export interface EtcdEntry {
  readonly value: string
  /** The store revision at which the key was created. */
  readonly createRevision: number
}

export interface EtcdStatus {
  readonly member: string
  /** The ID of the member's current leader, or null if it has none. */
  readonly leader: string | null
  /** The member's Raft applied index. */
  readonly applied: number
  readonly version: string
}

export interface EtcdLogin {
  readonly name: string
  readonly password: string
}

/** gRPC status codes. */
export const etcdCodes = { failedPrecondition: 9, unavailable: 14, unauthenticated: 16 } as const

export class EtcdClient {
  readonly url: string
  readonly #login: EtcdLogin | null
  #token: string | null = null

  /** @param url The server's URL without credentials, such as `http://127.0.0.1:2379`. */
  constructor(url: string, login: EtcdLogin | null = null) {
    this.url = url.replace(/\/+$/, '')
    this.#login = login
  }

  /** Gets a token for the following requests. Returns false if the server has authentication turned off. */
  async logIn(): Promise<boolean> {
    if (this.#login === null) return true
    this.#token = null
    try {
      this.#token = (await this.#post<{ readonly token: string }>('auth/authenticate', this.#login)).token
      return true
    } catch (error) {
      if (error instanceof EtcdError && error.code === etcdCodes.failedPrecondition) return false
      throw error
    }
  }

  async status(): Promise<EtcdStatus> {
    const { header, leader, raftAppliedIndex, version } = await this.#call<RawStatus>('maintenance/status', {})
    return {
      member: header.member_id,
      leader: (leader ?? '0') === '0' ? null : (leader as string),
      applied: Number(raftAppliedIndex),
      version,
    }
  }

  /** Transfers leadership from this server to the member with the given ID. */
  async transferLeadership(member: string): Promise<void> {
    await this.#call('maintenance/transfer-leadership', { targetID: member })
  }

  async put(key: string, value: string, signal?: AbortSignal): Promise<void> {
    await this.#call('kv/put', { key: toBase64(key), value: toBase64(value) }, signal)
  }

  /** Reads a key. A serializable read is served from the member's local state and may be stale. */
  async get(key: string, options: { readonly serializable?: boolean; readonly signal?: AbortSignal } = {}): Promise<EtcdEntry | null> {
    const { serializable = false, signal } = options
    const { kvs = [] } = await this.#call<RawRange>('kv/range', { key: toBase64(key), serializable }, signal)
    const [found] = kvs
    return found === undefined ? null : { value: fromBase64(found.value ?? ''), createRevision: Number(found.create_revision) }
  }

  /** Returns the store revision that this member has applied. */
  async revision(): Promise<number> {
    const { header } = await this.#call<RawRange>('kv/range', { key: toBase64('\0'), serializable: true })
    return Number(header.revision)
  }

  /**
   * Performs `put` if the compared key has the given create revision (0 means it must not exist). Returns the revision of the put, or null
   * if the comparison failed.
   */
  async putIf(
    compared: { readonly key: string; readonly createRevision: number },
    put: { readonly key: string; readonly value: string; readonly lease?: string },
  ): Promise<number | null> {
    const { succeeded = false, header } = await this.#call<RawTransaction>('kv/txn', {
      compare: [{ key: toBase64(compared.key), target: 'CREATE', result: 'EQUAL', create_revision: String(compared.createRevision) }],
      success: [
        { requestPut: { key: toBase64(put.key), value: toBase64(put.value), ...(put.lease !== undefined && { lease: put.lease }) } },
      ],
    })
    return succeeded ? Number(header.revision) : null
  }

  async removePrefix(prefix: string): Promise<void> {
    const end = `${prefix.slice(0, -1)}${String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1)}`
    await this.#call('kv/deleterange', { key: toBase64(prefix), range_end: toBase64(end) })
  }

  /** Grants a lease with the given TTL and returns its ID. */
  async grantLease(seconds: number): Promise<string> {
    return (await this.#call<{ readonly ID: string }>('lease/grant', { TTL: String(seconds) })).ID
  }

  /** Restarts a lease's TTL. Returns false if the lease has expired. */
  async renewLease(lease: string): Promise<boolean> {
    // The gateway wraps each message of a streaming call, and reports a failure in the body.
    const { result, error } = await this.#call<RawKeepAlive>('lease/keepalive', { ID: lease })
    if (result === undefined) throw new EtcdError(error?.message ?? 'the keep-alive has no result', etcdCodes.unavailable)
    return Number(result.TTL ?? 0) > 0
  }

  /** Revokes a lease, which deletes its keys just as expiry would. */
  async revokeLease(lease: string): Promise<void> {
    await this.#call('lease/revoke', { ID: lease })
  }

  /** Returns the IDs of all active leases. */
  async leases(): Promise<readonly string[]> {
    const { leases = [] } = await this.#call<{ readonly leases?: readonly { readonly ID: string }[] }>('lease/leases', {})
    return leases.map(({ ID }) => ID)
  }

  async #call<T>(path: string, body: object, signal?: AbortSignal): Promise<T> {
    try {
      return await this.#post(path, body, signal)
    } catch (error) {
      if (this.#token === null || !(error instanceof EtcdError) || error.code !== etcdCodes.unauthenticated) throw error
      // The token has expired. The server did not execute the request, so it is safe to send it again.
      await this.logIn()
      return this.#post(path, body, signal)
    }
  }

  async #post<T>(path: string, body: object, signal?: AbortSignal): Promise<T> {
    const response = await fetch(`${this.url}/v3/${path}`, {
      method: 'POST',
      headers: this.#token === null ? {} : { authorization: this.#token },
      body: JSON.stringify(body),
      // Following a redirect would send the password to another address.
      redirect: 'error',
      signal: signal ?? AbortSignal.timeout(targetTimeoutMs),
    }).catch((error: Error) => {
      throw signal === undefined && error.name === 'TimeoutError' ? new ResponseTimeoutError(targetTimeoutMs) : error
    })
    const answer = (await response.json()) as T & { readonly error?: string; readonly message?: string; readonly code?: number }
    // Detect errors by HTTP status, since the body varies: it has `message`, and before 3.5.16 also `error`.
    if (!response.ok) throw new EtcdError(answer.message ?? answer.error ?? response.statusText, answer.code ?? response.status)
    return answer
  }
}

interface Header {
  readonly member_id: string
  readonly revision: string
}

interface RawStatus {
  readonly header: Header
  readonly leader?: string
  readonly raftAppliedIndex?: string
  readonly version: string
}

interface RawRange {
  readonly header: Header
  readonly kvs?: readonly { readonly value?: string; readonly create_revision: string }[]
}

interface RawKeepAlive {
  readonly result?: { readonly TTL?: string }
  readonly error?: { readonly message?: string }
}

interface RawTransaction {
  readonly header: Header
  readonly succeeded?: boolean
}

function toBase64(value: string): string {
  return Buffer.from(value).toString('base64')
}

function fromBase64(value: string): string {
  return Buffer.from(value, 'base64').toString()
}
