/** Tracks which call the running code belongs to, across awaits and callbacks. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Run, RunCall } from './run.ts'

export interface CallContext {
  readonly call: RunCall
  /** A callback for when a function that the user marked as an operation starts real I/O. It is present only inside such a function. */
  readonly onRealIo?: () => void
}

/** The context of the scheduler's and the adapters' own work, which is never scheduled. */
const outside = Symbol('outside')

const storage = new AsyncLocalStorage<CallContext | typeof outside>()

/** The run that adopts operations whose context was lost. */
let adoptingRun: Run | null = null
/** The runs to which `currentCall` has attributed code without a context. */
const runsWithAdoptions = new WeakSet<Run>()

/** Returns the context of the running code, even if its run has ended. */
export function rawContext(): CallContext | undefined {
  const context = storage.getStore()
  return context === outside ? undefined : context
}

/** Returns the context of the running code, if its run is being scheduled. */
export function currentContext(): CallContext | undefined {
  const context = rawContext()
  return context?.call.run.phase === 'running' ? context : undefined
}

/**
 * Returns the call to which an operation belongs, or `undefined` if the operation must run directly: during `setup` and `check`, and in
 * `runOutside`. An operation that has lost its context, for example in the callback of a shared emitter, counts as background work.
 */
export function currentCall(): RunCall | undefined {
  if (storage.getStore() === outside || rawContext()?.call.run.phase === 'aborted') return undefined
  const call = currentContext()?.call
  if (call !== undefined || adoptingRun?.phase !== 'running') return call
  runsWithAdoptions.add(adoptingRun)
  return adoptingRun.background
}

/** Returns whether some of a run's operations may come from code without its context, such as a timer that started before `setup`. */
export function hasAdoptedWork(run: Run): boolean {
  return runsWithAdoptions.has(run) && run.trace.some(({ kind, call }) => kind === 'send' && call < 0)
}

export function runInContext<T>(context: CallContext, body: () => T): T {
  return storage.run(context, body)
}

/** Runs `body`, and everything that it starts, with real timers and without scheduling. */
export function runOutside<T>(body: () => T): T {
  return storage.run(outside, body)
}

export function setAdoptingRun(run: Run | null): void {
  adoptingRun = run
}

/** Stops tracking contexts until the next run, since tracking slows down every promise in the process. */
export function stopTrackingContexts(): void {
  storage.disable()
}
