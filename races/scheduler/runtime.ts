/** Installs the patches that every run needs, and removes them when the last user has finished. */
import { stopTrackingContexts } from './context.ts'
import { Patches } from './patches.ts'
import { watchRealIo } from './real-io.ts'
import { installVirtualClock } from './virtual-clock.ts'

const patches = new Patches()
let users = 0

/** Calls `body` with the virtual clock and the I/O watcher installed. Calls may overlap. */
export async function withSchedulerRuntime<T>(body: () => Promise<T>): Promise<T> {
  try {
    if (users++ === 0) {
      installVirtualClock(patches)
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
