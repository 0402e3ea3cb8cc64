/** A set of replaced properties that can be restored together. */
export class Patches {
  #restorers: (() => void)[] = []

  /** Replaces a property, which may be inherited, with the value that `wrap` derives from its current one. */
  replace<T extends object, K extends keyof T>(target: T, key: K, wrap: (original: T[K]) => T[K]): void {
    const descriptor = Object.getOwnPropertyDescriptor(target, key)
    const value = wrap(target[key])
    Object.defineProperty(target, key, { value, writable: true, configurable: true, enumerable: descriptor?.enumerable ?? false })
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
