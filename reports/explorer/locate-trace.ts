/** Converts a saved trace to an explorer path. */
import { type Json, UserError } from '../../checker/index.ts'
import { sameJson } from '../../core/json.ts'
import { launcher } from '../../core/launcher.ts'
import { formatCount } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../../traces/document/format.ts'
import { stepText } from '../../traces/document/replay.ts'
import { withoutInternalArguments } from '../../traces/drawing/internal-state.ts'
import type { Path } from './api.ts'
import type { Walker, WalkerNode } from './walker.ts'

export interface OpenedPath {
  readonly path: Path
  /** Says why the path is shorter than the trace, or null if it is not. */
  readonly cut: string | null
}

/**
 * Returns the path of the longest prefix of a trace that the explorer can follow. A changed model often rejects a later step, and the
 * explorer can then show why.
 *
 * @throws UserError `bad-trace` if the trace belongs to another model, or does not start in an initial state
 */
export function locateTrace(walker: Walker, trace: TraceDocument, maxSteps: number): OpenedPath {
  const { program, simulation, initial } = walker
  const { model } = program
  if (trace.model !== model.name) throw new UserError('bad-trace', `the trace belongs to model ${trace.model}, not ${model.name}`)
  const start = initial.findIndex((state) => sameJson(simulation.record(state), trace.initial as Json))
  if (start < 0)
    throw new UserError(
      'bad-trace',
      `the trace does not start in an initial state of model ${model.name} with these constants; run ${launcher()} check MODEL --out FILE to write a new one`,
    )
  const path = [start]
  for (const [i, step] of trace.steps.entries()) {
    const offers = walker.successors(walker.follow(path).at(-1) as WalkerNode)
    const choice = offers.findIndex(({ action, args }) => action === step.action && sameJson(args, step.args))
    const obstacle =
      choice < 0
        ? 'is not enabled'
        : offers[choice]?.isInside === false
          ? 'leaves the boundary'
          : i === maxSteps
            ? `exceeds the explorer's limit of ${formatCount(maxSteps)} steps`
            : null
    if (obstacle !== null) {
      const text = stepText(withoutInternalArguments(step, model.spec.internal))
      return { path, cut: `opened ${i} of the trace's ${trace.steps.length} steps: step ${i + 1}, ${text}, ${obstacle}` }
    }
    path.push(choice)
  }
  return { path, cut: null }
}
