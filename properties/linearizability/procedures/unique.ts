/** A procedure for unique IDs. The history is linearizable iff no ID is returned twice or was already taken at the start. */
import { sortBy } from '../../../core/collections.ts'
import { isList, keyOf, type Value } from '../../../core/value.ts'
import type { DecisionProcedure, Operation } from '../../spec.ts'
import { describeOutcome } from './wording.ts'

export const uniqueProcedure: DecisionProcedure = {
  name: 'ids compared in pairs',
  judge(operations, initial: Value) {
    const order = sortBy(
      operations.filter(({ completion }) => completion === 'ok'),
      (operation) => operation.return,
    )
    const first = new Map<string, Operation | null>((isList(initial) ? initial : []).map((id) => [keyOf(id), null]))
    for (const operation of order) {
      if (operation.output === undefined) continue
      const key = keyOf(operation.output)
      const other = first.get(key)
      first.set(key, operation)
      if (other === undefined) continue
      const before = other === null ? 'which was already in use at the start' : `and the ${describeOutcome(other)} too`
      const sentence = `duplicate ID: the ${describeOutcome(operation)}, ${before}`
      return {
        verdict: 'violated',
        core: other === null ? [operation] : sortBy([other, operation], ({ id }) => id),
        failing: operation,
        sentence,
      }
    }
    return { verdict: 'holds', order }
  },
}
