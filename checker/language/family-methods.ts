/**
 * What a family of slots has beside the methods of arrays, and quicker ones for those that guards and properties call most. They read the same members in
 * the same order, but V8 takes several times as long to find a getter by an index as to call it.
 */

type Visitor = (member: unknown, index: number, family: unknown) => unknown

/** @param readers for each member, what reads it */
export function familyMethods(readers: readonly (() => unknown)[]): object {
  const visiting = (name: 'every' | 'some' | 'findIndex' | 'map'): object =>
    function (this: unknown, visit: Visitor, self?: unknown): unknown {
      // Throws the error that arrays throw.
      if (typeof visit !== 'function') return readers.map(visit)
      return (readers[name] as typeof readers.map)((read, index) => visit.call(self, read(), index, this))
    }
  const methods = {
    every: visiting('every'),
    some: visiting('some'),
    findIndex: visiting('findIndex'),
    map: visiting('map'),
    count: (test: (member: unknown, index: number) => boolean): number => readers.filter((read, index) => test(read(), index)).length,
    indexOf(value: unknown, from?: number): number {
      return from === undefined ? readers.findIndex((read) => read() === value) : Array.prototype.indexOf.call(this, value, from)
    },
    includes(value: unknown, from?: number): boolean {
      // Unlike `===`, it finds NaN.
      return from === undefined ? readers.some((read) => [read()].includes(value)) : Array.prototype.includes.call(this, value, from)
    },
  }
  return Object.create(Array.prototype, Object.fromEntries(Object.entries(methods).map(([name, value]) => [name, { value }]))) as object
}
