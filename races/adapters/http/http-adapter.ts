/** Schedules HTTP requests, and attributes the handlers of this process to the calls that send them. */
import { type CallContext, currentCall, currentContext } from '../../scheduler/context.ts'
import { realTimers } from '../../scheduler/real-time.ts'
import type { Run } from '../../scheduler/run.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'
import { watchHttpClients } from './clients.ts'
import { CompressionWatcher } from './compression.ts'
import { HttpExchange, type StepMerger } from './exchange.ts'
import { LocalServers } from './local-servers.ts'
import { unwrapMockFetch, wrapMockFetch } from './mock-fetch.ts'

export function httpAdapter({ patches }: AdapterEnvironment): AdapterSession {
  let exchanges: HttpExchange[] = []
  let runs = 0
  const handlerContexts = new WeakSet<CallContext>()
  const compression = new CompressionWatcher(patches)
  const merger = createStepMerger(() => runs === 1)
  const servers = new LocalServers(patches, (socket) => {
    const call = exchanges.findLast(({ peer }) => peer === socket)?.context.call
    if (call === undefined) return undefined
    const context = { call }
    handlerContexts.add(context)
    return context
  })
  watchHttpClients(patches, () => {
    const call = currentCall()
    if (call === undefined) return undefined
    const context = currentContext() ?? { call }
    const isFromTest = call !== call.run.background && !handlerContexts.has(context) && context.onRealIo === undefined
    const exchange = new HttpExchange(context, servers, isFromTest ? merger : undefined)
    exchanges.push(exchange)
    call.run.wake()
    return exchange
  })
  wrapMockFetch()
  patches.onRestore(unwrapMockFetch)

  function isTransferring(run: Run): boolean {
    const waits = exchanges.map((exchange) => exchange.findWait())
    const isLocal = waits.includes('local') || compression.isBusy()
    // Node's parser reads a server's socket without any event, and a local transfer takes less time than the shortest timer.
    if (isLocal) realTimers.setImmediate(() => run.wake())
    return isLocal || waits.includes('remote')
  }

  return {
    beginRun: async (run) => {
      runs++
      wrapMockFetch()
      servers.resetUnixSockets()
      run.holdWhenever(() => isTransferring(run), 'an HTTP request')
    },
    endRun: async () => {
      for (const exchange of exchanges) exchange.cancel()
      exchanges = []
    },
  }
}

/**
 * Two more steps for each request would multiply the schedules of a typical test by ten or more. They are left out where the test calls
 * a handler that has operations of its own: the request goes out in the call's start step, and the response arrives in the step that
 * writes it. That loses a schedule only if both the client and the handler access shared variables in that one step.
 *
 * A request is sent before its handler is known, so handlers are learned, and only in the first run, so that schedules repeat.
 */
function createStepMerger(isFirstRun: () => boolean): StepMerger {
  const requests = new Set<string>()
  return {
    reachesApplication: ({ index }, request) => requests.has(`${index} ${request}`),
    learn: ({ index }, request) => void (isFirstRun() && requests.add(`${index} ${request}`)),
  }
}
