import { getOrMake } from '../../core/get-or-make.ts'
import type { Judge, JudgedGroup, StateFinding } from '../engine/state-properties.ts'
import type { CompiledMemory } from './memory.ts'
import type { PartsMap } from './parts-map.ts'
import { tuning } from './tuning.ts'

/** The only value stored: the state has no findings. */
const clean = 1
/** Miss rates above which the single map is split by property group, and above which a map stops caching. */
const [many, nearlyAll] = [0.2, 0.75]

/** Runs a function that writes to the cache, unless the cache is full. */
type Writing = (write: () => void) => void

class VerdictMap {
  readonly map: PartsMap
  /** The number of misses since the first one, which was in state `#first`. */
  #misses = 0
  #first: number | null = null

  constructor(map: PartsMap) {
    this.map = map
  }

  /** Records a miss in state `id`. Returns the miss rate, or 0 while there are too few misses to estimate it. */
  miss(id: number): number {
    this.#first ??= id
    return ++this.#misses > tuning.judgementsMin ? this.#misses / (id - this.#first + 1) : 0
  }
}

/**
 * Caches which states violate and witness no property, keyed by the parts of the state that the properties read. It starts with one map,
 * which is fastest. If the combined read set makes that map miss too often, each property group gets its own.
 */
export class KnownVerdicts {
  /** Address of a pointer to the null-terminated list of map addresses. */
  readonly address: number
  readonly #judge: Judge
  readonly #memory: CompiledMemory
  readonly #newMap: () => PartsMap
  readonly #byGroup: Map<JudgedGroup, VerdictMap> = new Map()
  #maps: readonly VerdictMap[] = []
  /** The group of each map, or `null` while one map covers all properties. */
  #groups: readonly JudgedGroup[] | null = null

  constructor(judge: Judge, memory: CompiledMemory, newMap: () => PartsMap) {
    this.#judge = judge
    this.#memory = memory
    this.#newMap = newMap
    this.address = memory.take(1)
    this.#list([new VerdictMap(newMap())])
  }

  /** Evaluates the properties in a state after a miss in map `mapIndex`, and caches the result if there are no findings. */
  ask(place: number, state: Int32Array, id: number, writing: Writing): readonly StateFinding[] {
    const judge = this.#judge
    const known = this.#maps[place] as VerdictMap
    const missed = known.miss(id)
    if (this.#groups === null ? missed > many && judge.groups.length > 1 : this.#groups !== judge.groups) {
      writing(() => this.#divide())
      return judge.judge(state)
    }
    const { findings, reads } = this.#groups === null ? judge.verdict(state) : judge.verdictFrom(place, state)
    if (findings.length === 0 && missed <= nearlyAll) writing(() => known.map.set(state, reads, clean))
    return findings
  }

  #divide(): void {
    const { groups } = this.#judge
    this.#list(groups.map((group) => getOrMake(this.#byGroup, group, () => new VerdictMap(this.#newMap()))))
    this.#groups = groups
  }

  #list(maps: readonly VerdictMap[]): void {
    const list = this.#memory.take(maps.length + 1)
    for (const [place, { map }] of maps.entries()) this.#memory.words[(list >>> 2) + place] = map.address
    this.#memory.publish(this.address, list)
    this.#maps = maps
  }
}
