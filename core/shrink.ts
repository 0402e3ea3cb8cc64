/** Delta debugging by removal (Zeller & Hildebrandt, Simplifying and Isolating Failure-Inducing Input, IEEE TSE 28(2), 2002). */

/** A half-open range of indexes. */
export interface RemovalRange {
  readonly from: number
  readonly to: number
}

/**
 * Yields the ranges to try removing from `count` units. The size starts at half and halves after each pass, and single units are tried
 * until a pass removes none. Each pass goes backwards, so a removal does not shift the units still to be tried. Pass the current number of
 * units to `next`.
 */
export function* removalCandidates(count: number): Generator<RemovalRange, void, number> {
  let remaining = count
  for (let size = Math.ceil(count / 2); size >= 1; ) {
    const before = remaining
    for (let at = remaining - 1; at > -size && remaining > 0; at = Math.min(at, remaining) - size)
      remaining = yield { from: Math.max(at, 0), to: Math.min(at + size, remaining) }
    if (size > 1) size = Math.floor(size / 2)
    else if (remaining === before) return
  }
}

export interface ShrinkResult<T> {
  readonly kept: readonly T[]
  /** Whether removing any single unit makes the failure disappear. False if time ran out before that was established. */
  readonly isMinimal: boolean
}

/**
 * Removes as many units as possible while the failure persists.
 * @param stillFails must be true for the full list
 *
 * @example
 * shrink([1, 2, 3, 4], (units) => units.includes(3), () => true) // { kept: [3], isMinimal: true }
 */
export function shrink<T>(units: readonly T[], stillFails: (kept: readonly T[]) => boolean, hasTime: () => boolean): ShrinkResult<T> {
  let kept = units
  const runs = removalCandidates(kept.length)
  for (let run = runs.next(); !run.done; run = runs.next(kept.length)) {
    if (!hasTime()) return { kept, isMinimal: false }
    const { from, to } = run.value
    const candidate = kept.filter((_, i) => i < from || i >= to)
    if (stillFails(candidate)) kept = candidate
  }
  return { kept, isMinimal: true }
}
