/**
 * The additional searches of a default check, one for each kind of fault. Faults multiply each other's states, so the main search can afford
 * at most one of them, and a simulation rarely hits an exact order of events.
 */
import { type CheckResult, type Model, program } from '../../checker/index.ts'
import { formatCount, formatSteps, plural } from '../../core/text/quantities.ts'
import type { ProtocolFamily } from './family.ts'
import { isSelected, type PropertySelection } from './property-selection.ts'
import type { CheckContext } from './simulation/preset.ts'

/** One of the searches that precede the main search of real nodes. */
export interface FaultSearch {
  /** The kind of fault or event, such as `failover`. */
  readonly fault: string
  /** The constants that select this search. */
  readonly constants: CheckResult['constants']
  /** The number of distinct states explored. */
  readonly states: number
  /** Whether all states within these constants were explored. */
  readonly isExhaustive: boolean
}

/** The number of states after which a search is cut short, so that it cannot keep a check from ending. */
const defaultMaxStates = 50_000

export interface FaultSearchPlan {
  readonly fault: string
  readonly options: { readonly constants: CheckResult['constants']; readonly properties: readonly string[]; readonly maxStates: number }
}

/** Returns the searches that have a selected property to check. The user's constants take precedence over a search's own. */
export function planFaultSearches(
  model: Model,
  family: ProtocolFamily,
  context: CheckContext,
  selection: PropertySelection,
): FaultSearchPlan[] {
  const maxStates = family.maxFaultStates ?? defaultMaxStates
  return Object.entries(family.listFaultBudgets(context)).flatMap(([fault, budgets]) => {
    const constants = { ...budgets, ...context.given }
    // A `sometimes` property may be out of reach within these budgets. The main search checks it.
    const properties = [...program(model, { constants }).properties]
      .filter(([name, { kind }]) => kind !== 'sometimes' && isSelected(name, selection))
      .map(([name]) => name)
    return properties.length === 0 ? [] : [{ fault, options: { constants, properties, maxStates } }]
  })
}

export interface FaultSearchOutcome extends FaultSearchPlan {
  readonly result: CheckResult
}

export function summarizeFaultSearch({ fault, options, result }: FaultSearchOutcome): FaultSearch {
  return { fault, constants: options.constants, states: result.distinct, isExhaustive: result.verdict === 'holds' }
}

/** Returns a sentence that lists the searches that were exhausted without a violation, if there are any. */
export function describeExhausted(outcomes: readonly FaultSearchOutcome[]): string[] {
  const counts = outcomes
    .filter(({ result }) => result.verdict === 'holds')
    .map(({ fault, result }) => `${fault} ${formatCount(result.distinct)}`)
  return counts.length === 0 ? [] : [`No violation in the searches of one kind of fault each. Their states: ${counts.join(', ')}.`]
}

/** Returns a sentence for each search that was cut short, with the options that complete it. */
export function describeCutShort(outcomes: readonly FaultSearchOutcome[]): string[] {
  return outcomes
    .filter(({ result }) => result.limit === 'states')
    .map(({ fault, options, result }) => {
      const flags = Object.entries(options.constants).map(([name, value]) => `--set ${name}=${value}`)
      const extent = `${plural(result.distinct, 'state')}, and covers only ${formatSteps(result.levels.length - 1)}`
      return `The search "${fault}" stopped at ${extent}. To complete it, use ${flags.join(' ')}.`
    })
}
