import fc from 'fast-check'
import { expect, it } from 'vitest'
import { StateLayout } from './layout.ts'
import { Repacker } from './repacking.ts'

const families = fc.array(fc.tuple(fc.nat(14), fc.nat(14), fc.integer({ min: 1, max: 4 })), { minLength: 1, maxLength: 6 })

it('produces the same words as packing the values with the new layout', () => {
  fc.assert(
    fc.property(families, fc.array(fc.nat(), { minLength: 1, maxLength: 20 }), (bits, seeds) => {
      const familyOf = bits.flatMap(([, , slots], family) => new Array<number>(slots).fill(family))
      const layout = (of: readonly number[]): StateLayout => new StateLayout({ familyOf, sizes: () => of.map((some) => 2 ** some) }, of)
      const least = bits.map(([some]) => some)
      const [before, after] = [layout(least), layout(bits.map(([some, more]) => Math.max(some, more)))]
      const states = seeds.map((seed) => familyOf.map((family, slot) => (seed * (slot + 7)) % 2 ** (least[family] as number)))
      const packed = (by: StateLayout): Int32Array => {
        const words = new Int32Array(states.length * by.words)
        for (const [i, values] of states.entries()) by.pack(values, words.subarray(i * by.words, (i + 1) * by.words))
        return words
      }
      const repacked = packed(after).fill(-1)
      new Repacker(before, after).repack(packed(before), repacked)
      expect(repacked).toEqual(packed(after))
    }),
  )
})
