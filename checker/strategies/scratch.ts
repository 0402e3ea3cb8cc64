/**
 * Scratch machines keep the memory of random walks bounded. A machine never frees an interned value or an action instance, so the walks
 * evaluate the model on a second machine, and replace it between two walks when the heap has grown. The replacement changes no walk.
 */
import { getHeapStatistics } from 'node:v8'
import { cacheUsage } from '../../core/cache-usage.ts'
import { invariant } from '../../core/invariant.ts'
import { sameJson } from '../../core/json.ts'
import { Machine } from '../engine/machine.ts'
import type { Search } from '../search/search.ts'

/** When a scratch machine is replaced. Tests lower these. */
export const scratchLifetime: {
  /** The growth of the heap, in bytes. */
  heapGrowth: number
  /** The number of visited states between two measurements of the heap. */
  statesPerMeasurement: number
  /** `simulate` seeks lassos among this many states. It then ignores the heap, because the sample must be the same in every run. */
  sampleStates: number
  /** `random` and `pct` start to use scratch machines only if they have interned more values per stored state than this. */
  valuesPerState: number
} = { heapGrowth: 64 * 2 ** 20, statesPerMeasurement: 200, sampleStates: 10_000, valuesPerState: 4 }

/** Creates an empty machine for the program of a search. The initial states of the search are valid in it. */
export function createScratchMachine({ space, initial }: Search, memoize: boolean): Machine {
  const { given, memo } = space.machine
  const machine = new Machine(given, { checkPurity: memo.checkPurity, memoize })
  // This interns the initial values under the same IDs as in the first machine, so the initial states need no second enumeration.
  machine.initialStates()
  const last = initial.at(initial.length - 1)
  invariant(sameJson(machine.record(last), space.machine.record(last)), 'initial values must have the same IDs in every machine')
  machine.adapt()
  return machine
}

/** Frees what the model's front end has kept for discarded machines. */
export function releaseModelValues({ space }: Search): void {
  const { model, constants } = space.machine.program
  cacheUsage.generation++
  model.spec.releaseValues?.(constants)
}

/** Measures the growth of the heap from its lowest size, because it still holds a discarded machine until the next garbage collection. */
export class HeapWatch {
  readonly #growthMax: number
  #low: number = Number.POSITIVE_INFINITY
  #measuredAt = 0

  /** @param factor multiplies the usual growth, unless the memory limit is too low for that */
  constructor({ limits }: Search, factor: number = 1) {
    this.#growthMax = Math.min(factor * scratchLifetime.heapGrowth, limits.memoryMax / 12)
  }

  /** @param generated the number of states visited so far, which paces the measurements */
  hasGrown(generated: number): boolean {
    if (generated - this.#measuredAt < scratchLifetime.statesPerMeasurement) return false
    this.#measuredAt = generated
    const { used_heap_size: objects, external_memory: buffers } = getHeapStatistics()
    this.#low = Math.min(this.#low, objects + buffers)
    return objects + buffers - this.#low >= this.#growthMax
  }
}
