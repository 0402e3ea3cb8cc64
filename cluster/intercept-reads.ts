/** Performs the read of a field, or the call of a method with `args`, by calling `get`. */
type ReadInterceptor = (get: () => unknown, member: string | symbol, args?: readonly unknown[]) => unknown

/**
 * Returns a live view of an object. Getters and methods run on the object itself, so private fields work. A primitive is its own view.
 * A class is not wrapped, and a method has one wrapper, so both can be compared.
 */
export function interceptReads<T>(object: T, intercept: ReadInterceptor): T {
  if (typeof object !== 'object' || object === null) return object
  const methods = new Map<string | symbol, { readonly value: unknown; readonly view: unknown }>()
  // A proxy may not replace the frozen members of its target, so the target is empty.
  return new Proxy((Array.isArray(object) ? [] : {}) as T & object, {
    get: (_, member) => {
      const value = intercept(() => Reflect.get(object, member), member)
      if (typeof value !== 'function' || member === 'constructor') return value
      if (methods.get(member)?.value !== value) {
        const isClass = /^class\b/.test(Function.prototype.toString.call(value))
        const apply = (_method: unknown, _receiver: unknown, args: unknown[]): unknown =>
          intercept(() => value.apply(object, args), member, args)
        // A function may have members of its own, as an Express application does.
        methods.set(member, { value, view: isClass ? value : new Proxy(value, { apply }) })
      }
      return methods.get(member)?.view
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
