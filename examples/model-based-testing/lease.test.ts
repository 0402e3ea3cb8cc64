import { assertConforms } from 'counterpoint/assert'
import { expect, it } from 'vitest'
import leaseModel from './lease-model.ts'
import right from './right.ts'
import wrong from './wrong.ts'

it('does what the model does', async () => {
  await assertConforms(leaseModel, right, { runs: 200 })
})

it('is found out where whoever releases frees it, in two steps', async () => {
  await expect(assertConforms(leaseModel, wrong, { runs: 200 })).rejects.toThrow(/acquire.*release.*smallest +2 of \d+ steps/s)
})
