/**
 * A minimal Dynamo-style coordinator for one request over independent servers. A read needs R replies and a write needs W acknowledgements;
 * conflicts are resolved by last writer wins. A sloppy quorum replaces unreachable servers among the first N with stand-ins, which store
 * hints. A request advances only when its methods are called, so the caller controls the interleaving.
 *
 * See DeCandia et al., Dynamo, SOSP 2007, sections 4.5 and 4.6; Attiya, Bar-Noy & Dolev, Sharing memory robustly in message-passing
 * systems, JACM 1995 (write-back); and Lynch & Shvartsman, FTCS 1997 (querying for timestamps).
 */
import { badHistoryOption } from '../../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../../core/options.ts'

/** A timestamped value. The later timestamp wins, and ties go to the greater value. */
export interface QuorumVersion {
  readonly time: number
  readonly value: number
  /** Whether the version records a deletion. `value` then only identifies it. */
  readonly isTombstone?: true
}

/** A server, as seen by coordinators. */
export interface QuorumReplica {
  /** Returns true if the given coordinator considers this server healthy. */
  isReachable(coordinator: number): boolean
  /** Returns the newest version stored, including hints, or null if there is none. */
  read(): Promise<QuorumVersion | null>
  /** Stores `version` unless a newer one is present. If `owner` is not null, it is stored as a hint for that server. */
  keep(version: QuorumVersion, owner: number | null): Promise<void>
}

/** The replication settings of a `QuorumRequest`. */
export interface QuorumOptions {
  /** The replication factor. The first N servers own the value. */
  readonly N: number
  /** The read quorum. */
  readonly R: number
  /** The write quorum. */
  readonly W: number
  /** The kind of quorum. With `sloppy`, other servers stand in for unreachable owners, and store hints. */
  readonly quorum: 'strict' | 'sloppy'
  /**
   * Read repair. `after` writes the result back after replying. `before` replies only once W servers have it. `at once` is like `before`,
   * but sends the writes immediately instead of waiting for `send` calls.
   */
  readonly writeBack: 'none' | 'after' | 'before' | 'at once'
  /**
   * The source of write timestamps: the coordinator's clock, or one more than the newest on R servers. `query at once` queries them
   * immediately instead of waiting for `ask` calls.
   */
  readonly stamps: 'clock' | 'query' | 'query at once'
  /** How a new write is compared with the coordinator's local version. It must match the replicas. Defaults to `timestamp, then value`. */
  readonly conflicts?: 'timestamp, then value' | 'timestamp' | 'arrival'
  /**
   * The preference list, whose first N entries own the value. A server that occurs twice among them counts as two replicas. Defaults to
   * every server once, in order.
   */
  readonly preferenceList?: readonly number[]
}

export const quorumOptionNames: OptionRules<QuorumOptions> = {
  N: true,
  R: true,
  W: true,
  quorum: ['strict', 'sloppy'],
  writeBack: ['none', 'after', 'before', 'at once'],
  stamps: ['clock', 'query', 'query at once'],
  conflicts: ['timestamp, then value', 'timestamp', 'arrival'],
  preferenceList: true,
}

/** The state of a `QuorumRequest`: what it is waiting for, or its result. */
export type QuorumAnswer = { readonly is: 'waiting'; readonly for: string } | { readonly is: 'done'; readonly value: number | null }

/** The read, write or deletion that a `QuorumRequest` performs. */
export type QuorumOperation =
  | { readonly f: 'read' }
  | { readonly f: 'write'; readonly value: number; readonly clock: number; readonly isDelete?: boolean }

/** One read or write of a Dynamo-style coordinator over independent servers. It advances only when its methods are called. */
export class QuorumRequest {
  readonly operation: QuorumOperation
  readonly coordinator: number
  readonly #replicas: readonly QuorumReplica[]
  readonly #options: QuorumOptions
  readonly #answered = new Set<number>()
  /** The newest version among the replies so far. `#holders` are the servers that returned it. */
  #newest: QuorumVersion | null = null
  #holders = new Set<number>()
  /** The version being stored. `#targets` maps each target server to the owner that it stands in for, or null. */
  #version: QuorumVersion | null = null
  #targets = new Map<number, number | null>()
  #stored = new Set<number>()
  #answer: QuorumAnswer = { is: 'waiting', for: 'its first step' }
  #isAbandoned = false

  /** @param coordinator The index of the server on which the coordinator runs. */
  constructor(replicas: readonly QuorumReplica[], options: QuorumOptions, coordinator: number, operation: QuorumOperation) {
    validateOptions('QuorumRequest', options, quorumOptionNames, badHistoryOption)
    this.operation = operation
    this.coordinator = coordinator
    this.#replicas = replicas
    this.#options = options
  }

  get answer(): QuorumAnswer {
    return this.#answer
  }

  /** The version being stored, or null until the request starts storing. */
  get version(): QuorumVersion | null {
    return this.#version
  }

  /** The servers to which the version has been sent, but which have not stored it. */
  get undelivered(): readonly number[] {
    return [...this.#targets.keys()].filter((server) => !this.#stored.has(server))
  }

  /** The servers to read from and write to, each mapped to the owner that it stands in for, or null. */
  get places(): Map<number, number | null> {
    const isReachable = (i: number): boolean => i === this.coordinator || this.#replicas[i]?.isReachable(this.coordinator) === true
    const owners = this.#owners.filter(isReachable)
    const missing = this.#owners.filter((i) => !isReachable(i))
    const others = this.#preferenceList.filter((i) => isReachable(i) && !this.#owners.includes(i))
    const standIns = this.#options.quorum === 'sloppy' ? others.slice(0, missing.length) : []
    return new Map([
      ...owners.map((i): [number, null] => [i, null]),
      ...standIns.map((i, at): [number, number | null] => [i, missing[at] ?? null]),
    ])
  }

  /** Starts the request. A write that needs no replies from the caller proceeds to store its value. */
  async begin(): Promise<void> {
    const { operation } = this
    const { stamps } = this.#options
    this.#updateWaiting()
    if (operation.f === 'write' && stamps === 'clock') await this.#write(operation, operation.clock)
    if (operation.f === 'write' && stamps === 'query at once')
      for (const server of this.places.keys()) if (this.#version === null) await this.ask(server)
  }

  /** Reads from one server and records its reply. Returns false if the request is not expecting a reply from it. */
  async ask(server: number): Promise<boolean> {
    const replica = this.places.has(server) ? this.#replicas[server] : undefined
    if (replica === undefined || this.#isAbandoned || this.#version !== null || this.#answer.is === 'done' || this.#answered.has(server))
      return false
    const found = await replica.read()
    this.#answered.add(server)
    if (isNewer(found, this.#newest)) {
      this.#newest = found
      this.#holders = new Set()
    }
    if (isSame(found, this.#newest)) this.#holders.add(server)
    this.#updateWaiting()
    if (this.#countVotes(this.#answered) >= this.#options.R) await this.#onReadQuorum()
    return true
  }

  /** Adds a recovered or stand-in server to the write's targets. Returns false if it is not eligible or nothing is being stored. */
  sendLater(server: number): boolean {
    const { places } = this
    if (this.#version === null || !places.has(server)) return false
    this.#targets.set(server, places.get(server) ?? null)
    return true
  }

  /** Stores the version on one server. Returns false if that server is not a target. */
  async send(server: number): Promise<boolean> {
    const replica = this.#targets.has(server) ? this.#replicas[server] : undefined
    if (replica === undefined || this.#version === null) return false
    await replica.keep(this.#version, this.#targets.get(server) ?? null)
    this.learn(server)
    return true
  }

  /** Records that a server has stored the version. */
  learn(server: number): void {
    this.#stored.add(server)
    this.#completeIfStored()
  }

  /** Marks the coordinator as crashed. An unfinished request never completes, but its writes may still be delivered. */
  abandon(): void {
    if (this.#answer.is === 'waiting') this.#isAbandoned = true
  }

  async #onReadQuorum(): Promise<void> {
    const { operation } = this
    const { writeBack } = this.#options
    if (operation.f === 'write') return this.#write(operation, (this.#newest?.time ?? 0) + 1)
    if (this.#newest === null || writeBack === 'none' || writeBack === 'after') {
      this.#answer = { is: 'done', value: visibleValue(this.#newest) }
      if (writeBack === 'after' && this.#newest !== null) await this.#store(this.#newest)
      return
    }
    this.#stored = this.#holders
    await this.#store(this.#newest)
    if (writeBack === 'at once') for (const server of this.places.keys()) if (this.#answer.is === 'waiting') await this.send(server)
  }

  /** Stores a new version, or the local server's version if the new one does not supersede it. */
  async #write({ value, isDelete }: Extract<QuorumOperation, { f: 'write' }>, time: number): Promise<void> {
    const version: QuorumVersion = { time, value, ...(isDelete && { isTombstone: true }) }
    const local = (await this.#replicas[this.coordinator]?.read()) ?? null
    const { conflicts } = this.#options
    if (local === null || conflicts === 'arrival') return this.#store(version)
    const isStale = conflicts === 'timestamp' ? local.time >= time : isNewer(local, version)
    return this.#store(isStale ? local : version)
  }

  /** Begins the store phase, writing to the coordinator's local server first. */
  async #store(version: QuorumVersion): Promise<void> {
    const { places, coordinator } = this
    this.#version = version
    this.#targets = places
    if (places.has(coordinator)) {
      await this.#replicas[coordinator]?.keep(version, places.get(coordinator) ?? null)
      this.#stored.add(coordinator)
    }
    this.#completeIfStored()
  }

  #completeIfStored(): void {
    if (this.#answer.is === 'done' || this.#isAbandoned) return
    this.#updateWaiting()
    if (this.#countVotes(this.#stored) < this.#options.W) return
    const { operation } = this
    if (operation.f === 'read') this.#answer = { is: 'done', value: visibleValue(this.#version) }
    else this.#answer = { is: 'done', value: operation.isDelete ? null : operation.value }
  }

  #updateWaiting(): void {
    const { R, W } = this.#options
    const what =
      this.#version === null
        ? `${R - this.#countVotes(this.#answered)} more to respond`
        : `${W - this.#countVotes(this.#stored)} more to acknowledge`
    this.#answer = { is: 'waiting', for: what }
  }

  /** Returns how many of the N replicas these servers count as. A stand-in counts as one. */
  #countVotes(servers: ReadonlySet<number>): number {
    return [...servers].reduce((sum, server) => sum + Math.max(1, this.#owners.filter((owner) => owner === server).length), 0)
  }

  get #preferenceList(): readonly number[] {
    return this.#options.preferenceList ?? [...this.#replicas.keys()]
  }

  get #owners(): readonly number[] {
    return this.#preferenceList.slice(0, this.#options.N)
  }
}

/** Returns the value that a client reads from a version, which is null for a tombstone. */
export function visibleValue(version: QuorumVersion | null): number | null {
  return version === null || version.isTombstone ? null : version.value
}

/** Returns the version that supersedes all others, or null if there is none. */
export function newestOf(versions: readonly (QuorumVersion | null)[]): QuorumVersion | null {
  return versions.reduce((newest, version) => (isNewer(version, newest) ? version : newest), null)
}

/** Tests whether the first version supersedes the second. */
function isNewer(one: QuorumVersion | null, other: QuorumVersion | null): boolean {
  if (one === null || other === null) return one !== null
  return one.time > other.time || (one.time === other.time && one.value > other.value)
}

function isSame(one: QuorumVersion | null, other: QuorumVersion | null): boolean {
  return one?.time === other?.time && one?.value === other?.value
}
