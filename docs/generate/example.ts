import { showTrace } from '../../api/traces.ts'
import { check, type Model } from '../../checker/index.ts'
import { type Example, exampleBug } from './page.ts'

const diagramWidth = 100

/** Returns the counterexample diagram for a model's page, without the initial and final states. */
export function exampleOf(model: Model): Example {
  const bug = exampleBug(model)
  if (bug === null) throw new Error(`${model.name} has no known bug to illustrate`)
  const [found] = check(model, { bugs: [bug] }).violations
  if (found === undefined) throw new Error(`${model.name}: the bug ${bug} violates no property`)
  return { bug, diagram: showTrace(model, { ...found.trace, part: found.part }, { width: diagramWidth, states: false }) }
}
