/**
 * Simulates `MessageChannel` and `BroadcastChannel`. As in a process without workers, their messages stay within a node, so no fault of the
 * network affects them. Each is delivered in an event of its own, like an immediate.
 */
import { AsyncResource } from 'node:async_hooks'
import { inspect, types } from 'node:util'
import workerThreads from 'node:worker_threads'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { createUsageError } from './addresses.ts'
import { simulateMethods } from './context.ts'
import { releaseWithNode, simulateConstructor } from './node-resources.ts'
import { scheduleImmediate } from './timers.ts'

interface PortMessage {
  readonly data: unknown
  /** The ports that the message transfers. */
  readonly ports: readonly SimulatedPort[]
}

const { BroadcastChannel, MessageChannel, MessagePort, receiveMessageOnPort } = workerThreads
/** Node's base class for targets that have both `addEventListener` and `on`. Deno has none. */
const NodeEventTarget: typeof EventTarget = Object.getPrototypeOf(MessagePort.prototype).constructor
/** The method of such a target that passes an event to the first kind of listener, and a value to the second. */
const hybridDispatch = Symbol.for('nodejs.internal.kHybridDispatch')
/** The open broadcast channels of each node, oldest first. */
const openChannels = new WeakMap<Incarnation, Set<SimulatedBroadcastChannel>>()

/** @param onOpen called before a node opens a channel. It may throw to prevent that. */
export function simulateChannels(patches: Patches, onOpen: () => void): void {
  simulateConstructor(patches, workerThreads, 'MessageChannel', (node, _args, _construct, { prototype }) => {
    onOpen()
    return Object.assign(Object.create(prototype), SimulatedPort.createPair(node))
  })
  simulateConstructor(patches, workerThreads, 'BroadcastChannel', (node, args, _construct, newTarget) => {
    onOpen()
    if (args.length === 0) throw createUsageError('ERR_MISSING_ARGS', 'The "name" argument must be specified', TypeError)
    const channel = new SimulatedBroadcastChannel(node, String(args[0]))
    return Object.setPrototypeOf(channel, rebasePrototype(newTarget.prototype))
  })
  for (const [name, real] of [['MessageChannel', MessageChannel] as const, ['BroadcastChannel', BroadcastChannel] as const])
    if (Reflect.get(globalThis, name) === real) patches.define(globalThis, name, { value: workerThreads[name], writable: true })
  simulateMethods(patches, workerThreads, {
    receiveMessageOnPort: (_, port: workerThreads.MessagePort) => {
      const simulated: unknown = SimulatedBroadcastChannel.portOf(port) ?? port
      return simulated instanceof SimulatedPort ? SimulatedPort.receive(simulated) : receiveMessageOnPort(port)
    },
  })
}

/** Makes a subclass of `BroadcastChannel` inherit from the simulated class. Returns the prototype for its instances. */
function rebasePrototype(prototype: object): object {
  if (prototype === BroadcastChannel.prototype || prototype === SimulatedBroadcastChannel.prototype)
    return SimulatedBroadcastChannel.prototype
  return Object.setPrototypeOf(prototype, rebasePrototype(Object.getPrototypeOf(prototype)))
}

class SimulatedPort extends NodeEventTarget {
  readonly #node: Incarnation
  /** The asynchronous context of the port's events. */
  readonly #scope: AsyncResource = new AsyncResource('SimulatedPort')
  /** The unread messages. Once either port is closed, they end with `close`. */
  #queue: (PortMessage | 'close')[] = []
  /** The other port, or `null` once either port is closed. */
  #peer: SimulatedPort | null = null
  #isStarted = false
  #hasRef = false
  #isClosed = false

  constructor(node: Incarnation) {
    super()
    this.#node = node
    node.handles.push(() => this.hasRef())
    releaseWithNode(node, () => this.#queue.splice(0))
    // As in Node, the first listener for messages starts and references the port, and the removal of the last one undoes both.
    this.#observeListeners('kNewListener', (count) => count === 1 && this.ref().start())
    this.#observeListeners('kRemoveListener', (count) => {
      if (count === 0) this.#isStarted = this.#hasRef = false
    })
  }

  static createPair(node: Incarnation): { port1: SimulatedPort; port2: SimulatedPort } {
    const [port1, port2] = [new SimulatedPort(node), new SimulatedPort(node)]
    port1.#peer = port2
    port2.#peer = port1
    return { port1, port2 }
  }

  /** Implements `receiveMessageOnPort`. */
  static receive(port: SimulatedPort): { message: unknown } | undefined {
    const [next] = port.#queue
    if (typeof next !== 'object') return undefined
    port.#queue.shift()
    if (port.#queue[0] === 'close') port.#scheduleDelivery()
    return { message: next.data }
  }

  postMessage(value: unknown, options?: Iterable<object> | { transfer?: Iterable<object> }): void {
    const transfer = [...(options && Symbol.iterator in options ? options : (options?.transfer ?? []))]
    const moved = transfer.filter((item) => item instanceof SimulatedPort)
    if (moved.some((port) => port === this || port.#isClosed))
      throw new DOMException('Transfer list contains a closed port or the source port', 'DataCloneError')
    // A port is cloned as an empty object, which then gives way to the port's successor.
    const [data, standIns] = structuredClone([value, moved], {
      transfer: transfer.filter((item) => !(item instanceof SimulatedPort)) as [],
    })
    const ports = moved.map((port) => port.#transfer())
    const successors = new Map<unknown, unknown>(standIns.map((standIn, i) => [standIn, ports[i]]))
    if (this.#peer !== null) this.#peer.#enqueue({ data: ports.length > 0 ? replaceObjects(data, successors) : data, ports })
  }

  start(): void {
    if (this.#isStarted) return
    this.#isStarted = true
    for (const _ of this.#queue) this.#scheduleDelivery()
  }

  close(callback?: () => void): void {
    if (typeof callback === 'function') this.addEventListener('close', () => callback(), { once: true })
    if (this.#isClosed) return
    const peer = this.#peer
    this.#isClosed = true
    this.#queue = []
    for (const port of peer === null ? [this] : [this, peer]) {
      port.#peer = null
      port.#enqueue('close')
    }
  }

  ref(): this {
    this.#hasRef = true
    return this
  }

  unref(): this {
    this.#hasRef = false
    return this
  }

  hasRef(): boolean {
    return this.#hasRef && !this.#isClosed
  }

  /** Extends one of the methods by which `EventTarget` announces a change in the number of listeners. */
  #observeListeners(hook: string, onChange: (count: number) => unknown): void {
    const key = Object.getOwnPropertySymbols(Object.getPrototypeOf(NodeEventTarget.prototype)).find(
      ({ description }) => description === hook,
    ) as symbol
    const original = Reflect.get(NodeEventTarget.prototype, key)
    Reflect.set(this, key, (count: number, type: string, ...rest: unknown[]) => {
      if (type === 'message') onChange(count)
      original.call(this, count, type, ...rest)
    })
  }

  /** Closes this object, and returns a new one that takes over its peer and its unread messages. */
  #transfer(): SimulatedPort {
    const successor = new SimulatedPort(this.#node)
    successor.#queue = this.#queue
    successor.#peer = this.#peer
    if (this.#peer !== null) this.#peer.#peer = successor
    this.#peer = null
    this.close()
    return successor
  }

  #enqueue(item: PortMessage | 'close'): void {
    this.#queue.push(item)
    if (this.#isStarted || item === 'close') this.#scheduleDelivery()
  }

  #scheduleDelivery(): void {
    const deliver = (): void => this.#scope.runInAsyncScope(this.#deliver, this)
    scheduleImmediate(this.#node, 'handles an event of a channel', deliver, () => this.#hasRef)
  }

  #deliver(): void {
    const [next] = this.#queue
    if (next === 'close') {
      this.#queue.shift()
      this.#isClosed = true
      Reflect.get(NodeEventTarget.prototype, 'emit').call(this, 'close')
    } else if (next !== undefined && this.#isStarted) {
      SimulatedPort.receive(this)
      // The constructor accepts only real ports.
      const event = Object.defineProperty(new MessageEvent('message', { data: next.data }), 'ports', { value: next.ports })
      Reflect.get(NodeEventTarget.prototype, hybridDispatch).call(this, next.data, 'message', event)
    }
  }
}

class SimulatedBroadcastChannel extends EventTarget {
  readonly #name: string
  readonly #openChannels: Set<SimulatedBroadcastChannel>
  /** Other channels write to `port1`, and this one reads from `port2`. */
  readonly #ports: ReturnType<typeof SimulatedPort.createPair>

  constructor(node: Incarnation, name: string) {
    super()
    this.#name = name
    this.#openChannels = getOrMake(openChannels, node, () => new Set<SimulatedBroadcastChannel>()).add(this)
    this.#ports = SimulatedPort.createPair(node)
    this.#ports.port2.addEventListener('message', (event) =>
      this.dispatchEvent(new MessageEvent('message', { data: Reflect.get(event, 'data') })),
    )
  }

  /** Returns the port from which a value reads, if it is a simulated channel. */
  static portOf(value: unknown): SimulatedPort | undefined {
    return value instanceof SimulatedBroadcastChannel ? value.#ports.port2 : undefined
  }

  get name(): string {
    return this.#name
  }

  postMessage(value: unknown): void {
    if (!this.#openChannels.has(this)) throw new DOMException('BroadcastChannel is closed.', 'InvalidStateError')
    // An invalid value is an error even if no other channel is open.
    const data = structuredClone(value)
    for (const other of this.#openChannels) if (other !== this && other.#name === this.#name) other.#ports.port1.postMessage(data)
  }

  close(): void {
    if (this.#openChannels.delete(this)) this.#ports.port2.close()
  }

  ref(): this {
    this.#ports.port2.ref()
    return this
  }

  unref(): this {
    this.#ports.port2.unref()
    return this
  }

  [inspect.custom](): string {
    return `BroadcastChannel { name: ${inspect(this.#name)}, active: ${this.#openChannels.has(this)} }`
  }
}

// The real prototypes supply `onmessage`, and make `instanceof` work.
Object.setPrototypeOf(SimulatedPort.prototype, MessagePort.prototype)
Object.setPrototypeOf(SimulatedBroadcastChannel.prototype, BroadcastChannel.prototype)

/** Replaces the objects within a clone that are keys of `replacements`, and adds each other object as its own replacement. */
function replaceObjects(value: unknown, replacements: Map<unknown, unknown>): unknown {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value
  if (replacements.has(value)) return replacements.get(value)
  replacements.set(value, value)
  if (types.isMap(value)) for (const [key, member] of value) value.set(key, replaceObjects(member, replacements))
  for (const [key, member] of Object.entries(value)) Reflect.set(value, key, replaceObjects(member, replacements))
  return value
}
