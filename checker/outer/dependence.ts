/** Finds a function of a model whose results depend on the values of outer variables, by running it on the same states with each of them. */
import { thrownText } from '../../core/errors.ts'
import { throwIfHalted } from '../../core/halt.ts'
import { canonicalKey } from '../../core/json.ts'
import { seeded } from '../../core/random.ts'
import { type State, simulation } from '../interpreter/simulation.ts'
import type { Program } from '../language/program.ts'

/** A reachable state and a predecessor, which is the state itself for an initial one. */
export interface SampledStep {
  readonly before: State
  readonly after: State
}

/** An action, a property or another function of a model. */
export interface ModelPart {
  /** The name for errors, such as `action send`. */
  readonly label: string
  /** Returns the results of the part on a sample as text, including its errors. */
  run(sample: readonly SampledStep[]): string
}

/** The number of transitions that the breadth-first half of a sample computes, and likewise the walks. */
const transitionsMax = 1000
const walkLength = 40

/** Returns the first states of a model, and those of some seeded walks. It evaluates every part at least once on them. */
export function sampleSteps(instance: Program): SampledStep[] {
  const model = simulation(instance)
  const random = seeded(1)
  const steps = new Map<string, SampledStep>()
  let budget = transitionsMax
  const add = (before: State, after: State): void => {
    if (!steps.has(canonicalKey(after))) steps.set(canonicalKey(after), { before, after })
  }
  const listSuccessors = (state: State): State[] => {
    const successors = runOr(
      () => (model.inside(state) ? model.transitions(state).map(({ after }) => after) : []),
      () => [],
    )
    budget -= 1 + successors.length
    return successors
  }
  const initial = runOr(model.initialStates, () => [])
  for (const state of initial.slice(0, transitionsMax / 10)) add(state, state)
  for (const { after: state } of steps.values()) {
    if (budget <= 0) break
    for (const next of listSuccessors(state)) add(state, next)
  }
  // The loop has left some budget only if it has found every state.
  for (budget = budget > 0 ? 0 : transitionsMax; budget > 0; ) {
    let state = initial[random(initial.length)] as State
    for (let length = 0; length < walkLength && budget > 0; length++) {
      const successors = listSuccessors(state)
      if (successors.length === 0) break
      const next = successors[random(successors.length)] as State
      add(state, next)
      state = next
    }
  }
  return [...steps.values()]
}

export function listParts(instance: Program): ModelPart[] {
  const bare: Program = { ...instance, actions: [], properties: new Map(), done: null }
  const createPart = (label: string, evaluate: (step: SampledStep) => unknown): ModelPart => ({
    label,
    run: (sample) => sample.map((step) => runOr(() => JSON.stringify(evaluate(step)), thrownText)).join('\n'),
  })
  const actions = instance.actions.map((action) => {
    const { transitions } = simulation({ ...bare, actions: [action] })
    return createPart(`action ${action.name}`, (step) => transitions(step.after).map(({ args, after }) => canonicalKey([args, after])))
  })
  const properties = [...instance.properties].map(([name, property]) => {
    const model = simulation({ ...bare, properties: new Map([[name, property]]) })
    const conditions = 'from' in property ? [property.check, ...(property.from === null ? [] : [property.from])] : []
    return createPart(`property ${name}`, ({ before, after }) => [
      model.checkState(after),
      model.checkStep(before, after),
      conditions.map((condition) => model.test(after, name, condition)),
    ])
  })
  const { observe } = simulation(bare)
  const tests = Object.entries({ done: instance.done, boundary: instance.keeps?.inside, initially: instance.initially })
  const others = tests.flatMap(([label, test]) => (test ? createPart(label, ({ after }) => observe(after, label, test).result) : []))
  return [...actions, ...properties, ...others]
}

function runOr<T>(run: () => T, recover: (error: unknown) => T): T {
  try {
    return run()
  } catch (error) {
    throwIfHalted()
    return recover(error)
  }
}
