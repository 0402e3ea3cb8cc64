import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { checkRaces } from 'counterpoint/races'
import { withdraw, withdrawAtomically } from './accounts.js'
import { pool, resetAccounts } from './database.js'

after(() => pool.end())

test('withdraw overdraws the account when two calls overlap', async ({ signal }) => {
  const search = checkRaces({
    signal,
    setup: resetAccounts,
    calls: { rent: () => withdraw('ann', 80), books: () => withdraw('ann', 30) },
  })
  await assert.rejects(search, { name: 'RaceError', message: /balance: -10/ })
})

test('withdrawAtomically has the outcome of a serial order in every schedule', async ({ signal }) => {
  await checkRaces({
    signal,
    setup: resetAccounts,
    calls: { rent: () => withdrawAtomically('ann', 80), books: () => withdrawAtomically('ann', 30) },
    requireExhaustive: true,
  })
})
