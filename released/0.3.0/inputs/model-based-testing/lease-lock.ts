/** The system under test: a lock with a lease. Time is counted in ticks, so that a test controls it. */
export class LeaseLock {
  #holder: number | null = null
  #until = 0
  #now = 0
  readonly #term: number

  constructor(term: number) {
    this.#term = term
  }

  /** Takes the lock if it is free, and returns whether the client now holds it. */
  acquire(client: number): boolean {
    if (this.holder() === null) this.#lend(client)
    return this.#holder === client
  }

  /** Extends the lease, or returns false if the client does not hold it. */
  renew(client: number): boolean {
    if (this.holder() !== client) return false
    this.#lend(client)
    return true
  }

  release(client: number): void {
    if (this.holder() === client) this.#holder = null
  }

  tick(): void {
    this.#now += 1
  }

  holder(): number | null {
    if (this.#now >= this.#until) this.#holder = null
    return this.#holder
  }

  #lend(client: number): void {
    this.#holder = client
    this.#until = this.#now + this.#term
  }
}

/** A faulty lock: any client can release it, even one whose lease has expired and passed to another. */
export class HastyLeaseLock extends LeaseLock {
  override release(_client: number): void {
    const holder = this.holder()
    if (holder !== null) super.release(holder)
  }
}
