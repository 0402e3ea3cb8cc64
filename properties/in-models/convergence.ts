/**
 * Predicates on the state of a replicated system, for use in a model's properties. There each returns a boolean, and the report
 * gets a sentence that describes the violation. Anywhere else, that sentence replaces `false`. The model decides when they apply, for
 * example once no message is in flight and all faults have healed.
 */
import { isPlainContainer } from '../../core/canonical-key.ts'
import { sortBy } from '../../core/collections.ts'
import { reportFailure } from '../../core/failure-messages.ts'
import { keyOf, showValue } from '../../core/value.ts'
import { type Plain, plainOf } from './monitor.ts'

/**
 * Checks that all replicas are equal. Call it once every update has been delivered (Shapiro, Preguiça, Baquero & Zawirski, Conflict-free
 * replicated data types, SSS 2011: replicas that have delivered the same updates have equivalent states).
 * @param replicas the client-visible value of each replica, in replica order
 * @example
 * converged([1, 1, 2]) // 'replica 0 holds 1 and replica 2 holds 2'
 */
export function converged(replicas: Iterable<unknown>): boolean | string {
  const [first, ...others] = [...replicas].map((replica) => ({ shown: show(replica), key: keyOf(toData(replica)) }))
  const other = others.findIndex(({ key }) => key !== first?.key)
  return other === -1 || reportFailure(`replica 0 holds ${first?.shown} and replica ${other + 1} holds ${others[other]?.shown}`)
}

/**
 * Checks that no acknowledged write is lost.
 * @param isKept whether clients can still read the write, or a write that legitimately replaced it
 */
export function durable<W>(acknowledged: Iterable<W>, isKept: (write: W) => boolean): boolean | string {
  for (const write of acknowledged) if (!isKept(write)) return reportFailure(`acknowledged write ${show(write)} is lost`)
  return true
}

/**
 * Checks that every client waiting at a live node can still get a response while the fault lasts.
 *
 * This is the availability of the CAP theorem (Gilbert & Lynch, Brewer's conjecture, SIGACT News 33(2), 2002: every request received by a
 * non-failing node must result in a response), as far as a single state can show it. As an invariant of a finite model, it is violated iff
 * some client waits and only the end of a fault can lead to its response. It does not detect starvation, which is a liveness property.
 * @param waiting the waiting clients of live nodes, each with its request
 * @param canBeHelped whether a step that may lead to the response is possible while the fault lasts
 */
export function available<C>(waiting: Iterable<C>, canBeHelped: (client: C) => boolean): boolean | string {
  for (const client of waiting) if (!canBeHelped(client)) return reportFailure(`${show(client)} cannot get a response until the fault ends`)
  return true
}

/**
 * Checks that the parts of a change take effect all together or not at all (Lynch, Merritt, Weihl & Fekete, Atomic Transactions, 1993).
 * @param parts whether each part took effect, or `null` while it is undecided
 */
export function atomic(parts: Iterable<boolean | null>): boolean | string {
  const all = [...parts]
  const [done, undone] = [all.indexOf(true), all.indexOf(false)]
  return done === -1 || undone === -1 || reportFailure(`part ${done} took effect, but part ${undone} did not`)
}

function show(value: unknown): string {
  return showValue(plainOf(toData(value) as Plain))
}

/** Converts maps and sets to sorted lists and dates to text, and treats `undefined` members as absent. */
function toData(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(toData)
  if (value instanceof Map || value instanceof Set) return sortBy([...value].map(toData), (element) => keyOf(element))
  if (value instanceof Date) return value.toJSON()
  if (!isPlainContainer(value)) return value
  return Object.fromEntries(Object.entries(value).flatMap(([key, member]) => (member === undefined ? [] : [[key, toData(member)]])))
}
