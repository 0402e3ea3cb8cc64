/** The simulated network: a pool of messages in flight. A message is delivered only when a schedule step takes it. */
import type { Message } from './message.ts'

/** A message that was sent and has been neither delivered nor dropped. */
export interface MessageInFlight extends Message {
  /** The name by which schedules refer to it. `n1>n2 gossip 3` is the third gossip message from n1 to n2. A duplicate appends `again`. */
  readonly id: string
  /** The ID without its number: sender, receiver and type. */
  readonly kind: string
  /** The PCT chain that the message belongs to. */
  readonly chain: string
  /** The index of the step that ultimately caused the message: an invocation or a time advance. */
  readonly cause: number
}

export class Network {
  /** The number of partitions that have dropped a message. */
  effectivePartitions = 0
  #hasDropped = false
  #pool: MessageInFlight[] = []
  #groups: readonly (readonly string[])[] | null = null
  readonly #counts = new Map<string, number>()

  /** The messages in flight, in send order. */
  get pool(): readonly MessageInFlight[] {
    return this.#pool
  }

  get isParted(): boolean {
    return this.#groups !== null
  }

  /** Adds a message to the pool. Returns null if a partition drops it. */
  post(message: Message, chain: string, cause: number = 0): MessageInFlight | null {
    const { type } = message.body
    const kind = `${message.src}>${message.dest} ${typeof type === 'string' ? type : 'message'}`
    const sent = { ...message, id: `${kind} ${this.#nextSequenceNumber(kind)}`, kind, chain, cause }
    if (this.#dropAtPartition(sent)) return null
    this.#pool.push(sent)
    return sent
  }

  /** Removes and returns a message, or null if it is not in flight. */
  take(id: string): MessageInFlight | null {
    const at = this.#pool.findIndex((sent) => sent.id === id)
    return at < 0 ? null : (this.#pool.splice(at, 1)[0] ?? null)
  }

  /** Appends a copy of a message to the pool. Returns false if it is not in flight. */
  duplicate(id: string): boolean {
    const original = this.#pool.find((sent) => sent.id === id)
    if (original === undefined) return false
    this.#pool.push({ ...original, id: `${id} again` })
    return true
  }

  /** Partitions the network. Drops the messages in flight between groups, and all that are sent between them until `heal`. */
  partition(groups: readonly (readonly string[])[]): void {
    this.#groups = groups
    this.#hasDropped = false
    this.#pool = this.#pool.filter((sent) => !this.#dropAtPartition(sent))
  }

  heal(): void {
    this.#groups = null
  }

  /** Returns whether the partition drops a message, and counts that. */
  #dropAtPartition({ src, dest }: Message): boolean {
    if (this.#groups === null) return false
    const [from, to] = [src, dest].map((name) => this.#groups?.findIndex((group) => group.includes(name)))
    if (from === to || from === -1 || to === -1) return false
    if (!this.#hasDropped) this.effectivePartitions++
    this.#hasDropped = true
    return true
  }

  #nextSequenceNumber(name: string): number {
    const count = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, count)
    return count
  }
}
