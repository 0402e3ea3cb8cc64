/**
 * Makes a built-in function remember the node that read it from `Date`, `os` or `fs`.
 *
 * A program may store such a function as a method, as in `{ now: Date.now }` or `{ read: promisify(fs.readFile) }`. When a property calls
 * that method, the stack has no frame of the program, so the function itself must identify the node.
 */
import fs from 'node:fs'
import os from 'node:os'
import type { AnyFunction, Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode, findCurrentClock, getEnteredNode, runAsNode } from '../sandbox/context.ts'

/** The function that each bound copy calls. Code that saves and restores a member must not build a chain of copies. */
const unboundFunctions = new WeakMap<AnyFunction, AnyFunction>()

/** Gives each node its own copies of the functions that read its clock, host and files. They must already be simulated. */
export function bindBuiltinFunctions(patches: Patches): void {
  const bindMembers = (target: object, names: readonly string[], findReader: () => Incarnation | undefined): void => {
    for (const name of names) {
      const member: unknown = /^[a-z]/.test(name) && Reflect.get(target, name)
      if (typeof member === 'function') patches.define(target, name, createAccessor(name, member as AnyFunction, findReader))
    }
  }
  bindMembers(Date, ['now'], findCurrentClock)
  bindMembers(os, ['hostname', 'networkInterfaces'], currentNode)
  for (const target of [fs, fs.promises]) bindMembers(target, Object.keys(target), currentNode)
}

/** Returns a property descriptor that gives each node a bound copy of `member`, and any other code the function itself. */
function createAccessor(name: string, member: AnyFunction, findReader: () => Incarnation | undefined): PropertyDescriptor {
  const unbound = unboundFunctions.get(member) ?? member
  /** The copy of each node, indexed by its ID. A copy outlives restarts and runs, because a package may have saved it. */
  const copies: AnyFunction[] = []
  const writer = getEnteredNode()
  // A node that assigns a function reads the same function back.
  if (writer !== undefined) copies[writer.id] = member
  return {
    get(): AnyFunction | undefined {
      const reader = findReader()
      if (reader === undefined || reader === reader.simulator.observer) return unbound
      copies[reader.id] ??= bindToNode(unbound, reader.id)
      return copies[reader.id]
    },
    // The receiver may be a clone of the module, such as graceful-fs makes. An assignment must then change only the clone.
    set(value: unknown): void {
      const descriptor = typeof value === 'function' ? createAccessor(name, value as AnyFunction, findReader) : { value, writable: true }
      const enumerable = Object.getOwnPropertyDescriptor(this, name)?.enumerable ?? true
      Object.defineProperty(this, name, { ...descriptor, configurable: true, enumerable })
    },
  }
}

/** Returns a copy of a function that runs as a node when a property calls it. For any other caller, it is the same as the original. */
function bindToNode(original: AnyFunction, nodeId: number): AnyFunction {
  const copy = new Proxy(original, {
    apply: (_, receiver, args) => {
      const caller = getEnteredNode()
      // Node's own modules may keep a copy until a later check, which need not have this node.
      if (caller?.simulator.roles?.[nodeId] === undefined || caller !== caller.simulator.observer)
        return Reflect.apply(original, receiver, args)
      return runAsNode(caller.simulator.incarnationOf(nodeId), () => Reflect.apply(original, receiver, args))
    },
  })
  unboundFunctions.set(copy, original)
  return copy
}
