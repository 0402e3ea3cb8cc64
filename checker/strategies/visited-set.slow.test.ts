/** Conformance tests for the `VisitedSet` contract. They are in this layer because it may import every implementation. */

import { describe, expect, it } from 'vitest'
import { defaultSettings } from '../settings.ts'
import { type Canonicalizer, CanonicalSet } from '../store/canonical-set.ts'
import { DiskCanonicalSet, isDiskSet } from '../store/disk-canonical-set.ts'
import { DiskVisitedSet, type ExternalStateLog } from '../store/disk-set.ts'
import { StateLayout } from '../store/layout.ts'
import { TreeCompressedSet } from '../store/tree-compressed-set.ts'
import { copyPackedStates, type VisitedSet } from '../store/visited-set.ts'
import { WasmExternalSet } from '../wasm/external-set.ts'
import type { HostCallbacks } from '../wasm/module.ts'
import { isCompiledSet, WasmMemorySet } from '../wasm/visited-set.ts'

const slots = 5
const reserve = (): void => {}
const unexpected = (): never => {
  throw new Error('a visited set must not call the engine')
}
const host: HostCallbacks = {
  askSuccessors: unexpected,
  askArguments: unexpected,
  askOperation: unexpected,
  askInside: unexpected,
  askMayEnd: unexpected,
  askCommute: unexpected,
  askVerdict: unexpected,
}

type CreateSet = (layout: StateLayout, store: ExternalStateLog) => VisitedSet | null

/** Drives a set with unpacked states, and acts as its external store. All slots belong to one family of `valueCount` values. */
class Harness implements ExternalStateLog {
  readonly paging = defaultSettings.paging
  valueCount = 8
  set: VisitedSet
  readonly #stored: Int32Array[] = []

  constructor(create: CreateSet) {
    const set = create(new StateLayout({ familyOf: new Array<number>(slots).fill(0), sizes: () => [this.valueCount] }), this)
    if (set === null) throw new Error('the implementation is not available')
    this.set = set
  }

  get size(): number {
    return this.#stored.length
  }

  flush(): void {
    while (this.size < this.set.size) this.#stored.push(Int32Array.from(this.get(this.size)))
  }

  read(from: number, layout: StateLayout, to: Int32Array): number {
    const states = this.#stored.slice(from, from + to.length / layout.words)
    for (const [i, state] of states.entries()) layout.pack(state, to.subarray(i * layout.words, (i + 1) * layout.words))
    return states.length
  }

  /** Does what the search does between batches, which lets an external set evict its recent states. */
  endBatch(): void {
    if (isDiskSet(this.set)) this.set.flush()
    else if (isCompiledSet(this.set)) this.set.makeRoom(1)
  }

  put(state: readonly number[]): number {
    return this.set.put(this.pack(state))
  }

  find(state: readonly number[]): number {
    return this.set.find(this.pack(state))
  }

  get(id: number): number[] {
    const [words, values] = [new Int32Array(this.set.layout.words), new Int32Array(slots)]
    this.set.get(id, words)
    this.set.layout.unpack(words, values)
    return [...values]
  }

  pack(state: readonly number[]): Int32Array {
    const words = new Int32Array(this.set.layout.words)
    this.set.layout.pack(state, words)
    return words
  }
}

const identity = (layout: StateLayout): Canonicalizer => ({ layout: layout.wider(), size: 1, canonicalize: (state) => state })
const external =
  (isOnDisk: boolean, bucketBytesMax = defaultSettings.bucketBytesMax): CreateSet =>
  (layout, store) => {
    const settings = { ...defaultSettings, windowStates: 128, bucketBytesMax }
    return WasmExternalSet.of(layout, { store, isOnDisk, orbits: null, host, reserve, settings }, null)
  }

const implementations: Record<string, CreateSet> = {
  'tree-compressed': (layout) => new TreeCompressedSet(layout, reserve),
  disk: (layout, store) => new DiskVisitedSet(layout, store, reserve, null),
  canonical: (layout) => CanonicalSet.inMemory(identity(layout), layout, reserve),
  'canonical on disk': (layout, store) => new DiskCanonicalSet(identity(layout), layout, store, reserve, null),
  WebAssembly: (layout) =>
    WasmMemorySet.of(new TreeCompressedSet(layout, reserve), layout, {
      host,
      reserve,
      forget: () => {},
      helpers: () => null,
      places: 0,
      settings: defaultSettings,
    }),
  'WebAssembly, external, with a compact hash set': external(false),
  'WebAssembly, external, with a fingerprint index': external(true, 0),
}

/** Distinct for n below 8 ** 5, since multiplying by an odd number permutes that range. */
const stateNumber = (n: number): number[] => Array.from({ length: slots }, (_, slot) => ((n * 12_345) >> (3 * slot)) & 7)
const states = Array.from({ length: 1030 }, (_, n) => stateNumber(n))
const ids = [...states.keys()]

describe.each(Object.entries(implementations))('visited set: %s', (_, create) => {
  function filled(): Harness {
    const harness = new Harness(create)
    const misnumbered = states.filter((state, id) => {
      if (id % 100 === 0) harness.endBatch()
      return harness.put(state) !== id || harness.set.size !== id + 1
    })
    expect(misnumbered).toEqual([])
    return harness
  }

  it('numbers new states consecutively and returns them by ID', () => {
    const harness = filled()
    expect(ids.map((id) => harness.get(id))).toEqual(states)
  })

  it('recognizes visited states without growing', () => {
    const harness = filled()
    const results = states.flatMap((state) => [harness.find(state), harness.put(state)])
    expect(results.filter((result) => result < 0 || result >= states.length)).toEqual([])
    expect(harness.set.size).toBe(states.length)
  })

  it('does not find or add absent states on lookup', () => {
    const harness = filled()
    expect(new Set(ids.map((id) => harness.find(stateNumber(states.length + id))))).toEqual(new Set([-1]))
    expect(harness.set.size).toBe(states.length)
  })

  it('returns the ID of a visited state if it is indexed', () => {
    const harness = filled()
    const wrong = states.filter((state, id) => harness.find(state) !== id || harness.put(state) !== id)
    expect(wrong.length === 0).toBe(harness.set.isIndexed)
  })

  it('evicts states to the store if and only if it is external', () => {
    const harness = filled()
    expect(harness.size > 0).toBe(harness.set.isExternal)
  })

  it('copies consecutive states in bulk, also if they have been spilled', () => {
    const harness = filled()
    const expected = states.slice(1).flatMap((state) => [...harness.pack(state)])
    const copied = new Int32Array(expected.length)
    copyPackedStates(harness.set, 1, copied)
    expect(copied.join()).toBe(expected.join())
  })

  it.each([
    ['as many', 2 ** 6],
    ['more', 2 ** 15],
  ])('keeps all states and IDs when it is widened to %s words', (_words, valueCount) => {
    const harness = filled()
    harness.valueCount = valueCount
    harness.set = harness.set.widen()
    const wide = new Array<number>(slots).fill(valueCount - 1)
    expect(states.filter((state) => harness.find(state) < 0)).toEqual([])
    expect(harness.put(wide)).toBe(states.length)
    expect([...ids, states.length].map((id) => harness.get(id))).toEqual([...states, wide])
  })
})
