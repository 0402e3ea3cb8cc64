/**
 * The states that the compiled loop knows to violate and witness nothing, by the parts that properties read. One map is the quickest to look at.
 * Where properties read so much between them that few states agree on all of it, each group of them gets a map of its own.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Judge, JudgedGroup, StateFinding } from '../engine/state-properties.ts'
import type { CompiledMemory } from './memory.ts'
import type { PartsMap } from './parts-map.ts'
import { tuning } from './tuning.ts'

/** What the maps have for the states that they know. */
const clean = 1
/** Shares of the states that a map does not know: from which groups get their own, and from which to remember costs more than it saves. */
const [many, nearlyAll] = [0.2, 0.75]

/** Does what writes into the memory, unless that is full. */
type Writing = (write: () => void) => void

class VerdictMap {
  readonly map: PartsMap
  /** How many states it did not know, and the number of the first of them. */
  #misses = 0
  #first: number | null = null

  constructor(map: PartsMap) {
    this.map = map
  }

  /** Tells of a state that it does not know. Returns the share of these, or 0 while it is too early to say. */
  miss(id: number): number {
    this.#first ??= id
    return ++this.#misses > tuning.judgementsMin ? this.#misses / (id - this.#first + 1) : 0
  }
}

export class KnownVerdicts {
  /** Of a cell with the address of a list: those of the maps, and then 0. */
  readonly address: number
  readonly #judge: Judge
  readonly #memory: CompiledMemory
  readonly #newMap: () => PartsMap
  readonly #byGroup: Map<JudgedGroup, VerdictMap> = new Map()
  #maps: readonly VerdictMap[] = []
  /** Those that the maps are for; `null` while there is one for all. */
  #groups: readonly JudgedGroup[] | null = null

  constructor(judge: Judge, memory: CompiledMemory, newMap: () => PartsMap) {
    this.#judge = judge
    this.#memory = memory
    this.#newMap = newMap
    this.address = memory.take(1)
    this.#list([new VerdictMap(newMap())])
  }

  /** Judges a state, of which the map at this place in the list is the first that knows nothing. */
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
