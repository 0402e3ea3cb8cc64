import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ConfigurationSet } from './configuration-set.ts'
import { useCollidingHashes } from './testing/fixtures.ts'

/** A configuration: its state, the mask of linearized operations, and the counts of used crashed operations in two classes. */
interface Row {
  readonly state: number
  readonly mask: number
  readonly used: readonly [number, number]
}

/** Operations 0 and 2 are mutators; 1 and 3 are observers. */
const mutators = 0b0101

const rows = fc.record<Row>({
  state: fc.nat({ max: 1 }),
  mask: fc.nat({ max: 15 }),
  used: fc.tuple(fc.nat({ max: 2 }), fc.nat({ max: 2 })),
})

function insertAll(all: readonly Row[], set: ConfigurationSet): ConfigurationSet {
  for (const { state, mask, used } of all) set.insert(Int32Array.of(state, 0, mask, ...used), Int32Array.of(mutators))
  return set
}

function living(set: ConfigurationSet): string[] {
  return Array.from({ length: set.count }, (_, row) => row)
    .filter((row) => !set.isDead(row))
    .map((row) => [...set.rows.subarray(row * set.stride, (row + 1) * set.stride)].filter((_, column) => column !== 1).join())
    .sort()
}

/** Whether `a` subsumes `b`. */
function covers(a: Row, b: Row): boolean {
  const isSame = a.state === b.state && (a.mask & mutators) === (b.mask & mutators)
  return isSame && (b.mask & ~a.mask) === 0 && a.used[0] <= b.used[0] && a.used[1] <= b.used[1]
}

describe('ConfigurationSet', () => {
  it('keeps exactly one copy of each configuration that is not subsumed, in any insertion order', () => {
    fc.assert(
      fc.property(fc.array(rows, { maxLength: 60, size: 'max' }), (all) => {
        const expected = all.filter((row) => !all.some((other) => covers(other, row) && !covers(row, other)))
        const names = expected.map(({ state, mask, used }) => [state, mask, ...used].join())
        expect(living(insertAll(all, new ConfigurationSet(1, 2)))).toEqual([...new Set(names)].sort())
      }),
    )
  })

  it('behaves like a new set after clear', () => {
    fc.assert(
      fc.property(fc.array(rows, { maxLength: 60, size: 'max' }), fc.array(rows, { maxLength: 60, size: 'max' }), (first, second) => {
        const set = insertAll(first, new ConfigurationSet(1, 2))
        set.clear()
        expect(set.count).toBe(0)
        expect(living(insertAll(second, set))).toEqual(living(insertAll(second, new ConfigurationSet(1, 2))))
      }),
    )
  })

  it.each([
    [0, 'differ'],
    [1, 'differ'],
    [1, 'collide'],
  ])('orders every pair of rows with a free write in word %i, if hashes %s', (word, hashes) => {
    if (hashes === 'collide') useCollidingHashes()
    // Operation 0 is a blind write. If it is free, the row stands for both the one that has linearized it and the one that has not.
    const all = [0, 1].flatMap((state) =>
      [0, 1, 2, 3, 4, 5, 6, 7].flatMap((mask) => (mask & 1 ? [0] : [0, 1]).map((free) => ({ state, mask, free, used: [0, 0] as const }))),
    )
    type FreeRow = (typeof all)[number]
    const subsumes = (a: FreeRow, b: FreeRow): boolean => a.free >= b.free && covers(a, { ...b, mask: b.mask & ~a.free })
    const toWords = (bits: number): Int32Array => new Int32Array(2).with(word, bits)
    for (const first of all)
      for (const second of all) {
        const set = new ConfigurationSet(2, 2, 1, true)
        const [, , index] = [{ ...first, state: 2 }, first, second].map(({ state, mask, used, free }) =>
          set.insert(Int32Array.of(state, 0, ...toWords(mask), ...used, ...toWords(free)), toWords(mutators), toWords(1)),
        )
        expect([index, set.isDead(1)]).toEqual(subsumes(first, second) ? [-1, false] : [2, subsumes(second, first)])
      }
  })

  it.each([false, true])('compares no rows that differ in the state or in a mutator that cannot be free (canBeFree: %s)', (canBeFree) => {
    const set = new ConfigurationSet(2, 0, 512, canBeFree)
    let reads = 0
    set.rows = new Proxy(set.rows, {
      get(target, name): unknown {
        reads++
        return Reflect.get(target, name)
      },
      set: (target, name, value) => Reflect.set(target, name, value),
    })
    for (let i = 0; i < 512; i++)
      set.insert(Int32Array.of(i & 7, 0, (i >> 3) & 7, i >> 6, 0, 0), Int32Array.of(7, 7), canBeFree ? Int32Array.of(0, 0) : undefined)
    expect([set.count, reads]).toEqual([512, 0])
  })

  it('doubles its memory only when it is full', () => {
    const set = new ConfigurationSet(1, 2, 2)
    const bytes = [0, 1, 2, 3, 4].map((state) => insertAll([{ state, mask: 0, used: [0, 0] }], set).bytes)
    // A row has five columns, a hash, a link and two buckets.
    expect(bytes).toEqual([2, 2, 4, 4, 8].map((capacity) => 4 * 9 * capacity))
  })

  it('distinguishes 5,000 states with multi-word masks', () => {
    const set = new ConfigurationSet(2, 0)
    const all = Array.from({ length: 5000 }, (_, state) => Int32Array.of(state, 0, state & 3, 1 << (state & 31)))
    const every = Int32Array.of(-1, -1)
    for (const row of [...all, ...all]) set.insert(row, every)
    expect(set.count).toBe(5000)
    expect(set.bytes).toBeGreaterThan(4 * 4 * 5000)
  })
})
