/**
 * The reference explorer, written for clarity instead of speed. A state is an array of plain values, the visited set is a Map keyed by
 * canonical JSON, and nothing is memoized. The engine must agree with it on every count and finding.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey } from '../../core/json.ts'
import { type Finding, type Simulation, type State, simulation } from '../interpreter/simulation.ts'
import { type Program, requireInitial } from '../language/program.ts'

export interface ReferenceResult {
  readonly states: ReadonlyMap<string, State>
  readonly distinct: number
  readonly generated: number
  readonly depth: number
  readonly levels: readonly number[]
  readonly terminal: number
  readonly outside: number
  readonly complete: boolean
  readonly actions: Readonly<Record<string, { taken: number; enabled: number }>>
  /** The actions that were taken and never changed the state, in the model's order. */
  readonly ineffective: readonly string[]
  /** The number of distinct values of each slot or family, except sets with `among`. */
  readonly slots: Readonly<Record<string, number>>
  /** The first finding per property, with its level. */
  readonly found: Readonly<Record<string, Finding & { depth: number }>>
}

/** Searches breadth-first until the state space is exhausted or `maxStates` states have been found. */
export function referenceExplore(program: Program, maxStates: number = Number.POSITIVE_INFINITY): ReferenceResult {
  const model = simulation(program)
  const states = new Map<string, State>()
  const found: Record<string, Finding & { depth: number }> = {}
  const actions = Object.fromEntries(program.actions.map(({ name }) => [name, { taken: 0, enabled: 0 }]))
  const effective = new Set<string>()
  const levels: number[] = []
  let [generated, terminal, outside, complete] = [0, 0, 0, true]

  const note = (findings: Finding[], depth: number): void => {
    for (const finding of findings) found[finding.property] ??= { ...finding, depth }
  }
  const visit = (state: State, next: State[], parent?: State): void => {
    generated++
    if (!isStored(model, state, parent)) outside++
    else if (!states.has(canonicalKey(state))) {
      states.set(canonicalKey(state), state)
      next.push(state)
    }
  }

  let level: State[] = []
  for (const state of model.initialStates()) visit(state, level)
  requireInitial(program, states.size > 0, 'boundary')
  while (level.length > 0 && complete) {
    levels.push(level.length)
    const next: State[] = []
    for (const state of level) {
      if (states.size >= maxStates) {
        complete = false
        break
      }
      note(model.checkState(state), levels.length)
      const transitions = model.transitions(state)
      if (transitions.length === 0) terminal++
      for (const { action, after } of transitions) {
        const counts = actions[action]
        if (counts) counts.taken++
        if (canonicalKey(after) !== canonicalKey(state)) effective.add(action)
        const failures = model.checkStep(state, after)
        note(
          isStored(model, after, state) ? failures : failures.filter(({ property }) => appliesToExits(program, property)),
          levels.length + 1,
        )
        visit(after, next, state)
      }
      for (const name of new Set(transitions.map(({ action }) => action))) {
        const counts = actions[name]
        if (counts) counts.enabled++
      }
    }
    level = next
  }
  const ineffective = Object.entries(actions).flatMap(([name, { taken }]) => (taken > 0 && !effective.has(name) ? [name] : []))
  const slots = countValues(program, [...states.values()])
  const counts = { distinct: states.size, generated, depth: levels.length, levels, terminal, outside }
  return { states, ...counts, complete, actions, ineffective, slots, found }
}

/** A state outside the boundary is stored if it violates an invariant, unless its parent is another state outside. */
export function isStored(model: Simulation, state: State, parent?: State): boolean {
  const { keeps, tlc } = model.program
  const isOutside = (one: State): boolean => keeps !== null && !model.observe(one, 'boundary', keeps.inside).result
  const isBlocked =
    tlc === null && parent !== undefined && isOutside(parent) && isOutside(state) && canonicalKey(parent) !== canonicalKey(state)
  return !isBlocked && model.inside(state)
}

export function appliesToExits({ properties }: Program, name: string): boolean {
  const property = properties.get(name)
  return property?.kind === 'step' && property.isOfExits === true
}

function countValues({ shape }: Program, states: readonly State[]): Record<string, number> {
  const values = new Map<string, Set<string>>()
  for (const [at, { family, slot }] of shape.slots.entries()) {
    if (slot.kind !== 'cell' && slot.among !== undefined) continue
    for (const state of states) getOrMake(values, family, () => new Set()).add(canonicalKey(state[at]))
  }
  return Object.fromEntries([...values].map(([family, { size }]) => [family, size]))
}
