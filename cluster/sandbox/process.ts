/** Gives each simulated node its own console and process. */
import { EventEmitter } from 'node:events'
import { format } from 'node:util'
import { runInThisContext } from 'node:vm'
import { getOrMake } from '../../core/get-or-make.ts'
import { fillRecord } from '../../core/groups.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { simulateMethods } from './context.ts'

/** Jest gives tests a copy of `process`, which receives no events. */
export const realProcess: NodeJS.Process = runInThisContext('process')

/** By program, the listeners that it has added to `process`. */
const processListeners = new WeakMap<Incarnation, EventEmitter>()
const listenerMethods = [
  'on',
  'once',
  'addListener',
  'prependListener',
  'prependOnceListener',
  'off',
  'removeListener',
  'removeAllListeners',
] as const

/** Passes an uncaught exception, or the rejection of `promise`, to a program's listeners. Returns whether it has any. */
export function emitUncaught(node: Incarnation, error: unknown, promise: object | undefined): boolean {
  const listeners = processListeners.get(node)
  if (listeners === undefined || !node.isAlive) return false
  const origin = promise === undefined ? 'uncaughtException' : 'unhandledRejection'
  const name = listeners.listenerCount(origin) > 0 ? origin : 'uncaughtException'
  if (listeners.listenerCount(name) === 0) return false
  node.schedule(0, `handles ${String(error)}`, () => {
    try {
      listeners.emit(name, error, name === 'unhandledRejection' ? promise : origin)
    } catch (listenerError) {
      // In Node, the exception of such a listener ends the process.
      if (name === 'uncaughtException') processListeners.delete(node)
      throw listenerError
    }
  })
  return true
}

/** Returns whether a program would survive an unhandled rejection, which must then reach it at its step. */
export function listensForErrors(node: Incarnation): boolean {
  const listeners = processListeners.get(node)
  return listeners !== undefined && listeners.listenerCount('unhandledRejection') + listeners.listenerCount('uncaughtException') > 0
}

/** Sends a node's output to the log of its run, and keeps the node from exiting or listening to the real process. */
export function simulateProcess(patches: Patches): void {
  const print = ({ isAlive, simulator }: Incarnation, ...args: unknown[]): void => {
    if (isAlive && simulator.log !== null) simulator.logOutput('console', format(...args).trimEnd())
  }
  simulateMethods(patches, console, fillRecord(['log', 'info', 'warn', 'error', 'debug', 'trace', 'dir', 'table'], print))
  for (const stream of [process.stdout, process.stderr])
    simulateMethods(patches, stream, {
      write: (node, chunk: string | Uint8Array, ...rest: unknown[]) => {
        print(node, Buffer.from(chunk).toString())
        for (const callback of rest) if (typeof callback === 'function') process.nextTick(callback)
        return true
      },
    })
  for (const method of listenerMethods)
    simulateMethods(patches, process, {
      [method]: (node: Incarnation, ...args: unknown[]) => {
        if (node.simulator.roles === undefined) return process
        const listeners = getOrMake(processListeners, node, () => new EventEmitter().setMaxListeners(0))
        Reflect.apply(listeners[method], listeners, args)
        return process
      },
    })
  simulateMethods(patches, process, {
    exit: ({ simulator, id, isAlive }, status = 0) => {
      const cause = new Error(`process.exit(${status}) was called`)
      // A program could catch the exception.
      if (isAlive && simulator.roles !== undefined)
        simulator.fail({ property: 'noFailure', message: `${simulator.nameOf(id)} calls process.exit(${status})`, cause })
      throw cause
    },
  })
}
