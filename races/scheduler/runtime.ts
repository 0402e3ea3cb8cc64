/** Installs the patches that every run needs, and removes them when the last user has finished. */

import { badOption } from '../../core/errors.ts'
import { installClocks, reclaimDate, type VirtualClock } from '../../runtime/clocks.ts'
import { Patches } from '../../runtime/patches.ts'
import { realDateNow } from '../../runtime/real-time.ts'
import { installTimers } from '../../runtime/timers.ts'
import { measureClockOffsets } from './clock.ts'
import { rawContext, runInContext, runOutside, stopTrackingContexts } from './context.ts'
import { watchTicks } from './microtasks.ts'
import { watchUncontrolledIo } from './real-io.ts'
import type { ManagedRun, RunCall } from './run.ts'
import { watchSavedClocks } from './saved-clocks.ts'
import { findTimerStarter } from './timers.ts'
import type { DelegatingStrategy } from './types.ts'

const watchers = new Patches()
let users = 0
/** The number of users that have virtual clocks. The offsets of the clocks must not change under them. */
let clockUsers = 0

/**
 * Calls `body` with the virtual clock and the I/O watcher installed. Calls may overlap.
 * @param keepsFakeTimers whether timers and clocks that a test has replaced stay under the test's control
 */
export async function withSchedulerRuntime<T>(body: () => Promise<T>, keepsFakeTimers = false): Promise<T> {
  const time = new Patches()
  try {
    if (users++ === 0) {
      watchUncontrolledIo(watchers)
      watchTicks(watchers)
      watchSavedClocks(watchers)
    }
    // Each user asks for virtual time itself, because an earlier one may have kept its fake timers.
    installVirtualTime(time, keepsFakeTimers)
    return await body()
  } finally {
    time.restore()
    if (--users === 0) {
      watchers.restore()
      stopTrackingContexts()
    }
  }
}

function installVirtualTime(patches: Patches, keepsFakeTimers: boolean): void {
  if (keepsFakeTimers && areTimersFake()) return
  installTimers(patches, findTimerStarter)
  if (keepsFakeTimers && !String(Date).includes('[native code]')) return
  if (clockUsers++ === 0) measureClockOffsets()
  patches.onRestore(() => clockUsers--)
  installClocks(patches, findClock)
}

function findClock(): VirtualClock | undefined {
  const run = rawContext()?.call.run
  const offsetMs = run?.phase === 'setup' ? run.settings.dateOffsetMs : undefined
  if (run?.clock !== undefined || offsetMs === undefined) return run?.clock
  const readHrtime = (): bigint => runOutside(() => process.hrtime.bigint())
  return { dateMs: realDateNow() + offsetMs, uptimeMs: runOutside(() => performance.now()), readHrtime }
}

function areTimersFake(): boolean {
  // Vitest, Jest and Sinon mark their functions with `clock`, and those of `node:test` are bound.
  return 'clock' in setTimeout || setTimeout.name.startsWith('bound ')
}

/** Returns the error for a test whose fake timers would take the timers of the calls away from the search. */
export function createFakeTimersError(): Error {
  return badOption("checkRaces has its own virtual timers; turn off the test runner's fake timers, or fake only Date")
}

/**
 * Takes the date back from a mock that `setup` has installed, until `patches` is restored. Restore it before `teardown`, which may remove
 * the mock.
 * @throws UserError `bad-option` if `setup` has installed fake timers
 */
export function reclaimTime(patches: Patches): void {
  if (areTimersFake()) throw createFakeTimersError()
  reclaimDate(patches)
}

/** Calls `run.execute` with each body in the context of its call. It requires `withSchedulerRuntime`. */
export function executeRun(
  run: ManagedRun,
  bodies: readonly (readonly [name: string, body: () => unknown])[],
  strategy: DelegatingStrategy,
  startsTogether = false,
): Promise<void> {
  const inContext = bodies.map(([name, body]) => [name, (call: RunCall) => runInContext({ call }, async () => body())] as const)
  return runOutside(() => run.execute(inContext, strategy, startsTogether))
}
