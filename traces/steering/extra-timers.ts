/**
 * Decides whether the nodes differ from a model only because of the timers that steering had to fire.
 *
 * A node's timers fire in order, so a `timeout` may have to fire an **extra timer**, which the model lacks, before the one that the step
 * means. Most extra timers are harmless, and some silent ones are needed, such as the ticks of an election timeout. Only an experiment
 * tells them apart: the steps are repeated with some timers withheld, and the timers are to blame if the nodes then match the model.
 */
import { uniqBy } from '../../core/collections.ts'

/** A timer that a `timeout` has fired. Its `step` and `text` identify it in another run of the same steps. */
export interface FiredTimer {
  /** The index of the step that fired it. */
  readonly step: number
  readonly node: number
  /** Its description in the log, such as `timeout of 100 ms`. */
  readonly text: string
  /** The index of the step that started it. */
  readonly startedIn: number
}

/** The result of taking steps until the nodes differ from the model. */
export interface TimerTrial {
  /** The index of the step that differed, or the number of steps if none did. */
  readonly matched: number
  /** The timers that may be extra, in the order in which they fired. */
  readonly suspects: readonly FiredTimer[]
}

/** The number of repetitions after which a difference is taken to be real. */
const maxTrials = 50

/**
 * Returns a smallest set of timers without which the nodes match the step that has differed, or null if the search finds none.
 * @param repeat takes the steps up to that one again, and withholds the given timers
 */
export async function findExtraTimers(
  original: TimerTrial,
  repeat: (withheld: readonly FiredTimer[]) => Promise<TimerTrial>,
): Promise<readonly FiredTimer[] | null> {
  const extend = (withheld: readonly FiredTimer[], { suspects }: TimerTrial): (readonly FiredTimer[])[] => {
    const later = suspects.filter(({ step }) => step >= (withheld.at(-1)?.step ?? 0))
    // Withholding the first tick of a periodic timer withholds the others too.
    return uniqBy(later, ({ step, text }) => `${step} ${text}`)
      .map((timer) => [...withheld, timer])
      .reverse()
  }
  const queue = extend([], original)
  for (const [count, withheld] of queue.entries()) {
    if (count === maxTrials) break
    const trial = await repeat(withheld)
    if (trial.matched > original.matched) return withheld
    if (trial.matched === original.matched) queue.push(...extend(withheld, trial))
  }
  return null
}
