/**
 * Scratch machines keep the memory of random walks bounded. A machine never frees an interned value or an action instance, so the walks
 * evaluate the model on a second machine, and replace it between two walks when it is full. The replacement changes no walk.
 */
import { getHeapStatistics } from 'node:v8'
import { cacheUsage } from '../../core/cache-usage.ts'
import { findHeapCapacity } from '../../core/heap-limit.ts'
import { invariant } from '../../core/invariant.ts'
import { sameJson } from '../../core/json.ts'
import { Machine } from '../engine/machine.ts'
import type { Search, SearchLimits } from '../search/search.ts'

/** Creates an empty machine for the compiled model of a search. The initial states of the search are valid in it. */
export function createScratchMachine({ space, initial }: Search, memoize: boolean): Machine {
  const { given, memo, settings, ignoresSymmetry, splitsRecords } = space.machine
  const machine = new Machine(given, {
    checkPurity: memo.checkPurity,
    memoize,
    settings,
    splitsArrays: true,
    ignoresSymmetry,
    splitsRecords,
  })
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

/** Typical bytes retained by an interned value, an action instance, and the intermediate values of a call that a front end has interned. */
const retainedBytes = { value: 600, instance: 600, run: 50 }

/**
 * Decides when a machine is full. It estimates the size from counts, because the size of the heap differs between runs. Very large values
 * defeat the estimate, so the heap also counts once half of the available memory is in use.
 */
export class MachineMeter {
  readonly #limits: SearchLimits
  readonly #growthMax: number
  #measuredAt = 0
  #firstEstimate: number | null = null
  /** The smallest heap size seen, from which growth is measured. The heap holds a discarded machine until the next garbage collection. */
  #lowestHeap: number = Number.POSITIVE_INFINITY

  /** @param factor multiplies the usual growth, unless the memory limit is too low for that */
  constructor({ space, limits }: Search, factor: number = 1) {
    this.#limits = limits
    this.#growthMax = Math.min(factor * space.machine.settings.scratchBytes, limits.memoryMax / 12)
  }

  /**
   * Returns whether a scratch machine has grown enough to be replaced.
   * @param generated the number of states visited so far, which paces the measurements
   */
  isFull(machine: Machine, generated: number): boolean {
    if (generated - this.#measuredAt < machine.settings.scratchReviewStates) return false
    this.#measuredAt = generated
    const estimate = estimateBytes(machine)
    this.#firstEstimate ??= estimate
    return estimate - this.#firstEstimate >= this.#growthMax || this.#isHeapFull()
  }

  #isHeapFull(): boolean {
    const { used_heap_size: objects, external_memory: buffers } = getHeapStatistics()
    this.#lowestHeap = Math.min(this.#lowestHeap, objects + buffers)
    if (objects + buffers - this.#lowestHeap < this.#growthMax) return false
    return objects > findHeapCapacity() / 2 || this.#limits.memoryBytes() > this.#limits.memoryMax / 2
  }
}

function estimateBytes({ memoBytes, values, actions, memo }: Machine): number {
  const { value, instance, run } = retainedBytes
  return memoBytes + value * values.count + instance * actions.instances.length + run * memo.runs
}
