import type { QueueTimeouts } from '../jobs/timeouts.ts'
import { createPreloadFlag, locateExport } from './process.ts'

/** Returns the environment variables that give the built CLI other timeouts for its queue. */
export function overrideTimeouts(timeouts: Partial<QueueTimeouts>): Record<string, string> {
  const bundle = locateExport('cli/jobs/timeouts.ts', 'queueTimeouts')
  return {
    NODE_OPTIONS: createPreloadFlag(`import { queueTimeouts } from '${bundle}'; Object.assign(queueTimeouts, ${JSON.stringify(timeouts)})`),
  }
}
