export const leaseMs = 30_000

/** A leased lock that hands out fencing tokens, and a resource that checks them. */
export class LockService {
  readonly #checksRelease: boolean
  #token = 0
  #expiresAt = 0
  #highestUsed = 0

  constructor(checksRelease: boolean) {
    this.#checksRelease = checksRelease
  }

  /** Returns a token, or null if the lock is held. */
  tryLock(): number | null {
    if (Date.now() < this.#expiresAt) return null
    this.#expiresAt = Date.now() + leaseMs
    return ++this.#token
  }

  unlock(token: number): void {
    if (token === this.#token || !this.#checksRelease) this.#expiresAt = 0
  }

  write(token: number): void {
    if (token < this.#highestUsed) throw new Error('stale token')
    this.#highestUsed = token
  }
}
