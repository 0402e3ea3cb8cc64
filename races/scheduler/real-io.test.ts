import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { checkRaces, controlled, RaceError } from '../../api/races.ts'

it('finds a race if a call reads a file between its check and its write', async () => {
  const increment = async (store: { count: number }) => {
    const count = await controlled(async () => store.count)()
    await readFile(import.meta.filename)
    await controlled(async () => void Object.assign(store, { count: count + 1 }))()
    return count
  }
  await expect(checkRaces({ setup: () => ({ count: 0 }), calls: { a: increment, b: increment } })).rejects.toThrow(RaceError)
})
