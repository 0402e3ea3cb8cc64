import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Combinations } from './combinations.ts'

type Test = (at: (slot: number) => number) => boolean

/** Searches slots with the given numbers of values. Returns the accepted states and the number of calls of the predicate. */
function searchAll(sizes: readonly number[], test: Test): { readonly states: readonly number[][]; readonly runs: number } {
  let runs = 0
  const accepts = (state: readonly number[], read: number[]): boolean => {
    runs++
    return test((slot) => {
      read.push(slot)
      return state[slot] as number
    })
  }
  const combinations = new Combinations({ values: sizes.map((size) => [...Array(size).keys()]), accepts })
  for (const _ of combinations.search());
  return { states: [...combinations], runs }
}

function cartesianProduct(sizes: readonly number[]): number[][] {
  return sizes.reduce<number[][]>(
    (states, size) => states.flatMap((state) => [...Array(size).keys()].map((value) => [...state, value])),
    [[]],
  )
}

describe('Combinations', () => {
  it('holds only accepted combinations after an allocation fails', () => {
    const reserve = (): void => {
      throw new Error('no room')
    }
    const accepts = ([first]: readonly number[], read: number[]): boolean => {
      read.push(0)
      return first === 1
    }
    const combinations = new Combinations({ values: [[0, 1], [0, 1, 2, 3], [...Array(100).keys()]], accepts, reserve })
    expect(() => [...combinations.search()]).toThrow('no room')
    expect(combinations.length).toBeGreaterThan(10)
    expect([...combinations].every(([first]) => first === 1)).toBe(true)
  })

  it('equals the filtered Cartesian product, in the same order, for any read order of the predicate', () => {
    const slots = 5
    const parts = fc.array(fc.record({ slot: fc.nat(slots - 1), least: fc.nat(2), ends: fc.boolean() }), { maxLength: 6 })
    fc.assert(
      fc.property(fc.array(fc.nat(3), { minLength: slots, maxLength: slots }), parts, fc.boolean(), (sizes, rules, otherwise) => {
        const test: Test = (at) => {
          for (const { slot, least, ends } of rules) if (at(slot) >= least) return ends
          return otherwise
        }
        const { states, runs } = searchAll(sizes, test)
        expect(states).toEqual(cartesianProduct(sizes).filter((state) => test((slot) => state[slot] as number)))
        expect(runs).toBeLessThanOrEqual(cartesianProduct(sizes).length)
      }),
    )
  })

  it('prunes rejected combinations when the predicate reads slots forwards or backwards', () => {
    const slots = [...Array(30).keys()]
    for (const order of [slots, slots.toReversed()]) {
      const { states, runs } = searchAll(
        slots.map(() => 4),
        (at) => order.every((slot) => at(slot) === at(order[0] as number)),
      )
      expect(states).toEqual([0, 1, 2, 3].map((value) => slots.map(() => value)))
      expect(runs).toBeLessThan(4 * 4 * slots.length)
    }
  })
})
