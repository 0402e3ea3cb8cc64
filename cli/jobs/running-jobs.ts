/**
 * The jobs that a worker is running, for all its topics. Some jobs need the worker to themselves:
 * - the last try of a job, because the death of a worker counts against all its jobs, and only the one that causes it should fail;
 * - a check that may use all of the machine's memory.
 */
export class RunningJobs {
  readonly #running: Set<Promise<unknown>> = new Set()
  /** Whether an exclusive job is running or waiting. Cleared when no job is left. */
  #isClosed = false

  /** Whether a job that is not exclusive can begin. */
  get isOpen(): boolean {
    return !this.#isClosed || this.#running.size === 0
  }

  /** Starts `work`, or returns `null` if it must wait until the running jobs have ended. */
  begin<T>(work: () => Promise<T>, isExclusive: boolean): Promise<T> | null {
    if (this.#running.size === 0) this.#isClosed = false
    this.#isClosed ||= isExclusive
    if (!this.isOpen) return null
    const begun = work()
    this.#running.add(begun)
    return begun.finally(() => this.#running.delete(begun))
  }

  /** Starts `work` as soon as `begin` allows it. */
  async run<T>(work: () => Promise<T>, isExclusive: boolean): Promise<T> {
    for (;;) {
      const begun = this.begin(work, isExclusive)
      if (begun !== null) return begun
      await this.ended()
    }
  }

  async ended(): Promise<void> {
    await Promise.allSettled(this.#running)
  }
}
