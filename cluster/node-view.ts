/** The form in which a property gets a node whose clock, files or environment differ from the property's own. */
import { types } from 'node:util'
import { getOrMake } from '../core/get-or-make.ts'
import type { Incarnation } from './engine/simulator.ts'
import { interceptReads } from './intercept-reads.ts'
import { runAsNode } from './sandbox/context.ts'

/** Returns a view of a program's exports. Their functions run as the node, and so do those of objects such as `node.store`. */
export function createProgramView(node: Incarnation, exports: unknown): unknown {
  const views = new WeakMap<object, unknown>()
  /** By view, its object. The node's own code may compare objects, or read their private fields. */
  const originals = new WeakMap<object, object>()
  const unwrap = (argument: unknown): unknown => originals.get(argument as object) ?? argument
  const createView = (object: object): object => {
    const view = interceptReads(object, (get) => read(object, get), unwrap)
    originals.set(view, object)
    return view
  }
  const read = (owner: unknown, get: () => unknown): unknown => {
    const value = runAsNode(node, get)
    if (typeof value !== 'object' || value === null) return value
    const view = getOrMake(views, value, () => (hasOwnCode(value) ? createView(value) : value))
    return view === value || runAsNode(node, () => isInCollectionOf(owner, value)) ? value : view
  }
  return interceptReads(exports, (get) => read(exports, get), unwrap)
}

/** Tests whether a member of `owner` holds an object. That object must keep its identity, as in `node.peers.includes(node.leader)`. */
function isInCollectionOf(owner: unknown, object: object): boolean {
  return Object.values(owner as object).some((member) => {
    if (Array.isArray(member)) return member.includes(object)
    return (types.isSet(member) || types.isMap(member)) && (member.has(object) || [...member.values()].includes(object))
  })
}

/** Plain data and built-in objects are left as they are, which keeps properties fast and comparisons exact. */
function hasOwnCode(object: object): boolean {
  if (Object.prototype.toString.call(object) !== '[object Object]') return false
  const prototype = Object.getPrototypeOf(object)
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return true
  return Object.values(Object.getOwnPropertyDescriptors(object)).some(({ get, value }) => typeof (get ?? value) === 'function')
}
