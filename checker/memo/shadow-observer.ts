/** Holds the interpretation of a shadow run, and observes how the run uses its objects. */
import { calls, errorWithCallers } from '../language/call.ts'
import { isObject } from '../language/object-contents.ts'
import { modelLocation } from '../language/source-location.ts'
import type { AccessPath } from './access-path.ts'
import type { Place } from './aliases.ts'
import type { CallFootprint } from './footprint.ts'
import { type Order, permute, reverseRank } from './permutations.ts'

/** A way to turn the values of a state into objects. */
export interface Interpretation {
  /** The order of sets, bags and records whose order varies. Unless it is `sorted`, other records have the order in which they are created. */
  readonly order: 'sorted' | Order
  /** If present, arguments whose keys were sorted are replaced by copies with this key order. `sorted` applies to events too. */
  readonly argumentKeys?: 'sorted' | 'original'
  /** If present, equal objects that may be aliases are one object. Otherwise every position has its own. */
  readonly merge?: {
    /** Which of the equal objects in a place is the alias, unless all of them may be. */
    readonly occurrence: number
    /** The places that the function changes. They get no constants. */
    readonly changed: ReadonlySet<Place>
  }
  /** If present, objects are proxies, and every use of one is appended. */
  readonly trace?: Use[]
  /** With `trace`, the only source location at which `order` applies. */
  readonly site?: string
}

/** A use of an object by the model's code. */
export interface Use {
  readonly kind: 'read' | 'enumerate' | 'write'
  readonly place: Place
  readonly location: string
}

/** The interpretation that every checked run gets first. */
export const baseline: Interpretation = { order: () => reverseRank }

export class ShadowObserver {
  /** Change it only between runs. */
  interpretation: Interpretation = baseline
  /** If set, receives the ID and length of each list with a varying order that the model enumerates. */
  enumerated: Map<number, number> | null = null
  /** If set, receives the reads and writes of the run. */
  footprint: CallFootprint | null = null
  readonly #hasPlainFields: boolean

  constructor(hasPlainFields: boolean) {
    this.#hasPlainFields = hasPlainFields
  }

  /** Runs code of the checker, whose use of the objects does not count as the model's. */
  runUnobserved<T>(run: () => T): T {
    const { enumerated, footprint } = this
    const wasRecording = footprint?.isRecording === true
    this.enumerated = null
    if (footprint !== null) footprint.isRecording = false
    try {
      return run()
    } finally {
      this.enumerated = enumerated
      if (footprint !== null) footprint.isRecording = wasRecording
    }
  }

  /** Returns `path` if the footprint must watch the object at it, and otherwise `null`. */
  pathIfWatched(path: AccessPath): AccessPath | null {
    return this.footprint?.isPartlyRead(path) && this.allowsProxies ? path : null
  }

  /** @param list identifies the list across runs */
  permute<T>(items: readonly T[], list: number): T[] {
    const { order } = this.interpretation
    return permute(items, order === 'sorted' ? 0 : order(list))
  }

  noteEnumerated(list: number, length: number): void {
    if (length > (this.enumerated?.get(list) ?? 0)) this.enumerated?.set(list, length)
  }

  /** A plain field cannot store a proxy, and the original `structuredClone` cannot copy one. */
  get allowsProxies(): boolean {
    return !this.#hasPlainFields && !calls.current?.isCloning
  }

  /** Detects the enumeration of a record, or assumes it if that is impossible. */
  watchKeys(object: object, list: number, length: number): object {
    if (!this.allowsProxies) {
      this.noteEnumerated(list, length)
      return object
    }
    return new Proxy(object, {
      ownKeys: (target) => {
        this.noteEnumerated(list, length)
        return Reflect.ownKeys(target)
      },
    })
  }

  /** Returns a proxy that traces the uses of an object. Except at the interpretation's `site`, it lists the keys in `sorted` order. */
  watch(object: object, place: Place, sorted: readonly (string | symbol)[]): object {
    return new Proxy(object, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name)
        if (isObject(member)) this.note('read', place.child(String(name)))
        return member
      },
      ownKeys: (target) => {
        const names = Reflect.ownKeys(target)
        if (Array.isArray(target) || this.note('enumerate', place)) return names
        return [...new Set([...sorted.filter((name) => names.includes(name)), ...names])]
      },
      set: (target, name, value) => {
        this.note('write', place)
        return Reflect.set(target, name, value)
      },
      deleteProperty: (target, name) => {
        this.note('write', place)
        return Reflect.deleteProperty(target, name)
      },
    })
  }

  /** Traces a use, and returns whether the interpretation's order applies to it. */
  note(kind: Use['kind'], place: Place): boolean {
    const { trace, site } = this.interpretation
    if (trace === undefined) return true
    const location = modelLocation(errorWithCallers('bad-model', ''))
    if (location !== '') trace.push({ kind, place, location })
    return site === undefined || site === location
  }
}
