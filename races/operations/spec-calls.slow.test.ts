import { expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { defineSpec, type Spec } from '../../properties/index.ts'

const pause = controlled(async () => {}, 'pause')
const read = (total: number) => ({ returns: total })

function checkCounter(add: (total: number, amount: number) => { state: number }) {
  return checkRaces({
    setup: () => ({ total: 0 }),
    operations: {
      add: [[2, 3], (counter, amount) => pause().then(() => void Object.assign(counter, { total: counter.total + amount }))],
      read: async (counter) => counter.total,
    },
    reference: defineSpec({ name: 'total', initial: 0, operations: { add, read } }) as Spec,
    schedules: 100,
  })
}

it('passes an argument as the input if the specification has a default for it', async () => {
  await checkCounter((total, amount = 1) => ({ state: total + amount }))
})

it('rejects a specification whose wrapper hides whether it takes an input', async () => {
  await expect(checkCounter((...args) => ({ state: args[0] + args[1] }))).rejects.toThrow('name its parameters')
})

it('passes an argument as the key if the specification skips its input', async () => {
  const reference = defineSpec({
    name: 'visits',
    initial: 0,
    operations: { visit: (count) => ({ state: count + 1 }), read: (count, _, { output }) => (output === count ? {} : 'a wrong count') },
  })
  await checkRaces({
    setup: () => new Map<string, number>(),
    operations: {
      visit: [['a', 'b'], (counts, page) => pause().then(() => void counts.set(page, (counts.get(page) ?? 0) + 1))],
      read: [['a', 'b'], async (counts, page) => counts.get(page) ?? 0],
    },
    reference: reference as Spec,
    schedules: 100,
  })
})
