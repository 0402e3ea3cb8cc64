/** The worst case for the transition cache: every action reads the whole state, so every lookup misses. */
import { cells, defineModel, ids, type Model } from 'counterpoint'

export const readsEverything: Model = defineModel({
  name: 'reads-everything',
  about: 'Each step updates one cell and reads all cells',
  constants: { cells: { default: 6, min: 1, max: 9 }, values: { default: 6, min: 2, max: 9 } },
  valueSemantics: true,
  state: (c) => ({ cell: cells(c.cells, 0) }),
  actions: (on, c) => ({
    turn: on.action({
      each: ids(c.cells),
      then: (s, i) => {
        const total = s.cell.reduce((sum, value) => sum + value, 0)
        s.cell[i] = (s.cell[i] + (total % 3) + 1) % c.values
      },
    }),
  }),
  properties: (on, c) => ({ inRange: on.always((s) => s.cell.every((value) => value < c.values)) }),
})
