import { expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { StateLayout } from '../store/layout.ts'
import { CompactHashSet } from './compact-hash-set.ts'

type Probe = (place: number, second: number, third: number, fourth: number, insert: number) => number

/** Mirrors `probeShard` in `assembly/shards.ts`. */
function probe(
  { table, parts }: CompactHashSet,
  [hash = 0, second = 0, third = 0, fourth = 0]: readonly number[],
  insert: boolean,
): boolean {
  const place = hash * parts
  const part = (table as unknown as { get(index: number): Probe }).get(2 * Math.floor(place / 2 ** 32))
  return part(place | 0, second, third, fourth, Number(insert)) !== 0
}

it.each([
  [2, [32, 20]],
  [2, [32, 7]],
  [3, [32, 30, 13]],
  [4, [32, 32, 32, 25]],
  [4, [30, 20, 32, 3]],
])('membership stays exact for states of %i words with %j bits while the set grows and adds shards', (words, bits) => {
  const layout = new StateLayout({ familyOf: bits.map((_, slot) => slot), sizes: () => bits.map(() => 2) }, bits)
  expect(layout.words).toBe(words)
  const random = seeded(words)
  const word = (slot: number): number => random(2 ** (bits[slot] as number))
  const set = new CompactHashSet(layout, 2 ** 10, () => {}, null)
  set.begin(10_000)
  const states = new Map<string, readonly number[]>()
  const parts = new Set<number>()
  for (let round = 0; round < 20; round++) {
    // Give 500 states the same hash, so that some go to the overflow list.
    const common = random(2 ** 32)
    for (let i = 0; i < 10_000; i++) {
      const state = [i < 500 ? common : random(2 ** 32), ...bits.slice(1).map((_, slot) => word(slot + 1))]
      if (probe(set, state, true) !== states.has(state.join())) throw new Error(`${state.join()} is told wrongly`)
      states.set(state.join(), state)
    }
    set.makeRoom(states.size + 10_000)
    parts.add(set.parts)
  }
  expect(parts.size).toBeGreaterThan(2)
  const all = [...states.values()]
  expect(all.filter((state) => !probe(set, state, false))).toEqual([])
  const others = all.map(([hash = 0, ...rest]) => [(hash + 1) % 2 ** 32, ...rest])
  expect(others.filter((state) => probe(set, state, false) !== states.has(state.join()))).toEqual([])
})
