import { showTrace } from '../../api/traces.ts'
import { check, type Model } from '../../checker/index.ts'
import { type Example, exampleBug } from './page.ts'

const diagramWidth = 100

/** The diagram on the page of a model, as `check` draws it, without the first and the last state. */
export function exampleOf(model: Model): Example | null {
  const bug = exampleBug(model)
  if (bug === null) return null
  const [found] = check(model, { bugs: [bug] }).violations
  if (found === undefined) throw new Error(`${model.name}: the bug ${bug} violates nothing`)
  return { bug, diagram: showTrace(model, { ...found.trace, part: found.part }, { width: diagramWidth, states: false }) }
}
