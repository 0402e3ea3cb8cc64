/** Decides POSTCONDITION and _POSSIBLE after a search. */

import type { TraceStep } from '../../checker/index.ts'
import type { FinalVerdict, FinishedSearch } from '../../checker/internal.ts'
import { isUserError } from '../../core/errors.ts'
import type { Cells } from '../semantics/store.ts'
import type { Specification } from '../specification.ts'
import type { Subaction } from '../subactions.ts'
import { placeText } from '../syntax/tokens.ts'
import { functionOf, sequence, setOf, type TlaValue } from '../values/value.ts'
import type { RuntimeContext, SearchPosition } from './runtime.ts'
import type { SequentialSearch } from './sequential-search.ts'

const holds: FinalVerdict = { verdict: 'holds', message: null }

/**
 * Evaluates a POSTCONDITION, and returns its verdict.
 * @param isAfterViolation if true, an evaluation error is reported in the verdict, so that it does not hide the counterexample
 */
export function decidePostcondition(
  specification: Specification,
  name: string,
  context: RuntimeContext,
  isAfterViolation: boolean,
): FinalVerdict {
  try {
    if (specification.runtime.within(context, () => specification.holdsWithoutState(name))) return holds
    return { verdict: 'violated', message: `${locate(specification, name)}POSTCONDITION ${name} is false` }
  } catch (error) {
    if (!isAfterViolation || !isUserError(error)) throw error
    return { verdict: 'inconclusive', message: `cannot be evaluated: ${error.message}` }
  }
}

export function decidePossible(specification: Specification, name: string, search: SequentialSearch, isComplete: boolean): FinalVerdict {
  if ((search.witnesses.get(name) ?? 0) > 0) return holds
  const what = specification.isAction(name) ? 'step' : 'state'
  return isComplete
    ? { verdict: 'violated', message: `${locate(specification, name)}no reachable ${what} satisfies ${name}` }
    : { verdict: 'inconclusive', message: `the search stopped before any ${what} satisfied ${name}` }
}

function locate(specification: Specification, name: string): string {
  const { body, scope } = specification.named(name)
  const binding = body.kind === 'name' ? scope.get(body.name) : undefined
  return binding?.kind === 'operator' ? `${placeText(binding.body.place)}: ` : ''
}

/** Returns the position of each state of a trace. */
export function positionsOf(states: readonly Cells[]): SearchPosition[] {
  const positions: SearchPosition[] = []
  for (const cells of states) positions.push({ cells, level: positions.length + 1, parent: positions.at(-1) ?? null })
  return positions
}

/**
 * Returns the value of TLCExt's CounterExample: `state` is a set of pairs of a level and a state, and `action` a set of triples of such a
 * pair, an action and the next pair. Both are empty if nothing was violated.
 */
export function counterexampleValue(
  specification: Specification,
  counterexample: FinishedSearch['counterexample'],
  alias: string | null,
  subactionOf: (step: TraceStep) => Subaction,
): TlaValue {
  const { runtime } = specification
  const { steps = [], loop } = counterexample?.trace ?? {}
  const states = (counterexample?.states() ?? []) as readonly Cells[]
  const hasCycle = loop !== undefined && loop < steps.length
  const aliasOf = alias === null ? null : specification.alias(alias)
  // The last state of a cycle repeats an earlier one.
  const pairs = positionsOf(hasCycle ? states.slice(0, -1) : states).map((position, i) => {
    const { cells, level } = position
    return sequence([level, runtime.within({ position }, () => aliasOf?.(cells, states[i + 1] ?? cells) ?? runtime.host.recordOf(cells))])
  })
  const edges = steps.map((step, i) => [pairs[i], actionValue(subactionOf(step).written), pairs[i + 1] ?? pairs[loop as number]])
  if (loop === steps.length) edges.push([pairs[loop], stutteringAction(), pairs[loop]])
  return record({ state: setOf(pairs), action: setOf(edges.map((edge) => sequence(edge as TlaValue[]))) })
}

function actionValue({ name, body: { place, end = place }, parameters }: Subaction['written']): TlaValue {
  const module = place.module.replace(/\.tla$/i, '')
  const location = record({ beginLine: place.line, beginColumn: place.column, endLine: end.line, endColumn: end.column, module })
  if (parameters.length === 0) return record({ name, location })
  return record({ name, location, context: functionOf(parameters), parameters: sequence(parameters.map(([parameter]) => parameter)) })
}

/** TLC's placeholder for a step that no action takes. */
function stutteringAction(): TlaValue {
  const location = record({ beginLine: 0, beginColumn: 0, endLine: 0, endColumn: 0, module: '--TLA+ BUILTINS--' })
  return record({ name: 'UnnamedAction', location })
}

function record(fields: Readonly<Record<string, TlaValue>>): TlaValue {
  return functionOf(Object.entries(fields))
}
