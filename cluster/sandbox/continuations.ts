/**
 * Attributes each asynchronous callback to the node that registered it.
 *
 * A node can wait for something real, such as a file, a dynamic import or a promise of the test. Its callback then runs outside any event,
 * possibly after the check has ended, and the callback of a promise cannot be cancelled. Such a stray callback runs as a detached node: a
 * crashed copy of its node, in a simulation that never advances. Its sockets never connect, and its timers never fire.
 *
 * On a runtime without async hooks, the asynchronous context names the creator instead, and stray callbacks can at most be noticed.
 */

import { AsyncLocalStorage, createHook, executionAsyncResource } from 'node:async_hooks'
import { types } from 'node:util'
import { probeHost } from '../../runtime/host.ts'
import { ClusterSimulator, Incarnation } from '../engine/simulator.ts'
import { currentNode, getEnteredNode, setCurrentNode } from './context.ts'

/** Prepares the process for a stray callback, and returns a function to call after it. */
export type StrayGuard = (detached: Incarnation) => () => void

/** The property of an asynchronous resource that names the node that created it. */
const creator = Symbol('creator')
type TaggedResource = { [creator]?: Incarnation }

/** The guard of the check to which each run belongs. A guard is therefore reachable as long as any callback of its check can still run. */
const guards = new WeakMap<ClusterSimulator, StrayGuard>()
const detachedNodes = new WeakSet<Incarnation>()
/** The running callbacks for which the current node was changed, the innermost last. */
const switches: { readonly asyncId: number; readonly undo: () => void }[] = []
/** The node whose event goes on with the next callback. See `suspendUntilCallback`. */
let suspended: Incarnation | undefined

/** The node whose event has started the running code. It is set only on a runtime without async hooks. */
const creators = new AsyncLocalStorage<Incarnation>()

const hook = createHook({ init: tagResource, before: enterCallback, after: leaveCallback })
let reachableGuards = 0
/** Disables the hook, which slows down all promises, once no callback of any check is left. */
const guardRegistry = new FinalizationRegistry<null>(() => {
  if (--reachableGuards === 0) hook.disable()
})

/** Starts to follow the callbacks of a check. Returns a function that adds a run to that check. */
export function followCallbacks(guard: StrayGuard): (simulator: ClusterSimulator) => void {
  if (!probeHost().hasAsyncHooks) return () => {}
  reachableGuards++
  guardRegistry.register(guard, null)
  hook.enable()
  return (simulator) => guards.set(simulator, guard)
}

/** Returns the node that created a resource. Call it in the asynchronous context of that resource. */
export function findCreator(resource: object | undefined): Incarnation | undefined {
  return (resource as TaggedResource | undefined)?.[creator] ?? creators.getStore()
}

/** Runs the start of a node's event, so that `findCreator` knows the resources that follow from it. */
export function runAsCreator(node: Incarnation, body: () => void): void {
  if (probeHost().hasAsyncHooks) body()
  else creators.run(node, body)
}

/** Returns whether the code of a node is running outside any event, which is possible only on a runtime without async hooks. */
export function isUnguardedCallback(): boolean {
  return getEnteredNode() === undefined && creators.getStore() !== undefined
}

/** Returns whether the running code is a stray callback. It may belong to an earlier check. */
export function isStrayCallback(): boolean {
  return detachedNodes.has(getEnteredNode() as Incarnation)
}

/** Leaves the current node until the next callback begins, so that the promises with which the simulator awaits an event belong to no node. */
export function suspendUntilCallback(): void {
  if (!probeHost().hasAsyncHooks) return
  suspended = getEnteredNode()
  setCurrentNode(undefined)
}

function tagResource(_asyncId: number, _type: string, _triggerId: number, resource: TaggedResource): void {
  const node = currentNode()
  if (node !== undefined) resource[creator] = node
}

function enterCallback(asyncId: number): void {
  if (suspended !== undefined) setCurrentNode(suspended)
  suspended = undefined
  const interrupted = getEnteredNode()
  if (interrupted !== undefined && interrupted.simulator.roles === undefined) return
  const resource = executionAsyncResource()
  const owner = findCreator(resource)
  if (owner === undefined || owner === interrupted) return
  if (interrupted === undefined) switches.push({ asyncId, undo: enterStrayCallback(owner) })
  else if (types.isPromise(resource)) {
    // An `async` function of a program stays with its node if a property calls it.
    setCurrentNode(owner)
    switches.push({ asyncId, undo: () => setCurrentNode(interrupted) })
  }
}

function leaveCallback(asyncId: number): void {
  if (switches.at(-1)?.asyncId === asyncId) switches.pop()?.undo()
}

function enterStrayCallback({ simulator, id, restarts }: Incarnation): () => void {
  const guard = guards.get(simulator) as StrayGuard
  const detached = new Incarnation(new ClusterSimulator(simulator.plan, { roles: simulator.roles, maxEvents: 0 }), id, restarts)
  detached.stop()
  detachedNodes.add(detached)
  guards.set(detached.simulator, guard)
  const release = guard(detached)
  setCurrentNode(detached)
  return () => {
    setCurrentNode(undefined)
    release()
  }
}
