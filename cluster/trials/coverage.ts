/** The trials that a check has made, and their description in its summary. */
import { formatCount, plural } from '../../core/text/quantities.ts'
import { formatRoughly } from '../engine/log.ts'
import { type Trial, type TrialFault, trialFaults } from './trials.ts'

/** The totals of trials without a violation, as JSON data. */
export interface TrialCoverage {
  made: number
  /** The number of those whose fault had no effect, or whose run reached `maxEvents`. */
  missed: number
  /** The longest time for recovery after each kind of fault. */
  readonly recoveryMs: Partial<Record<TrialFault, number>>
}

export function mergeTrials(one: TrialCoverage, other: TrialCoverage): TrialCoverage {
  const recoveryMs = { ...one.recoveryMs }
  for (const [fault, ms] of Object.entries(other.recoveryMs) as [TrialFault, number][])
    recoveryMs[fault] = Math.max(ms, recoveryMs[fault] ?? 0)
  return { made: one.made + other.made, missed: one.missed + other.missed, recoveryMs }
}

/**
 * Returns the sentences of a summary about the trials, which are none if there is no trial.
 * @param randomRuns the number of runs with a random plan
 */
export function describeTrials({ made, missed, recoveryMs }: TrialCoverage, all: readonly Trial[], randomRuns: number): string[] {
  if (all.length === 0) return []
  const requests = new Set(all.map(({ request }) => request)).size
  const faults = new Set(all.map(({ fault }) => fault)).size
  const subject = requests === 1 ? 'The only request' : `Each of ${formatCount(requests)} requests`
  const pairs = new Set(all.map(({ request, fault }) => `${fault} ${request.key}`)).size
  const object = faults === 1 ? `its ${all[0]?.fault}` : `each of ${faults} faults${pairs < requests * faults ? ' that can strike it' : ''}`
  const random = `${plural(randomRuns, 'random run')} passed`
  const tried = `${formatCount(made)} of ${plural(all.length, 'trial')} of a single fault at one of ${plural(requests, 'request')}`
  const left = all.length - made
  const longest = trialFaults.flatMap((fault) => (recoveryMs[fault] === undefined ? [] : `${fault} ${formatRoughly(recoveryMs[fault])}`))
  return [
    left === 0
      ? `${subject} survived ${object}, and ${random}.`
      : `${tried} and ${random}; ${formatCount(left)} remain${left === 1 ? 's' : ''}.`,
    ...(missed === 0 ? [] : [`In ${plural(missed, 'trial')}, the fault had no effect, or the run was cut short.`]),
    ...(longest.length === 0 ? [] : [`Longest recovery: ${longest.join(', ')}.`]),
  ]
}
