/**
 * Decides which timers fire while no call is running, so that pollers such as an outbox relay finish their work.
 *
 * A round is a timer together with the steps that follow from it. The operations of a round and their results show whether it has found
 * work. If it has not, the timers that it starts inherit a count of quiet rounds, and a poller whose count is high enough is idle. A round
 * that finds work resets all counts, since it may have left work for another poller.
 */
import { sortBy } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { PendingStep } from './run.ts'
import type { RaceLogEntry } from './types.ts'

export const backgroundLimits = {
  /** The longest wait for a timer after a round that found work, unless `latency` is longer. */
  waitMs: 10_000,
  /** The number of rounds after which a background that still finds work is stopped. */
  rounds: 100,
  /** The number of rounds without a new result after which a poller is idle. Such rounds may still do work, for example in memory. */
  quietRounds: 10,
  /** The number of times that background timers may fire ahead of other steps once the calls have finished. */
  overtakes: 10,
} as const

/** The number of quiet rounds that a round counts for if all its results are empty. A single one could be a lookup within a job. */
const emptyRoundWeight = backgroundLimits.quietRounds / 2
/** Matches clock readings, which are new in every round. */
const times = /\d\d:\d\d:[\d.]+|\b\d{10,}\b/g

/** A series of rounds of background work, which lasts until every poller is idle. */
export class BackgroundRounds {
  /** Whether the series has ended at `backgroundLimits.rounds`. */
  isCutShort = false
  readonly #log: readonly RaceLogEntry[]
  readonly #maxWaitMs: number
  /** The timers that take no part in the series. */
  readonly #excluded: ReadonlySet<PendingStep>
  /** The period of the only poller that takes part, if the series ends before its next poll. */
  readonly #singlePeriodMs: number | undefined
  /** The number of quiet rounds that have led to each timer. */
  readonly #quietCounts: Map<PendingStep, number> = new Map()
  /** The results of each round so far, as text. */
  readonly #seen: Set<string> = new Set()
  /** The round that is running. */
  #current: { readonly timer: PendingStep; readonly logLength: number } | undefined
  #count = 0
  /** The virtual time at which work was last found. */
  #busyAtMs: number | undefined

  /**
   * @param timers the timers that are pending at the start
   * @param single the timer of one poller, to run only its next poll and the jobs that it finds
   */
  constructor(log: readonly RaceLogEntry[], timers: readonly PendingStep[], maxWaitMs: number, single?: PendingStep) {
    this.#log = log
    this.#maxWaitMs = maxWaitMs
    this.#excluded = new Set(timers.filter((timer) => (single === undefined ? !isPoll(timer) : timer !== single)))
    this.#singlePeriodMs = single?.periodMs
  }

  /** Whether the rounds have differed, as those of a worker do when it runs out of jobs. Those of a heartbeat do not. */
  get hasFoundWork(): boolean {
    return this.#seen.size > 1
  }

  /**
   * Ends the current round, and returns the timer that starts the next one, or `undefined` if the series is over. Other timers are postponed
   * so that the returned one is the earliest.
   */
  selectTimer(timers: readonly PendingStep[], nowMs: number): PendingStep | undefined {
    this.#endRound(timers, nowMs)
    const horizonMs = (this.#busyAtMs ?? nowMs) + this.#maxWaitMs
    const [next] = sortBy(
      timers.filter((timer) => !this.#isIdle(timer) && dueOf(timer) <= horizonMs),
      dueOf,
    )
    this.isCutShort = next !== undefined && this.#count === backgroundLimits.rounds
    if (next === undefined || this.isCutShort) return undefined
    for (const timer of timers) {
      // A timeout that a call has left behind keeps its remaining time, so that it fires or not regardless of the background.
      const dueMs = dueOf(timer) + (this.#excluded.has(timer) && !isPoll(timer) ? dueOf(next) - nowMs : 0)
      if (this.#isIdle(timer)) Object.assign(timer, { dueMs: Math.max(dueMs, dueOf(next) + 1) })
    }
    this.#count++
    this.#current = { timer: next, logLength: this.#log.length }
    return next
  }

  #isIdle(timer: PendingStep): boolean {
    if (this.#excluded.has(timer) || timer.call.hasCrashed) return true
    if (this.#singlePeriodMs !== undefined && this.#count > 0 && timer.periodMs === this.#singlePeriodMs) return true
    return (this.#quietCounts.get(timer) ?? 0) >= backgroundLimits.quietRounds
  }

  #endRound(timers: readonly PendingStep[], nowMs: number): void {
    const round = this.#current
    const weight = round === undefined ? 0 : this.#weigh(this.#log.slice(round.logLength))
    if (weight === 0) {
      this.#quietCounts.clear()
      this.#busyAtMs = nowMs
    }
    const count = ((round && this.#quietCounts.get(round.timer)) ?? 0) + weight
    for (const timer of timers) if (!this.#quietCounts.has(timer)) this.#quietCounts.set(timer, count)
  }

  /** Returns the number of quiet rounds that a round with these lines counts for, which is 0 if it has found work. */
  #weigh(entries: readonly RaceLogEntry[]): number {
    const operations = entries.filter(({ event, replyTo }) => replyTo === undefined && event?.kind !== 'timer')
    const results = operations.flatMap(({ result }) => result ?? [])
    // The text of a poll often has a fresh token, so it counts only if nothing else tells the rounds apart.
    const summary = String(results.length > 0 ? results : operations.map(({ text }) => text)).replace(times, '')
    const isNew = !this.#seen.has(summary)
    this.#seen.add(summary)
    if (results.length > 0 && operations.every(({ result, isEmpty }) => result === undefined || isEmpty)) return emptyRoundWeight
    return isNew && operations.length > 0 ? 0 : 1
  }
}

/** Tells the pollers of the background apart in a run's log. Each step that `setup` has left pending starts one, to which its effects belong. */
export class WorkerNames {
  /** The name of the poller whose step is running. */
  currentName = 'background'
  /** The number of the poller of each timer and operation, keyed by `identifyOperation`. */
  readonly #numbers: Map<string, number> = new Map()
  #count = 0

  /**
   * Sets `currentName` to the name of the background worker that takes a step.
   * @param cause the step that has created `step`, if any
   */
  enter(step: PendingStep, cause: PendingStep | undefined): void {
    let number = 1
    if (step.call.index < 0) {
      const inherit = (): number => (cause === undefined ? ++this.#count : (this.#numbers.get(identifyOperation(cause)) ?? 1))
      number = getOrMake(this.#numbers, identifyOperation(step), inherit)
    }
    this.currentName = number === 1 ? 'background' : `background ${number}`
  }
}

/** Returns the part of a step's ID that all steps of its operation share. */
function identifyOperation({ id }: PendingStep): string {
  return id.split('.', 2).join('.')
}

/** Returns whether a step is a timer of background work. */
export function isPoll({ periodMs, call }: PendingStep): boolean {
  return periodMs !== undefined && call.hasCrashed !== true
}

function dueOf({ dueMs = 0 }: PendingStep): number {
  return dueMs
}
