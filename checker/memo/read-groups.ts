/**
 * What is remembered together depends on all slots that any of it reads. Where that is too many to be met again, it is cut into groups that read
 * fewer.
 */
import { MemoPolicy } from './memo.ts'

/** Tests set this lower, to see small models divided. */
export const dividing: { missesPerReview: number } = { missesPerReview: 256 }

/** Groups of items such that none reads more for being with the others. An item joins the latest group only, if `inOrder`. */
export function grouped<T>(items: readonly T[], slotsOf: (item: T) => ReadonlySet<number>, inOrder: boolean): T[][] {
  const groups: { items: T[]; slots: ReadonlySet<number> }[] = []
  for (const item of items) {
    const slots = slotsOf(item)
    const candidates = inOrder ? groups.slice(-1) : groups
    const group = candidates.find((known) => isWithin(slots, known.slots) || isWithin(known.slots, slots))
    if (group === undefined) groups.push({ items: [item], slots })
    else {
      group.items.push(item)
      if (slots.size > group.slots.size) group.slots = slots
    }
  }
  return groups.map((group) => group.items)
}

/** Groups of neighbours that read the same slots: the finest that make sense. */
export function groupedAlike<T>(items: readonly T[], slotsOf: (item: T) => ReadonlySet<number>): T[][] {
  const groups: T[][] = []
  let before: ReadonlySet<number> | null = null
  for (const item of items) {
    const slots = slotsOf(item)
    if (before?.size === slots.size && isWithin(slots, before)) groups.at(-1)?.push(item)
    else groups.push([item])
    before = slots
  }
  return groups
}

/** Tells when to cut: where a third of what is asked for is missing. Below that, looking several groups up can cost more than it saves. */
export function togetherness(): MemoPolicy {
  return new MemoPolicy(true, 0.35, dividing.missesPerReview)
}

function isWithin(some: ReadonlySet<number>, all: ReadonlySet<number>): boolean {
  return some.size <= all.size && [...some].every((slot) => all.has(slot))
}
