/**
 * Minimizes the core of a procedure's violation in two phases. First, whole values and observers are deleted. A linearizable container
 * history stays linearizable after such a deletion, so binary search applies. Second, single operations are relaxed: one is unnecessary if
 * the history is still violated when its timing and result are unknown.
 *
 * A *core* is a set of operations that is enough to show the violation. A *helper* is an operation that the others need in order to make
 * sense, such as the insertion of a value that is removed twice.
 */
import { firstWhere } from '../../../core/bisect.ts'
import { keyOf, type Value } from '../../../core/value.ts'
import type { Operation } from '../../spec.ts'

/**
 * A sequential specification. Returns the possible next states, or none if the operation is illegal. An `undefined` output matches any
 * result.
 */
export type ProcedureTransition = (state: readonly Value[], operation: Operation) => readonly (readonly Value[])[]

/** The number of configurations after which a search gives up, in which case the operation under test stays in the core. */
const maxConfigurations = 1000
/** The maximum core size for which single operations are relaxed. */
const maxRelaxedCoreSize = 40
/** The maximum number of helpers for which all subsets are tried. */
const maxHelpers = 8
/** The maximum core size for `dropRedundant`. */
const maxPrunedCoreSize = 16

/**
 * Returns a minimal subset of `units` that is violated, using one binary search per unit in the result. `violated` must be monotonic: a
 * superset of a violated set is violated.
 */
export function minimalSubset<T>(units: readonly T[], violated: (units: readonly T[]) => boolean): T[] {
  const needed: T[] = []
  let rest: readonly T[] = units
  while (!violated(needed)) {
    // The last unit of the shortest violated prefix is necessary.
    const end = firstWhere(0, rest.length, (length) => violated([...needed, ...rest.slice(0, length)]))
    if (end === 0) return needed
    needed.push(rest[end - 1] as T)
    rest = rest.slice(0, end - 1)
  }
  return needed
}

/**
 * Reduces a core to the operations whose timing or result matters, plus the helpers that they need to make sense, such as the insertion of
 * a value that is removed twice.
 */
export function reduceCore(operations: readonly Operation[], step: ProcedureTransition): Operation[] {
  if (operations.length > maxRelaxedCoreSize) return [...operations]
  let needed = [...operations]
  const helpers: Operation[] = []
  for (const operation of operations) {
    const others = needed.filter((other) => other !== operation)
    if (!isRefutedBySearch([...others, ...helpers.map(asIndeterminate), asIndeterminate(operation)], step)) continue
    needed = others
    helpers.push(operation)
  }
  return withHelpers(needed, helpers, step) ?? dropRedundant([...needed, ...helpers], step)
}

/**
 * Adds the fewest helpers to `needed` such that the result is violated, but relaxing any needed operation makes it linearizable. Returns
 * `null` if no subset of the helpers achieves that.
 */
export function withHelpers(needed: readonly Operation[], helpers: readonly Operation[], step: ProcedureTransition): Operation[] | null {
  for (const chosen of subsets(helpers)) {
    const core = [...needed, ...chosen]
    const matters = (operation: Operation): boolean => isLinearizable(withRelaxed(core, operation), step) === true
    if (needed.every(matters) && isRefutedBySearch(core, step)) return sortById(core)
  }
  return null
}

/** Repeatedly deletes an operation that is not necessary itself and does not make another one necessary. */
function dropRedundant(operations: readonly Operation[], step: ProcedureTransition): Operation[] {
  let core = sortById(operations)
  if (core.length > maxPrunedCoreSize) return core
  for (;;) {
    const mattering = core.filter((operation) => isLinearizable(withRelaxed(core, operation), step) === true)
    const redundant = core.find((operation) => {
      if (mattering.includes(operation)) return false
      const others = core.filter((other) => other !== operation)
      return isRefutedBySearch(others, step) && mattering.every((other) => isLinearizable(withRelaxed(others, other), step) === true)
    })
    if (redundant === undefined) return core
    core = core.filter((operation) => operation !== redundant)
  }
}

/** Relaxes an operation, so that it may take effect at any time or never, with any result. */
export function asIndeterminate(operation: Operation): Operation {
  return { ...operation, output: undefined, completion: 'info', call: -1, return: Number.POSITIVE_INFINITY }
}

function withRelaxed(operations: readonly Operation[], target: Operation): Operation[] {
  return operations.map((operation) => (operation === target ? asIndeterminate(operation) : operation))
}

function isRefutedBySearch(operations: readonly Operation[], step: ProcedureTransition): boolean {
  return isLinearizable(operations, step) === false
}

/**
 * Whether the operations are linearizable, by depth-first search. Indeterminate ones are optional. Returns `null` if the search gives up.
 */
function isLinearizable(operations: readonly Operation[], step: ProcedureTransition): boolean | null {
  const seen = new Set<string>()
  const done = operations.map(() => false)
  let left = operations.filter((operation) => operation.completion !== 'info').length
  const search = (state: readonly Value[]): boolean => {
    if (left === 0) return true
    const key = `${done.map((d) => (d ? 1 : 0)).join('')}${keyOf(state)}`
    if (seen.has(key) || seen.size > maxConfigurations) return false
    seen.add(key)
    const deadline = Math.min(...operations.map((operation, i) => (done[i] ? Number.POSITIVE_INFINITY : operation.return)))
    return operations.some((operation, i) => {
      if (done[i] || operation.call > deadline) return false
      const counts = operation.completion === 'info' ? 0 : 1
      done[i] = true
      left -= counts
      const found = step(state, operation).some(search)
      done[i] = false
      left += counts
      return found
    })
  }
  if (search([])) return true
  return seen.size > maxConfigurations ? null : false
}

/** Returns all subsets, smallest first, or only the empty and the full set if there are too many helpers. */
function subsets(helpers: readonly Operation[]): (readonly Operation[])[] {
  if (helpers.length > maxHelpers) return [[], helpers]
  const all = Array.from({ length: 1 << helpers.length }, (_, bits) => helpers.filter((_, i) => (bits >> i) & 1))
  return all.sort((a, b) => a.length - b.length)
}

function sortById(operations: readonly Operation[]): Operation[] {
  return [...operations].sort((a, b) => a.id - b.id)
}
