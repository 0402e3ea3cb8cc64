/**
 * Fits a planned call to the specification of `consistency`. A plan knows only the name of a call and a unique number, but the removal of a
 * unique element removes nothing, and a client may release only a lock that it holds.
 */
import { sortBy } from '../core/collections.ts'
import { badOption } from '../core/errors.ts'
import { mixHash } from '../core/random-stream.ts'
import type { Value } from '../core/value.ts'
import type { Completion } from '../properties/history.ts'
import type { Spec } from '../properties/spec.ts'

/** A call of the run. */
export interface MadeCall {
  readonly name: string
  readonly node: number
  readonly unique: number
  readonly key: Value | undefined
  readonly input: Value
  /** It is `info` while the call is pending. */
  outcome: Completion
  result?: unknown
  /** How the call ended, for reports. Absent while it is pending. */
  describeEnd?: () => string
}

type NewCall = Pick<MadeCall, 'name' | 'node' | 'unique'>

/**
 * Returns the argument of a call that has no function `value`, or `undefined` if there is none to give it yet.
 * @param earlier the earlier calls with the same key
 * @param takesArgument whether the user's function may use its argument
 * @throws UserError `bad-option` if the history needs an argument that the function ignores
 */
export function chooseArgument(spec: Spec, call: NewCall, earlier: readonly MadeCall[], takesArgument: boolean): Value | undefined {
  const { name, node, unique } = call
  if (spec.name === 'set' && (name === 'remove' || name === 'contains')) {
    const additions = earlier.filter((made) => made.name === 'add' || made.name === 'insert')
    // The choice survives shrinking, which removes other additions.
    return sortBy(additions, (made) => mixHash(unique, made.unique))[0]?.input ?? unique
  }
  if (spec.name === 'fenced-lock' && name === 'use')
    return earlier.findLast((made) => made.name === 'acquire' && made.node === node && typeof made.result === 'number')?.result as Value
  if (spec.name === 'owned-mutex' || spec.name === 'reentrant-mutex') return node
  if (takesArgument) return unique
  if (spec.name === 'lease' && name !== 'release')
    throw badOption(
      `checkCluster: calls.${name} does not say how long the lease is; give its milliseconds, as in { run, value: () => 5000 }`,
    )
  return spec.name === 'counter' || spec.name === 'semaphore' ? 1 : unique
}

/** Returns whether a call is an operation of a lock whose argument means nothing to the specification. */
export function isPlainLockCall({ name: lock }: Spec, name: string): boolean {
  return lock === 'mutex' || (lock === 'fenced-lock' && name !== 'use') || (lock === 'lease' && name === 'release')
}

/**
 * Returns whether a client may make a call.
 * @param earlier the earlier calls with the same key
 * @param calls the names of all calls of the test
 */
export function isCallAllowed(spec: Spec, call: NewCall, input: Value, earlier: readonly MadeCall[], calls: readonly string[]): boolean {
  const { precondition } = spec
  if (precondition === undefined) return true
  const own = earlier.filter(({ name, node }) => node === call.node && Object.hasOwn(spec.operations, name))
  // A release with an unknown outcome may have freed the lock.
  const known = own
    .filter(({ name, outcome }) => outcome === 'ok' || (outcome === 'info' && name === 'release'))
    .map(({ name, input, result = null }) => ({ f: name, input, output: result as Value }))
  const isExclusive = spec.name === 'mutex' || spec.name === 'owned-mutex' || (spec.name === 'fenced-lock' && !calls.includes('use'))
  // Many correct locks are granted again to their holder, so the holder does not ask, and no client asks while it may be about to hold.
  if (isExclusive && call.name === 'acquire')
    return own.every(({ describeEnd }) => describeEnd !== undefined) && !precondition({ f: 'release', input }, known)
  return precondition({ f: call.name, input }, known)
}
