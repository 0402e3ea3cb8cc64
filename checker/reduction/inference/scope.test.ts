import range from 'lodash/range.js'
import { expect, it } from 'vitest'
import { seeded } from '../../../core/random.ts'
import { Scope } from './scope.ts'

it.each([[[]], [[2]], [[3, 0]], [[1, 3, 0, 2]]])(
  'numbers the combinations of the slots %j, and keeps the first state of each',
  (slots: number[]) => {
    const scope = new Scope(slots)
    const random = seeded(1)
    const [state, previous] = [new Int32Array(5), new Int32Array(5)]
    const keyOf = (of: Int32Array): string => slots.map((slot) => of[slot]).join()
    const examples = new Map<string, Int32Array>()
    for (const _ of range(300)) {
      previous.set(state)
      state[random(5)] = random(3)
      if (!examples.has(keyOf(state))) examples.set(keyOf(state), state.slice())
      expect(scope.valueIn(state)).toBe([...examples.keys()].indexOf(keyOf(state)))
      expect(scope.differs(previous, state)).toBe(keyOf(previous) !== keyOf(state))
    }
    expect(scope.examples).toEqual([...examples.values()])
  },
)

it('lists each edge once at both of its ends', () => {
  const scope = new Scope([0])
  for (const value of range(3)) scope.valueIn(Int32Array.of(value))
  expect([scope.addEdge(0, 1), scope.addEdge(0, 1), scope.addEdge(1, 0), scope.addEdge(2, 1)]).toEqual([true, false, true, true])
  expect(scope).toMatchObject({ successors: [[1], [0], [1]], predecessors: [[1], [0, 2], []] })
})
