/** The network between clients, nodes and services: what was sent and has not arrived. Nothing moves by itself. */
import type { Message } from './message.ts'

/** A message on its way. */
export interface MessageInFlight extends Message {
  /** `n1>n2 gossip 3`: the third such message from one to the other, which a schedule can name; a copy says `again`. */
  readonly id: string
  /** Sender, receiver and type. */
  readonly kind: string
  /** Of PCT: the chain of events that it continues. */
  readonly chain: string
  /** The number of the step that it goes back to: an operation, or the passing of time. */
  readonly cause: number
}

export class Network {
  #pool: MessageInFlight[] = []
  #groups: readonly (readonly string[])[] | null = null
  readonly #counts = new Map<string, number>()

  /** In the order in which they were sent. */
  get pool(): readonly MessageInFlight[] {
    return this.#pool
  }

  get isParted(): boolean {
    return this.#groups !== null
  }

  /** @returns null where a partition swallows it */
  post(message: Message, chain: string, cause: number = 0): MessageInFlight | null {
    const { type } = message.body
    const kind = `${message.src}>${message.dest} ${typeof type === 'string' ? type : 'message'}`
    const sent = { ...message, id: `${kind} ${this.#next(kind)}`, kind, chain, cause }
    if (this.#isCut(sent)) return null
    this.#pool.push(sent)
    return sent
  }

  /** Takes a message out; null where there is none of that name. */
  take(id: string): MessageInFlight | null {
    const at = this.#pool.findIndex((sent) => sent.id === id)
    return at < 0 ? null : (this.#pool.splice(at, 1)[0] ?? null)
  }

  /** Puts a copy behind all others. */
  duplicate(id: string): boolean {
    const original = this.#pool.find((sent) => sent.id === id)
    if (original === undefined) return false
    this.#pool.push({ ...original, id: `${id} again` })
    return true
  }

  /** Loses what is on its way between groups, and what is sent there until it heals. */
  part(groups: readonly (readonly string[])[]): void {
    this.#groups = groups
    this.#pool = this.#pool.filter((sent) => !this.#isCut(sent))
  }

  heal(): void {
    this.#groups = null
  }

  #isCut({ src, dest }: Message): boolean {
    if (this.#groups === null) return false
    const [from, to] = [src, dest].map((name) => this.#groups?.findIndex((group) => group.includes(name)))
    return from !== to && from !== -1 && to !== -1
  }

  #next(name: string): number {
    const count = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, count)
    return count
  }
}
