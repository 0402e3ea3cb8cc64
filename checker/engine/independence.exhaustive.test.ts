/**
 * Checks that steps reported as commuting reach the same state in both orders, in random models.
 *
 * For a longer run: FUZZ_SEED=7 EFFORT=50 npx vitest run checker/engine/independence.exhaustive.test.ts
 */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../../core/errors.ts'
import { effort } from '../../core/testing/effort.ts'
import type { Model } from '../language/model.ts'
import { program } from '../language/program.ts'
import { randomModel } from '../testing/random-model.ts'
import { Machine } from './machine.ts'
import { Space } from './space.ts'

const statesMax = 60

/** The numbers of commuting and non-commuting pairs. */
interface Counts {
  yes: number
  no: number
}

describe('steps reported as commuting', () => {
  it('lead to the same state in either order', () => {
    const counts: Counts = { yes: 0, no: 0 }
    fc.assert(
      fc.property(randomModel, ({ model }) => {
        try {
          takeBothOrders(model, counts)
        } catch (error) {
          // Ignore errors in the generated model.
          if (!isUserError(error)) throw error
        }
      }),
      { numRuns: effort(150) },
    )
    expect(counts.yes).toBeGreaterThan(500)
    expect(counts.no).toBeGreaterThan(500)
  })
})

function takeBothOrders(model: Model, counts: Counts): void {
  const machine = new Machine({ ...program(model), boundary: null }, { checkPurity: false, memoize: true })
  const space = new Space(machine, () => {})
  const initial = machine.initialStates()
  for (const _ of initial.search());
  for (const state of initial) space.add(state)
  const { lists, independence } = machine.successors

  /** Maps each instance enabled in a state to the position of its list entry. */
  const steps = (state: number): ReadonlyMap<number, number> => {
    space.load(state)
    return new Map(
      space.lists().flatMap((list) => lists.positions(list).map((position) => [lists.instanceAt(position), position] as const)),
    )
  }
  const take = (state: number, instance: number): number => {
    const position = steps(state).get(instance)
    if (position === undefined) expect.fail(`${JSON.stringify(machine.actions.instances[instance])} is no longer enabled`)
    return space.fire(position)
  }

  for (let state = 0; state < Math.min(space.table.size, statesMax); state++) {
    const here = [...steps(state)]
    for (const [i, [a, positionOfA]] of here.entries()) {
      for (const [b, positionOfB] of here.slice(0, i)) {
        const commute = independence.commute(lists.outcomeAt(positionOfA), lists.outcomeAt(positionOfB))
        counts[commute ? 'yes' : 'no']++
        if (commute) expect(take(take(state, a), b)).toBe(take(take(state, b), a))
      }
    }
  }
}
