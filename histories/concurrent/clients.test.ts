import fc from 'fast-check'
import { expect, it } from 'vitest'
import { type ClientSchedule, linearizable } from '../../api/fast-check.ts'
import { mutex, register } from '../../properties/index.ts'

const nothing = fc.constant(null)

/** A lock that knows its owner, and may forget to ask who releases it. */
function lockThat(asks: boolean) {
  return (schedule: ClientSchedule) => {
    let owner: number | null = null
    const lock = schedule({
      take: (client: number): boolean => {
        if (owner !== null) return false
        owner = client
        return true
      },
      free: (client: number): void => {
        if (owner === null || (asks && owner !== client)) throw new Error('not locked by this client')
        owner = null
      },
    })
    return { acquire: () => lock.take(schedule.client()), release: () => lock.free(schedule.client()) }
  }
}

const commands = { acquire: nothing, release: nothing }
const locks = (asks: boolean) => linearizable(mutex, { commands, system: lockThat(asks), errors: () => 'fail' })

it('a system knows which client calls, as a lock must', async () => {
  const right = locks(true)
  await fc.assert(right, { numRuns: 20 })
  const { counterexample } = await fc.check(locks(false), { seed: 1 })
  expect(String(counterexample?.[0])).toBe('client 0: acquire; client 1: release')
})

it('a property says how much of its programs it has tried', async () => {
  const short = linearizable(mutex, { commands, system: lockThat(true), errors: () => 'fail', clients: 2, operations: 1 })
  await fc.assert(short, { numRuns: 5 })
  expect(short.tried).toMatchObject({ programs: 5, whole: 5 })
  const few = linearizable(mutex, { commands, system: lockThat(true), errors: () => 'fail', interleavings: 1 })
  await fc.assert(few, { numRuns: 5 })
  expect(few.tried).toEqual({ programs: 5, whole: 0, interleavings: 5 })
})

it('functions get no more arguments than an input and a key, and nobody calls outside of them', async () => {
  const counts = new Set<number>()
  const system = (schedule: ClientSchedule) => {
    expect(() => schedule.client()).toThrow('no client is active')
    return { write: (...given: readonly unknown[]) => void counts.add(given.length) }
  }
  await fc.assert(linearizable(register, { commands: { write: fc.nat(3) }, system }), { numRuns: 3 })
  expect([...counts]).toEqual([2])
})
