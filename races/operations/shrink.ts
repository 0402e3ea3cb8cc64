/** Reduces a failing scenario to fewer faults, fewer calls, less concurrency and simpler arguments. */
import { shrinkProgram } from '../concurrent/program.ts'
import type { ScenarioFailure } from './judge.ts'
import { createScenario, encodeReplay, listCalls, mapCalls, type ObjectScenario, type ScenarioCall } from './scenario.ts'

/** A scenario that is one step simpler. */
export interface ShrinkCandidate {
  readonly scenario: ObjectScenario
  /** Whether the clients have other steps, so that the failing schedule may no longer fit. */
  readonly needsSearch: boolean
}

/**
 * Returns the simplest failure that it finds.
 * @param reproduce looks for the symptom of `current` in a candidate
 */
export async function shrinkFailure(
  failure: ScenarioFailure,
  reproduce: (candidate: ShrinkCandidate, current: ScenarioFailure) => Promise<ScenarioFailure | null>,
): Promise<ScenarioFailure> {
  const tried = new Set([encodeReplay(failure.execution.scenario)])
  for (let current = failure; ; ) {
    let simpler: ScenarioFailure | null = null
    for (const candidate of listCandidates(current.execution.scenario)) {
      const key = encodeReplay(candidate.scenario)
      if (tried.has(key)) continue
      tried.add(key)
      simpler = await reproduce(candidate, current)
      if (simpler !== null) break
    }
    if (simpler === null) return current
    current = simpler
  }
}

/** Yields the candidates that take a single run first. */
function* listCandidates(scenario: ObjectScenario): Generator<ShrinkCandidate> {
  const remove = (removed: ScenarioCall): ObjectScenario => mapCalls(scenario, (call) => (call === removed ? [] : call))
  for (const call of scenario.suffix.toReversed()) yield { scenario: remove(call), needsSearch: false }
  for (const call of scenario.prefix) yield { scenario: remove(call), needsSearch: true }
  for (const simpler of removeFaults(scenario)) yield { scenario: simpler, needsSearch: true }
  for (const simpler of reduceClients(scenario)) {
    yield { scenario: simpler, needsSearch: true }
    // With fewer calls, the failing invocation may come earlier.
    const failures = simpler.failures.map((failure) => ({ ...failure, occurrence: Math.max(0, failure.occurrence - 1) }))
    yield { scenario: { ...simpler, failures }, needsSearch: true }
  }
  for (const simpler of simplifyArguments(scenario)) yield { scenario: simpler, needsSearch: false }
}

function* removeFaults(scenario: ObjectScenario): Generator<ObjectScenario> {
  const { failures, clients } = scenario
  yield { ...scenario, hasEarlyTimers: false }
  for (const [index, failure] of failures.entries()) {
    yield { ...scenario, failures: failures.toSpliced(index, 1) }
    yield { ...scenario, failures: failures.with(index, { ...failure, isImmediate: false }) }
  }
  for (const aborted of clients.flat()) yield mapCalls(scenario, (call) => (call === aborted ? { ...call, isAborted: false } : call))
}

function* reduceClients(scenario: ObjectScenario): Generator<ObjectScenario> {
  const { prefix, clients, suffix } = scenario
  const count = clients.flat().length
  // Moving calls between clients would cost a search each, and leave the failure as large.
  for (const fewer of shrinkProgram(clients.map((calls) => calls.map((call) => ({ ...call, rank: 0 })))))
    if (fewer.flat().length < count) yield createScenario({ ...scenario, clients: fewer })
  for (const [index, calls] of clients.entries()) {
    yield createScenario({ ...scenario, prefix: [...prefix, ...calls.slice(0, 1)], clients: clients.with(index, calls.slice(1)) })
    yield createScenario({ ...scenario, clients: clients.with(index, calls.slice(0, -1)), suffix: [...calls.slice(-1), ...suffix] })
  }
}

/** Simplifies each argument: first together with the equal arguments of other calls, since they may be one key, and then alone. */
function* simplifyArguments(scenario: ObjectScenario): Generator<ObjectScenario> {
  for (const owner of listCalls(scenario))
    for (const [position, domain] of owner.operation.domains.entries()) {
      const path = owner.args[position] ?? []
      for (const simpler of domain.listSimpler(path)) {
        const [from, to] = [path, simpler].map((one) => domain.find(one)?.text)
        const replace = (call: ScenarioCall): ScenarioCall => {
          const other = call.operation.domains[position]
          const own = call.args[position] ?? []
          const target = other?.find(own)?.text === from ? other?.listSimpler(own).find((one) => other.find(one)?.text === to) : undefined
          return target === undefined ? call : { ...call, args: call.args.with(position, target) }
        }
        yield mapCalls(scenario, replace)
        yield mapCalls(scenario, (call) => (call === owner ? replace(call) : call))
      }
    }
}
