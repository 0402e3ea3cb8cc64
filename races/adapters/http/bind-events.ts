import type { EventEmitter } from 'node:events'
import { type CallContext, runInContext } from '../../scheduler/context.ts'

/** Runs an emitter's listeners in a call. They would otherwise get the context of a socket, which several calls may share. */
export function bindEvents(emitter: EventEmitter, context: CallContext): void {
  const { emit } = emitter
  const value: typeof emit = (...args) => runInContext(context, () => emit.apply(emitter, args))
  Object.defineProperty(emitter, 'emit', { value, writable: true, configurable: true })
}
