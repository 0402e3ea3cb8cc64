/**
 * Finds the schedules in which a call starts within the tick of another step; see scheduler/microtasks.ts. They expose races between plain
 * awaits, such as a newcomer that takes a lock after its release and before the woken waiter runs.
 *
 * These starts would multiply the systematic search, so they are derived from its runs instead. Each such schedule repeats a run up to a
 * step, starts one call at one offset, and continues in lockstep, which keeps the two calls overlapped.
 */
import { sortBy } from '../../core/collections.ts'
import type { SchedulingStrategy, StepChoice, TickProfile } from '../scheduler/types.ts'
import { formatOffsetToken, formatStepToken, ReplayStrategy, recordChoices } from './replay-string.ts'
import { chooseOldest, replaceChoose } from './strategies.ts'

/** A schedule with one start within a tick. */
interface Candidate {
  /** The replay string up to and including the start. */
  readonly replay: string
  /** Whether the tick resumes another call than that of its step, as the release of a lock does. */
  readonly wakesOther: boolean
  /** Whether the tick is that of another start. */
  readonly followsStart: boolean
  /** Candidates with a lower rank run first. */
  readonly rank: number
}

/** The number of distinct situations after which further runs add no candidates. It bounds the memory of a long search. */
const maxSituations = 1000
/** The number of candidates that run with servers although they wake no call. A call that begins with a query has few awaits to race at. */
const maxPlainStartsWithServers = 4
/** The assumed profile of a call that starts before the step that wakes another. Its own awaits are not known then. */
const newcomerProfile: TickProfile = { length: 8, wakeOffset: 0 }

/** The starts within a tick that the runs of one search have offered. */
export class SameTickStarts {
  readonly #usesServers: boolean
  /** The situations that have been seen: a step, the steps that were enabled with it, and its profile. */
  readonly #situations: Set<string> = new Set()
  /** The number of situations for each pair of a step and a start. */
  readonly #repetitions: Map<string, number> = new Map()
  readonly #replays: Set<string> = new Set()
  /** The candidates that have not run. */
  #candidates: Candidate[] = []
  /** The replay strings of the starts that an estimated profile may have missed. */
  readonly #guesses: string[] = []
  #hasEstimates = false
  #plainStarts = 0

  constructor(usesServers: boolean) {
    this.#usesServers = usesServers
  }

  /** Whether a start remains untried although the runtime could not measure its tick, so that the likeliest may not have run first. */
  get hasUntriedGuesses(): boolean {
    return this.#hasEstimates && (this.#candidates.length > 0 || this.#guesses.length > 0)
  }

  /** Whether a start remains untried in a tick that wakes another call. */
  get hasUntriedWakeUps(): boolean {
    return this.#candidates.some(({ wakesOther }) => wakesOther)
  }

  /** Wraps a strategy, and collects the candidates that its run offers. */
  watch(strategy: SchedulingStrategy): SchedulingStrategy {
    if (this.#situations.size >= maxSituations) return strategy
    const tokens: string[] = []
    const recording = recordChoices(strategy, tokens)
    let latest: { readonly steps: readonly StepChoice[]; readonly choice: number; readonly position: number }
    return {
      ...replaceChoose(recording, (steps, isTimerNear) => {
        latest = { steps, position: tokens.length, choice: recording.choose(steps, isTimerNear) }
        return latest.choice
      }),
      onTick: (profile) => {
        const { steps, choice, position } = latest
        const step = steps[choice] as StepChoice
        const situation = String([step.id, profile.length, profile.wakeOffset, steps.map(({ id }) => id).sort()])
        if (this.#situations.has(situation)) return
        this.#situations.add(situation)
        const prefix = tokens.slice(0, position).join('')
        for (const start of steps.filter((other) => other.kind === 'start' && other !== step)) {
          this.#addCandidates(prefix + formatStepToken(steps, step), step, start, profile)
          // A newcomer with more awaits than the waker reaches the gap only if it starts first. A server's reply begins its tick.
          const mayFollow = step.kind === 'start' || (step.kind === 'reply' && !this.#usesServers)
          const reversed = prefix + formatStepToken(steps, start)
          if (mayFollow && profile.wakeOffset !== undefined) this.#addCandidates(reversed, start, step, newcomerProfile)
          else if (mayFollow && profile.maxLength !== undefined && !this.#usesServers)
            this.#addGuesses(reversed, step, 0, newcomerProfile.length)
        }
      },
    }
  }

  /** Yields a strategy for each candidate that has not run, the most likely first. */
  *takeStrategies(): Generator<SchedulingStrategy> {
    this.#candidates = sortBy(this.#candidates, ({ rank }) => rank).reverse()
    for (let next = this.#candidates.at(-1); next !== undefined; next = this.#candidates.at(-1)) {
      const { replay, wakesOther, followsStart } = next
      if (wakesOther || !this.#usesServers || (followsStart && this.#plainStarts++ < maxPlainStartsWithServers))
        yield new ReplayStrategy(replay, chooseOldest)
      this.#candidates.pop()
    }
  }

  /** Yields a strategy for each guess that has not run. */
  *takeGuesses(): Generator<SchedulingStrategy> {
    for (; this.#guesses.length > 0; this.#guesses.shift()) yield new ReplayStrategy(this.#guesses[0] as string, chooseOldest)
  }

  #addGuesses(prefix: string, joiner: StepChoice, firstOffset: number, endOffset: number): void {
    for (let offset = firstOffset; offset < endOffset; offset++) this.#guesses.push(prefix + formatOffsetToken(joiner, offset))
  }

  #addCandidates(prefix: string, step: StepChoice, joiner: StepChoice, { length, wakeOffset, maxLength }: TickProfile): void {
    const wakesOther = wakeOffset !== undefined
    this.#hasEstimates ||= maxLength !== undefined
    if (maxLength !== undefined && (wakesOther || !this.#usesServers)) this.#addGuesses(prefix, joiner, length, maxLength)
    const followsStart = step.kind === 'start'
    const pair = String([step.id, joiner.id, wakesOther])
    const repetition = (this.#repetitions.get(pair) ?? 0) + 1
    this.#repetitions.set(pair, repetition)
    for (let offset = 0; offset < length; offset++) {
      const replay = prefix + formatOffsetToken(joiner, offset)
      // The likeliest gaps are just before a waiter resumes, and at the first awaits of a call.
      const distance = wakesOther ? Math.abs(wakeOffset - 1 - offset) : followsStart ? 3 * (offset + 1) : 6 + offset
      const key = `${replay} ${wakesOther}`
      if (!this.#replays.has(key)) this.#candidates.push({ replay, wakesOther, followsStart, rank: (1 + distance) * repetition })
      this.#replays.add(key)
    }
  }
}
