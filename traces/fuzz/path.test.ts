import { expect, it } from 'vitest'
import { defineModel, ids, program, simulation } from '../../checker/index.ts'
import { selectSteps } from './path.ts'

it('does not call the model for the steps that are not selected', () => {
  const asked = new Set<number>()
  const model = defineModel({
    name: 'bells',
    about: 'Each client rings a bell',
    state: () => ({ rings: 0 }),
    actions: (on) => ({ ring: on.action({ each: ids(5), when: (_, id) => asked.add(id).size > 0, then: (s) => void s.rings++ }) }),
    properties: () => ({}),
  })
  const sim = selectSteps(simulation(program(model)), ({ process }) => process === 3)
  expect(sim.initialStates().flatMap(sim.transitions)).toMatchObject([{ action: 'ring', args: [3] }])
  expect([...asked]).toEqual([3])
})
