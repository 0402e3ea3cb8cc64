/** Installs the patches that every run needs, and removes them when the last user has finished. */

import { installClocks } from '../../runtime/clocks.ts'
import { Patches } from '../../runtime/patches.ts'
import { installTimers } from '../../runtime/timers.ts'
import { measureClockOffsets } from './clock.ts'
import { rawContext, runInContext, runOutside, stopTrackingContexts } from './context.ts'
import { watchMicrotasks } from './microtasks.ts'
import { watchUncontrolledIo } from './real-io.ts'
import type { ManagedRun, RunCall } from './run.ts'
import { findTimerStarter } from './timers.ts'
import type { DelegatingStrategy } from './types.ts'

const patches = new Patches()
let users = 0

/**
 * Calls `body` with the virtual clock and the I/O watcher installed. Calls may overlap.
 * @param keepsFakeTimers whether timers and clocks that a test has replaced stay under the test's control
 */
export async function withSchedulerRuntime<T>(body: () => Promise<T>, keepsFakeTimers = false): Promise<T> {
  try {
    if (users++ === 0) {
      installVirtualTime(keepsFakeTimers)
      watchUncontrolledIo(patches)
      watchMicrotasks(patches)
    }
    return await body()
  } finally {
    if (--users === 0) {
      patches.restore()
      stopTrackingContexts()
    }
  }
}

function installVirtualTime(keepsFakeTimers: boolean): void {
  // Vitest, Jest and Sinon mark their functions with `clock`, and those of `node:test` are bound.
  const areTimersFake = 'clock' in setTimeout || setTimeout.name.startsWith('bound ')
  if (keepsFakeTimers && areTimersFake) return
  installTimers(patches, findTimerStarter)
  if (keepsFakeTimers && !String(Date).includes('[native code]')) return
  measureClockOffsets()
  installClocks(patches, () => rawContext()?.call.run.clock)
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
