/** Throws an internal error if `condition` is false. `because` states the invariant that guarantees it. */
export function invariant(condition: unknown, because: string): asserts condition {
  if (!condition) throw new Error(`internal error: ${because}`)
}
