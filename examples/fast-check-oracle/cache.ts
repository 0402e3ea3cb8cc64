/** Two caches in front of a single-value database. They differ in how they handle a read that races with a write. */

export interface Database {
  get(key: 'x'): Promise<number | undefined>
  set(key: 'x', value: number): Promise<unknown>
}

/** Caches every value that it reads, even one that has since been overwritten. The stale value then stays cached. */
export class RacingCache {
  readonly #database: Database
  #cached: number | undefined

  constructor(database: Database) {
    this.#database = database
  }

  async read(): Promise<number> {
    if (this.#cached !== undefined) return this.#cached
    const value = (await this.#database.get('x')) ?? 0
    this.#cached = value
    return value
  }

  async write(value: number): Promise<void> {
    await this.#database.set('x', value)
    this.#cached = undefined
  }
}

/** Caches a value only if no write overlapped the read. */
export class CarefulCache {
  readonly #database: Database
  #cached: number | undefined
  #writing = 0
  #written = 0

  constructor(database: Database) {
    this.#database = database
  }

  async read(): Promise<number> {
    if (this.#cached !== undefined) return this.#cached
    const written = this.#written
    const value = (await this.#database.get('x')) ?? 0
    if (this.#writing === 0 && this.#written === written) this.#cached = value
    return value
  }

  async write(value: number): Promise<void> {
    // Invalidate before the write, so that all reads go to the database while it is in progress.
    this.#cached = undefined
    this.#writing++
    await this.#database.set('x', value)
    this.#writing--
    this.#written++
  }
}
