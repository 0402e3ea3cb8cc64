import { type CheckOptions, type CheckResult, check, type Model, type PropertyResult } from '../../../checker/index.ts'
import { pick } from '../../../core/collections.ts'
import { replay } from '../../document/replay.ts'
import { isSelected, type PropertySelection } from '../property-selection.ts'
import type { FamilySimulation } from './simulate-family.ts'

/** Presents a simulation that has ended a check, with a violation or an interruption, as the result of that check. */
export function createSimulationResult(model: Model, options: CheckOptions & PropertySelection, simulated: FamilySimulation): CheckResult {
  const { trace, sample, actions, longest, limit, seconds } = simulated
  // A search that takes no step lists the properties and actions.
  const base = check(model, { ...pick(trace ?? options, ['constants']), maxDepth: 0, workers: 1 })
  const finding = trace && replay(model, trace).finding
  const violations = trace && finding ? [{ ...pick(finding, ['property', 'message', 'part']), depth: trace.steps.length + 1, trace }] : []
  const { seed = 1 } = options
  const unchecked = Object.keys(base.properties).filter((name) => !isSelected(name, options))
  const properties: Record<string, PropertyResult> = {}
  for (const [name, { kind, sentence }] of Object.entries(base.properties)) {
    const { depth = null, message = null, part = null, trace: own = null } = violations.find(({ property }) => property === name) ?? {}
    if (!unchecked.includes(name))
      properties[name] = { kind, sentence, verdict: own ? 'violated' : 'inconclusive', depth, message, part, trace: own }
  }
  const visits = [...actions.values()].reduce((sum, count) => sum + count, sample.runs)
  return {
    ...base,
    ...{ strategy: 'simulate', seed, verdict: trace === null ? 'inconclusive' : 'violated', reason: null, limit, gaps: [], warnings: [] },
    ...{ distinct: visits, generated: visits, depth: longest + 1, levels: [], terminal: 0, walks: sample.runs, seconds },
    statesPerSecond: visits / seconds,
    actions: Object.fromEntries([...actions].map(([name, taken]) => [name, { taken, enabled: taken }])),
    ineffective: [],
    slots: {},
    properties,
    unchecked,
    violations,
  }
}
