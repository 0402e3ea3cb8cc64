/** Lets the WebAssembly search skip the evaluation of properties in states that are known to violate and witness none. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { PropertyGroup, StateFinding, StatePropertyChecker } from '../engine/state-properties.ts'
import type { WasmMemory } from './memory.ts'
import type { PartsMap } from './parts-map.ts'

/** The only value stored: the state has no findings. */
const clean = 1
/** Miss rates above which the single map is split by property group, and above which a map stops caching. */
const [splitMissRate, maxMissRate] = [0.2, 0.75]

/** Runs a function that writes to the cache, unless the cache is full. */
type GuardedWrite = (write: () => void) => void

class VerdictMap {
  readonly map: PartsMap
  /** The number of misses since the first one, which was in state `#first`. */
  #misses = 0
  #first: number | null = null

  constructor(map: PartsMap) {
    this.map = map
  }

  /** Records a miss in state `id`. Returns the miss rate, or 0 while there are too few misses to estimate it. */
  recordMiss(id: number, missesMin: number): number {
    this.#first ??= id
    return ++this.#misses > missesMin ? this.#misses / (id - this.#first + 1) : 0
  }
}

/**
 * Caches which states violate and witness no property, keyed by the parts of the state that the properties read. It starts with one map,
 * which is fastest. If the combined read set makes that map miss too often, each property group gets its own.
 */
export class WasmVerdictCache {
  /** Address of a pointer to the null-terminated list of map addresses. */
  readonly address: number
  readonly #checker: StatePropertyChecker
  readonly #memory: WasmMemory
  readonly #newMap: () => PartsMap
  readonly #missesMin: number
  readonly #byGroup: Map<PropertyGroup, VerdictMap> = new Map()
  #maps: readonly VerdictMap[] = []
  /** The group of each map, or `null` while one map covers all properties. */
  #groups: readonly PropertyGroup[] | null = null

  constructor(checker: StatePropertyChecker, memory: WasmMemory, newMap: () => PartsMap, missesMin: number) {
    this.#missesMin = missesMin
    this.#checker = checker
    this.#memory = memory
    this.#newMap = newMap
    this.address = memory.allocate(1)
    this.#publishMaps([new VerdictMap(newMap())])
  }

  /** Evaluates the properties in a state after a miss in map `mapIndex`, and caches the result if there are no findings. */
  evaluate(mapIndex: number, state: Int32Array, id: number, guardedWrite: GuardedWrite): readonly StateFinding[] {
    const checker = this.#checker
    const verdictMap = this.#maps[mapIndex] as VerdictMap
    const missRate = this.#groups?.[mapIndex]?.tier.isDirect ? 0 : verdictMap.recordMiss(id, this.#missesMin)
    if (this.#groups === null ? missRate > splitMissRate && checker.groups.length > 1 : this.#groups !== checker.groups) {
      guardedWrite(() => this.#splitByGroup())
      return checker.check(state)
    }
    const { findings, reads } = this.#groups === null ? checker.verdict(state) : checker.verdictFrom(mapIndex, state)
    if (findings.length === 0 && reads !== null && missRate <= maxMissRate) guardedWrite(() => verdictMap.map.set(state, reads, clean))
    return findings
  }

  #splitByGroup(): void {
    const { groups } = this.#checker
    this.#publishMaps(groups.map((group) => getOrMake(this.#byGroup, group, () => new VerdictMap(this.#newMap()))))
    this.#groups = groups
  }

  #publishMaps(maps: readonly VerdictMap[]): void {
    const list = this.#memory.allocate(maps.length + 1)
    for (const [mapIndex, { map }] of maps.entries()) this.#memory.words[(list >>> 2) + mapIndex] = map.address
    this.#memory.publish(this.address, list)
    this.#maps = maps
  }
}
