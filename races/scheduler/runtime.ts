/** Installs the patches that every run needs, and removes them when the last user has finished. */

import { Patches } from '../../runtime/patches.ts'
import { runInContext, runOutside, stopTrackingContexts } from './context.ts'
import { watchRealIo } from './real-io.ts'
import type { Run, RunCall } from './run.ts'
import type { DelegatingStrategy } from './types.ts'
import { installVirtualClock } from './virtual-clock.ts'

const patches = new Patches()
let users = 0

/**
 * Calls `body` with the virtual clock and the I/O watcher installed. Calls may overlap.
 * @param keepsFakeTimers see `installVirtualClock`
 */
export async function withSchedulerRuntime<T>(body: () => Promise<T>, keepsFakeTimers = false): Promise<T> {
  try {
    if (users++ === 0) {
      installVirtualClock(patches, keepsFakeTimers)
      watchRealIo(patches)
    }
    return await body()
  } finally {
    if (--users === 0) {
      patches.restore()
      stopTrackingContexts()
    }
  }
}

/** Calls `run.execute` with each body in the context of its call. It requires `withSchedulerRuntime`. */
export function executeRun(
  run: Run,
  bodies: readonly (readonly [name: string, body: () => unknown])[],
  strategy: DelegatingStrategy,
  startsTogether = false,
): Promise<void> {
  const inContext = bodies.map(([name, body]) => [name, (call: RunCall) => runInContext({ call }, async () => body())] as const)
  return runOutside(() => run.execute(inContext, strategy, startsTogether))
}
