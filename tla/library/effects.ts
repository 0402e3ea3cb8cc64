/** Declares built-in operators that do more than compute a value. */
import { defineImpure } from '../runtime/operators.ts'
import type { Callable, Native } from '../semantics/scope.ts'
import type { ValueOrder } from '../values/order.ts'
import type { Operand } from '../values/value.ts'

const valueArities = (count: number): number[] => new Array<number>(count).fill(0)

/**
 * Creates an operator that writes files, or reads what such an operator wrote. Its calls are never cached, and a behaviour that reaches one
 * is explored by the sequential search, which evaluates each step once.
 */
export function accessingFiles<Args extends Operand[]>(run: (order: ValueOrder, ...args: Args) => Operand): Native {
  return defineImpure({
    arities: valueArities(run.length - 1),
    effect: () => 'reads',
    evaluate: ({ order }, ...thunks: Callable[]) => run(order, ...(thunks.map((thunk) => thunk()) as Args)),
  })
}

/**
 * Creates an operator that takes a random sample. If the sample is fixed, the result says so when `omits` finds that something is left out.
 * @param run receives the identity of a draw in a random walk, or `null` for the fixed sample
 */
export function sampling<Args extends Operand[]>(
  name: string,
  run: (draw: string | null, ...args: Args) => Operand,
  omits: (...args: Args) => boolean,
): Native {
  const scope = `${name} took one fixed sample, and the result covers only that sample; use the whole set to check every case`
  return defineImpure({
    arities: valueArities(run.length - 1),
    effect: () => 'none',
    isRandom: true,
    evaluate: ({ runtime, place }, ...thunks: Callable[]) => {
      const args = thunks.map((thunk) => thunk()) as Args
      const draw = runtime.nextDraw(place)
      const sample = run(draw, ...args)
      if (draw === null && omits(...args)) runtime.host.diagnostics.limitScope(place, scope)
      return sample
    },
  })
}
