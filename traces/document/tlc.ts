/**
 * Exports a trace in the format of TLC's `-dumpTrace json` and `-loadTrace json`: numbered states and the steps between them. In a lasso,
 * the last step points back to the start of the loop.
 */
import { type Json, type State, UserError } from '../../checker/index.ts'
import type { Drawable } from '../drawing/drawable.ts'
import type { Replay } from './replay.ts'

/**
 * Serializes a trace in TLC's JSON format.
 *
 * @throws UserError `bad-option` unless the trace was replayed in a TLA+ specification
 */
export function traceTlc(replayed: Replay | Drawable): string {
  const { trace } = replayed
  const encoding = 'simulation' in replayed ? replayed.program.tlc : null
  if (!('simulation' in replayed) || encoding === null)
    throw new UserError(
      'bad-option',
      `exporting to TLC requires the trace's original TLA+ specification; export this trace of ${trace.model} with --itf instead`,
    )
  const { variables, action } = encoding
  const { steps, loop } = trace
  const isStuttering = loop === steps.length
  // Omit the last state of a loop, which repeats its first state.
  const states = replayed.states
    .slice(0, loop === undefined || isStuttering ? undefined : -1)
    .map((state: State, i): Json => [i + 1, variables(replayed.simulation.view(state))])
  const numbered = (i: number): Json => (states[i] ?? states[loop ?? 0]) as Json
  const taken = steps.map((step, i): Json => [numbered(i), action(step), numbered(i + 1)])
  // TLC represents final stuttering by repeating the last action.
  const last = steps.at(-1)
  if (isStuttering) taken.push([numbered(loop), last === undefined ? unnamedAction : action(last), numbered(loop)])
  const [first] = states as [readonly [number, object]]
  return `${JSON.stringify({ counterexample: { action: taken, state: states }, vars: Object.keys(first[1]) })}\n`
}

/** The placeholder action that TLC uses for an initial state. */
const unnamedAction: Json = {
  name: 'UnnamedAction',
  location: { beginLine: 0, beginColumn: 0, endLine: 0, endColumn: 0, module: '--TLA+ BUILTINS--' },
}
