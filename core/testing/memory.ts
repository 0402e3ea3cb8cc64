import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** Returns the memory usage without garbage, so that it does not depend on when the collector last ran. */
export function measureLiveMemory(): NodeJS.MemoryUsage {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  collect()
  // A collection may free array buffers in the background, but the next one waits for that.
  collect()
  return process.memoryUsage()
}
