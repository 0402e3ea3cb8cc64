/**
 * The host side of the WebAssembly transition cache.
 *
 * Most entries are written before V8 has optimized this code, while workers wait for them. This file and the maps and lists that it writes
 * therefore use plain loops wherever that avoids allocating arrays and closures.
 */

import type { Boundary } from '../engine/boundary.ts'
import type { Space } from '../engine/space.ts'
import type { StateFinding, StatePropertyChecker } from '../engine/state-properties.ts'
import type { TransitionGroup } from '../engine/successors.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import { HashTable } from './hash-table.ts'
import { IndependenceMatrix } from './independence-matrix.ts'
import { countersApart, WasmListCache } from './list-cache.ts'
import { MaskedMap } from './masked-map.ts'
import { CacheFullError, paddingWords } from './memory.ts'
import type { HostCallbacks } from './module.ts'
import { PartsMap } from './parts-map.ts'
import { WasmVerdictCache } from './verdict-cache.ts'
import type { WasmVisitedSet } from './visited-set.ts'

/** The state space and the checks that the WebAssembly search applies to each state. */
export interface StateCheck {
  readonly space: Space
  readonly checker: StatePropertyChecker
  /** The maximum number of threads. */
  readonly workers: number
  readonly done: MemoizedFunction<boolean> | null
  /** Called for each new state that violates or witnesses a property. */
  readonly found: (findings: readonly StateFinding[], state: number) => void
}

/** Identifies what a map of successor lists covers: a whole transition group, or one of its action instances. */
interface MapOwner {
  readonly part: number
  readonly instance: number | null
  readonly map: MaskedMap
}

/** Words per group descriptor; see `PART` in `assembly/layout.ts`. */
const partWords = 6
/** Words in the cache that precedes the action counts; see `enabled` in `assembly/counts.ts`. */
const setWords = 2 * 256
const [no, yes] = [1, 2]

/**
 * Caches successor lists, operation results, boundary results and property verdicts in linear memory. Each `ask...` method handles one kind
 * of miss by running the JavaScript engine and publishing the result. Only the coordinator writes to the cache.
 *
 * The cache must be replaced when the state layout changes, when it `isOutdated`, or when it `isFull`.
 */
export class WasmTransitionCache implements HostCallbacks {
  /** Whether an allocation has failed. */
  isFull = false
  readonly #states: WasmVisitedSet
  readonly #check: StateCheck
  readonly #values: Int32Array
  readonly #groups: readonly TransitionGroup[]
  readonly #groupsAt: number
  /** Address of the lookup counters, which have the same stride as the group descriptors. */
  readonly #lookupsAt: number
  readonly #owners: Map<number, MapOwner> = new Map()
  readonly #byInstance: Map<number, MaskedMap> = new Map()
  readonly #outcomes: IndependenceMatrix
  readonly #lists: WasmListCache
  /** State masks, keyed by the identity of a list's read set. */
  readonly #masks: Map<readonly number[], Int32Array> = new Map()
  readonly #operations: HashTable
  readonly #operation: Int32Array = new Int32Array(2)
  readonly #verdicts: WasmVerdictCache
  /** Maps a state inside the boundary to `yes`, and one outside to the address of `#outsideVerdicts`, or to `no` if there are none. */
  readonly #boundaryCache: PartsMap | null
  readonly #outsideVerdicts: WasmVerdictCache | null
  /** The address of each thread's action counts. */
  readonly #enabled: readonly number[]

  constructor(states: WasmVisitedSet, check: StateCheck) {
    const { memory, module, layout } = states
    const { machine, boundary, enabled } = check.space
    this.#states = states
    this.#check = check
    this.#values = new Int32Array(machine.slots)
    // The groups are the same in every state, so any state will do.
    this.#unpack(states.anyState)
    this.#groups = machine.successors.groups(this.#values)
    this.#groupsAt = memory.allocate(partWords * this.#groups.length)
    this.#lookupsAt = memory.allocatePadded(partWords * this.#groups.length)
    for (const [number, part] of this.#groups.entries()) this.#writeDescriptor(part, number)
    const operations = memory.allocate(1)
    this.#operations = new HashTable(memory, operations, 2, new Int32Array(0))
    const newMap = (): PartsMap => new PartsMap(memory, layout, machine.memo.projections)
    this.#verdicts = new WasmVerdictCache(check.checker, memory, newMap, machine.settings.verdictMissesMin)
    this.#boundaryCache = boundary && newMap()
    const outsideChecker = boundary?.outsideChecker ?? null
    this.#outsideVerdicts = outsideChecker && new WasmVerdictCache(outsideChecker, memory, newMap, machine.settings.verdictMissesMin)
    const actionWords = Math.ceil(enabled.length / 32)
    const enabledWords = setWords + 32 * actionWords + paddingWords
    const enabledAt = memory.allocatePadded(check.workers * enabledWords) + 4 * setWords
    this.#enabled = Array.from({ length: check.workers }, (_, thread) => enabledAt + 4 * thread * enabledWords)
    module.parts.value = this.#groupsAt
    module.partsEnd.value = this.#groupsAt + 4 * partWords * this.#groups.length
    module.lookups.value = this.#lookupsAt - this.#groupsAt
    module.operations.value = operations
    module.verdicts.value = this.#verdicts.address
    module.bounded.value = this.#boundaryCache?.address ?? 0
    module.hasEnds.value = check.done === null ? 0 : 1
    module.actionWords.value = actionWords
    module.canAsk.value = 1
    module.enabled.value = enabledAt
    module.enabledApart.value = 4 * enabledWords
    module.countersApart.value = 4 * countersApart
    this.#outcomes = new IndependenceMatrix(states, machine.successors.independence)
    this.#lists = new WasmListCache(check.space, states, this.#outcomes, check.workers)
  }

  /** Whether the engine evaluates a group directly, so that every lookup of its successors would miss. */
  get isUseless(): boolean {
    return this.#check.space.machine.successors.hasDirectGroup
  }

  get hasSets(): boolean {
    return this.#outcomes.hasSets
  }

  /** Whether the engine has regrouped its transitions, or the outcomes have outgrown the bitset sleep sets. */
  get isOutdated(): boolean {
    return this.#outcomes.isOutgrown || this.#check.space.machine.successors.groups(this.#values) !== this.#groups
  }

  /** Adds the module's list and action counts to the engine's, and resets them. */
  addCounts(): void {
    const { memory, module } = this.#states
    const { words } = memory
    const { enabled } = this.#check.space
    this.#lists.addCounts()
    for (const counts of this.#enabled) {
      module.countEnabled(counts)
      for (let action = 0, at = counts >>> 2; action < enabled.length; action++, at++) {
        enabled[action] = (enabled[action] as number) + ((words[at] as number) >>> 0)
        words[at] = 0
      }
    }
  }

  /**
   * Stops watching the actions that are now known to change a state. Call it after JavaScript has expanded a state, which may have shown
   * that an action is effective.
   */
  releaseEffectiveActions(): void {
    this.#lists.releaseEffectiveActions()
  }

  askSuccessors(map: number, state: number): number {
    const { part, instance, map: listMap } = this.#owners.get(map) as MapOwner
    const { successors } = this.#check.space.machine
    const group = this.#groups[part] as TransitionGroup
    if (group.defersChecks) return 0
    this.#unpack(state)
    this.#countLookups(part, group)
    const list = instance === null ? successors.listOfGroup(group, this.#values) : successors.listOfInstance(instance, group, this.#values)
    if (!successors.lists.isCached(list)) {
      successors.lists.discard()
      return 0
    }
    if (!this.#hasRoomForValues()) return 0
    return this.#tryWrite(() => {
      const address = this.#lists.addressOf(list)
      if (address > 0) listMap.set(state, this.#maskOf(successors.lists.slotsOf(list)), address)
      return address
    })
  }

  askArguments(part: number, value: number): number {
    const number = (part - this.#groupsAt) / (4 * partWords)
    const group = this.#groups[number] as TransitionGroup
    const { source } = group
    if (source === null) return 0
    this.#values[source.slot] = value
    const instances = this.#check.space.machine.successors.instancesTaking(group, source, this.#values)
    return this.#tryWrite(() => {
      const { memory } = this.#states
      const maps = instances.map((instance) => this.#mapOf(instance, number).address)
      const address = memory.allocate(1 + maps.length)
      memory.words[address >>> 2] = maps.length
      memory.words.set(maps, (address >>> 2) + 1)
      const table = (part >>> 2) + 1
      const length = memory.words[table + 1] as number
      if (value >= length) {
        const newLength = 2 ** Math.ceil(Math.log2(value + 1))
        const to = memory.allocate(newLength)
        const from = (memory.words[table] as number) >>> 2
        memory.words.copyWithin(to >>> 2, from, from + length)
        memory.publish(4 * table, to)
        memory.publish(4 * (table + 1), newLength)
      }
      memory.publish((memory.words[table] as number) + 4 * value, address)
      return address
    })
  }

  askOperation(operation: number, value: number): number {
    const { values } = this.#check.space.machine
    let result: number
    try {
      result = values.apply(this.#lists.slotOf.get(operation) as number, operation, value)
    } catch {
      // JavaScript will hit the same error when it expands the state, and can attribute it to an action.
      return 0
    }
    if (!this.#hasRoomForValues()) return 0
    return this.#tryWrite(() => {
      this.#operation[0] = operation
      this.#operation[1] = value
      this.#operations.set(this.#operation, result + 1)
      return result + 1
    })
  }

  /**
   * Returns 0 for a state outside that violates an invariant, so that JavaScript expands its parent. Whether such a state is stored depends on
   * that parent, so steps that lead to it do not commute, and sleep sets would lose it.
   */
  askInside(state: number, parent: number, group: number): number {
    const boundary = this.#check.space.boundary as Boundary
    const verdicts = this.#outsideVerdicts
    this.#unpack(state)
    if (verdicts !== null && group >= 0) return verdicts.evaluate(group, this.#values, parent, this.#writeVerdict).length > 0 ? 0 : no
    const reads: number[] = []
    const isInside = boundary.isInside(this.#values, reads)
    const answer = isInside ? yes : boundary.admits(this.#values) ? 0 : no
    return this.#tryWrite(() => {
      // Do not widen the key for a state outside the boundary. That would lower the hit rate for the far more numerous states inside.
      if (isInside || this.#boundaryCache?.covers(reads))
        this.#boundaryCache?.set(this.#values, reads, isInside ? yes : (verdicts?.address ?? no))
      return answer
    })
  }

  askMayEnd(state: number): number {
    this.#unpack(state)
    return this.#check.done?.ask(this.#values) === false ? 0 : 1
  }

  askCommute(a: number, b: number): number {
    return this.#outcomes.askCommute(a, b)
  }

  askVerdict(state: number, id: number, place: number): number {
    this.#unpack(state)
    const findings = this.#verdicts.evaluate(place, this.#values, id, this.#writeVerdict)
    if (findings.length === 0) return 0
    this.#check.found(findings, id)
    return 1
  }

  readonly #writeVerdict = (write: () => void): void => {
    this.#tryWrite(() => {
      write()
      return yes
    })
  }

  #tryWrite(write: () => number): number {
    // The cache filled up during an earlier write. Reject further writes until it is rebuilt.
    if (this.isFull) return 0
    try {
      return write()
    } catch (error) {
      if (!(error instanceof CacheFullError)) throw error
      this.isFull = true
      return 0
    }
  }

  /** Returns whether all value IDs, including new ones, fit the packed state layout. */
  #hasRoomForValues(): boolean {
    const { machine } = this.#check.space
    if (!machine.values.fresh) return true
    // JavaScript will produce the same values when it expands the state, and then widen the layout.
    if (!this.#states.layout.fits()) return false
    machine.adapt()
    return true
  }

  #unpack(state: number): void {
    this.#states.layout.unpack(this.#states.memory.words, this.#values, state >>> 2)
  }

  #maskOf(slots: readonly number[]): Int32Array {
    const cached = this.#masks.get(slots)
    if (cached !== undefined) return cached
    const { words, wordOf, shiftOf, maskOf } = this.#states.layout
    const mask = new Int32Array(words)
    for (const slot of slots) {
      const word = wordOf[slot] as number
      mask[word] = (mask[word] as number) | ((maskOf[slot] as number) << (shiftOf[slot] as number))
    }
    this.#masks.set(slots, mask)
    return mask
  }

  #writeDescriptor({ source }: TransitionGroup, number: number): void {
    const { memory, layout } = this.#states
    const at = (this.#groupsAt >>> 2) + partWords * number
    if (source === null) {
      const map = new MaskedMap(memory, new Int32Array(layout.words))
      this.#owners.set(map.address, { part: number, instance: null, map })
      memory.words[at] = map.address
      return
    }
    const { slot } = source
    const place = [4 * (layout.wordOf[slot] as number), layout.shiftOf[slot] as number, layout.maskOf[slot] as number]
    memory.words.set(place, at + 3)
  }

  #mapOf(instance: number, part: number): MaskedMap {
    const cached = this.#byInstance.get(instance)
    if (cached !== undefined) return cached
    const map = new MaskedMap(this.#states.memory, new Int32Array(this.#states.layout.words))
    this.#owners.set(map.address, { part, instance, map })
    this.#byInstance.set(instance, map)
    return map
  }

  /** Adds the module's lookup count to the group's statistics, which the engine uses to disable caching if most lookups miss. */
  #countLookups(part: number, { tier }: TransitionGroup): void {
    const { words } = this.#states.memory
    const count = (this.#lookupsAt >>> 2) + partWords * part
    tier.lookups += words[count] as number
    words[count] = 0
  }
}
