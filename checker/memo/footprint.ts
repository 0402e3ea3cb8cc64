/**
 * Compares the reads and writes of a shadow run with those of the tracked run that it repeats. A cached result is reused in every state that
 * agrees on the read set. The semantics check carries over to those states only if the shadow run has read nothing else, and has written the same
 * places: an assignment that changes nothing in this state may change another.
 */
import type { AccessPath } from './access-path.ts'
import type { ReadKind } from './read-set.ts'
import type { RecordedEffect } from './recorded-effect.ts'
import type { Tracker } from './tracking.ts'

export class CallFootprint {
  /** The slots that the read set would need to contain whole. */
  readonly uncovered: Set<number> = new Set()
  /** Cleared while the checker, and not the model, uses the objects. */
  isRecording = true
  readonly #tracker: Tracker
  /** The last value that the run assigned at each path. */
  #writes: Map<AccessPath, unknown> = new Map()

  constructor(tracker: Tracker) {
    this.#tracker = tracker
  }

  rollBack(): void {
    if (this.#writes.size > 0) this.#writes = new Map()
  }

  read(kind: ReadKind, path: AccessPath): void {
    if (this.isRecording && !this.#writes.has(path) && !this.#tracker.readSet.covers(kind, path)) this.uncovered.add(path.slot)
  }

  query(slot: number, query: string, argument: unknown): void {
    if (this.isRecording && !this.#tracker.coversQuery(slot, query, argument)) this.uncovered.add(slot)
  }

  write(path: AccessPath, value: unknown): void {
    if (this.isRecording) this.#writes.set(path, value)
  }

  /** Returns the values that the run has assigned, except inside an object that it has replaced. Storing a value reads all of it. */
  listStored(): unknown[] {
    const isInPlace = ({ parent }: AccessPath): boolean => parent === null || (!this.#writes.has(parent) && isInPlace(parent))
    return [...this.#writes].flatMap(([path, value]) => (isInPlace(path) ? [value] : []))
  }

  /** Whether the object at a path needs `watch`. If the tracked run did not reach it, the read of its parent's member is uncovered already. */
  isPartlyRead(path: AccessPath): boolean {
    return this.#tracker.readSet.covers('peek', path) && !this.#tracker.readSet.covers('whole', path)
  }

  /** Returns a proxy that reports the same reads and writes as the tracker's readers and drafts. */
  watch(object: object, path: AccessPath): object {
    const isArray = Array.isArray(object)
    const peek = (name: string | symbol): void => {
      if (!this.isRecording || typeof name === 'symbol') return
      if (!isArray || (name !== 'length' && Object.hasOwn(object, name))) this.read('peek', path.member(name))
    }
    return new Proxy(object, {
      get: (target, name) => {
        peek(name)
        return Reflect.get(target, name)
      },
      has: (target, name) => {
        if (!isArray) peek(name)
        return Reflect.has(target, name)
      },
      getOwnPropertyDescriptor: (target, name) => {
        peek(name)
        return Reflect.getOwnPropertyDescriptor(target, name)
      },
      ownKeys: (target) => {
        this.read('keys', path)
        return Reflect.ownKeys(target)
      },
      set: (target, name, value) => {
        this.write(path.member(String(name)), value)
        return Reflect.set(target, name, value)
      },
      defineProperty: (target, name, descriptor) => {
        if ('value' in descriptor) this.write(path.member(String(name)), descriptor.value)
        return Reflect.defineProperty(target, name, descriptor)
      },
      deleteProperty: (target, name) => {
        this.write(path.member(String(name)), undefined)
        return Reflect.deleteProperty(target, name)
      },
    })
  }

  /** Compares the writes of an effect that has run to its end. */
  finish(operations: RecordedEffect['operations']): void {
    const tracker = this.#tracker
    const own = new Set([...this.#writes.keys(), ...operations.map((operation) => tracker.pathOfOperation(operation))])
    const tracked = new Set(tracker.writes)
    for (const path of [...own, ...tracked])
      if (own.has(path) !== tracked.has(path) && !tracker.readSet.covers('whole', path)) this.uncovered.add(path.slot)
  }
}
