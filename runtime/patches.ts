/** Temporary replacements for the properties of globals and modules. */
import { syncBuiltinESMExports } from 'node:module'

/** A set of replaced properties that can be restored together. */
export class Patches {
  #restorers: (() => void)[] = []

  /** Replaces a property, which may be inherited, with the value that `wrap` derives from its current one. */
  replace<T extends object, K extends keyof T>(target: T, key: K, wrap: (original: T[K]) => T[K]): void {
    this.define(target, key, { value: wrap(target[key]), writable: true })
  }

  /**
   * Like `replace`, for an own method that another library, such as a mock, may patch or restore in the meantime. That library's change
   * outlasts `restore`, and any reference that it has kept to the replacement then calls the original.
   */
  interpose<Key extends string, T extends Record<Key, AnyFunction>>(target: T, key: Key, wrap: (original: T[Key]) => T[Key]): void {
    const original = target[key]
    // Unlike a wrapper function, a proxy without traps adds no frame to the stack.
    const traps: ProxyHandler<T[Key]> = {}
    const replacement = new Proxy(wrap(original), traps)
    target[key] = replacement
    this.onRestore(() => {
      traps.apply = (_, receiver, args) => Reflect.apply(original, receiver, args)
      if (target[key] === replacement) target[key] = original
    })
  }

  /** Replaces a property, which may be inherited, with a value or an accessor. */
  define(target: object, key: PropertyKey, replacement: PropertyDescriptor): void {
    const descriptor = Object.getOwnPropertyDescriptor(target, key)
    Object.defineProperty(target, key, { ...replacement, configurable: true, enumerable: descriptor?.enumerable ?? false })
    this.onRestore(() => (descriptor === undefined ? Reflect.deleteProperty(target, key) : Object.defineProperty(target, key, descriptor)))
  }

  onRestore(undo: () => unknown): void {
    this.#restorers.push(undo)
  }

  /** Undoes all changes, the latest first. */
  restore(): void {
    for (const undo of this.#restorers.splice(0).reverse()) undo()
  }
}

/** Patches that stay installed while they have a user. A race search and a cluster check may overlap, and end in either order. */
export class SharedPatches<User> {
  /** The current users, the latest first. */
  readonly #users: User[] = []
  readonly #patches: Patches = new Patches()
  readonly #install: (patches: Patches) => void

  constructor(install: (patches: Patches) => void) {
    this.#install = install
  }

  /** Adds a user until `owner` is restored. */
  addUser(owner: Patches, user: User): void {
    this.#users.unshift(user)
    owner.onRestore(() => {
      this.#users.splice(this.#users.indexOf(user), 1)
      if (this.#users.length > 0) return
      this.#patches.restore()
      syncBuiltinESMExports()
    })
    if (this.#users.length > 1) return
    this.#install(this.#patches)
    syncBuiltinESMExports()
  }

  /** Returns the first answer other than `undefined` that a user gives. */
  ask<Answer>(question: (user: User) => Answer | undefined): Answer | undefined {
    for (const user of this.#users) {
      const answer = question(user)
      if (answer !== undefined) return answer
    }
    return undefined
  }
}

export type AnyFunction = (...args: never[]) => unknown

/** Replacements for methods of `Target`. Each receives the context of the running code before the method's arguments. */
export type DivertedMethods<Target, Context> = Readonly<Record<string, (this: Target, context: Context, ...args: never[]) => unknown>>

/**
 * Replaces methods for the code that has a context. Any other code, such as the test runner's, still reaches the originals. A method that
 * this version of Node lacks stays absent.
 */
export function divertMethods<Target extends object, Context>(
  patches: Patches,
  findContext: () => Context | undefined,
  target: Target,
  methods: DivertedMethods<Target, Context>,
): void {
  for (const [name, replacement] of Object.entries(methods)) {
    if (!(name in target)) continue
    patches.replace(target as Record<string, AnyFunction>, name, (original) => {
      function dispatch(this: Target, ...args: never[]): unknown {
        const context = findContext()
        return context === undefined ? original.apply(this, args) : replacement.call(this, context, ...args)
      }
      // Keep members such as `process.hrtime.bigint`.
      return Object.assign(dispatch, original)
    })
  }
}
