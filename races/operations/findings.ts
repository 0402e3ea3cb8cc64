/**
 * Names failures, and tells new ones from those that are known.
 *
 * A *finding* is a shrunk failure. Its name consists of its *trigger*, which is the parallel operations and the faults, and its symptom, as
 * in `delete | fetch: get returns nothing`. A later failure is taken for a known finding if its scenario contains the trigger and it has the
 * same symptom. If it has further operations, they may distort a wrong result, so it only needs to concern the same result.
 *
 * Failures that consist only in a shared invocation, in the repetition of an interrupted effect, or in a first use, are named after that
 * cause, whatever their triggers.
 */
import { joinWithAnd } from '../../core/text/quantities.ts'
import type { ScenarioFailure } from './judge.ts'
import { listCalls, type ObjectScenario, type ScenarioCall } from './scenario.ts'
import type { Symptom } from './symptoms.ts'

export interface RaceFinding extends ScenarioFailure {
  readonly name: string
  readonly trigger: string
  readonly isAccepted: boolean
  /** The number of schedules that had run when it was found. */
  readonly schedules: number
}

/** The number of unaccepted symptoms after which a trigger is no longer examined. */
const maxSymptoms = 20

/** The findings of one search. */
export class FindingSet {
  readonly all: RaceFinding[] = []
  /** Maps each trigger that has `maxSymptoms` to one of its scenarios. */
  readonly crowded: Map<string, ObjectScenario> = new Map()
  /** The names of the findings about shared invocations. `explains` ignores those, since a symptom does not show whether it is one. */
  readonly sharedInvocations: Set<string> = new Set()
  /** The shrunk failures, of which several may have one name. */
  readonly #known: ScenarioFailure[] = []
  readonly #accept: readonly (string | RegExp)[]

  constructor(accept: readonly (string | RegExp)[] = []) {
    this.#accept = accept
  }

  get unaccepted(): RaceFinding[] {
    return this.all.filter(({ isAccepted }) => !isAccepted)
  }

  /** The entries of `accept` that match no finding. */
  get unusedEntries(): (string | RegExp)[] {
    return this.#accept.filter((entry) => !this.all.some(({ name }) => matchesEntry(name, entry)))
  }

  /**
   * Records a shrunk failure, which is a new finding if its name is new.
   * @param shared the name that `mergeSharingCalls` gives the run, if nothing else is wrong with it
   */
  add(failure: ScenarioFailure, schedules: number, shared?: string): void {
    const { scenario } = failure.execution
    const { text, plainText, isFirstUse } = failure.symptom
    const cause = shared ?? (plainText !== undefined || isFirstUse ? text : undefined)
    const trigger = cause ?? describeTrigger(scenario)
    const name = cause ?? `${trigger}: ${text}`
    if (shared === undefined) this.#known.push(failure)
    else this.sharedInvocations.add(shared)
    if (this.all.some((finding) => finding.name === name)) return
    this.all.push({ ...failure, name, trigger, schedules, isAccepted: this.#accept.some((entry) => matchesEntry(name, entry)) })
    if (this.unaccepted.filter((finding) => finding.trigger === trigger).length === maxSymptoms) this.crowded.set(trigger, scenario)
  }

  /** Returns whether a known failure accounts for a symptom in a scenario, or, if none is given, could account for one. */
  explains(scenario: ObjectScenario, symptom?: Symptom): boolean {
    if ([...this.crowded.values()].some((known) => containsTrigger(scenario, known))) return true
    return this.#known.some(
      (known) =>
        containsTrigger(scenario, known.execution.scenario) &&
        (symptom === undefined || isSameSymptom(scenario, symptom, known.execution.scenario, known.symptom)),
    )
  }
}

/** Returns whether the symptom of a scenario is that of a smaller one. A repeated effect may be an ordinary duplicate, but not vice versa. */
export function isSameSymptom(larger: ObjectScenario, symptom: Symptom, smaller: ObjectScenario, other: Symptom): boolean {
  const countOperations = (scenario: ObjectScenario): number => new Set(listNames(listTriggeringCalls(scenario))).size
  if (symptom.plainText === (other.plainText ?? other.text)) return true
  return symptom.text === other.text || (symptom.subject === other.subject && countOperations(larger) > countOperations(smaller))
}

function describeTrigger(scenario: ObjectScenario): string {
  const names = [...new Set(listNames(listTriggeringCalls(scenario)))].sort()
  if (scenario.clients.length === 0) return names.length === 0 ? 'setup' : `${joinWithAnd(names)} in sequence`
  const faults = [...new Set(listFaults(scenario))].sort()
  const operations = names.length === 1 && scenario.clients.flat().length > 1 ? [...names, ...names] : names
  return operations.join(' | ') + (faults.length === 0 ? '' : `, when ${joinWithAnd(faults)}`)
}

function listTriggeringCalls(scenario: ObjectScenario): readonly ScenarioCall[] {
  return scenario.clients.length > 0 ? scenario.clients.flat() : listCalls(scenario)
}

/** Describes each fault of a scenario as a clause. */
export function listFaults({ clients, failures, hasEarlyTimers }: ObjectScenario): string[] {
  return [
    ...failures.map(({ name }) => `${name} fails`),
    ...listNames(clients.flat().filter(({ isAborted }) => isAborted)).map((name) => `${name} is aborted`),
    ...(hasEarlyTimers ? ['a timer fires early'] : []),
  ]
}

function containsTrigger(scenario: ObjectScenario, known: ObjectScenario): boolean {
  const calls = known.clients.length > 0 ? scenario.clients.flat() : listCalls(scenario)
  return containsAll(listNames(calls), listNames(listTriggeringCalls(known))) && containsAll(listFaults(scenario), listFaults(known))
}

/** Returns whether one list has each element of another at least as often. */
function containsAll(items: readonly string[], wanted: readonly string[]): boolean {
  const count = (list: readonly string[], item: string): number => list.filter((other) => other === item).length
  return wanted.every((item) => count(items, item) >= count(wanted, item))
}

function listNames(calls: readonly ScenarioCall[]): string[] {
  return calls.map(({ operation }) => operation.name)
}

function matchesEntry(name: string, entry: string | RegExp): boolean {
  return typeof entry === 'string' ? name === entry : name.search(entry) >= 0
}
