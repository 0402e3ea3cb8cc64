/**
 * Tracks the simulated node whose code is running. An event runs to completion, microtasks included, before the event loop gets a turn, so
 * one variable is enough, and no other code in the process sees it set.
 */

import { type DivertedMethods, divertMethods, type Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'

let current: Incarnation | undefined
/** Whether the simulator itself is calling, so that no node's code is on the stack. */
let isOwnCall = false
/** For the observer of a run, a function that returns the ID of the node whose code is on the stack. */
const callerFinders = new WeakMap<Incarnation, () => number | undefined>()

/** Returns the node whose code is running. In a property, this may inspect the stack, which takes some microseconds. */
export function currentNode(): Incarnation | undefined {
  if (current === undefined || current !== current.simulator.observer) return current
  const findCaller = isOwnCall ? undefined : callerFinders.get(current)
  // The search may itself use something that depends on the current node.
  const id = findCaller && runAsNode(undefined, findCaller)
  return id === undefined ? current : current.simulator.incarnationOf(id)
}

/** Returns the node that was last set. Unlike `currentNode`, it remains the observer while a property calls a nested method. */
export function getEnteredNode(): Incarnation | undefined {
  return current
}

/** Returns a node with the clock of the running code. Unless a clock is skewed, all nodes agree, and the stack need not be inspected. */
export function findCurrentClock(): Incarnation | undefined {
  return current?.simulator.hasSkewedClock ? currentNode() : current
}

/** Makes a nested method that a property calls, such as `node.store.load()`, run as the node that `findCaller` identifies. */
export function attributeNestedCalls(observer: Incarnation, findCaller: () => number | undefined): void {
  callerFinders.set(observer, findCaller)
}

/** Calls a function that runs none of the user's code, and spares `currentNode` the inspection of the stack meanwhile. */
export function runOwnCode<T>(body: (argument: T) => void, argument: T): void {
  isOwnCall = true
  body(argument)
  isOwnCall = false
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
