import type { Json } from '../../core/json.ts'
import { type ProjectionContext, Projections } from '../memo/projections.ts'
import { TermTable } from '../values/terms.ts'

/** Creates the projections of two cells of one family, unless `changes` say otherwise. A state holds indexes into `values`. */
export function createProjections(values: readonly Json[], changes: Partial<ProjectionContext> = {}): Projections {
  const terms = changes.terms ?? new TermTable()
  return new Projections({
    slots: 2,
    domainOf: () => 0,
    terms,
    termOf: (_, id) => terms.of(values[id]),
    isEncoded: () => false,
    answer: () => null,
    sameBefore: () => -1,
    ...changes,
  })
}
