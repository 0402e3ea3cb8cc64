/**
 * Ends a check with `requireExhaustive: false`. Its sample is what the default search covers within a counted budget. This file alone
 * decides whether a sample is accepted, and exit statuses and assertions read that decision from the result.
 */
import { clamp } from '../core/collections.ts'
import { formatSteps, plural } from '../core/text/quantities.ts'
import type { ResultBeforeCaveats } from './conclude.ts'
import { describeBuiltInChecks, nothingChecked } from './coverage.ts'
import type { Program } from './language/program.ts'
import { isLiveness, type Property } from './language/properties.ts'
import { type Liveness, unsatisfiable } from './liveness/decide.ts'
import { findLassosInPart, hasLivenessProperty } from './liveness/partial.ts'
import { describeStop } from './search/caveats.ts'
import type { CheckResult, Limit, Progress } from './search/result.ts'
import type { Exploration, Search, SearchLimits } from './search/search.ts'
import { replaceProperties, triggerNameOf } from './triggers.ts'

/** The limit with which the default search reports that its budget is spent. */
export const budgetLimit: Limit = 'walks'

/** The part of a sample's states that is searched for lassos. A state costs several times as much there as in the search itself. */
const lassoPart = { share: 1 / 16, min: 2 ** 12, max: 2 ** 16 }

/** Searches the first states of a sample for lassos. A limit that cuts this short replaces `budgetLimit` in the result. */
export function* findLassosInSample(search: Search, exploration: Exploration): Generator<Progress, Exploration, void> {
  const { parents, levels, generated, depth } = exploration
  if (parents === null || !hasLivenessProperty(search)) return exploration
  let limit = budgetLimit
  const limits: SearchLimits = {
    ...search.limits,
    exceeded: () => {
      const reason = search.limits.exceeded()
      limit = reason ?? limit
      return reason
    },
    reserve: (bytes) => {
      try {
        search.limits.reserve(bytes)
      } catch (error) {
        limit = 'memory'
        throw error
      }
    },
  }
  const stored = search.space.table.size
  const size = Math.min(stored - (levels.at(-1) ?? 0), clamp(Math.floor(lassoPart.share * stored), lassoPart.min, lassoPart.max))
  const lassos = yield* findLassosInPart({ ...search, limits }, { strategy: 'bfs', parents, size, generated, depth })
  return { ...exploration, limit, lassos }
}

/**
 * Adds `sample` and its `reason` to an inconclusive result, and returns any other result unchanged.
 * @param liveness the analysis of the state graph, if the search finished within its budget
 */
export function judgeSample(result: ResultBeforeCaveats, search: Search, liveness: Liveness | null): ResultBeforeCaveats {
  const { verdict, limit, levels, swarm } = result
  if (verdict !== 'inconclusive') return result
  const objection = findObjection(result, search, liveness)
  // An unfinished search has not found all the states of its last level.
  const depth = limit === null || limit === 'depth' ? levels.length : Math.max(0, levels.length - 1)
  const extent =
    limit === null || swarm === undefined
      ? 'within the boundary'
      : `in a search to ${formatSteps(depth)} and ${plural(swarm.walks, 'walk')} of up to ${plural(swarm.longest, 'step')}`
  return {
    ...result,
    sample: { isAccepted: objection === null, depth, walks: swarm?.walks ?? 0 },
    reason: objection === null ? `sample accepted, with no violation ${extent}` : formatRejection(objection),
  }
}

function formatRejection(objection: string): string {
  return `sample not accepted, because ${objection}`
}

/**
 * Withdraws the acceptance of a sample if its liveness properties may be vacuous. Unless a fair execution is certain to exist, a second search
 * must find one, as the counterexample to a property that no execution satisfies. Any other result is returned unchanged.
 * @param search takes a sample of the given compiled model
 */
export function* requireFairExecution(
  result: CheckResult,
  instance: Program,
  search: (instance: Program) => Generator<Progress, CheckResult, void>,
): Generator<Progress, CheckResult, void> {
  const { sample } = result
  if (!sample?.isAccepted || ![...instance.properties.values()].some(isLiveness) || isMachineClosed(instance)) return result
  const { violations, limit } = yield* search({ ...replaceProperties(instance, () => [['fairness', unsatisfiable]]), done: null })
  if (violations.length > 0) return result
  const isCutShort = limit !== null && limit !== budgetLimit
  const where = instance.boundary === null ? '' : ' within the boundary'
  const objection = isCutShort
    ? `${describeStop(limit)} before it found a fair execution`
    : `no fair execution was found${where}, so the liveness properties may hold vacuously`
  return { ...result, ...(isCutShort && { limit }), sample: { ...sample, isAccepted: false }, reason: formatRejection(objection) }
}

/** Whether every path has a fair continuation that stays inside the boundary (Lamport, Specifying Systems, 2002, section 8.9.2). */
function isMachineClosed({ boundary, premises, fairSteps }: Program): boolean {
  return boundary === null && premises.size === 0 && fairSteps.every(({ strength, enabled }) => strength !== 'last' && enabled === null)
}

/** Returns why a sample without a violation cannot be accepted, as a clause, or `null` if it can. */
function findObjection(result: ResultBeforeCaveats, search: Search, liveness: Liveness | null): string | null {
  const { limit, swarm } = result
  const { model, constants, properties } = search.space.machine.given
  const reason = result.reason ?? model.spec.searchHooks?.(constants)?.omission ?? null
  if (limit !== null && limit !== budgetLimit) return `${describeStop(limit)} before its budget was spent`
  if (reason !== null) return reason
  if (describeBuiltInChecks(result) === nothingChecked) return nothingChecked
  if (limit !== null && !swarm?.steps) return 'no walk took a step'
  const objections = [...properties].flatMap(([name, property]) => {
    if (result.properties[name]?.verdict !== 'inconclusive') return []
    if (property.kind === 'sometimes') return `${name} has no witness`
    if (!isLiveness(property)) return []
    if (search.reduction !== undefined) return `symmetry cannot decide ${name}`
    if (property.kind === 'leadsTo' && !isTriggered(search, name, property))
      return `no state satisfied the first condition of ${property.partOf ?? name}`
    return liveness === null || holdsWithinBoundary(search, liveness, name) ? [] : `${name} could not be checked`
  })
  return [...new Set(objections)].join(', and ') || null
}

/** Whether a state has satisfied the first condition of a `leadsTo` property, or of another part of the same formula. */
function isTriggered({ space, findings }: Search, name: string, { partOf = name }: Property): boolean {
  return [...space.machine.given.properties].some(
    ([other, property]) => (property.partOf ?? other) === partOf && findings.first.has(triggerNameOf(other)),
  )
}

/** Whether a complete search has left a liveness property undecided only because executions leave the boundary. */
function holdsWithinBoundary({ space }: Search, { decided, isVacuous }: Liveness, name: string): boolean {
  return decided.get(name) === null && !isVacuous && space.machine.given.ignoreOutside === null
}
