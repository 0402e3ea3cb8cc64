import { deepStrictEqual } from 'node:assert'
import { finish } from '../../core/generators.ts'
import type { InPlaceEvaluator } from '../engine/in-place-evaluator.ts'
import { Machine } from '../engine/machine.ts'
import type { Model } from '../language/model.ts'
import { program } from '../language/program.ts'

/**
 * Expands every state of a model both in place and through its labelled functions, and throws if they disagree. A search would hide a
 * fault of the in-place evaluator by falling back, so this also counts the states that it declines.
 */
export function compareInPlace(model: Model): { readonly states: number; readonly declined: number } {
  const machine = new Machine(program(model), { checkPurity: false, memoize: false, splitsArrays: true })
  const evaluator = machine.inPlace as InPlaceEvaluator
  const initial = machine.initialStates()
  finish(initial.search())
  const states = new Map([...initial].map((state) => [state.join(), Int32Array.from(state) as Int32Array]))
  let declined = 0
  for (const state of states.values()) {
    const expected = machine.memo.tiers.bypass(() => machine.successors.evaluate(state))
    for (const successor of expected) states.set(successor.join(), successor)
    evaluator.select(state)
    const lists = machine.actions.groups.flat().map((member) => evaluator.listSuccessors(member))
    const found = lists.flatMap((list) => list ?? []).map((writes) => machine.applyEffect(-1, { writes, operations: [] }, state))
    if (lists.includes(null)) declined++
    else deepStrictEqual(found, expected)
  }
  return { states: states.size, declined }
}
