/**
 * Finds the connections whose sharing has kept orders out of a search.
 *
 * A connection delivers requests and replies in order, so a call cannot get two operations ahead of another call that waits on the same
 * connection. Two instances of the application can. That makes a difference only if both calls have several operations that conflict with
 * those of other calls, since single operations can be queued in any order. If whole transactions wait for the only connection of a pool,
 * they never overlap at all.
 */

import v8 from 'node:v8'
import { createGap, type Gap } from '../../core/gaps.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { listCallerFiles } from '../../runtime/caller-files.ts'
import { probeHost } from '../../runtime/host.ts'
import { findCreator } from '../scheduler/call-sites.ts'
import { rawContext } from '../scheduler/context.ts'
import { conflicts } from '../scheduler/footprint.ts'
import { hasRole } from '../scheduler/libraries.ts'
import type { Run, RunCall } from '../scheduler/run.ts'
import type { StepChoice } from '../scheduler/types.ts'

/** A step in which a call has used a connection. */
interface ConnectionUse {
  readonly step: StepChoice
  readonly connection: object
  /** The kind of server, such as `Redis`. */
  readonly server: string
  /** Whether the step belongs to a transaction, for whose connection another call is waiting. */
  readonly keepsCallWaiting: boolean
}

const usesByRun = new WeakMap<Run, ConnectionUse[]>()
const waitsByRun = new WeakMap<Run, ClientWaits>()

/** Records that the current step of a run uses a connection. Background work does not count. */
export function recordConnectionUse(run: Run, connection: object, server: string, isInTransaction = false): void {
  const step = run.trace.at(-1)
  if (step === undefined || step.call < 0) return
  const uses = getOrMake(usesByRun, run, () => [])
  const isOnly = uses.every((use) => use.server !== server || use.connection === connection)
  if (!isOnly) waitsByRun.get(run)?.stop()
  const isWatched = isOnly && isInTransaction && !run.settings.isSerial
  const keepsCallWaiting = isWatched && getOrMake(waitsByRun, run, () => new ClientWaits(run)).hasWaitingCall(step.call)
  uses.push({ step, connection, server, keepsCallWaiting })
}

/** Tells a call that waits within a pool from one that waits for a lock of the application, by the code that has created its promises. */
class ClientWaits {
  readonly stop: () => void
  readonly #run: Run
  /** The unsettled promises that clients have created for calls which have not used a connection yet. */
  readonly #pending: Map<Promise<unknown>, RunCall> = new Map()

  constructor(run: Run) {
    this.#run = run
    const init = (promise: Promise<unknown>): void => {
      const call = rawContext()?.call
      if (call?.run !== run || call.index < 0 || usesByRun.get(run)?.some(({ step }) => step.call === call.index)) return
      if (hasRole(findCreator(listCallerFiles(init, 6)), 'realTimers')) this.#pending.set(promise, call)
    }
    const settled = (promise: Promise<unknown>): unknown => this.#pending.delete(promise)
    this.stop = probeHost().hasAsyncHooks ? (v8.promiseHooks.createHook({ init, settled }) as () => void) : () => {}
    run.on('end', this.stop)
    run.on('release', this.stop)
  }

  /** Returns whether a call waits for a client, and has no step that could end the wait. Without hooks, any wait counts. */
  hasWaitingCall(except: number): boolean {
    const run = this.#run
    return (probeHost().hasAsyncHooks ? [...this.#pending.values()] : run.calls).some(
      (call) =>
        call.index !== except && call.outcome === undefined && !run.hasPendingSteps((step) => step.call === call && step.kind !== 'timer'),
    )
  }
}

/** The evidence of shared connections in the runs of one search. Each set holds kinds of server. */
export class SharedConnections {
  /** The servers at which two calls have used one connection for operations whose order matters. */
  readonly #contested: Set<string> = new Set()
  /** The servers at which a request has waited behind that of another call on such a connection. */
  readonly #queued: Set<string> = new Set()
  /** The servers to which a run has used several connections. A pool that only reuses an idle connection excludes no order. */
  readonly #pooled: Set<string> = new Set()
  /** The servers at which a call has waited for the connection of another's transaction. */
  readonly #exclusive: Set<string> = new Set()

  add(run: Run): void {
    const uses = usesByRun.get(run) ?? []
    for (const { server, keepsCallWaiting } of uses) if (keepsCallWaiting) this.#exclusive.add(server)
    for (const [connection, server] of new Map(uses.map((use) => [use.connection, use.server]))) {
      if (uses.some((use) => use.server === server && use.connection !== connection)) this.#pooled.add(server)
      const steps = uses.flatMap((use) => (use.connection === connection ? [use.step] : []))
      const isQueued = steps.some((step) => hasWaitedForOtherCall(step, run.trace))
      if (this.#queued.has(server) || (this.#pooled.has(server) && !isQueued) || !isContested(steps, run.trace)) continue
      this.#contested.add(server)
      if (isQueued) this.#queued.add(server)
    }
  }

  listGaps(): Gap[] {
    return [...this.#contested]
      .filter((server) => this.#isPoolOfOne(server))
      .map((server) =>
        createGap('one-connection', {
          cause: `The calls waited for the only connection to ${server}, so their transactions never overlapped.`,
          remedy: 'Give the pool several connections.',
        }),
      )
  }

  #isPoolOfOne(server: string): boolean {
    return this.#exclusive.has(server) && !this.#pooled.has(server)
  }

  /** Returns a sentence for each other server at which orders were excluded. */
  listUntested(): string[] {
    return [...this.#contested]
      .filter((server) => !this.#isPoolOfOne(server) && (this.#queued.has(server) || !this.#pooled.has(server)))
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
