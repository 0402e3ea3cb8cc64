import { expect, it } from 'vitest'
import { StateLayout } from './layout.ts'

it('takes back the bits that a family did not need when another one grows, instead of another word', () => {
  const sizes = [4, 20]
  const familyOf = [0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1]
  let layout = new StateLayout({ familyOf, sizes: () => sizes })
  // With two bits each, nine slots fit one word, and the others have the second one to themselves.
  for (const bits of [15, 16]) {
    sizes[1] = 2 ** bits
    layout = layout.wider()
    expect([layout.fits(), layout.words]).toEqual([true, 2])
  }
})
