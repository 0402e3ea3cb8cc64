import { checkCluster } from 'counterpoint/cluster'
import { expect, test } from 'vitest'
import { defineShop } from './shop.ts'

// With a number of runs, the sample is the same on every machine.
const settings = { runs: 200 }
const timeout = 600_000

test('every order is paid, and charged once', { timeout }, async ({ signal }) => {
  const { summary } = await checkCluster({ ...defineShop(), ...settings, signal })
  expect(summary).toMatch(/Each of \d+ requests survived each of 5 faults/)
})

test.for([
  ['no-transaction', 'allPaid'],
  ['mark-first', 'allPaid'],
  ['no-provider-key', 'chargedOnce'],
])('the mistake %s violates %s', { timeout }, async ([mistake, property], { signal }) => {
  await expect(checkCluster({ ...defineShop(mistake), ...settings, signal })).rejects.toMatchObject({ property })
})
