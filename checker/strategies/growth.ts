/** Finds slots whose values keep growing, the usual cause of an infinite state space. */

import type { Json } from '../../core/json.ts'
import type { Space } from '../engine/space.ts'
import { isSearchSlot } from '../language/search-hooks.ts'

/** The fewest distinct values that a slot family must have to be reported as growing. */
const valuesMin = 8
const samplesMax = 4000

/**
 * Returns the families whose largest value first appeared in the last fifth of the states, by sampling. Those with more values come first.
 */
export function growingSlots(space: Space): string[] {
  const { machine, table } = space
  const sizes = machine.values.sizes()
  // Value IDs follow first appearance, so the highest ID in the early states separates old values from new ones.
  const earlyValueCounts = machine.values.families.map(() => 0)
  for (const state of sampleRange(0, Math.floor(0.8 * table.size))) {
    const values = space.peek(state)
    for (const [slot, family] of machine.values.familyOf.entries())
      earlyValueCounts[family] = Math.max(earlyValueCounts[family] as number, (values[slot] as number) + 1)
  }
  return machine.values.families
    .map((name, family) => ({ name, family, size: sizes[family] as number }))
    .filter(({ name }) => !isSearchSlot(name))
    .filter(({ family, size }) => {
      const slot = machine.values.familyOf.indexOf(family)
      const largest = (ids: readonly number[]): number =>
        ids.reduce((most, id) => Math.max(most, magnitudeOf(machine.values.valueOf(slot, id))), 0)
      const before = earlyValueCounts[family] as number
      return size >= valuesMin && largest(sampleRange(before, size)) > largest(sampleRange(0, before))
    })
    .sort((a, b) => b.size - a.size)
    .map(({ name }) => name)
}

/**
 * Caches `growingSlots` for progress reports. It takes up to about 40 ms, so it first runs after 10 seconds, and then each time the elapsed
 * time doubles.
 */
export class GrowthWatch {
  readonly #space: Space
  #names: readonly string[] = []
  #nextRefresh = 10

  constructor(space: Space) {
    this.#space = space
  }

  /**
   * Returns the names of the growing slots. They are recomputed whenever the elapsed time has doubled.
   * @param seconds since the search began
   */
  at(seconds: number): readonly string[] {
    if (seconds < this.#nextRefresh) return this.#names
    this.#names = growingSlots(this.#space)
    this.#nextRefresh = 2 * seconds
    return this.#names
  }
}

function sampleRange(from: number, to: number): number[] {
  const step = Math.max(1, Math.ceil((to - from) / samplesMax))
  return Array.from({ length: Math.ceil((to - from) / step) }, (_, i) => from + i * step)
}

/** Measures the size of a value as the sum of its numbers and lengths. */
function magnitudeOf(value: Json): number {
  if (typeof value === 'number') return Math.abs(value)
  if (typeof value === 'string') return value.length
  if (typeof value !== 'object' || value === null) return 0
  return Object.values(value).reduce<number>((sum, member: Json) => sum + 1 + magnitudeOf(member), 0)
}
