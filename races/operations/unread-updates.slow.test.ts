import { expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { counter } from '../../properties/index.ts'

it('is inconclusive under a specification if no result depends on an update', async () => {
  const add = controlled(async (store: { n: number }, amount: number) => void Object.assign(store, { n: store.n + amount }), 'add')
  const search = checkRaces({ setup: () => ({ n: 0 }), operations: { increment: [[1], add] }, reference: counter, schedules: 50 })
  await expect(search).rejects.toThrow(/unread-updates/)
})
