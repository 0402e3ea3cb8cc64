/** Lets an observer choose when code under test receives the result of work such as hashing or compression. */
import { AsyncResource } from 'node:async_hooks'
import { listCallerFiles } from './caller-files.ts'
import type { AnyFunction } from './patches.ts'

/** Work that goes on in the background, and has one result. */
export interface Computation {
  /** A noun phrase that describes the work in messages. */
  readonly what: string
  /** The files on the stack that started the work, innermost first. */
  readonly callerFiles: readonly string[]
}

/** Called when a result is ready. It calls `deliver`, at once or later, to pass the result on. */
export type ResultGate = (deliver: () => void) => void

/** The number of stack frames to inspect: enough to get past those of async hooks, of Node's module and of a library. */
const maxCallerFrames = 24

/** Describes the computation that the running code is starting. */
export function describeComputation(what: string): Computation {
  return { what, callerFiles: listCallerFiles(describeComputation, maxCallerFrames) }
}

/** Returns a function whose calls reach `callback` through a gate, in the asynchronous context that is current now. */
export function gateCallback(callback: AnyFunction, gate: ResultGate | undefined): AnyFunction {
  if (gate === undefined) return callback
  const scope = new AsyncResource('GatedCallback')
  return function passGate(this: unknown, ...results: never[]): void {
    gate(() => scope.runInAsyncScope(() => callback.apply(this, results)))
  }
}
