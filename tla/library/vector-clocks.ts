/** The module VectorClocks. A clock is a function from nodes to counters, in which a missing node counts as 0. */
import { type Callable, plain } from '../semantics/scope.ts'
import { asFunction, asSequence, integer, sumOf } from '../values/operators.ts'
import { type Operand, sequence, type TlaValue } from '../values/value.ts'
import { type BuiltinModule, defineModule } from './module.ts'
import { valueAt } from './operands.ts'

const counterOf = (clock: Operand, node: TlaValue): number => (asFunction(clock).indexOf(node) < 0 ? 0 : integer(valueAt(clock, node)))

/** Returns true if `a` has seen an event that `b` has not. */
const isAhead = (a: Operand, b: Operand): boolean => asFunction(a).domain.elements.some((node) => counterOf(a, node) > counterOf(b, node))

export const vectorClocks: BuiltinModule = defineModule({
  extends: ['Naturals', 'Sequences', 'Functions'],
  operators: {
    IsCausalOrder: plain(
      (log: Operand, clockOf: Callable) => {
        const clocks = asSequence(log).map((entry) => clockOf(entry))
        return clocks.every((later, i) => clocks.slice(0, i).every((earlier) => isAhead(later, earlier)))
      },
      [0, 1],
    ),
    // The sum of a clock grows along every causal chain, so sorting by it gives a causal order.
    CausalOrder: plain(
      (log: Operand, clockOf: Callable, _nodeOf: Callable, _domainOf: Callable) => {
        const ranked = asSequence(log).map((entry) => ({ entry, rank: sumOf(asFunction(clockOf(entry)).values) }))
        return sequence(ranked.sort((a, b) => a.rank - b.rank).map(({ entry }) => entry))
      },
      [0, 1, 1, 1],
    ),
  },
})
