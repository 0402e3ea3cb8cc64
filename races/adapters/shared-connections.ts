/**
 * Finds the connections whose sharing has kept orders out of a search.
 *
 * A connection delivers requests and replies in order, so a call cannot get two operations ahead of another call that waits on the same
 * connection. Two instances of the application can. That makes a difference only if both calls have several operations that conflict with
 * those of other calls, since single operations can be queued in any order.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { conflicts } from '../scheduler/footprint.ts'
import type { Run } from '../scheduler/run.ts'
import type { StepChoice } from '../scheduler/types.ts'

/** A step in which a call has used a connection. */
interface ConnectionUse {
  readonly step: StepChoice
  readonly connection: object
  /** The kind of server, such as `Redis`. */
  readonly server: string
}

const usesByRun = new WeakMap<Run, ConnectionUse[]>()

/** Records that the current step of a run uses a connection. Background work does not count. */
export function recordConnectionUse(run: Run, connection: object, server: string): void {
  const step = run.trace.at(-1)
  if (step !== undefined && step.call >= 0) getOrMake(usesByRun, run, () => []).push({ step, connection, server })
}

/** The evidence of shared connections in the runs of one search. Each set holds kinds of server. */
export class SharedConnections {
  /** The servers at which two calls have used one connection for operations whose order matters. */
  readonly #contested: Set<string> = new Set()
  /** The servers at which a request has waited behind that of another call on such a connection. */
  readonly #queued: Set<string> = new Set()
  /** The servers to which a run has used several connections. A pool that only reuses an idle connection excludes no order. */
  readonly #pooled: Set<string> = new Set()

  add(run: Run): void {
    const uses = usesByRun.get(run) ?? []
    for (const [connection, server] of new Map(uses.map((use) => [use.connection, use.server]))) {
      if (uses.some((use) => use.server === server && use.connection !== connection)) this.#pooled.add(server)
      const steps = uses.flatMap((use) => (use.connection === connection ? [use.step] : []))
      const isQueued = steps.some((step) => hasWaitedForOtherCall(step, run.trace))
      if (this.#queued.has(server) || (this.#pooled.has(server) && !isQueued) || !isContested(steps, run.trace)) continue
      this.#contested.add(server)
      if (isQueued) this.#queued.add(server)
    }
  }

  /** Returns a sentence for each server at which orders were excluded. */
  listUntested(): string[] {
    return [...this.#contested]
      .filter((server) => this.#queued.has(server) || !this.#pooled.has(server))
      .map(
        (server) =>
          `The calls shared one connection to ${server}, which excludes some orders that two instances of the application can take; give each call its own client to try those.`,
      )
  }
}

function hasWaitedForOtherCall({ call, causes: [creator = -1, predecessor = -1] }: StepChoice, trace: readonly StepChoice[]): boolean {
  return predecessor > creator && trace[predecessor]?.call !== call
}

/** Returns whether one call has several conflicting operations among the steps of a connection, and another of its users has several anywhere. */
function isContested(steps: readonly StepChoice[], trace: readonly StepChoice[]): boolean {
  const operations = trace.filter(({ kind }) => kind === 'send')
  const hasSeveralConflicts = (call: number, among: readonly StepChoice[]): boolean =>
    among.filter((step) => step.call === call && operations.some((other) => other.call !== call && conflicts(step, other))).length > 1
  const rivals = [...new Set(steps.map(({ call }) => call))].filter((call) => hasSeveralConflicts(call, operations))
  return rivals.length > 1 && rivals.some((call) => hasSeveralConflicts(call, steps))
}
