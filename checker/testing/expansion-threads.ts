/** Stand-ins for the threads that expand states. */

import type { Model } from '../language/model.ts'
import type { ExpansionReceipt, ThreadStarter } from '../search/thread-protocol.ts'
import { type EngineSettings, withSettings } from '../settings.ts'
import type { CheckOptions } from '../strategies/check-options.ts'
import { prepareExpansionOrders } from '../thread-tasks.ts'

export interface ThreadOptions {
  readonly workers?: number
  /** The number of times that each receipt has not arrived yet. */
  readonly delay?: number
  readonly settings?: Partial<EngineSettings>
}

/**
 * Returns options with which even a tiny search uses threads. They run on the caller's thread, but exchange only copies.
 * @param load returns the model of a thread
 */
export function withFakeThreads(
  load: () => Model,
  options: CheckOptions,
  { workers = 3, delay = 0, settings }: ThreadOptions = {},
): CheckOptions {
  const eager = withSettings({ tier: 'direct', statesPerThread: 1, threadsMax: workers, threadVerifications: 0, ...settings }, options)
  const startThread: ThreadStarter = () => {
    const fill = prepareExpansionOrders(load(), eager)
    const receipts: ExpansionReceipt[] = []
    let waits = 0
    return {
      send: (order) => void receipts.push(structuredClone(fill(structuredClone(order)))),
      receive: () => (waits++ % (delay + 1) < delay ? null : (receipts.shift() ?? null)),
    }
  }
  return { ...eager, workers, startThread }
}
