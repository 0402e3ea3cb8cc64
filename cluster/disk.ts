/** The storage of a node, which survives its crashes. */
import { getOrMake } from '../core/get-or-make.ts'
import type { Incarnation } from './engine/simulator.ts'
import { copyValue } from './engine/values.ts'

// biome-ignore lint/suspicious/noExplicitAny: messages and stored values cross a serialization boundary, like the result of JSON.parse.
export type Untyped = any

/**
 * A `Map` that survives crashes. Values are copied in and out. Each write is atomic, and so is a chain such as `disk.set(a, 1).set(b, 2)`.
 * A crash can fall between any two separate writes.
 */
export interface ClusterDisk extends Map<Untyped, Untyped> {
  /** Makes all earlier writes durable. It is needed only with the option `loseUnsyncedWrites`. */
  sync(): void
}

type Contents = Map<unknown, unknown>

/** The copies that the invariants of one run share. They are evaluated after every event, so a copy for each read would dominate a check. */
export class FrozenReads {
  /** Whether an invariant is being evaluated, and may get frozen values. */
  isEnabled = false
  isUsed = false
  /** The frozen copy of each stored value, or `null` if the value cannot be frozen. */
  readonly #copies: WeakMap<object, unknown> = new WeakMap()

  read(stored: unknown): unknown {
    if (!this.isEnabled || typeof stored !== 'object' || stored === null) return copyValue(stored)
    this.isUsed = true
    const frozen = getOrMake(this.#copies, stored, () => {
      const copy = copyValue(stored)
      return freezePlainData(copy) ? copy : null
    })
    return frozen ?? copyValue(stored)
  }
}

/** Returns false if the value contains an object that freezing does not protect, such as a `Map`. */
function freezePlainData(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return false
  return Object.isFrozen(value) || Object.values(Object.freeze(value as object)).every(freezePlainData)
}

export class DiskDevice {
  readonly reads: FrozenReads
  contents: Contents = new Map()
  /** The contents before each write since the last sync, or `null` if every write is durable. */
  readonly unsynced: Contents[] | null

  constructor(losesUnsyncedWrites: boolean, reads: FrozenReads) {
    this.reads = reads
    this.unsynced = losesUnsyncedWrites ? [] : null
  }

  /** Returns the disk as one life of the node sees it. */
  mount(node: Incarnation): ClusterDisk {
    node.onStop(() => {
      const unsynced = this.unsynced?.splice(0) ?? []
      const kept = node.random.chance(0.5) ? 0 : node.random.below(unsynced.length + 1)
      if (kept < unsynced.length) node.simulator.log?.addOutput('disk', { kind: 'lose', unsyncedWrites: unsynced.length - kept })
      // The rest of an interrupted handler keeps the old map, so it reads its own writes, but they do not survive.
      this.contents = new Map(unsynced[kept] ?? this.contents)
    })
    return new MountedDisk(this, this.contents, node, -1)
  }
}

class MountedDisk implements ClusterDisk {
  readonly #device: DiskDevice
  readonly #contents: Contents
  readonly #node: Incarnation
  /** For the result of `set`: the event during which further writes join that one. Otherwise -1. */
  readonly #chainedEvent: number

  constructor(device: DiskDevice, contents: Contents, node: Incarnation, chainedEvent: number) {
    this.#device = device
    this.#contents = contents
    this.#node = node
    this.#chainedEvent = chainedEvent
  }

  get [Symbol.toStringTag](): string {
    return 'Disk'
  }

  get size(): number {
    return this.#contents.size
  }

  has(key: unknown): boolean {
    return this.#contents.has(key)
  }

  get(key: unknown): unknown {
    return this.#device.reads.read(this.#contents.get(key))
  }

  set(key: unknown, value: unknown): this {
    if (typeof key === 'object' && key !== null)
      throw new TypeError('disk.set: an object cannot be a key after a restart; use a string or a number')
    this.#beginWrite({ kind: 'set', key, value })
    this.#contents.set(key, copyValue(value))
    return new MountedDisk(this.#device, this.#contents, this.#node, this.#node.simulator.eventCount) as this
  }

  delete(key: unknown): boolean {
    if (this.has(key)) this.#beginWrite({ kind: 'delete', key })
    return this.#contents.delete(key)
  }

  clear(): void {
    this.#beginWrite('clear')
    this.#contents.clear()
  }

  sync(): void {
    if (!this.#node.beginEffect()) return
    this.#device.unsynced?.splice(0)
    this.#node.simulator.log?.addOutput('disk', 'sync')
  }

  keys(): MapIterator<unknown> {
    return this.#contents.keys()
  }

  *values(): MapIterator<unknown> {
    for (const value of this.#contents.values()) yield this.#device.reads.read(value)
  }

  *entries(): MapIterator<[unknown, unknown]> {
    for (const [key, value] of this.#contents) yield [key, this.#device.reads.read(value)]
  }

  [Symbol.iterator](): MapIterator<[unknown, unknown]> {
    return this.entries()
  }

  forEach(callback: (value: unknown, key: unknown, disk: this) => void, thisArg?: unknown): void {
    for (const [key, value] of this) callback.call(thisArg, value, key, this)
  }

  #beginWrite(description: unknown): void {
    const node = this.#node
    if (this.#chainedEvent !== node.simulator.eventCount && node.beginEffect()) this.#device.unsynced?.push(new Map(this.#contents))
    if (node.isAlive) node.simulator.log?.addOutput('disk', description)
  }
}
