import { expect, it } from 'vitest'
import { StateLayout } from './layout.ts'

it('reclaims the spare bits of one family for another instead of adding a word', () => {
  const sizes = [4, 20]
  const familyOf = [0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1]
  let layout = new StateLayout({ familyOf, sizes: () => sizes })
  // Nine slots of two bits fit into the first word, which leaves the second to the other two slots.
  for (const bits of [15, 16]) {
    sizes[1] = 2 ** bits
    layout = layout.wider()
    expect([layout.fits(), layout.words]).toEqual([true, 2])
  }
})
