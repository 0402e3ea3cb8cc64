import { showTrace } from '../../api/traces.ts'
import { check, type Model } from '../../checker/index.ts'
import { type Example, exampleBug } from './page.ts'

const diagramWidth = 100

/** Returns the counterexample diagram for a model's page, without the initial and final states, or null if the model has no known bugs. */
export function exampleOf(model: Model): Example | null {
  const bug = exampleBug(model)
  if (bug === null) return null
  const [found] = check(model, { bugs: [bug] }).violations
  if (found === undefined) throw new Error(`${model.name}: the bug ${bug} violates no property`)
  return { bug, diagram: showTrace(model, { ...found.trace, part: found.part }, { width: diagramWidth, states: false }) }
}
