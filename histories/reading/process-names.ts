/** Allocates unique process IDs for a recorder. The number 1 and the string "1" count as the same ID. */
export class ProcessNames {
  readonly #used = new Set<string>()
  #next = 0

  has(process: number | string): boolean {
    return this.#used.has(String(process))
  }

  claim(process: number | string): number | string {
    this.#used.add(String(process))
    return process
  }

  /** Allocates an unused ID: `name/N` for a client with a name, otherwise a number. */
  allocate(client: number | string | undefined): number | string {
    for (;;) {
      const process = typeof client === 'string' ? `${client}/${this.#next++}` : this.#next++
      if (!this.has(process)) return this.claim(process)
    }
  }
}
