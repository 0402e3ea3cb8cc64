/** Replaces built-in functions while model code runs, and restores them afterwards. */
import { getOrMake } from '../../../core/get-or-make.ts'

export type BuiltIn = (this: unknown, ...args: unknown[]) => unknown

/** A function to replace. Its wrapper must only delegate outside model code, because a module may keep it in a variable. */
export type WrappedFunction = readonly [owner: object, name: string, wrap: (original: BuiltIn) => BuiltIn]

/** A group of wrappers, which stay installed until every `acquire` has had its `release`. */
export class Wrappers {
  readonly #list: () => readonly WrappedFunction[]
  /** Maps each original function to its wrapper. Reusing a wrapper preserves its identity, and the optimized code that calls it. */
  readonly #cache: WeakMap<BuiltIn, BuiltIn> = new WeakMap()
  #installed: (readonly [owner: object, name: string, original: BuiltIn])[] = []
  #users = 0

  /** @param list is called for each installation, because fake timers may have replaced an owner */
  constructor(list: () => readonly WrappedFunction[]) {
    this.#list = list
  }

  acquire(): void {
    if (this.#users++ > 0) return
    for (const [owner, name, wrap] of this.#list()) {
      const original = Reflect.get(owner, name) as BuiltIn | undefined
      if (typeof original !== 'function') continue
      const wrapper = getOrMake(this.#cache, original, () => wrap(original))
      if (Reflect.set(owner, name, wrapper)) this.#installed.push([owner, name, original])
    }
  }

  /** Undoes one `acquire`. The last release restores the original functions, except those that other code has replaced meanwhile. */
  release(): void {
    if (--this.#users > 0) return
    for (const [owner, name, original] of this.#installed)
      if (Reflect.get(owner, name) === this.#cache.get(original)) Reflect.set(owner, name, original)
    this.#installed = []
  }

  run<T>(compute: () => T): T {
    this.acquire()
    const users = this.#users
    try {
      return compute()
    } finally {
      // The timeout of a `vm` script skips the releases inside it.
      this.#users = users
      this.release()
    }
  }
}
