/** Runs the search of plan.ts within a total budget. It serves the checks that have many small programs, and judge each run by itself. */
import type { SchedulingStrategy } from '../scheduler/types.ts'
import { runSearchParts, searchSingleSwitches } from './plan.ts'
import { ReplayStrategy, recordChoices } from './replay-string.ts'
import { simplifySchedule } from './simplify.ts'
import { createDenseStrategy } from './strategies.ts'

/** A program with its judge, and the limits of its search. */
export interface FailureSearch<Failure> {
  /** Runs the program under a strategy, and returns why the run fails, or `null`. */
  readonly attempt: (strategy: SchedulingStrategy) => Promise<Failure | null>
  /** The maximum number of runs before a failure. Those that simplify it do not count. */
  readonly maxRuns: number
  /** The number of further runs for the schedules with one context switch, which random samples of long calls rarely take. */
  readonly maxSingleSwitches?: number
  readonly usesServers: boolean
  /** Returns whether the search must end early, as at a time limit. */
  readonly isOver?: () => boolean
  /** Selects the random samples, for a check that searches many similar programs briefly. Each kind of sample then gets a larger share. */
  readonly seed?: number
}

/** The outcome of `findFailure`. */
export interface FailureSearchResult<Failure> {
  /** The simplest failure, with the replay string of its run. */
  readonly found: { readonly failure: Failure; readonly replay: string } | undefined
  readonly runs: number
  /** Whether every order of the steps has run, or an equivalent one. */
  readonly isExhausted: boolean
}

/** The share of the budget that each kind of sample may take before the systematic search has ended. */
const sampleShares = { usual: 1 / 4, seeded: 2 / 5 } as const

/** Searches the schedules of a program for a failure, and simplifies the first that it finds. */
export async function findFailure<Failure>(search: FailureSearch<Failure>): Promise<FailureSearchResult<Failure>> {
  const { attempt, maxRuns, maxSingleSwitches = 0, usesServers, seed, isOver = () => false } = search
  const sampleShare = sampleShares[seed === undefined ? 'usual' : 'seeded']
  const failures = new Map<string, Failure>()
  let runs = 0

  async function run(strategy: SchedulingStrategy): Promise<string | null> {
    const tokens: string[] = []
    const failure = await attempt(recordChoices(strategy, tokens))
    if (failure === null) return null
    failures.set(tokens.join(''), failure)
    return tokens.join('')
  }

  async function runCounted(strategy: SchedulingStrategy): Promise<null> {
    runs++
    await run(strategy)
    return null
  }

  const shouldStop = (): boolean => failures.size > 0 || isOver()
  const { all } = await runSearchParts({
    attempt: async (strategy) => {
      await runCounted(strategy)
      return { ticks: 0 }
    },
    isOver: () => runs >= maxRuns || shouldStop(),
    maxSchedules: maxRuns,
    smallSchedules: maxRuns * sampleShare,
    maxSamples: Math.ceil(maxRuns * sampleShare),
    isBounded: false,
    skipsGuesses: true,
    usesServers,
    areCallsSeparate: false,
    ...(seed !== undefined && { createSample: (index: number) => createDenseStrategy(seed * maxRuns + index) }),
  })
  if (maxSingleSwitches > 0 && !all?.isExhausted && !shouldStop())
    await searchSingleSwitches(runCounted, { maxSchedules: maxSingleSwitches, shouldStop })
  const [first] = failures.keys()
  if (first === undefined) return { found: undefined, runs, isExhausted: all?.isExhausted === true }
  const replay = await simplifySchedule(first, async (candidate) => (isOver() ? null : run(new ReplayStrategy(candidate))))
  return { found: { failure: (failures.get(replay) ?? failures.get(first)) as Failure, replay }, runs, isExhausted: false }
}
