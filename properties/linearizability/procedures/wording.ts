/** Phrases that describe operations in the procedures' explanations. */

import { showValue } from '../../../core/value.ts'
import { nameActor } from '../../operation-text.ts'
import type { Operation } from '../../spec.ts'

/** Describes an invocation, such as `enqueue 4 by process 1`. */
export function describeInvocation(operation: Operation): string {
  const argument = operation.input === null || operation.input === undefined ? '' : ` ${showValue(operation.input)}`
  return `${operation.f}${argument} by ${nameActor(operation)}`
}

/** Describes an outcome, such as `dequeue by process 3 returned 5`. A null result is shown as `nullText`. */
export function describeOutcome(operation: Operation, nullText = 'empty'): string {
  if (operation.completion === 'info') return `${describeInvocation(operation)} never returned`
  const result = operation.output === null ? nullText : showValue(operation.output)
  return `${describeInvocation(operation)} returned ${result}`
}

/** Returns the operation that returned last, or the first one if none returned. */
export function lastToReturn(core: readonly Operation[]): Operation {
  const key = (operation: Operation): number => (operation.return === Number.POSITIVE_INFINITY ? -1 : operation.return)
  return core.reduce((last, next) => (key(next) > key(last) ? next : last))
}
