interface Version {
  readonly value: number
  readonly counter: number
  readonly writer: number
}

/** Every node accepts writes. Gossip spreads them, and the version with the highest counter wins. */
export class GossipStore {
  /** The links that are down, as "a-b" with a < b. */
  readonly down: Set<string> = new Set()
  readonly #nodes: Map<string, Version>[]
  readonly #breaksTies: boolean

  constructor(nodes: number, breaksTies: boolean) {
    this.#nodes = Array.from({ length: nodes }, () => new Map())
    this.#breaksTies = breaksTies
  }

  get(node: number, key: string): number | undefined {
    return this.#nodes[node]?.get(key)?.value
  }

  put(node: number, key: string, value: number): void {
    const data = this.#nodes[node]
    data?.set(key, { value, counter: (data.get(key)?.counter ?? 0) + 1, writer: node })
  }

  gossip(): void {
    for (const [from, source] of this.#nodes.entries()) {
      for (const [to, target] of this.#nodes.entries()) {
        if (this.down.has(`${Math.min(from, to)}-${Math.max(from, to)}`)) continue
        for (const [key, version] of source) if (this.#isNewer(version, target.get(key))) target.set(key, version)
      }
    }
  }

  #isNewer(version: Version, stored: Version | undefined): boolean {
    if (stored === undefined || version.counter > stored.counter) return true
    return this.#breaksTies && version.counter === stored.counter && version.writer > stored.writer
  }
}
