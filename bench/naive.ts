/** The search that a user would write by hand: `JSON.stringify` and a `Set`. It supports only plain fields of JSON data and safety properties. */
import { actionBuilder } from '../checker/language/actions.ts'
import type { Program } from '../checker/language/program.ts'

type PlainState = Record<string, unknown>

export function searchNaively({ model: { spec }, constants, properties }: Program): {
  readonly distinct: number
  readonly generated: number
} {
  const initial = spec.state(constants, () => false)
  const actions = Object.values(spec.actions(actionBuilder({}), constants, () => false))
  const invariants = [...properties.values()].flatMap((property) => (property.kind === 'always' ? Object.values(property.parts) : []))
  const stepChecks = [...properties.values()].flatMap((property) => (property.kind === 'step' ? [property.check] : []))
  const members = actions.flatMap((action) =>
    (action.each ?? [undefined]).map((each) => ({ ...action, own: each === undefined ? [] : [each] })),
  )
  const visited = new Set([JSON.stringify(initial)])
  let generated = 1
  // Iterating over a Set also visits the states that are added during the loop.
  for (const text of visited) {
    const state = JSON.parse(text) as PlainState
    if (!invariants.every((holds) => holds(state) === true)) throw new Error(`an invariant is violated in ${text}`)
    for (const { own, over, when, then } of members)
      for (const args of over === null ? [own] : [...(over(state, ...own) as Iterable<unknown>)].map((element) => [...own, element])) {
        if (when !== null && !when(state, ...args)) continue
        const next = JSON.parse(text) as PlainState
        then(next, ...args)
        generated++
        if (!stepChecks.every((holds) => holds(state, next) === true)) throw new Error(`a step property is violated after ${text}`)
        visited.add(JSON.stringify(next))
      }
  }
  return { distinct: visited.size, generated }
}
