/**
 * A procedure for generators of increasing numbers. Sorting by result gives the only candidate linearization. It is valid unless a number is
 * issued twice or the order contradicts real time.
 */
import { firstWhere } from '../../../core/bisect.ts'
import { sortBy } from '../../../core/collections.ts'
import type { Value } from '../../../core/value.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { withObservers } from './unknown-observers.ts'
import { describeOutcome } from './wording.ts'

export const growingProcedure: DecisionProcedure = {
  name: 'numbers in their own order',
  judge(operations, initial: Value) {
    const completed = operations.filter(({ completion }) => completion === 'ok')
    const withResult = completed.filter(({ output }) => output !== undefined)
    // A read of a number comes after the operation that issued it.
    const order = [...withResult].sort((a, b) => {
      if (numberOf(a) < numberOf(b) || numberOf(b) < numberOf(a)) return numberOf(a) < numberOf(b) ? -1 : 1
      return Number(a.f === 'read') - Number(b.f === 'read') || a.call - b.call
    })
    const unknown = completed.filter(({ output }) => output === undefined)
    return conflictOf(withResult, initial as number | null) ?? { verdict: 'holds', order: withObservers(order, unknown) }
  },
}

function numberOf({ output }: Operation): number | bigint {
  return output as number | bigint
}

/** Finds the first operation, in return order, that contradicts an earlier one or the initial value. */
function conflictOf(withResult: readonly Operation[], initial: number | bigint | null): MonitorDecision | null {
  const byReturn = sortBy(withResult, (operation) => operation.return)
  const issued = new Map<string, Operation>()
  /** The running maximum: entry `i` is the operation with the greatest result among the first `i + 1` to return. */
  const greatest: Operation[] = []
  for (const operation of byReturn) {
    const { f, call } = operation
    const number = numberOf(operation)
    const follows = (least: number | bigint): boolean => number > least || (f === 'read' && !(number < least))
    if (initial !== null && !follows(initial))
      return violation([operation], `non-monotonic value: ${describeOutcome(operation)}, but the initial value was ${initial}`)
    const before = greatest[firstWhere(0, greatest.length, (i) => (byReturn[i] as Operation).return > call) - 1]
    if (before && !follows(numberOf(before)))
      return violation(
        [before, operation],
        `non-monotonic value: ${describeOutcome(operation)}, but before it began, ${describeOutcome(before)}`,
      )
    const twin = issued.get(String(number))
    if (f === 'next' && twin)
      return violation([twin, operation], `duplicate value: ${describeOutcome(twin)}, and ${describeOutcome(operation)} too`)
    if (f === 'next') issued.set(String(number), operation)
    const last = greatest.at(-1)
    greatest.push(last === undefined || numberOf(last) < number ? operation : last)
  }
  return null
}

function violation(core: readonly Operation[], sentence: string): MonitorDecision {
  return { verdict: 'violated', core: sortBy(core, ({ id }) => id), failing: core.at(-1) as Operation, sentence }
}
