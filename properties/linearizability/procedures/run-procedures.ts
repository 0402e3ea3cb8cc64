/** Checks linearizability with a specification's polynomial-time procedures, and finds the shortest prefix that they refute. */
import type { Budget } from '../../../core/budget.ts'
import type { Value } from '../../../core/value.ts'
import type { Holds, Violated } from '../../decision.ts'
import type { DecisionProcedure, MonitorDecision, Operation, Spec } from '../../spec.ts'
import { explainCore, explainWithoutCore } from '../explain.ts'
import { findMinimalCore, prefixUntil } from '../minimize.ts'
import { searchOneTurn } from '../search.ts'

/** Returns the decision of the first applicable procedure, or `null` if none applies. */
export function checkWithProcedures(
  operations: readonly Operation[],
  spec: Spec,
  initial: Value,
  evidence: 'small' | 'any',
  budget: Budget,
): Holds | Violated | null {
  for (const procedure of spec.monitors) {
    const decision = procedure.judge(operations, initial, budget)
    if (decision.verdict === 'holds') return { verdict: 'holds', algorithm: procedure.name, witness: decision.order }
    if (decision.verdict === 'violated')
      return evidence === 'any'
        ? { ...decision, algorithm: procedure.name }
        : findShortestViolation(procedure, operations, spec, initial, decision, budget.part(0.5, 1))
  }
  return null
}

/** The maximum length of a prefix that falls back to the general search when the procedure does not apply to it. */
const maxSearchedPrefix = 64

/** Finds the shortest non-linearizable prefix by binary search. Returns its violation, with a linearization of a shorter prefix. */
function findShortestViolation(
  { name, judge: decide }: DecisionProcedure,
  operations: readonly Operation[],
  spec: Spec,
  initial: Value,
  found: Extract<MonitorDecision, { verdict: 'violated' }>,
  budget: Budget,
): Violated {
  const returns = operations.filter((operation) => operation.return !== Number.POSITIVE_INFINITY).sort((a, b) => a.return - b.return)
  /** The procedure's decision on the shortest violated prefix so far, or `null` if the general search refuted that prefix. */
  let best: typeof found | null = found
  let longest: readonly Operation[] | undefined
  let low = 0
  let high = returns.length - 1
  // The shortest prefix usually ends at the procedure's failing operation, which two probes confirm.
  const guess = returns.indexOf(found.failing)
  const probes = [guess, guess - 1]
  while (low <= high && budget.exhausted() === null) {
    const middle = probes.find((probe) => low <= probe && probe <= high) ?? (low + high) >> 1
    const prefix = prefixUntil(operations, returns[middle] as Operation, spec)
    const decision = decide(prefix, initial, budget)
    const searched =
      decision.verdict === 'inapplicable' && prefix.length <= maxSearchedPrefix ? searchOneTurn(spec, prefix, initial, budget) : null
    if (decision.verdict === 'violated' || searched?.verdict === 'violated') {
      best = decision.verdict === 'violated' ? decision : null
      high = middle - 1
    } else {
      low = middle + 1
      longest = decision.verdict === 'holds' ? decision.order : searched?.order
    }
  }
  const last = returns[high + 1] ?? (returns.at(-1) as Operation)
  // Report operations that were pending in the prefix with their actual outcomes.
  const byId = new Map(operations.map((operation) => [operation.id, operation]))
  const original = (operation: Operation): Operation => byId.get(operation.id) ?? operation
  const common = {
    verdict: 'violated',
    algorithm: name,
    prefix: last.return + 1,
    ...(longest && { longest: longest.map(original) }),
  } as const
  if (best !== null) return { ...common, sentence: best.sentence, failing: original(best.failing), core: best.core.map(original) }
  const { core, isShrunk, isMinimal } = findMinimalCore(spec, operations, last, initial, budget)
  return {
    ...common,
    sentence: isShrunk ? explainCore(spec, core, last, initial, []) : explainWithoutCore(last, []),
    failing: last,
    core,
    isMinimal,
  }
}
