/** The jobs that a worker is doing. Its death counts against all of them, so a job has its last try alone: only one that kills workers is given up. */
export class RunningJobs {
  readonly #isLastTry: Map<Promise<unknown>, boolean> = new Map()

  admits(isLastTry: boolean): boolean {
    return [...this.#isLastTry.values()].every((other) => !other && !isLastTry)
  }

  add<T>(work: Promise<T>, isLastTry: boolean): Promise<T> {
    this.#isLastTry.set(work, isLastTry)
    return work.finally(() => this.#isLastTry.delete(work))
  }

  /** Waits for those that are running now. */
  async ended(): Promise<void> {
    await Promise.allSettled(this.#isLastTry.keys())
  }
}
