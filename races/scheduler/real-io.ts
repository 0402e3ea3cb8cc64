/**
 * Notices the real I/O of a call that no adapter schedules. The run waits for it where its end can be observed, so that it cannot disturb
 * a schedule, and names it in the result, because its order was not varied.
 */
import { createHook } from 'node:async_hooks'
import { Socket } from 'node:net'
import type { Patches } from '../../runtime/patches.ts'
import { isInfrastructure, listCallerFiles } from './call-sites.ts'
import { currentContext } from './context.ts'
import type { Run } from './run.ts'

/** The members by which Node's request objects show that their callback is still to come. */
export interface AsyncRequest {
  readonly ondone?: unknown
  readonly oncomplete?: unknown
  readonly promise?: unknown
  /** Shared by the requests of one `readFile`. */
  readonly context?: object
  readonly _destroyed?: boolean
  readonly _idleTimeout?: number
  readonly _repeat?: number | null
  hasRef?(): boolean
}

/** A real timer that is longer than this is assumed to be a timeout that will be cancelled, and is not waited for. */
const maxAwaitedTimerMs = 1000

/** The sockets whose traffic an adapter schedules and waits for. */
export const controlledSockets: WeakSet<Socket> = new WeakSet()

/** The requests that an adapter completes itself, and the contexts of those that continue one of its steps. */
export const controlledRequests: WeakSet<object> = new WeakSet()

/** A call that uses `setImmediate` more often than this within one step is assumed to poll for the effect of another step. */
const maxImmediatesPerStep = 100
const immediateCounts = new WeakMap<Run, { readonly step: number; readonly count: number }>()

/** Counts a `setImmediate`, and returns their number in the current step. */
function countImmediate(run: Run): number {
  const [step, last] = [run.trace.length, immediateCounts.get(run)]
  const count = last?.step === step ? last.count + 1 : 1
  immediateCounts.set(run, { step, count })
  return count
}

export function watchRealIo(patches: Patches): void {
  /** By async ID, a function that marks a request as finished. */
  const unfinished = new Map<number, () => void>()

  function init(id: number, type: string, _trigger: number, request: AsyncRequest): void {
    const context = type === 'PROMISE' || type === 'TickObject' ? undefined : currentContext()
    if (context === undefined) return
    const { run } = context.call
    const hold = (what: string, isPending: () => boolean): void => {
      unfinished.set(id, () => run.wake())
      run.on('end', () => unfinished.delete(id))
      run.holdWhile(() => unfinished.has(id) && isPending(), what)
    }
    const report = (what: string): void => {
      if (context.onRealIo === undefined) run.uncontrolled.add(what)
    }
    // A synchronous file or crypto call creates a request too, but gives it no callback. Closing a `FileHandle` is never synchronous.
    const hasCallback = (): boolean => Boolean(request.ondone ?? request.oncomplete ?? request.promise) && !controlledRequests.has(request)
    if (type === 'Immediate') {
      const isPolling = countImmediate(run) > maxImmediatesPerStep
      hold('setImmediate', () => request._destroyed === false && !(isPolling && run.hasPendingSteps()))
    } else if (type === 'FILEHANDLECLOSEREQ') hold('a file system call', () => true)
    else if (type.startsWith('sqlite3.')) hold('a SQLite call', () => true)
    else if (type.startsWith('FSREQ'))
      hold('a file system call', () => {
        if (hasCallback() && !controlledRequests.has(request.context ?? request)) report('file system calls')
        return hasCallback()
      })
    else if (/REQUEST$/.test(type) && !type.startsWith('HTTP')) hold('a cryptographic function', hasCallback)
    else if (type === 'Timeout') {
      const caller = findTimerCreator(init)
      if (caller === undefined || isInfrastructure(caller) || caller.includes('virtual-clock')) return
      report('a timer function that was saved before the search began')
      hold('a real timer', () => !request._destroyed && !request._repeat && (request._idleTimeout ?? 0) <= maxAwaitedTimerMs)
      if (request._repeat || (request._idleTimeout ?? 0) > maxAwaitedTimerMs) run.mayAwaitUnknownIo = true
    } else if (Object.hasOwn(unobservableIo, type)) reportUnobservable(unobservableIo[type] as string)
  }

  const finish = (id: number): void => {
    unfinished.get(id)?.()
    unfinished.delete(id)
  }
  const hook = createHook({ init, after: finish }).enable()
  patches.onRestore(() => hook.disable())

  // A write to an open socket usually completes at once, and creates no asynchronous resource.
  patches.replace(Socket.prototype, 'write', (original) => {
    return function write(this: Socket, ...args: unknown[]): boolean {
      if (currentContext() !== undefined && this.remotePort !== undefined && !controlledSockets.has(this))
        reportUnobservable(`a socket to ${this.remoteAddress}:${this.remotePort}`)
      return Reflect.apply(original, this, args)
    }
  })
}

/** Returns the file that created the real timer for which the async hook `init` is running. */
export function findTimerCreator(init: (...args: never[]) => void): string | undefined {
  // The first frames are Node's, up to its `setTimeout` or whichever of its functions needs a timer.
  return listCallerFiles(init, 8).find((file) => !/^node:(internal\/(async_hooks|timers)|timers)/.test(file))
}

/** Descriptions of the I/O whose end cannot be observed, by the type of its asynchronous resource. */
export const unobservableIo: Readonly<Record<string, string>> = {
  TCPCONNECTWRAP: 'a new TCP connection',
  PIPECONNECTWRAP: 'a new Unix socket connection',
  GETADDRINFOREQWRAP: 'a DNS lookup',
  QUERYWRAP: 'a DNS lookup',
  UDPSENDWRAP: 'a UDP socket',
  PROCESSWRAP: 'a child process',
  WORKER: 'a worker thread',
}

function reportUnobservable(what: string): void {
  const context = currentContext()
  if (context === undefined) return
  if (context.onRealIo !== undefined) context.onRealIo()
  else {
    context.call.run.uncontrolled.add(what)
    context.call.run.mayAwaitUnknownIo = true
  }
}
