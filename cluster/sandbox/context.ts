/**
 * Tracks the simulated node whose code is running. An event runs to completion, microtasks included, before the event loop gets a turn, so
 * one variable is enough, and no other code in the process sees it set.
 */

import { type DivertedMethods, divertMethods, type Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'

let current: Incarnation | undefined

export function currentNode(): Incarnation | undefined {
  return current
}

export function setCurrentNode(node: Incarnation | undefined): void {
  current = node
}

/** Calls a synchronous function with the clocks and randomness of a node, or with the real ones. */
export function runAsNode<T>(node: Incarnation | undefined, body: () => T): T {
  const previous = current
  setCurrentNode(node)
  try {
    return body()
  } finally {
    setCurrentNode(previous)
  }
}

/** Replaces methods for the code of simulated nodes. Any other code still reaches the originals. */
export function simulateMethods<T extends object>(patches: Patches, target: T, methods: DivertedMethods<T, Incarnation>): void {
  divertMethods(patches, currentNode, target, methods)
}
