/**
 * Groups each key's slots into runs: sequences that must be consecutive in the version order. Slots with known positions form one run. If
 * the level forbids lost updates, a read-modify-write also directly follows the version that it read. The run that has the known positions,
 * or that directly follows the initial version, is the key's head and comes first. The search orders the remaining runs.
 *
 * Every slot is in exactly one run or head. If two transactions read and overwrite the same version, the second starts its own run, and the
 * search then finds no valid position for it.
 */
import type { Facts } from '../facts.ts'
import type { BareCsr } from '../graph/edge-list.ts'
import { readersOf } from '../graph/readers.ts'

export interface Runs {
  /** The number of runs, excluding heads. */
  readonly count: number
  /** A key's runs, excluding its head, are the range [`runsFrom[key]`, `runsFrom[key + 1]`). */
  readonly runsFrom: Int32Array
  /** The first slot of each run. */
  readonly first: Int32Array
  /** The last slot of each run. */
  readonly last: Int32Array
  /** The key of each run. */
  readonly keyOf: Int32Array
  /** The run that contains each slot, or -1 if the slot is in its key's head. */
  readonly runOf: Int32Array
  /** The successor of each slot in its run or head, or -1 if it is the last. */
  readonly after: Int32Array
  /** The first slot of each key's head, or -1 if the key has no head. */
  readonly headFirst: Int32Array
  /** The last slot of each key's head, or -1 if the key has no head. */
  readonly headLast: Int32Array
  /** The readers of each version (see graph/readers.ts). */
  readonly readers: BareCsr
}

/**
 * Groups the slots into runs.
 * @param readsBind whether a write must directly follow the version that its transaction read
 */
export function runsOf(facts: Facts, readsBind: boolean): Runs {
  const { slots, slotsFrom, place } = facts
  const keys = slotsFrom.length - 1
  const readers = readersOf(facts)
  const after = new Int32Array(slots).fill(-1)
  const isFirst = new Uint8Array(slots).fill(1)
  const headFirst = new Int32Array(keys).fill(-1)
  for (let key = 0; key < keys; key++) {
    const start = slotsFrom[key] as number
    const end = slotsFrom[key + 1] as number
    for (let slot = start; slot < end && place[slot] !== -1; slot++) {
      if (slot === start) headFirst[key] = slot
      else after[slot - 1] = slot
      isFirst[slot] = 0
    }
  }
  if (readsBind) linkReadModifyWrites(facts, readers, after, isFirst, headFirst)
  return { ...numberRuns(facts, after, isFirst, headFirst), after, headFirst, readers }
}

/** Links each write directly after the version that its transaction read, unless that version already has a successor. */
function linkReadModifyWrites(
  { slots, slotsFrom, writer }: Facts,
  readers: BareCsr,
  after: Int32Array,
  isFirst: Uint8Array,
  headFirst: Int32Array,
): void {
  // Per transaction: its slot for the current key. Stale entries from other keys are detected by range.
  const own = new Int32Array(
    readers.to.reduce(
      (a, b) => Math.max(a, b),
      writer.reduce((a, b) => Math.max(a, b), -1),
    ) + 1,
  ).fill(-1)
  for (let key = 0; key < slotsFrom.length - 1; key++) {
    const start = slotsFrom[key] as number
    const end = slotsFrom[key + 1] as number
    for (let slot = start; slot < end; slot++) own[writer[slot] as number] = slot
    const ownOf = (transaction: number): number => {
      const slot = own[transaction] as number
      return slot >= start && slot < end && isFirst[slot] ? slot : -1
    }
    if (headFirst[key] === -1) headFirst[key] = firstOverwriter(readers, slots + key, ownOf)
    if (headFirst[key] !== -1) isFirst[headFirst[key] as number] = 0
    for (let slot = start; slot < end; slot++) {
      if (after[slot] !== -1) continue
      const next = firstOverwriter(readers, slot, ownOf)
      if (next === -1) continue
      after[slot] = next
      isFirst[next] = 0
    }
  }
}

function firstOverwriter(readers: BareCsr, version: number, ownOf: (transaction: number) => number): number {
  for (let i = readers.from[version] as number; i < (readers.from[version + 1] as number); i++) {
    const slot = ownOf(readers.to[i] as number)
    if (slot !== -1) return slot
  }
  return -1
}

function numberRuns(
  { slots, slotsFrom }: Facts,
  after: Int32Array,
  isFirst: Uint8Array,
  headFirst: Int32Array,
): Pick<Runs, 'count' | 'runsFrom' | 'first' | 'last' | 'keyOf' | 'runOf' | 'headLast'> {
  const keys = slotsFrom.length - 1
  const runOf = new Int32Array(slots).fill(-2)
  const runsFrom = new Int32Array(keys + 1)
  const headLast = new Int32Array(keys).fill(-1)
  const first = new Int32Array(slots)
  const last = new Int32Array(slots)
  const keyOf = new Int32Array(slots)
  let count = 0
  const walk = (start: number, run: number): number => {
    let end = start
    for (let slot = start; slot !== -1; slot = after[slot] as number) {
      // Break a ring of transactions that read each other's writes. Such a ring violates every strong level.
      if (runOf[slot] !== -2) {
        after[end] = -1
        break
      }
      runOf[slot] = run
      end = slot
    }
    return end
  }
  const add = (start: number, key: number): void => {
    first[count] = start
    keyOf[count] = key
    last[count] = walk(start, count)
    count++
  }
  for (let key = 0; key < keys; key++) {
    if (headFirst[key] !== -1) headLast[key] = walk(headFirst[key] as number, -1)
    const end = slotsFrom[key + 1] as number
    for (let slot = slotsFrom[key] as number; slot < end; slot++) if (isFirst[slot]) add(slot, key)
    for (let slot = slotsFrom[key] as number; slot < end; slot++) if (runOf[slot] === -2) add(slot, key)
    runsFrom[key + 1] = count
  }
  return { count, runsFrom, first: first.slice(0, count), last: last.slice(0, count), keyOf: keyOf.slice(0, count), runOf, headLast }
}
