import type { ClusterNodeContext } from 'counterpoint/cluster'

type Message = { type: 'item'; item: number } | { type: 'ack'; item: number }

/** A replica of a set. It resends each of its items to every peer until that peer acknowledges it. */
export class Replica {
  readonly #context: ClusterNodeContext
  readonly #unacknowledged: Map<number, Set<number>>

  constructor(context: ClusterNodeContext, { resendsAfterRestart = false } = {}) {
    this.#context = context
    this.#unacknowledged = new Map(context.peers.map((peer) => [peer, new Set(resendsAfterRestart ? this.items() : [])]))
    context.onMessage((message, from) => this.#receive(message, from))
    setInterval(() => this.#resend(), 200)
  }

  items(): number[] {
    return [...this.#context.disk.keys()].sort((a, b) => a - b)
  }

  add(item: number): void {
    this.#context.disk.set(item, true)
    for (const items of this.#unacknowledged.values()) items.add(item)
    console.log(`queued ${item}`)
  }

  #resend(): void {
    for (const [peer, items] of this.#unacknowledged) for (const item of items) this.#context.send(peer, { type: 'item', item })
  }

  #receive({ type, item }: Message, from: number): void {
    if (type === 'ack') this.#unacknowledged.get(from)?.delete(item)
    else {
      this.#context.disk.set(item, true)
      this.#context.send(from, { type: 'ack', item })
    }
  }
}
