/**
 * Tracks the simulated node whose code is running. An event runs to completion, microtasks included, before the event loop gets a turn, so
 * one variable is enough, and no other code in the process sees it set.
 */

import { setNodeClock } from '../../races/scheduler/virtual-clock.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'

let current: Incarnation | undefined

export function currentNode(): Incarnation | undefined {
  return current
}

export function setCurrentNode(node: Incarnation | undefined): void {
  current = node
  setNodeClock(node)
}

/** Calls a synchronous function with the clocks and randomness of a node. */
export function runAsNode<T>(node: Incarnation, body: () => T): T {
  const previous = current
  setCurrentNode(node)
  try {
    return body()
  } finally {
    setCurrentNode(previous)
  }
}

/** Replacements for methods of `T`. Each receives the running node before the method's arguments. */
type SimulatedMethods<T> = Readonly<Record<string, (this: T, node: Incarnation, ...args: never[]) => unknown>>

/** Replaces methods for the code of simulated nodes. Any other code still reaches the originals. */
export function simulateMethods<T extends object>(patches: Patches, target: T, methods: SimulatedMethods<T>): void {
  for (const [name, simulated] of Object.entries(methods))
    patches.replace(target as Record<string, (...args: never[]) => unknown>, name, (original) => {
      function dispatch(this: T, ...args: never[]): unknown {
        return current === undefined ? original.apply(this, args) : simulated.call(this, current, ...args)
      }
      // Keep members such as `process.hrtime.bigint`.
      return Object.assign(dispatch, original)
    })
}
