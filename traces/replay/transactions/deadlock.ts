/**
 * Extends the plan of a trace that ends in a deadlock. Each transaction in the cycle issues its blocking request, and the server is
 * expected to abort any one of them so that the others can commit.
 */
import type { State } from '../../../checker/index.ts'
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import type { Replay } from '../../document/replay.ts'
import type { HistoryFinding, OutcomePattern, PlannedStep, Scenario } from '../scenario.ts'
import { actorOf, answerIn, nextOf, planned } from './requests.ts'

/** The deadlock error codes of PostgreSQL and MariaDB. */
const deadlockCodes = ['40P01', '1213']
/** PostgreSQL rejects the victim's COMMIT. In MariaDB it succeeds, with nothing to commit. */
const endedCodes = ['25P02']

/** @param scenario The plan for the trace's own steps. */
export function deadlockPlan(replayed: Replay, scenario: Scenario): Scenario {
  const { trace, states, simulation } = replayed
  const last = states.at(-1) as State
  const victims = simulation.transitions(last).flatMap(({ action, args }) => (action === 'breakDeadlock' ? [args[0] as number] : []))
  const of = trace.steps.length
  const asked = victims.map((t, i): PlannedStep => {
    const ends = endsOf(replayed, last, t, victims)
    // The last request closes the cycle.
    return { ...planned(nextOf(replayed, last, t), t, of), allowed: i + 1 < victims.length ? [{ kind: 'blocked' }] : ends, later: ends }
  })
  const commits = victims.map(
    (t): PlannedStep => ({
      ...planned({ is: 'commit', key: null }, t, of),
      allowed: [{ kind: 'ok' }, { kind: 'error', codes: endedCodes }],
    }),
  )
  return { ...scenario, steps: [...scenario.steps, ...asked, ...commits], judge: (history) => judged(history, victims.map(actorOf)) }
}

/**
 * Returns the possible final outcomes of a request by transaction `t`: it succeeds after another transaction is aborted, or `t` is the
 * victim.
 */
function endsOf(replayed: Replay, last: State, t: number, victims: readonly number[]): readonly OutcomePattern[] {
  const { simulation } = replayed
  const request = nextOf(replayed, last, t)
  const goesOn = victims.flatMap((victim): readonly OutcomePattern[] => {
    const without = victim === t ? null : simulation.take(last, { action: 'breakDeadlock', args: [victim] })
    if (without === null || 'refused' in without) return []
    const granted = simulation.take(without.after, { action: request.is, args: [t, request.key] })
    return 'refused' in granted ? [] : [answerIn(replayed, last, granted.after, t, request)]
  })
  return [...goesOn, { kind: 'error', codes: deadlockCodes }]
}

/** Confirms the deadlock if exactly one transaction aborted and all others committed. */
function judged(history: readonly HistoryEvent<Value>[], actors: readonly string[]): HistoryFinding {
  const ended = (type: HistoryEvent['type']): readonly string[] =>
    actors.filter((actor) => history.some((event) => event.process === actor && event.type === type))
  const [aborted, committed] = [ended('fail'), ended('ok')]
  const names = (of: readonly string[]): string => of.join(' and ') || 'nobody'
  return {
    violated: aborted.length === 1 && committed.length === actors.length - 1,
    text: `deadlock: ${names(aborted)} aborted, ${names(committed)} committed`,
  }
}
