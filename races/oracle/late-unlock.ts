/**
 * Looks for the damage that a late unlock can do. In a late unlock, a call deletes a lock that has already expired and passed to another
 * call, the successor. The damage takes three calls, several preemptions, and often a pause before the successor reads the clock, which is
 * beyond the budget of the systematic search. The late unlock itself shows early, so it triggers random schedules that all begin with the
 * lock passing from its holder to the successor. Code that releases only its own lock runs none.
 */
import { createGap, type Gap } from '../../core/gaps.ts'
import { type Random, seeded } from '../../core/random.ts'
import { formatCount } from '../../core/text/quantities.ts'
import type { RaceExecution, RaceExecutor } from '../executor.ts'
import { type LateUnlock, leasesOf } from '../scheduler/leases.ts'
import type { ManagedRun } from '../scheduler/run.ts'
import type { SchedulingStrategy, StepChoice } from '../scheduler/types.ts'

/** The number of random schedules for one holder of a lock. */
const maxSchedules = { twoCalls: 8, moreCalls: 60 }
/** The number of points before the unlock at which the holder may pause. */
const maxPausePoints = 4

/** Runs random schedules in which a lock expires and passes to another call before its holder releases it. */
export class LateUnlockProbe {
  readonly #executor: RaceExecutor
  /** Maps the index of each call that holds a lock to the next seed to try. All lower seeds have passed. */
  readonly #seeds: Map<number, number> = new Map()
  /** Maps a schedule's replay string to the seed of the latest random schedule that followed it, so that a replay repeats a failure. */
  readonly #latestSeeds: Map<string, number> = new Map()

  constructor(executor: RaceExecutor) {
    this.#executor = executor
  }

  /** Yields the follow-ups of a schedule with a late unlock. If the caller stops at one, the next call yields that one again. */
  async *runFollowUps({ run, replay }: RaceExecution, unlock: LateUnlock): AsyncGenerator<RaceExecution> {
    const { index } = unlock.holder
    const limit = run.calls.length > 2 ? maxSchedules.moreCalls : maxSchedules.twoCalls
    const holderSteps = run.trace.filter(({ call }) => call === index).length
    for (let seed = this.#latestSeeds.get(replay) ?? this.#seeds.get(index) ?? 0; seed < limit; seed++) {
      this.#latestSeeds.set(replay, seed)
      const strategy = new HandoverStrategy(unlock, holderSteps, seed)
      const settings = { locates: run.settings.locate !== undefined, onRun: (started: ManagedRun) => strategy.attach(started) }
      yield { ...(await this.#executor.execute(strategy, settings)), replay }
      this.#seeds.set(index, seed + 1)
    }
  }
}

export function createLateUnlockGap({ lock }: LateUnlock): Gap {
  return createGap('late-unlock', { cause: `A call deletes ${lock} after it has expired and passed to another call.` })
}

/**
 * Runs the holder until it has the lock and for some more steps, lets the lock expire, and runs the successor until it has the lock. The
 * remaining steps are random, but favour the holder over the other calls, and those over the successor, which should stay in its critical
 * section.
 */
class HandoverStrategy implements SchedulingStrategy {
  readonly #unlock: LateUnlock
  readonly #random: Random
  /** Whether the other calls start only after the late unlock. On a shared connection, they may have to queue their requests before it. */
  readonly #delaysOthers: boolean
  #stepsUntilPause: number
  /** The steps that the successor has yet to take with the lock before the holder resumes. */
  #stepsUntilResume: number
  #phase: 'holder' | 'successor' | 'random' = 'holder'
  #run: ManagedRun | undefined

  constructor(unlock: LateUnlock, holderSteps: number, seed: number) {
    this.#unlock = unlock
    this.#random = seeded(seed)
    this.#delaysOthers = seed % 2 === 0
    // The holder needs two steps to start and take the lock, and two to delete it. The seeds cycle through the points in between, from the last.
    const points = Math.min(Math.max(1, holderSteps - 3), maxPausePoints)
    this.#stepsUntilPause = Math.max(0, holderSteps - 4 - (Math.floor(seed / 2) % points))
    this.#stepsUntilResume = Math.floor(seed / 2 / points) % 4
  }

  attach(run: ManagedRun): void {
    this.#run = run
    run.allowLateStarts()
  }

  choose(steps: readonly StepChoice[]): number {
    const run = this.#run as ManagedRun
    const { lock, key, ttlMs, holder, successor } = this.#unlock
    const leases = leasesOf(run)
    if (this.#phase === 'holder' && leases.hasAcquired(lock, holder.index) && this.#stepsUntilPause-- === 0) {
      const text = `pauses, and ${lock} expires early (its time to live is ${formatCount(ttlMs)} ms)`
      run.record(holder, text, undefined, { kind: 'earlyExpiry', key })
      // A sleeping holder must wake while the successor still has the lock.
      run.advanceToNextTimer()
      run.suspendFor(ttlMs + 1)
      this.#phase = 'successor'
    }
    if (this.#phase === 'successor' && leases.hasAcquired(lock, successor.index) && this.#stepsUntilResume-- === 0) this.#phase = 'random'

    const weigh = ({ call, kind }: StepChoice): number => {
      if (call === holder.index) return 8
      if (call === successor.index) return 1
      const isDelayed = this.#phase !== 'random' || (this.#delaysOthers && leases.lateUnlock === undefined)
      return kind === 'start' && isDelayed ? 0 : 6
    }
    const leader = this.#phase === 'random' ? undefined : this.#unlock[this.#phase].index
    const leading = steps.findIndex(({ call }) => call === leader)
    if (leading >= 0) return leading
    const tickets = steps.flatMap((step, i) => Array<number>(weigh(step)).fill(i))
    return tickets.length === 0 ? 0 : (tickets[this.#random(tickets.length)] as number)
  }
}
