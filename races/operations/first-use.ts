/**
 * Judges the first run of a search. It is concurrent, because it is the only one in which state that `setup` cannot reset, such as a client
 * in a module variable, is initialized. It may differ from every later run without any race, so only clear signs of one count.
 */
import { groupsOf } from '../../core/groups.ts'
import { isEffectName } from '../oracle/effects.ts'
import { elementsOf } from '../oracle/outcome.ts'
import { chooseOldest } from '../search/strategies.ts'
import type { ScenarioExecution, ScenarioExecutor } from './executor.ts'
import type { ScenarioFailure } from './judge.ts'
import { createCall } from './profile.ts'
import { createScenario } from './scenario.ts'
import { createSymptom } from './symptoms.ts'

const explanation = `Only the first run in a process fails so, because setup does not reset what the calls initialize on first use.
If that is not part of the test, initialize it before the search.`

/** Runs two clients in lockstep, each of which calls every operation. */
export function runTogether(executor: ScenarioExecutor): Promise<ScenarioExecution> {
  const calls = executor.plan.operations.map((operation) => createCall(operation))
  return executor.runScenario(createScenario({ clients: [calls, calls] }), { choose: chooseOldest }, { locates: true, isFirstUse: true })
}

/**
 * Returns a failure if the first run has repeated an effect that later runs do not have at all, or if only its `check` fails.
 * @param sequence a later run of one client's calls
 */
export async function findFirstUseFailure(
  first: ScenarioExecution,
  sequence: ScenarioExecution,
  executor: ScenarioExecutor,
): Promise<ScenarioFailure | null> {
  const repeated = Object.entries(first.outcome.state).filter(([name, payloads]) => {
    const isOnlyFirst = isEffectName(name) && !(name in sequence.outcome.state)
    return isOnlyFirst && [...groupsOf(elementsOf(payloads) ?? [], (one) => JSON.stringify(one)).values()].some(({ length }) => length > 1)
  })
  if (repeated.length === 0 && first.checkFailure === undefined) return null
  const again = await runTogether(executor)
  const [name] = repeated.find(([effect]) => !(effect in again.outcome.state)) ?? []
  const fail = (text: string, ...details: string[]): ScenarioFailure => ({
    execution: first,
    symptom: createSymptom(`${text} on first use`, { isFirstUse: true, explanation: [...details, explanation].join('\n') }),
  })
  if (name !== undefined) return fail(`${name} is repeated`)
  return first.checkFailure !== undefined && again.checkFailure === undefined ? fail('check fails', first.checkFailure) : null
}
