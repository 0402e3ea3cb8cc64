import fc from 'fast-check'
import { expect, it } from 'vitest'
import { Heap } from './heap.ts'

it('pops integers in ascending order of key, breaking ties by the smaller integer', () => {
  fc.assert(
    fc.property(fc.array(fc.oneof(fc.integer(), fc.constant(Number.POSITIVE_INFINITY), fc.nat({ max: 3 }))), (keys) => {
      const heap = new Heap(keys)
      for (const index of keys.keys()) heap.push(index)
      const popped = keys.map(() => heap.pop())
      expect(popped).toEqual([...keys.keys()].sort((a, b) => (keys[a] as number) - (keys[b] as number) || a - b))
      expect(heap.pop()).toBe(-1)
    }),
  )
})
