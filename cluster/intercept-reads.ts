/** Performs the read of a field, or the call of a method with `args`, by calling `get`. */
type ReadInterceptor = (get: () => unknown, member: string | symbol, args?: readonly unknown[]) => unknown

/**
 * Returns a live view of an object. Getters and methods run on the object itself, so private fields work. A primitive is its own view.
 * @param unwrap returns the value that a method receives for an argument
 */
export function interceptReads<T>(object: T, intercept: ReadInterceptor, unwrap?: (argument: unknown) => unknown): T {
  if (typeof object !== 'object' || object === null) return object
  // A proxy may not replace the frozen members of its target, so the target is empty.
  return new Proxy((Array.isArray(object) ? [] : {}) as T & object, {
    get: (_, member) => {
      const value = intercept(() => Reflect.get(object, member), member)
      if (typeof value !== 'function' || member === 'constructor') return value
      // A function may have members of its own, as a class or an Express application does.
      return new Proxy(value, {
        apply: (_method, _receiver, args) => intercept(() => value.apply(object, unwrap ? args.map(unwrap) : args), member, args),
      })
    },
    set: (_, member, value) => Reflect.set(object, member, value),
    has: (_, member) => member in object,
    ownKeys: () => intercept(() => Reflect.ownKeys(object), '[[keys]]') as string[],
    getPrototypeOf: () => Object.getPrototypeOf(object),
    getOwnPropertyDescriptor: (target, member) => {
      const descriptor = Reflect.getOwnPropertyDescriptor(object, member)
      return Reflect.getOwnPropertyDescriptor(target, member) ?? (descriptor && { ...descriptor, configurable: true })
    },
  })
}
