import { bag, cell, defineModel } from 'counterpoint'
import { price } from './price.ts'

/** Violated after two charges. 17b6742 reported "holds", because iterating a bag dropped duplicates. */
export default defineModel({
  name: 'retried-charge',
  about: 'A client retries a charge, and the card is charged each time',
  state: () => ({ tries: cell(0), charges: bag<{ amount: number }>() }),
  actions: (on) => ({
    charge: on.action({
      when: (s) => s.tries < 2,
      then: (s) => {
        s.tries += 1
        s.charges.add({ amount: price })
      },
    }),
  }),
  properties: (on) => ({
    once: on.always('the price is charged at most once', (s) => [...s.charges].reduce((sum, { amount }) => sum + amount, 0) <= price),
  }),
})
