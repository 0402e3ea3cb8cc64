/** Declares built-in operators whose result depends on the order of values. */
import { ValueOrder } from '../values/order.ts'
import type { Operand } from '../values/value.ts'
import { type Native, plain } from './scope.ts'

export interface OrderDependentNative extends Native {
  readonly isAsymmetric: true
  /** Returns the implementation for a specification's order. `run` uses the alphabetical order. */
  readonly withOrder: (order: ValueOrder) => Native['run']
}

/**
 * Defines a built-in operator that receives the order of values as its first argument.
 * @param arities as for `plain`, without the order
 */
export function orderDependent(
  run: (order: ValueOrder, ...args: never[]) => Operand,
  arities: readonly number[] = Array.from({ length: run.length - 1 }, () => 0),
): OrderDependentNative {
  const withOrder = (order: ValueOrder): Native['run'] => run.bind(null, order)
  return { ...plain(withOrder(ValueOrder.alphabetical), arities), isAsymmetric: true, withOrder }
}
