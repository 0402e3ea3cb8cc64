/** The jobs that a worker is doing. Its death counts against all of them, so a job has its last try alone: only one that kills workers is given up. */
export class RunningJobs {
  readonly #running: Set<Promise<unknown>> = new Set()
  /** Whether a last try runs, or waits for those that run: no other job begins until there are none. */
  #isClosed = false

  /** The work, begun; `null` where the job must wait until all have `ended`. */
  begin<T>(work: () => Promise<T>, isLastTry: boolean): Promise<T> | null {
    if (this.#running.size === 0) this.#isClosed = false
    this.#isClosed ||= isLastTry
    if (this.#isClosed && this.#running.size > 0) return null
    const begun = work()
    this.#running.add(begun)
    return begun.finally(() => this.#running.delete(begun))
  }

  async ended(): Promise<void> {
    await Promise.allSettled(this.#running)
  }
}
