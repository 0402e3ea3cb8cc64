/** Item indices bucketed by group, in ascending order within each group. */
export interface Groups {
  /** A group's items are the range [`from[group]`, `from[group + 1]`) of `members`. */
  readonly from: Int32Array
  readonly members: Int32Array
}

/**
 * Buckets items by counting sort.
 * @param groupOf per item, its group, or -1 to omit it
 */
export function groupIndices(groupOf: Int32Array, groups: number): Groups {
  const from = boundsOf(groupOf, groups)
  const next = from.slice()
  const members = new Int32Array(from[groups] as number)
  for (let i = 0; i < groupOf.length; i++) if (groupOf[i] !== -1) members[(next[groupOf[i] as number] as number)++] = i
  return { from, members }
}

/** Returns the start offset of each group in sorted order, followed by the end offset of the last. */
export function boundsOf(groupOf: Int32Array, groups: number): Int32Array {
  const from = new Int32Array(groups + 1)
  for (let i = 0; i < groupOf.length; i++) (from[(groupOf[i] as number) + 1] as number)++
  // Items without a group were counted at index 0.
  from[0] = 0
  for (let group = 0; group < groups; group++) from[group + 1] = (from[group] as number) + (from[group + 1] as number)
  return from
}
