/** Makes the final calls of a run, which show that a service that has recovered also takes new work. */
import { groupsOf } from '../core/groups.ts'
import type { CallHistory, CallRecord } from './call-history.ts'
import type { FinalCall, PlannedCall } from './engine/plan.ts'
import type { ClusterSimulator } from './engine/simulator.ts'
import type { ClusterViolation } from './engine/violation.ts'

/** The built-in property that a final call violates if it never settles. */
export const callsSettle = 'callsSettle'

/** The delays after which a call is made again if it has thrown on every node. The client of a database may still be reconnecting. */
const retryDelaysMs: readonly number[] = [2000, 8000, 20_000]

/** The final calls with one name, one for each of its nodes. */
interface CallGroup {
  readonly calls: readonly FinalCall[]
  /** The steps of the latest attempt. */
  steps: readonly PlannedCall[]
  attempts: number
}

/** Returns the name under which `accept` allows a call never to settle. */
export function nameBlockedCall(name: string): string {
  return `${callsSettle}:${name}`
}

export class FinalCalls {
  /** The call that the latest poll has waited for, if any. */
  pending: CallRecord | undefined
  readonly #simulator: ClusterSimulator
  readonly #history: CallHistory
  readonly #groups: readonly CallGroup[]
  #lastUnique = 0

  constructor(simulator: ClusterSimulator, history: CallHistory) {
    this.#simulator = simulator
    this.#history = history
    const groups = groupsOf(simulator.plan.finalCalls ?? [], ({ name }) => name)
    this.#groups = [...groups.values()].map((calls) => ({ calls, steps: [], attempts: 0 }))
  }

  /** Makes the calls that are due, and returns a violation for each name that has not finished. */
  poll(): ClusterViolation[] {
    this.pending = undefined
    return this.#groups.flatMap((group) => this.#pollGroup(group))
  }

  #pollGroup(group: CallGroup): ClusterViolation[] {
    const simulator = this.#simulator
    const notYet = [{ property: callsSettle, message: '', withinMs: Number.POSITIVE_INFINITY }]
    if (group.attempts === 0) return this.#attempt(group, notYet)
    // A call has no record if its node has finished, or if the specification does not allow it now.
    const records = group.steps.flatMap((step) => this.#history.records.get(step) ?? [])
    const pending = records.find(({ describeEnd }) => describeEnd === undefined)
    if (pending !== undefined) {
      if (group.calls.some(({ mayBlock }) => mayBlock)) return []
      this.pending ??= pending
      return [{ property: callsSettle, message: `${pending.text} on ${simulator.nameOf(pending.node)} never returns or throws` }]
    }
    const [first] = group.steps
    const hasThrown = records.length > 0 && records.every(({ error }) => error !== undefined)
    if (first === undefined || !hasThrown || !simulator.hasServers) return []
    const delayMs = retryDelaysMs[group.attempts - 1]
    if (delayMs !== undefined) return simulator.nowMs < first.atMs + delayMs ? notYet : this.#attempt(group, notYet)
    simulator.notes.add(`In some runs, ${first.name} still threw on every node 30 s after the cluster had recovered.`)
    return []
  }

  #attempt(group: CallGroup, violations: ClusterViolation[]): ClusterViolation[] {
    const { nowMs } = this.#simulator
    this.#lastUnique = Math.max(this.#lastUnique, this.#history.lastUnique)
    group.attempts++
    group.steps = group.calls.map(({ name, node }) => ({ kind: 'call', name, node, atMs: nowMs, value: ++this.#lastUnique, isFinal: true }))
    for (const step of group.steps) this.#simulator.scheduleStep(step)
    return violations
  }
}
