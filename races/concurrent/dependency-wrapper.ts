/**
 * Implements `schedule(dependency)`: proxies that turn the calls to a dependency into operations of a run.
 *
 * Every method of the dependency itself becomes asynchronous. An object that is reached through it, such as a nested member, a pooled
 * connection or a query builder, keeps its interface, and only its asynchronous calls are scheduled:
 *
 * | call | steps |
 * |---|---|
 * | an `async` function, or awaiting a thenable | request and reply |
 * | another function that returns a promise | only the reply, because the promise is known only after the call |
 * | any other function | none |
 */

import { AsyncLocalStorage } from 'node:async_hooks'
import { EventEmitter } from 'node:events'
import { types } from 'node:util'
import { getOrMake } from '../../core/get-or-make.ts'
import { isObject, isPlainObject } from '../../core/objects.ts'
import { formatValue } from '../../core/text/format-value.ts'
import { rawContext } from '../scheduler/context.ts'
import { everything } from '../scheduler/footprint.ts'
import { scheduleOperation } from '../scheduler/operation.ts'
import type { Run } from '../scheduler/run.ts'
import { describeValue } from '../scheduler/step-facts.ts'
import { hasMethods } from './plain-data.ts'

/** A dependency whose methods return promises. */
export type Scheduled<T> = T extends (...args: infer A) => infer R
  ? (...args: A) => Promise<Awaited<R>>
  : { readonly [K in keyof T]: T[K] extends (...args: infer A) => infer R ? (...args: A) => Promise<Awaited<R>> : T[K] }

/**
 * Wraps a function, or an object with methods, on which the system depends. Each call becomes two steps: the request and the reply.
 * Synchronous methods become asynchronous, so a `Map` can serve as a store. The asynchronous methods of nested members and of returned
 * objects, such as pooled connections, are scheduled too.
 * @param name the dependency's name in interleavings
 */
export type Schedule = <T extends object>(dependency: T, name?: string) => Scheduled<T>

type AnyFunction = (...args: unknown[]) => unknown

/** Returns a name such as `db.users` or `db('t').first()`. It is lazy, because most calls of a chain are never shown. */
type LazyName = () => string

/** A call to a dependency. */
interface Invocation {
  readonly name: LazyName
  readonly invoke: () => unknown
  /** The object whose method is called. */
  readonly owner?: object | undefined
}

/** The wrapper whose `runUnscheduled` started the current code. */
const unscheduled = new AsyncLocalStorage<DependencyWrapper>()

export class DependencyWrapper {
  readonly #run: Run
  /**
   * Maps each original object to the view of it that the system under test sees. Objects that the system passed in map to themselves, which
   * preserves their identity.
   */
  readonly #views: WeakMap<object, object> = new WeakMap()
  /** Maps each view to a function that returns the original object. It is the inverse of `#views`. */
  readonly #originals: WeakMap<object, () => unknown> = new WeakMap()
  readonly #callbacks: WeakMap<AnyFunction, AnyFunction> = new WeakMap()
  #isCreating = true

  constructor(run: Run) {
    this.#run = run
    run.on('end', () => this.endCreation())
  }

  wrap<T extends object>(dependency: T, name?: string): Scheduled<T> {
    const shown = name ?? (typeof dependency === 'function' ? (dependency as AnyFunction).name : getClassName(dependency))
    return this.#createProxy(dependency, () => shown, 'all') as Scheduled<T>
  }

  /** Marks the system as created. The calls that it has left pending become steps, however long the run takes to start. */
  endCreation(): void {
    this.#isCreating = false
  }

  /** Runs `body` after the end of the run. Its calls go directly to the dependencies, while those of abandoned operations never return. */
  runUnscheduled(body: () => unknown): unknown {
    return unscheduled.run(this, body)
  }

  /** Returns the original of a view. A plain object or an array that directly contains views is copied. */
  unwrap(value: unknown): unknown {
    if (!isObject(value)) return value
    const getOriginal = this.#originals.get(value)
    if (getOriginal !== undefined) return getOriginal()
    if (!Array.isArray(value) && !isPlainObject(value)) return value
    const isView = (member: unknown): boolean => isObject(member) && this.#originals.has(member)
    if (!Object.values(value).some(isView)) return value
    const unwrapMember = (member: unknown): unknown => (isView(member) ? this.unwrap(member) : member)
    if (Array.isArray(value)) return value.map(unwrapMember)
    return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, unwrapMember(member)]))
  }

  /** Returns what the system sees of a value that comes from a dependency. Data is returned unchanged. */
  #expose(value: unknown, name: LazyName): unknown {
    if (!isObject(value) || this.#originals.has(value)) return value
    const known = this.#views.get(value)
    if (known !== undefined || !hasMethods(value)) return known ?? value
    const view = this.#createProxy(value, name, 'async')
    this.#views.set(value, view)
    return view
  }

  /**
   * Creates a proxy that turns the calls of a dependency into scheduling points.
   * @param scheduled which calls of `target` and of its methods are scheduled
   * @param owner the `this` of `target`, if it is a method
   */
  #createProxy(target: object, name: LazyName, scheduled: 'all' | 'async', owner?: object): object {
    const methods = new WeakMap<object, object>()
    const base = Object.isFrozen(target) ? copyUnfrozen(target) : target
    const proxy = new Proxy(base, {
      get: (_, key) => {
        const member: unknown = Reflect.get(target, key)
        const descriptor = Reflect.getOwnPropertyDescriptor(base, key)
        // A proxy must report the actual value of a read-only, non-configurable property.
        if (key === 'constructor' || key === 'prototype' || (descriptor?.configurable === false && !descriptor.writable)) return member
        const memberName = (): string => (name() === '' ? String(key) : `${name()}.${String(key)}`)
        if (typeof member !== 'function') return this.#expose(member, memberName)
        // Methods such as `bind` and `map` must run on the proxy, or they would bypass it.
        if (isGenericMethod(member, key) || (scheduled === 'async' && Array.isArray(target))) return member
        if (scheduled === 'async' && isPromiseMethod(key) && isThenable(target))
          return (...args: unknown[]) => Reflect.apply(Promise.prototype[key], this.#schedule({ name, invoke: () => target }), args)
        // Iterators must stay synchronous, and the properties of a method are nested members.
        const isOwnMethod = owner === undefined && typeof key === 'string'
        return getOrMake(methods, member, () => this.#createProxy(member, memberName, isOwnMethod ? scheduled : 'async', target))
      },
      set: (_, key, value) => Reflect.set(target, key, value),
      apply: (_, receiver, args) => this.#call(target as AnyFunction, owner ?? this.#unwrapReceiver(receiver), args, name, scheduled),
    })
    // A scheduled dependency or a method that is passed to another dependency stays scheduled.
    this.#originals.set(proxy, () => (scheduled === 'all' || owner !== undefined ? proxy : target))
    return proxy
  }

  #unwrapReceiver(receiver: unknown): object | undefined {
    return isObject(receiver) ? ((this.#originals.get(receiver)?.() as object | undefined) ?? receiver) : undefined
  }

  #call(method: AnyFunction, owner: object | undefined, args: unknown[], methodName: LazyName, scheduled: 'all' | 'async'): unknown {
    const isAsync = types.isAsyncFunction(method) && !types.isGeneratorFunction(method)
    const isDeferred = isAsync || scheduled === 'all'
    const passed = args.map((arg) => this.#accept(arg, isDeferred))
    let text: string | undefined
    const name = (): string => (text ??= `${methodName()}(${passed.map(formatOperand).join(', ')})`)
    const invocation = { name, owner, invoke: () => Reflect.apply(method, owner, passed) }
    if (isAsync) return this.#schedule(invocation)
    if (isDeferred) return this.#scheduleUnlessChained(invocation)
    const result = invocation.invoke()
    return types.isPromise(result) ? this.#scheduleReply(invocation, result) : this.#expose(result, name)
  }

  /** Returns the argument that the dependency receives. A callback of a scheduled call, such as a transaction's body, receives views. */
  #accept(arg: unknown, isDeferred: boolean): unknown {
    if (!isObject(arg)) return arg
    if (this.#originals.has(arg)) return this.unwrap(arg)
    if (!this.#views.has(arg)) this.#views.set(arg, arg)
    if (typeof arg !== 'function' || !isDeferred) return this.unwrap(arg)
    return getOrMake(this.#callbacks, arg as AnyFunction, () => {
      const callback = new Proxy(arg as AnyFunction, {
        apply: (target, receiver, args: unknown[]) => {
          const views = args.map((value) => this.#expose(value, () => (isObject(value) ? getClassName(value) : '')))
          return Reflect.apply(target, receiver, views)
        },
      })
      this.#views.set(callback, arg)
      return callback
    })
  }

  /**
   * Schedules a call to a synchronous method of the dependency, unless the call starts a chain, as `db('users').where('id', 1)` does. A
   * chain shows when the caller, in the same tick, reads a property that promises lack, or passes the result to another link. The method
   * then runs at once, and the promise becomes a view of the builder.
   */
  #scheduleUnlessChained(invocation: Invocation): Promise<unknown> {
    let early: { readonly result: unknown; readonly builder?: object } | undefined
    let isScheduled = false
    const promise = new Promise((resolve) => {
      const schedule = (): void => {
        isScheduled = true
        if (early === undefined) resolve(this.#schedule(invocation))
        else if (early.builder === undefined) resolve(this.#scheduleReply(invocation, early.result))
      }
      void Promise.resolve().then(schedule)
    })
    const findBuilder = (key?: string): object | undefined => {
      if (isScheduled || early !== undefined) return early?.builder
      // If the method throws, so does the chain.
      early = { result: undefined, builder: {} }
      const result = invocation.invoke()
      const isBuilder = isObject(result) && hasMethods(result) && (key === undefined || key in result)
      early = isBuilder ? { result, builder: this.#expose(result, invocation.name) as object } : { result }
      if (early.builder !== undefined) Object.setPrototypeOf(promise, early.builder)
      return early.builder
    }
    const get = (prototype: object, key: string | symbol): unknown =>
      typeof key === 'symbol' || key in prototype ? Reflect.get(prototype, key) : Reflect.get(findBuilder(key) ?? {}, key)
    this.#originals.set(promise, () => (findBuilder() === undefined ? promise : early?.result))
    return Object.setPrototypeOf(promise, new Proxy(Object.create(Promise.prototype), { get }))
  }

  /** Schedules the request and the reply of a call. While the system is being created, the request is made directly. */
  #schedule(invocation: Invocation): Promise<unknown> {
    if (!this.#isCreating) return this.#addOperation(invocation, false)
    return this.#scheduleReply(invocation, new Promise((resolve) => resolve(invocation.invoke())))
  }

  /** Schedules the reply to a request that has been made. If it arrives while the system is being created, it needs no step. */
  async #scheduleReply(invocation: Invocation, result: unknown): Promise<unknown> {
    if (this.#isCreating) {
      await Promise.allSettled([result])
      if (this.#isCreating) return this.#exposeResult(await result, invocation)
    }
    return this.#addOperation({ ...invocation, invoke: () => result }, true)
  }

  async #addOperation(invocation: Invocation, isSent: boolean): Promise<unknown> {
    const run = this.#run
    if (unscheduled.getStore() === this) return this.#exposeResult(await invocation.invoke(), invocation)
    if (run.phase === 'setup') await new Promise<void>((resolve) => run.on('start', resolve))
    // Other calls after the end of the run never return, which stops background loops.
    if (run.phase !== 'running') return new Promise(() => {})
    const caller = rawContext()?.call
    const text = invocation.name()
    let label = text
    const result = await scheduleOperation(caller?.run === run ? caller : run.background, {
      isInProcess: true,
      isSent,
      text: () => text,
      label: () => label,
      footprint: () => everything,
      send: async () => {
        label = `${text} fails`
        return invocation.invoke()
      },
      describe: (value) => {
        const shown = isObject(value) && value === invocation.owner ? '' : formatOperand(value)
        label = shown === '' ? `${text} done` : `${text} → ${shown}`
        return shown === '' ? {} : describeValue(value, shown)
      },
    })
    return this.#exposeResult(result, invocation)
  }

  #exposeResult(result: unknown, { name }: Invocation): unknown {
    return this.#expose(result, () => getClassName(result as object) || name())
  }
}

/** Formats an argument or a result. A connection or a builder may be huge, so only its class is shown. */
function formatOperand(value: unknown): string {
  const isLarge = value instanceof EventEmitter || (isObject(value) && isThenable(value))
  return isLarge ? `[${getClassName(value) || 'Object'}]` : formatValue(value)
}

/** Returns the name of an object's class, or an empty string for a plain object. */
function getClassName(value: object): string {
  const { constructor } = value
  return typeof constructor === 'function' && constructor !== Object ? constructor.name : ''
}

function isThenable(value: object): boolean {
  return typeof Reflect.get(value, 'then') === 'function'
}

function isPromiseMethod(key: PropertyKey): key is 'then' | 'catch' | 'finally' {
  return key === 'then' || key === 'catch' || key === 'finally'
}

function isGenericMethod(member: unknown, key: PropertyKey): boolean {
  if (key === 'caller' || key === 'arguments') return false
  return [Object.prototype, Function.prototype].some((prototype) => Reflect.get(prototype, key) === member)
}

/**
 * Returns a shallow copy that is not frozen. A proxy of a frozen object cannot return other values than the object's own, so it needs a
 * copy as its target.
 */
function copyUnfrozen(frozen: object): object {
  if (typeof frozen === 'function') return frozen.bind(undefined)
  return Array.isArray(frozen) ? [...frozen] : Object.setPrototypeOf({ ...frozen }, Object.getPrototypeOf(frozen))
}
