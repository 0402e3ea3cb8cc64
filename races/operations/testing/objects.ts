/** Small objects with planted bugs, and a short search for the tests of `operations`. */
import { checkRaces, RaceError, type RaceOperationsOptions } from '../../../api/races.ts'

/** Returns the error of a search that must find a race. */
export async function expectRace<App, const Entries>(options: RaceOperationsOptions<App, Entries>): Promise<RaceError> {
  const error = await checkRaces({ schedules: 300, ...options }).catch((thrown: unknown) => thrown)
  if (error instanceof RaceError) return error
  throw error instanceof Error ? error : new Error('no race was found')
}

/** Returns the sorted names of the findings. A gap, a warning or an uncovered pair rejects, so an empty list is a clean pass. */
export async function listFindings<App, const Entries>(options: RaceOperationsOptions<App, Entries>): Promise<string[]> {
  try {
    const { summary } = await checkRaces({ schedules: 300, failOnWarning: true, ...options })
    if (summary.includes('before it had covered every pair')) throw new Error(summary)
    return []
  } catch (error) {
    if (error instanceof RaceError) return error.findings.map(({ name }) => name).sort()
    throw error
  }
}

export type LockBug = 'no handover' | 'lost wake-up' | 'leak on failure' | 'waiter stays queued'

/** A fair lock whose waiters can time out or be aborted. */
export class Lock {
  isHeld = false
  readonly #waiters: Set<() => void> = new Set()
  readonly #bug: LockBug | undefined

  constructor(bug?: LockBug) {
    this.#bug = bug
  }

  async acquire(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    if (this.isHeld && this.#bug === 'lost wake-up') await Promise.resolve().then(() => this.#wait(signal))
    else if (this.isHeld) await this.#wait(signal)
    else this.isHeld = true
    if (this.#bug === 'no handover') this.isHeld = true
  }

  release(): void {
    const [next] = this.#waiters
    this.isHeld = next !== undefined && this.#bug !== 'no handover'
    if (next !== undefined && this.#waiters.delete(next)) next()
  }

  async run<T>(task: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    await this.acquire(signal)
    if (this.#bug !== 'leak on failure') return task().finally(() => this.release())
    const result = await task()
    this.release()
    return result
  }

  #wait(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiters.add(resolve)
      signal?.addEventListener('abort', () => {
        if (this.#bug !== 'waiter stays queued') this.#waiters.delete(resolve)
        reject(signal.reason)
      })
    })
  }
}
