/**
 * What a family of slots has beside the methods of arrays, and quicker ones for those that guards and properties call most. They read the same members in
 * the same order, but V8 takes several times as long to find a getter by an index as to call it.
 */

type Visitor = (member: unknown, index: number, family: unknown) => unknown

/** @param members what reads each of them */
export function familyMethods(members: readonly (() => unknown)[]): object {
  const visiting = (name: 'every' | 'some' | 'findIndex' | 'map'): object =>
    function (this: unknown, visit: Visitor, self?: unknown): unknown {
      // Arrays refuse what is no function in better words than calling it would.
      if (typeof visit !== 'function') return members.map(visit)
      return (members[name] as typeof members.map)((read, index) => visit.call(self, read(), index, this))
    }
  const methods = {
    every: visiting('every'),
    some: visiting('some'),
    findIndex: visiting('findIndex'),
    map: visiting('map'),
    count: (test: (member: unknown, index: number) => boolean): number => members.filter((read, index) => test(read(), index)).length,
    indexOf(value: unknown, from?: number): number {
      return from === undefined ? members.findIndex((read) => read() === value) : Array.prototype.indexOf.call(this, value, from)
    },
    includes(value: unknown, from?: number): boolean {
      return from === undefined ? members.some((read) => [read()].includes(value)) : Array.prototype.includes.call(this, value, from)
    },
  }
  return Object.create(Array.prototype, Object.fromEntries(Object.entries(methods).map(([name, value]) => [name, { value }]))) as object
}
