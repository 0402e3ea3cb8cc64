/**
 * Gives a call whose retries were all refused a last one minutes later, when the lease of its broken attempt has expired.
 *
 * A refusal can also be final, such as "already processed". A retry after the idempotency key has expired would then repeat the work,
 * although no client sends one. So the last retry runs in a follow-up of the schedule, and only if the schedule fails without it or the
 * refusal is evidently temporary. The shortest delay that suffices lets the fewest other keys expire.
 */
import type { RaceExecution, RaceExecutor } from '../executor.ts'
import { ReplayStrategy } from '../search/replay-string.ts'

/**
 * The delays to try before a last retry. They stay below an hour, because a marker that blocks retries for so long is an idempotency key
 * rather than a lease.
 */
const delaysMs = [2, 5, 15, 59].map((minutes) => minutes * 60_000)

/** Repeats a schedule with a last retry that comes minutes later. */
export class LateRetryProbe {
  readonly #executor: RaceExecutor
  /** The delays in the order in which they are tried. The latest that has made a schedule pass is first. */
  #delaysMs: readonly number[] = delaysMs

  constructor(executor: RaceExecutor) {
    this.#executor = executor
  }

  /** Returns a follow-up that passes, or else the earliest whose last retry succeeds, or else the latest. */
  async runFollowUp(
    { run, replay }: RaceExecution,
    expiryLimitMs: number,
    passes: (execution: RaceExecution) => Promise<boolean>,
  ): Promise<RaceExecution> {
    const settings = { expiryLimitMs, startsTogether: replay.startsWith('+'), locates: run.settings.locate !== undefined }
    const failed = new Map<number, RaceExecution>()
    for (const lastRetryMs of this.#delaysMs) {
      const followUp = { ...(await this.#executor.execute(new ReplayStrategy(replay), { ...settings, lastRetryMs })), replay }
      if (await passes(followUp)) {
        this.#delaysMs = [...new Set([lastRetryMs, ...delaysMs])]
        return followUp
      }
      failed.set(lastRetryMs, followUp)
    }
    const ordered = delaysMs.map((ms) => failed.get(ms) as RaceExecution)
    return ordered.find(({ hasExhaustedRetries }) => !hasExhaustedRetries) ?? (ordered.at(-1) as RaceExecution)
  }
}
