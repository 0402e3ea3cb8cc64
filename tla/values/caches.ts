/** Bounded caches for pure functions of interned values. Keys are compared in full, so a collision only evicts an entry. */
import { cacheUsage } from '../../core/cache-usage.ts'
import { areSame, hashOf, type Operand, type TlaValue } from './value.ts'

const pairCacheBits = 13

/** Memoizes a function of two sets or functions in a direct-mapped table. */
export function memoizePairs<T extends { readonly id: number }, R>(compute: (a: T, b: T) => R): (a: T, b: T) => R {
  /** Triples of the two arguments and the result. */
  let table: (T | R | null)[] | null = null
  return (a, b) => {
    table ??= new Array<T | R | null>(3 << pairCacheBits).fill(null)
    const at = 3 * (Math.imul(Math.imul(a.id, 0x85ebca6b) ^ b.id, 0x9e3779b1) >>> (32 - pairCacheBits))
    if (table[at] === a && table[at + 1] === b) return table[at + 2] as R
    const result = compute(a, b)
    table[at] = a
    table[at + 1] = b
    table[at + 2] = result
    return result
  }
}

const entryBytes = 120

/** The results of one operator, by its arguments. The cache is emptied when it is full, or when the search evicts its caches. */
export class ResultCache {
  readonly #entries = new Map<number, { readonly args: readonly TlaValue[]; readonly result: Operand }>()
  readonly #capacity: number
  #generation: number = cacheUsage.generation

  constructor(capacity = 30_000) {
    this.#capacity = capacity
  }

  get(args: readonly TlaValue[]): Operand | undefined {
    const entry = this.#entries.get(keyOf(args))
    return entry !== undefined && areSame(entry.args, args) ? entry.result : undefined
  }

  /** Keeps `args`, which must not change afterwards. */
  set(args: readonly TlaValue[], result: Operand): void {
    if (this.#entries.size >= this.#capacity || this.#generation !== cacheUsage.generation) this.#entries.clear()
    this.#generation = cacheUsage.generation
    cacheUsage.bytes += entryBytes
    this.#entries.set(keyOf(args), { args, result })
  }
}

/** The key has 30 bits, so that V8 does not box it. */
function keyOf(args: readonly TlaValue[]): number {
  return hashOf(args, 1) & 0x3fff_ffff
}
