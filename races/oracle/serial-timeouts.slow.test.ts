import { expect, it } from 'vitest'
import { checkRaces, controlled, RaceError } from '../../api/races.ts'

const step = controlled(async () => {}, 'step')

/** Searches calls that a cooldown of 500 ms admits one at a time. */
function searchCooldown(isRacy: boolean, names: readonly string[]) {
  async function admit(gate: { isCooling: boolean }) {
    if (gate.isCooling) return 'wait'
    if (isRacy) await step()
    gate.isCooling = true
    setTimeout(() => {
      gate.isCooling = false
    }, 500)
    return 'sent'
  }
  return checkRaces({ setup: () => ({ isCooling: false }), calls: Object.fromEntries(names.map((name) => [name, admit])) })
}

it.each([[['a', 'b']], [['a', 'b', 'c']]])('lets a cooldown end between the serial calls %j, and finds a race in it', async (names) => {
  expect((await searchCooldown(false, names)).exhausted).toBe(true)
  await expect(searchCooldown(true, names)).rejects.toThrow(RaceError)
})

it('does not let a write that a timeout defers excuse its lost update', async () => {
  async function add(counter: { n: number }) {
    const next = counter.n + 1
    setTimeout(() => {
      counter.n = next
    }, 500)
    return next
  }
  await expect(checkRaces({ setup: () => ({ n: 0 }), calls: { a: add, b: add }, observe: ({ n }) => n })).rejects.toThrow(RaceError)
})
