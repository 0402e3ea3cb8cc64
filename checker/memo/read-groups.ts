/**
 * Functions that are cached together depend on the union of their read sets. If that union rarely recurs, they are split into groups with
 * smaller read sets.
 */
import type { EngineSettings } from '../settings.ts'
import { MemoPolicy } from './memo.ts'

/** Groups items so that a group reads no more slots than its largest member. With `inOrder`, an item can join only the latest group. */
export function groupByReads<T>(items: readonly T[], slotsOf: (item: T) => ReadonlySet<number>, inOrder: boolean): T[][] {
  const groups: { items: T[]; slots: ReadonlySet<number> }[] = []
  for (const item of items) {
    const slots = slotsOf(item)
    const candidates = inOrder ? groups.slice(-1) : groups
    const group = candidates.find((known) => isSubset(slots, known.slots) || isSubset(known.slots, slots))
    if (group === undefined) groups.push({ items: [item], slots })
    else {
      group.items.push(item)
      if (slots.size > group.slots.size) group.slots = slots
    }
  }
  return groups.map((group) => group.items)
}

/** Groups adjacent items that read exactly the same slots, which is the finest useful split. */
export function groupByEqualReads<T>(items: readonly T[], slotsOf: (item: T) => ReadonlySet<number>): T[][] {
  const groups: T[][] = []
  let before: ReadonlySet<number> | null = null
  for (const item of items) {
    const slots = slotsOf(item)
    if (before?.size === slots.size && isSubset(slots, before)) groups.at(-1)?.push(item)
    else groups.push([item])
    before = slots
  }
  return groups
}

/**
 * Creates the policy that triggers a split at a miss rate of about a third. Below that, looking up several groups can cost more than it
 * saves.
 */
export function createSplitPolicy({ splitReviewMisses }: EngineSettings): MemoPolicy {
  return new MemoPolicy(true, 0.35, splitReviewMisses)
}

function isSubset(some: ReadonlySet<number>, all: ReadonlySet<number>): boolean {
  return some.size <= all.size && [...some].every((slot) => all.has(slot))
}
