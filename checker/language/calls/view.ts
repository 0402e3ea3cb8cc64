/**
 * The base of all proxies that model functions receive: the state, families, fifos, bags, monitors and the values of cells. A subclass supplies
 * members; this class makes them indistinguishable from a plain array or record for reflection, `Object.freeze`, `util.inspect` and deep comparison.
 */
import { inspect } from 'node:util'
import { viewKey } from '../../values/classes.ts'
import { isSetHandle } from '../collections.ts'
import { calls, fail, verifyAfterCall } from './call.ts'

// `util.inspect` bypasses traps and looks at the proxy's target, so targets have a hook that leads it back to the proxy.
function createArrayTarget(): object {
  // Constructing a subclass of Array is several times slower.
  const target: unknown[] & { [inspect.custom]?: unknown } = []
  target[inspect.custom] = inspectArray
  return target
}
function inspectArray(this: unknown[]): unknown {
  return [...this]
}
class RecordTarget {
  [inspect.custom](): unknown {
    return { ...this }
  }
}

/**
 * Returns whether a proxy's target holds copies of the view's members. After `Object.freeze`, `seal` or `preventExtensions`, the invariants
 * of proxies require that the target mirrors all members.
 */
function isMirrored(target: object): boolean {
  return !Object.isExtensible(target)
}

export abstract class View implements ProxyHandler<object> {
  // `declare` and no private members: V8 initializes the fields of a class with this many subclasses on a slow path.
  /** The object that model functions receive. */
  declare proxy: object
  declare readonly isArray: boolean

  constructor(isArray: boolean) {
    this.isArray = isArray
    this.proxy = new Proxy(isArray ? createArrayTarget() : new RecordTarget(), this)
  }

  /** The view behind a proxy; `undefined` for any other value. */
  static of(value: unknown): View | undefined {
    return typeof value === 'object' && value !== null ? (value as { [viewKey]?: View })[viewKey] : undefined
  }

  /** Returns an own or inherited member. */
  protected abstract read(key: string): unknown
  protected abstract owns(key: string): boolean
  /** Own keys, with `length` for an array. */
  protected abstract keys(): string[]
  protected abstract write(key: string, value: unknown): void
  protected abstract remove(key: string): void

  /** The keys that can be read but are not listed. */
  protected hiddenKeys(): readonly (string | symbol)[] {
    return []
  }

  /**
   * Returns the object for the model. A saved `structuredClone` rejects a proxy, so a call that uses one gets a stand-in instead: a real array or
   * record whose members are accessors. Call it once, after construction.
   */
  expose(): object {
    const call = calls.current
    if (call === null || !call.isCloning) return this.proxy
    const { proxy } = this
    const standIn: object = this.isArray ? [] : Object.create(this.getPrototypeOf())
    const forward = (key: string | symbol, enumerable: boolean): void => {
      const set = (value: unknown): void => void Reflect.set(proxy, key, value)
      Object.defineProperty(standIn, key, { get: () => Reflect.get(proxy, key), set, enumerable, configurable: true })
    }
    const describeKeys = (): string => `${Object.keys(standIn)} ${Array.isArray(standIn) && standIn.length}`
    let keys = describeKeys()
    const requireSameKeys = (): void => {
      if (describeKeys() !== keys) fail('bad-operation', 'adds or deletes a member of the state, a family or a collection; change a copy')
    }
    const update = (): void => {
      requireSameKeys()
      if (Array.isArray(standIn)) standIn.length = 0
      for (const key of this.keys()) if (!this.isArray || key !== 'length') forward(key, true)
      keys = describeKeys()
    }
    for (const key of [viewKey, ...this.hiddenKeys()]) forward(key, false)
    update()
    call.afterOperation.push(update)
    verifyAfterCall(requireSameKeys)
    this.proxy = standIn
    return standIn
  }

  /** The current contents as data that `plain` accepts. Members may still be proxies. */
  snapshot(): object {
    return this.isArray ? [...(this.proxy as unknown[])] : { ...this.proxy }
  }

  protected readSymbol(key: symbol): unknown {
    return Reflect.get(this.getPrototypeOf(), key)
  }

  get(_: object, key: string | symbol): unknown {
    if (typeof key === 'symbol') return key === viewKey ? this : this.readSymbol(key)
    return this.read(key)
  }

  has(_: object, key: string | symbol): boolean {
    return (typeof key === 'string' && this.owns(key)) || key in this.getPrototypeOf()
  }

  ownKeys(): string[] {
    return this.keys()
  }

  getOwnPropertyDescriptor(target: object, key: string | symbol): PropertyDescriptor | undefined {
    if (typeof key === 'symbol' || !this.owns(key)) return undefined
    if (isMirrored(target)) return Reflect.getOwnPropertyDescriptor(target, key)
    const isMember = !this.isArray || key !== 'length'
    return { value: this.read(key), writable: true, enumerable: isMember, configurable: isMember }
  }

  getPrototypeOf(): object {
    return this.isArray ? Array.prototype : Object.prototype
  }

  setPrototypeOf(): boolean {
    return fail('not-plain-data', 'changes the prototype of a part of the state; states hold plain JSON data only')
  }

  set(target: object, key: string | symbol, value: unknown): boolean {
    if (typeof key === 'symbol') fail('not-plain-data', `assigns the key ${String(key)} in the state; use a string as the key`)
    if (isSetHandle(value) && value !== this.read(key)) fail('not-plain-data', 'stores a set in a cell; store its elements, as in [...set]')
    if (isMirrored(target) && !Reflect.set(target, key, value)) return false
    this.write(key, value)
    return true
  }

  deleteProperty(target: object, key: string | symbol): boolean {
    if (typeof key === 'symbol') return true
    if ((this.isArray && key === 'length') || (isMirrored(target) && !Reflect.deleteProperty(target, key))) return false
    this.remove(key)
    return true
  }

  defineProperty(target: object, key: string | symbol, descriptor: PropertyDescriptor): boolean {
    const { enumerable, configurable, writable } = descriptor
    const hasValue = 'value' in descriptor
    if (isMirrored(target) && !hasValue && !('get' in descriptor || 'set' in descriptor) && enumerable === undefined)
      return Reflect.defineProperty(target, key, descriptor)
    if (hasValue && configurable !== false && writable !== false && (enumerable ?? this.has(target, key)))
      return this.set(target, key, descriptor.value)
    return fail('not-plain-data', `defines ${String(key)} in the state with attributes that plain JSON data cannot have; assign it instead`)
  }

  preventExtensions(target: object): boolean {
    if (isMirrored(target)) return true
    for (const key of this.keys()) Reflect.defineProperty(target, key, this.getOwnPropertyDescriptor(target, key) as PropertyDescriptor)
    Reflect.deleteProperty(target, inspect.custom)
    Object.setPrototypeOf(target, this.getPrototypeOf())
    return Reflect.preventExtensions(target)
  }
}

/** The array index that a property key denotes, or -1. */
export function indexOfKey(key: string): number {
  const first = key.charCodeAt(0) - 48
  if (!(first >= 0 && first <= 9)) return -1
  if (key.length === 1) return first
  return /^[1-9]\d*$/.test(key) ? Number(key) : -1
}

/** The own keys of an array. */
export function arrayKeys(length: number): string[] {
  return [...Array.from({ length }, (_, index) => String(index)), 'length']
}
