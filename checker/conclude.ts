/** Applies the `SearchHooks` of a model to the result of its search. */
import type { SharedCheckResult } from '../core/caveats.ts'
import { recoverLimit } from '../core/halt.ts'
import { replayStates, simulation } from './interpreter/simulation.ts'
import type { Program } from './language/program.ts'
import type { FinalVerdict, SearchHooks } from './language/search-hooks.ts'
import type { StateObject } from './language/state.ts'
import type { Trace } from './language/trace.ts'
import type { CheckResult, Progress, PropertyResult } from './search/result.ts'
import { ProgressTimer, progressOf, type Search } from './search/search.ts'

/** A result before its caveats are known. */
export type ResultBeforeCaveats = Omit<CheckResult, 'unreduced' | keyof SharedCheckResult>

/** Returns the result with the verdicts that the hooks decide. The caller must recompute the overall verdict. */
export function* concludeSearch(
  hooks: SearchHooks,
  search: Search,
  result: ResultBeforeCaveats,
): Generator<Progress, ResultBeforeCaveats, void> {
  const { distinct, generated, depth, levels, violations } = result
  const undecided = (limit: CheckResult['limit']): ResultBeforeCaveats => {
    const message = 'not evaluated, because the search did not finish'
    const verdicts = new Map(hooks.properties.map((name) => [name, { verdict: 'inconclusive', message } as const]))
    return { ...result, limit, properties: withVerdicts(result, (name) => verdicts.get(name)) }
  }
  if (result.limit !== null || result.seed !== null) return undecided(result.limit)
  const [first] = violations
  const run = hooks.conclude({
    properties: Object.keys(result.properties),
    distinct,
    generated,
    levels,
    seconds: result.seconds,
    usedSymmetry: result.symmetry !== null,
    counterexample:
      first === undefined ? null : { trace: first.trace, states: () => replayTrace(search.space.machine.program, first.trace) },
  })
  const timer = new ProgressTimer(search.limits.clock)
  let step: ReturnType<typeof run.next>
  try {
    for (step = run.next(); !step.done; step = run.next()) {
      if (!timer.due()) continue
      yield progressOf(search, { generated, frontier: 0, depth })
      const limit = search.limits.exceeded()
      if (limit !== null) return undecided(limit)
    }
  } catch (error) {
    return undecided(recoverLimit(error))
  }
  const { verdicts, stopped } = step.value
  if (stopped === null) return { ...result, properties: withVerdicts(result, (name) => verdicts.get(name)) }
  // A lasso may end in a state that has no successors only because it was not expanded.
  const isProven = ({ trace }: Pick<PropertyResult, 'trace'>): boolean => trace !== null && trace.loop === undefined
  const unexplored: FinalVerdict = { verdict: 'inconclusive', message: stopped }
  return {
    ...result,
    reason: stopped,
    violations: violations.filter(isProven),
    properties: withVerdicts(result, (name, property) => verdicts.get(name) ?? (isProven(property) ? undefined : unexplored)),
  }
}

function withVerdicts(
  { properties }: ResultBeforeCaveats,
  verdictOf: (name: string, property: PropertyResult) => FinalVerdict | undefined,
): CheckResult['properties'] {
  return Object.fromEntries(
    Object.entries(properties).map(([name, property]) => {
      const verdict = verdictOf(name, property)
      return [name, verdict === undefined ? property : { ...property, ...verdict, depth: null, trace: null }]
    }),
  )
}

function replayTrace(program: Program, trace: Trace): StateObject[] {
  const interpreter = simulation(program)
  const { initial, transitions } = replayStates(interpreter, trace)
  return [initial, ...transitions.map(({ after }) => after)].map(interpreter.view)
}
