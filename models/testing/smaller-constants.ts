/**
 * Checks that the constants of a known bug are minimal, by searching for smaller ones at which it still violates its property.
 *
 * One constant changes at a time: a number to each lower value, a flag to its opposite, and a client workload to each alternative. Other
 * choices select the protocol, the property or the anomaly, and have no size order.
 *
 * "Smaller" is measured on the model without the bug, which must still hold. Lowering a number must not add states, because 0 means
 * "unbounded" for some constants. Changing a flag or a workload must remove states. A number that the bug leaves at its default and that
 * has no effect is ignored.
 */
import isEqual from 'lodash/isEqual.js'
import { type CheckOptions, type CheckResult, check, isUserError, type Model, program } from '../../checker/index.ts'
import { getSearchVerdict } from '../../checker/testing/search-verdict.ts'
import { workloadNames } from '../transactions/workloads.ts'
import { sampleClients } from './sample-clients.ts'

type Constants = Readonly<Record<string, number | boolean | string>>

/** A new value for one constant. */
export interface ConstantChange {
  readonly constant: string
  readonly value: number | boolean | string
}

export interface MinimalityReport {
  /** Number of states of the correct model at the bug's constants. */
  readonly distinct: number
  /** The changes that make the instance smaller. */
  readonly tried: readonly ConstantChange[]
  /** The tried changes at which the bug still violates its property. */
  readonly found: readonly ConstantChange[]
  /** The tried changes at which the search was inconclusive. */
  readonly undecided: readonly ConstantChange[]
}

/** Names of the constants that select a client workload. */
const workloads: ReadonlySet<string> = new Set(['clients', 'workload'])

/**
 * The bugs whose workload is not varied, because it shows the anomaly that their description names. Smaller workloads violate the same
 * property with another anomaly, such as a lost update.
 */
const bugsWithFixedWorkload: ReadonlySet<string> = new Set(['timeout-aborts-statement-only', 'writers-do-not-wait', 'late-write-admitted'])

/**
 * Tries every smaller variant of a bug's constants. Throws if the model does not hold at those constants without the bug.
 * @param limits applied to each search for the bug
 */
export function smallerConstants(model: Model, bug: string, limits: Pick<CheckOptions, 'maxStates' | 'timeMs'> = {}): MinimalityReport {
  const { constants } = program(model, { bugs: [bug] })
  const { violates = '', constants: named = {} } = model.bugs[bug] ?? { about: '' }
  const baseline = check(model, { constants, checkPurity: false })
  if (getSearchVerdict(baseline) !== 'holds') throw new Error(`${model.name} without the bug ${bug} does not hold with the bug's constants`)
  const tried: ConstantChange[] = []
  const found: ConstantChange[] = []
  const undecided: ConstantChange[] = []
  for (const change of changes(model, constants)) {
    if (workloads.has(change.constant) && bugsWithFixedWorkload.has(bug)) continue
    const changed = { ...constants, [change.constant]: change.value }
    const corrected = checkIfAccepted(model, { constants: changed, maxStates: baseline.distinct + 1, checkPurity: false })
    if (corrected === null || getSearchVerdict(corrected) !== 'holds') continue
    if (!isSmaller(change, corrected, baseline, Object.hasOwn(named, change.constant))) continue
    tried.push(change)
    const hasProperty = corrected.properties[violates] !== undefined
    const verdict = hasProperty
      ? getSearchVerdict(check(model, { constants: changed, bugs: [bug], properties: [violates], checkPurity: false, ...limits }))
      : 'holds'
    if (verdict === 'violated') found.push(change)
    if (verdict === 'inconclusive') undecided.push(change)
  }
  return { distinct: baseline.distinct, tried, found, undecided }
}

/** Returns the declared number of states of the correct model at a bug's constants. Throws if no instance declares it. */
export function correctedStates(model: Model, bug: string): number {
  const { constants } = program(model, { bugs: [bug] })
  const instance = model.instances.find(
    ({ constants: instanceConstants = {}, bugs = [], expect }) =>
      bugs.length === 0 && expect === 'holds' && isEqual(program(model, { constants: instanceConstants }).constants, constants),
  )
  if (instance?.distinct === undefined)
    throw new Error(`${model.name} has no instance without the bug ${bug} that uses the bug's constants`)
  return instance.distinct
}

/** The alternatives for the models that accept any workload. */
const standardWorkloads: Readonly<Record<string, readonly string[]>> = { replication: sampleClients, transactions: workloadNames }

function changes(model: Model, constants: Constants): ConstantChange[] {
  return Object.entries(constants).flatMap(([constant, value]) => {
    const decl = model.constants[constant]
    const { min = 0, oneOf = standardWorkloads[model.name] ?? [] } =
      typeof decl === 'object' ? (decl as { readonly min?: number; readonly oneOf?: readonly string[] }) : {}
    const others =
      typeof value === 'number'
        ? Array.from({ length: Math.max(0, value - min) }, (_, i) => value - 1 - i)
        : typeof value === 'boolean'
          ? [!value]
          : oneOf.filter((other) => workloads.has(constant) && other !== value)
    return others.map((other) => ({ constant, value: other }))
  })
}

function isSmaller({ value }: ConstantChange, changed: CheckResult, baseline: CheckResult, isNamed: boolean): boolean {
  if (typeof value !== 'number') return changed.distinct < baseline.distinct
  const makesNoDifference = isEqual([changed.distinct, changed.generated], [baseline.distinct, baseline.generated])
  return changed.distinct <= baseline.distinct && (isNamed || !makesNoDifference)
}

/** Checks the model, or returns `null` if it rejects the constants. */
function checkIfAccepted(model: Model, options: CheckOptions): CheckResult | null {
  try {
    return check(model, options)
  } catch (error) {
    if (isUserError(error)) return null
    throw error
  }
}
