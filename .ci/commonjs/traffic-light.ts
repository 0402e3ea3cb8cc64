/** A model with a constant array, a built-in and a branch. With coverage, its functions also write to counters outside the state. */
import { defineModel } from 'counterpoint'

const colours = ['red', 'green', 'amber']

export const trafficLight = defineModel({
  name: 'traffic-light',
  about: 'A light cycles through its colours',
  state: () => ({ colour: 0, cycles: 0 }),
  actions: (on) => ({
    change: on.action({
      then: (s) => {
        s.colour = (s.colour + 1) % colours.length
        if (colours[s.colour] === 'red') s.cycles = Math.min(s.cycles + 1, 1)
      },
    }),
  }),
  properties: (on) => ({ lit: on.always('the light has a colour', (s) => s.colour < colours.length) }),
})
