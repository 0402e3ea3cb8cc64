/** Node 0 is the primary, and replicas poll its log. A session token is the log position that a client has seen. */
export class ReplicaSet {
  /** The replicas that cannot reach the primary. */
  readonly disconnected: Set<number> = new Set()
  readonly #log: { readonly key: string; readonly value: number }[] = []
  readonly #positions: number[]
  readonly #readsAdvanceToken: boolean

  constructor(nodes: number, readsAdvanceToken: boolean) {
    this.#positions = Array.from({ length: nodes }, () => 0)
    this.#readsAdvanceToken = readsAdvanceToken
    setInterval(() => this.#poll(), 1000).unref()
  }

  /** Returns the new token. */
  put(key: string, value: number): number {
    return this.#log.push({ key, value })
  }

  /** If the node is behind the token, the primary answers instead. */
  get(node: number, key: string, token = 0): { value: number | undefined; token: number } {
    const applied = this.#positions[node] ?? 0
    const position = node === 0 || applied < token ? this.#log.length : applied
    const value = this.#log.slice(0, position).findLast((entry) => entry.key === key)?.value
    return { value, token: this.#readsAdvanceToken ? position : token }
  }

  #poll(): void {
    for (const node of this.#positions.keys()) if (!this.disconnected.has(node)) this.#positions[node] = this.#log.length
  }
}
