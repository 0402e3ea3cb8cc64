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

type Constants = Readonly<Record<string, number | boolean | string>>

/** A new value for one constant. */
export interface Change {
  readonly constant: string
  readonly value: number | boolean | string
}

export interface Smaller {
  /** Number of states of the correct model at the bug's constants. */
  readonly distinct: number
  /** The changes that make the instance smaller. */
  readonly tried: readonly Change[]
  /** The tried changes at which the bug still violates its property. */
  readonly found: readonly Change[]
  /** The tried changes at which the search was inconclusive. */
  readonly undecided: readonly Change[]
}

/** Names of the constants that select a client workload. */
const workloads: ReadonlySet<string> = new Set(['clients'])

/**
 * Tries every smaller variant of a bug's constants. Throws if the model does not hold at those constants without the bug.
 * @param limits applied to each search for the bug
 */
export function smallerConstants(model: Model, bug: string, limits: Pick<CheckOptions, 'maxStates' | 'timeMs'> = {}): Smaller {
  const { constants } = program(model, { bugs: [bug] })
  const { violates = '', constants: named = {} } = model.bugs[bug] ?? { about: '' }
  const now = check(model, { constants, checkPurity: false })
  if (now.verdict !== 'holds') throw new Error(`${model.name} without the bug ${bug} does not hold at the constants that the bug brings`)
  const tried: Change[] = []
  const found: Change[] = []
  const undecided: Change[] = []
  for (const change of changes(model, constants)) {
    const there = { ...constants, [change.constant]: change.value }
    const corrected = checkIfAccepted(model, { constants: there, maxStates: now.distinct + 1, checkPurity: false })
    if (corrected?.verdict !== 'holds' || !isSmaller(change, corrected, now, Object.hasOwn(named, change.constant))) continue
    tried.push(change)
    const isAsked = corrected.properties[violates] !== undefined
    const { verdict } = isAsked
      ? check(model, { constants: there, bugs: [bug], properties: [violates], checkPurity: false, ...limits })
      : { verdict: 'holds' }
    if (verdict === 'violated') found.push(change)
    if (verdict === 'inconclusive') undecided.push(change)
  }
  return { distinct: now.distinct, tried, found, undecided }
}

/** Returns the declared number of states of the correct model at a bug's constants. Throws if no instance declares it. */
export function correctedStates(model: Model, bug: string): number {
  const { constants } = program(model, { bugs: [bug] })
  const instance = model.instances.find(
    ({ constants: own = {}, bugs = [], expect }) =>
      bugs.length === 0 && expect === 'holds' && isEqual(program(model, { constants: own }).constants, constants),
  )
  if (instance?.distinct === undefined)
    throw new Error(`${model.name} has no instance without the bug ${bug} at the constants that it brings`)
  return instance.distinct
}

function changes(model: Model, constants: Constants): Change[] {
  return Object.entries(constants).flatMap(([constant, value]) => {
    const decl = model.constants[constant]
    const { min = 0, oneOf = [] } = typeof decl === 'object' ? (decl as { readonly min?: number; readonly oneOf?: readonly string[] }) : {}
    const others =
      typeof value === 'number'
        ? Array.from({ length: Math.max(0, value - min) }, (_, i) => value - 1 - i)
        : typeof value === 'boolean'
          ? [!value]
          : oneOf.filter((other) => workloads.has(constant) && other !== value)
    return others.map((other) => ({ constant, value: other }))
  })
}

function isSmaller({ value }: Change, there: CheckResult, now: CheckResult, isNamed: boolean): boolean {
  if (typeof value !== 'number') return there.distinct < now.distinct
  const makesNoDifference = isEqual([there.distinct, there.generated], [now.distinct, now.generated])
  return there.distinct <= now.distinct && (isNamed || !makesNoDifference)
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
