/**
 * Finds the values inside the state that a guard reads, such as `server[1].role`. The interpreter reports only whole slots, so the guard
 * runs a second time, on proxies that record each access.
 */
import { isUserError, type Program, type Simulation, type State } from '../../checker/index.ts'
import type { StateObject } from '../../checker/internal.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { clip, escapeInvisible } from '../../core/text/characters.ts'
import { listVisibleSlots } from '../../traces/drawing/internal-state.ts'
import { literal } from '../../traces/drawing/literal.ts'
import { describePlainState, simplifyField } from '../../traces/drawing/plain-state.ts'
import type { DisabledAction } from './api.ts'

type ValueRead = DisabledAction['slots'][number]

/**
 * Calls a false guard on `s`, and returns whether it is false again.
 * @param ignoreReads wraps the code that finds the guard's arguments
 */
export type GuardCall = (s: StateObject, ignoreReads: <T>(run: () => T) => T) => boolean

/** The display limit for a value, in columns. */
const valueMax = 200

/**
 * Lists the values that a guard reads. Accumulators are listed whole, and so is every slot if the guard does not work on proxies.
 * @param slots the slots that the guard read in the interpreter
 */
export function listValuesRead(sim: Simulation, state: State, slots: readonly number[], rerun: GuardCall): ValueRead[] {
  const { program } = sim
  // Generated guards read the state in a representation of their own.
  const isGenerated = program.tlc !== null || program.model.spec.internal !== undefined
  const parts = isGenerated ? null : trackReads(sim, state, rerun)
  const visibleSlots = new Map(listVisibleSlots(program, state).map((entry) => [entry.slot, entry]))
  const values = slots.flatMap((slot) => {
    const [shown, family = ''] = [visibleSlots.get(slot), program.shape.slots[slot]?.family]
    return parts?.get(family) ?? (shown === undefined ? [] : [{ name: shown.name, value: literal(shown.value, valueMax) }])
  })
  // The slots of a family share their parts.
  return [...new Set(values)]
}

/** Returns the values read from each plain field, cell and family of cells, by its name. Returns null if the proxies disturb the guard. */
function trackReads(sim: Simulation, state: State, rerun: GuardCall): Map<string, ValueRead[]> | null {
  const cells = new Set(sim.program.shape.slots.flatMap(({ family, slot }) => (slot.kind === 'cell' ? [family] : [])))
  const observe = (s: StateObject): Map<string, ValueRead[]> | null => {
    const tracker = new ReadTracker()
    const root = new Proxy(s, {
      get: (_, key, receiver) => {
        if (typeof key === 'symbol' || !Object.hasOwn(s, key)) return readInherited(s, key, receiver)
        return cells.has(key) ? tracker.record(s, key, s[key]) : s[key]
      },
    })
    if (!rerun(root, (run) => tracker.ignoreReads(run))) return null
    const fields = Object.keys(s).filter((key) => cells.has(key))
    return new Map(fields.map((field) => [field, tracker.list(s, field).map((part) => describePart(sim.program, field, part))]))
  }
  try {
    return sim.observe(state, 'a guard', observe).result
  } catch (error) {
    // A proxy has no private members, for example.
    if (isUserError(error)) return null
    throw error
  }
}

/** Formats a value as diagrams do, except that a string is always quoted, as it is in the guard's source. */
function describePart(program: Program, field: string, [path, value]: PathAndValue): ValueRead {
  const name = escapeInvisible(path)
  if (typeof value === 'string') return { name, value: clip(escapeInvisible(JSON.stringify(value)), valueMax) }
  // A family is not an ordinary array.
  const encoded = program.cellCodec.encodeCopy(Array.isArray(value) ? [...value] : value, path)
  return { name, value: literal(simplifyField(field, encoded, describePlainState(program)), valueMax) }
}

/** Reads a member that is not an own property of `object`, and calls a getter of its class on `receiver`. */
function readInherited(object: object, key: string | symbol, receiver: unknown): unknown {
  const prototype: object | null = Object.getPrototypeOf(object)
  return prototype !== null && key in prototype ? Reflect.get(prototype, key, receiver) : Reflect.get(object, key)
}

type PathAndValue = readonly [path: string, value: unknown]
interface Member {
  readonly value: unknown
  /** Whether the member itself was read, and not only passed on the way to the objects inside it. */
  readonly isRead: boolean
}

type Collection = Map<unknown, unknown> | Set<unknown>

/** Wraps the objects of a state in proxies, and records the members that are read through them. */
class ReadTracker {
  readonly #proxies = new Map<unknown, object>()
  readonly #originals = new Map<unknown, object>()
  /** The members that have been read, keyed by object and then by suffix, in the order of their first reads. */
  readonly #members = new Map<unknown, Map<string, Member>>()
  /** The collections that were read in a way that has no path. */
  readonly #wholes = new Set<unknown>()
  #isRecording = true

  /** Returns the same proxy for each occurrence of an object, so that the guard can compare objects by identity. */
  wrap(value: unknown): unknown {
    if (typeof value !== 'object' || value === null) return value
    return getOrMake(this.#proxies, value, () => {
      const proxy = this.#createProxy(value)
      this.#originals.set(proxy, value)
      return proxy
    })
  }

  /** Records the read of a member, and returns it wrapped. `suffix` is what the member adds to a path, such as `.role` or `[1]`. */
  record(owner: object, suffix: string, value: unknown, isRead: boolean = this.#isRecording): unknown {
    const members = getOrMake(this.#members, owner, () => new Map<string, Member>())
    members.set(suffix, { value, isRead: isRead || members.get(suffix)?.isRead === true })
    return this.wrap(value)
  }

  /** Calls a function whose reads only reveal the paths of the objects that it returns. */
  ignoreReads<T>(run: () => T): T {
    this.#isRecording = false
    const result = run()
    this.#isRecording = true
    return result
  }

  /** Lists the innermost values that were read inside a member. That is the member itself if none of its own members was read. */
  list(owner: object, name: string): PathAndValue[] {
    // A shared object is listed under its first path only.
    const listed = new Set<unknown>()
    const visit = (path: string, { value, isRead }: Member): PathAndValue[] => {
      const members = this.#members.get(value) ?? new Map<string, Member>()
      if (this.#wholes.has(value) || isReadInFull(value, members)) return [[path, value]]
      if (listed.has(value)) return []
      if (members.size > 0) listed.add(value)
      const inner = [...members].flatMap(([suffix, member]) => visit(path + suffix, member))
      return inner.length === 0 && isRead ? [[path, value]] : inner
    }
    const member = this.#members.get(owner)?.get(name)
    return member === undefined ? [] : visit(name, member)
  }

  #createProxy(value: object): object {
    if (Array.isArray(value)) return this.#wrapArray(value)
    if (value instanceof Map || value instanceof Set) return this.#wrapCollection(value)
    // A date or a typed array is listed whole.
    if (Object.prototype.toString.call(value) !== '[object Object]') return value
    // The target is a copy, because the proxy of a frozen object must return the original members.
    return new Proxy(Object.setPrototypeOf({ ...value }, Object.getPrototypeOf(value)), {
      get: (_, key, receiver) => this.#read(value, key, receiver),
      has: (_, key) => {
        if (typeof key === 'string') this.record(value, formatKey(key), Reflect.get(value, key))
        return key in value
      },
    })
  }

  #read(owner: object, key: string | symbol, receiver: unknown): unknown {
    if (typeof key === 'symbol' || (key in owner && !Object.hasOwn(owner, key))) return readInherited(owner, key, receiver)
    return this.record(owner, formatKey(key), Reflect.get(owner, key))
  }

  #wrapArray(array: readonly unknown[]): object {
    const copy = [...array]
    // Methods run on this proxy, which does not record `length`, because they all read it.
    const elements: unknown[] = new Proxy(copy, {
      get: (_, key, receiver) => (key === 'length' ? copy.length : this.#read(array, key, receiver)),
    })
    return new Proxy(copy, {
      get: (_, key, receiver) => {
        // A family has this method of its own, which would pass the original members.
        if (key === 'count' && typeof Reflect.get(array, key) === 'function') return (test: () => boolean) => elements.filter(test).length
        const member = this.#read(array, key, receiver)
        return typeof member === 'function' && key !== 'constructor' ? member.bind(elements) : member
      },
    })
  }

  #wrapCollection(collection: Collection): object {
    const markWhole = (): void => {
      if (this.#isRecording) this.#wholes.add(collection)
    }
    const lookUp = (method: 'get' | 'has', key: unknown): unknown => {
      const result = (collection as Map<unknown, unknown>)[method](this.#originals.get(key) ?? key)
      if (isKey(key)) return this.record(collection, `.${method}(${JSON.stringify(key)})`, result)
      markWhole()
      return this.wrap(result)
    }
    const copyMembers = (): Collection => {
      if (collection instanceof Set) return new Set([...collection].map((element) => this.wrap(element)))
      return new Map([...collection].map(([key, member]) => [this.wrap(key), this.wrap(member)]))
    }
    return new Proxy(Object.create(Object.getPrototypeOf(collection)), {
      get: (_, key) => {
        if (key === 'size') return this.record(collection, '.size', collection.size)
        if (key === 'get' || key === 'has') return (given: unknown) => lookUp(key, given)
        // Iteration reads the whole collection, unless it yields objects that have a path.
        const entries = collection instanceof Map ? [...collection] : []
        const hasPaths = entries.length > 0 && entries.every(([name, member]) => isKey(name) && typeof member === 'object')
        if (hasPaths) for (const [name, member] of entries) this.record(collection, `.get(${JSON.stringify(name)})`, member, false)
        else markWhole()
        const member: unknown = Reflect.get(collection, key)
        return typeof member === 'function' ? member.bind(copyMembers()) : member
      },
    })
  }
}

function isKey(value: unknown): boolean {
  return typeof value === 'string' || typeof value === 'number'
}

/** Whether `value` is an array of several primitives that were all read, which is shorter to show whole. */
function isReadInFull(value: unknown, members: ReadonlyMap<string, Member>): boolean {
  return (
    Array.isArray(value) && value.length > 1 && value.every((element, i) => typeof element !== 'object' && members.get(`[${i}]`)?.isRead)
  )
}

function formatKey(key: string): string {
  return /^[\p{L}_$][\p{L}\p{N}_$]*$/u.test(key) ? `.${key}` : `[${/^-?\d+$/.test(key) ? key : JSON.stringify(key)}]`
}
