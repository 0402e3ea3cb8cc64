/**
 * What the compiled loop knows of the model, in its memory: the lists of successors by what they depend on, what operations make of values, and which
 * states are inside the boundary and violate nothing. The machine finds it out when the loop first asks for it. It begins anew where states are
 * packed anew, where the machine divides successors in another way, and where its memory is full.
 *
 * Most answers are written before V8 has optimized anything, while other threads wait for them. So this, and the maps and lists that it writes, go by
 * plain loops where that saves making arrays and closures.
 */

import type { Space } from '../engine/space.ts'
import type { Judge, StateFinding } from '../engine/state-properties.ts'
import type { ListPart } from '../engine/successors.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import type { LoopStates } from './compiled-states.ts'
import { HashTable } from './hash-table.ts'
import { KnownOutcomes } from './independence-matrix.ts'
import { countersApart, KnownLists } from './known-lists.ts'
import { KnownVerdicts } from './known-verdicts.ts'
import { MaskedMap } from './masked-map.ts'
import { KnownFull, line } from './memory.ts'
import type { EngineQuestions } from './module.ts'
import { PartsMap } from './parts-map.ts'

/** What a search wants of each state. */
export interface StateCheck {
  readonly space: Space
  readonly judge: Judge
  /** How many threads may take part. */
  readonly workers: number
  readonly done: MemoizedFunction<boolean> | null
  /** Is told of a new state that violates a property, or witnesses one. */
  readonly found: (findings: readonly StateFinding[], state: number) => void
}

/** What a map of lists is for: all successors of a part, or those by one instance of it. */
interface Owner {
  readonly part: number
  readonly instance: number | null
  readonly map: MaskedMap
}

/** Words of a part, see `PART` in `assembly/places.ts`. */
const partWords = 6
/** Words before the counts of actions, see `enabled` in `assembly/counts.ts`. */
const setWords = 2 * 256
const [no, yes] = [1, 2]

export class Knowledge implements EngineQuestions {
  /** Whether its memory is full. */
  isFull = false
  /** Whether the machine has given up remembering successors, so that there is nothing to know. */
  isUseless = false
  readonly #states: LoopStates
  readonly #check: StateCheck
  readonly #values: Int32Array
  readonly #parts: readonly ListPart[]
  readonly #partsAt: number
  /** How often each part was looked up, as far apart as the parts are. */
  readonly #lookupsAt: number
  readonly #owners: Map<number, Owner> = new Map()
  readonly #byInstance: Map<number, MaskedMap> = new Map()
  readonly #outcomes: KnownOutcomes
  readonly #lists: KnownLists
  /** By the slots that lists depend on. */
  readonly #masks: Map<readonly number[], Int32Array> = new Map()
  readonly #operations: HashTable
  readonly #operation: Int32Array = new Int32Array(2)
  readonly #judged: KnownVerdicts
  readonly #bounded: PartsMap | null
  /** Where each thread counts the actions that are enabled. */
  readonly #enabled: readonly number[]

  constructor(states: LoopStates, check: StateCheck) {
    const { memory, module, layout } = states
    const { machine, boundary, enabled } = check.space
    this.#states = states
    this.#check = check
    this.#values = new Int32Array(machine.slots)
    // What the parts are does not depend on the state.
    this.#unpack(states.anyState)
    this.#parts = machine.successors.parts(this.#values)
    this.#partsAt = memory.take(partWords * this.#parts.length)
    this.#lookupsAt = memory.takeApart(partWords * this.#parts.length)
    for (const [number, part] of this.#parts.entries()) this.#place(part, number)
    const operations = memory.take(1)
    this.#operations = new HashTable(memory, operations, 2, new Int32Array(0))
    const newMap = (): PartsMap => new PartsMap(memory, layout, machine.memo.probes)
    this.#judged = new KnownVerdicts(check.judge, memory, newMap)
    this.#bounded = boundary && newMap()
    const actionWords = Math.ceil(enabled.length / 32)
    const enabledWords = setWords + 32 * actionWords + line
    const enabledAt = memory.takeApart(check.workers * enabledWords) + 4 * setWords
    this.#enabled = Array.from({ length: check.workers }, (_, thread) => enabledAt + 4 * thread * enabledWords)
    module.parts.value = this.#partsAt
    module.partsEnd.value = this.#partsAt + 4 * partWords * this.#parts.length
    module.lookups.value = this.#lookupsAt - this.#partsAt
    module.operations.value = operations
    module.judged.value = this.#judged.address
    module.bounded.value = this.#bounded?.address ?? 0
    module.hasEnds.value = check.done === null ? 0 : 1
    module.actionWords.value = actionWords
    module.canAsk.value = 1
    module.enabled.value = enabledAt
    module.enabledApart.value = 4 * enabledWords
    module.countersApart.value = 4 * countersApart
    this.#outcomes = new KnownOutcomes(states, machine.successors.independence)
    this.#lists = new KnownLists(machine.successors.lists, states, this.#outcomes, check.workers)
  }

  get hasSets(): boolean {
    return this.#outcomes.hasSets
  }

  /** Whether the machine has divided the successors in another way since, or there are more outcomes than a set can have. */
  get isOutdated(): boolean {
    return this.#outcomes.isOutgrown || this.#check.space.machine.successors.parts(this.#values) !== this.#parts
  }

  /** Adds what the loop has counted to the counts of the engine. */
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

  askSuccessors(map: number, state: number): number {
    const { part, instance, map: known } = this.#owners.get(map) as Owner
    const { successors } = this.#check.space.machine
    const asked = this.#parts[part] as ListPart
    this.#unpack(state)
    this.#countLookups(part, asked)
    const list = instance === null ? successors.of(asked, this.#values) : successors.by(instance, asked, this.#values)
    if (!successors.lists.isKept(list)) {
      successors.lists.discard()
      // The smaller parts that take its place may be worth remembering.
      this.isUseless = successors.parts(this.#values) === this.#parts
      return 0
    }
    if (!this.#hasRoomForValues()) return 0
    return this.#answer(() => {
      const address = this.#lists.addressOf(list)
      if (address > 0) known.set(state, this.#maskOf(successors.lists.slotsOf(list)), address)
      return address
    })
  }

  askArguments(part: number, value: number): number {
    const number = (part - this.#partsAt) / (4 * partWords)
    const asked = this.#parts[number] as ListPart
    const { source } = asked
    if (source === null) return 0
    this.#values[source.slot] = value
    const instances = this.#check.space.machine.successors.taking(asked, source, this.#values)
    return this.#answer(() => {
      const { memory } = this.#states
      const maps = instances.map((instance) => this.#mapOf(instance, number).address)
      const address = memory.take(1 + maps.length)
      memory.words[address >>> 2] = maps.length
      memory.words.set(maps, (address >>> 2) + 1)
      const table = (part >>> 2) + 1
      const length = memory.words[table + 1] as number
      if (value >= length) {
        const longer = 2 ** Math.ceil(Math.log2(value + 1))
        const to = memory.take(longer)
        const from = (memory.words[table] as number) >>> 2
        memory.words.copyWithin(to >>> 2, from, from + length)
        memory.publish(4 * table, to)
        memory.publish(4 * (table + 1), longer)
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
      // The engine in JavaScript comes to the same operation, and knows whose it is.
      return 0
    }
    if (!this.#hasRoomForValues()) return 0
    return this.#answer(() => {
      this.#operation[0] = operation
      this.#operation[1] = value
      this.#operations.set(this.#operation, result + 1)
      return result + 1
    })
  }

  askInside(state: number): number {
    const { boundary } = this.#check.space
    this.#unpack(state)
    const reads: number[] = []
    const answer = boundary?.call(this.#values, reads) === false ? no : yes
    return this.#answer(() => {
      // What only states outside are asked besides would tell apart those inside, too, which are many more.
      if (answer === yes || this.#bounded?.knows(reads)) this.#bounded?.set(this.#values, reads, answer)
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
    const findings = this.#judged.ask(place, this.#values, id, (write) =>
      this.#answer(() => {
        write()
        return yes
      }),
    )
    if (findings.length === 0) return 0
    this.#check.found(findings, id)
    return 1
  }

  #answer(tell: () => number): number {
    // What could not be finished is not gone on with.
    if (this.isFull) return 0
    try {
      return tell()
    } catch (error) {
      if (!(error instanceof KnownFull)) throw error
      this.isFull = true
      return 0
    }
  }

  /** Whether all values still fit the states' layout, new ones included. */
  #hasRoomForValues(): boolean {
    const { machine } = this.#check.space
    if (!machine.values.fresh) return true
    // The engine in JavaScript comes to the same values, and widens the states.
    if (!this.#states.layout.fits()) return false
    machine.adapt()
    return true
  }

  #unpack(state: number): void {
    this.#states.layout.unpack(this.#states.memory.words, this.#values, state >>> 2)
  }

  #maskOf(slots: readonly number[]): Int32Array {
    const known = this.#masks.get(slots)
    if (known !== undefined) return known
    const { words, wordOf, shiftOf, maskOf } = this.#states.layout
    const mask = new Int32Array(words)
    for (const slot of slots) {
      const word = wordOf[slot] as number
      mask[word] = (mask[word] as number) | ((maskOf[slot] as number) << (shiftOf[slot] as number))
    }
    this.#masks.set(slots, mask)
    return mask
  }

  #place({ source }: ListPart, number: number): void {
    const { memory, layout } = this.#states
    const at = (this.#partsAt >>> 2) + partWords * number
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
    const known = this.#byInstance.get(instance)
    if (known !== undefined) return known
    const map = new MaskedMap(this.#states.memory, new Int32Array(this.#states.layout.words))
    this.#owners.set(map.address, { part, instance, map })
    this.#byInstance.set(instance, map)
    return map
  }

  /** The machine gives up remembering where most lookups are in vain, and has to know of those that the loop answered. */
  #countLookups(part: number, { useful }: ListPart): void {
    const { words } = this.#states.memory
    const count = (this.#lookupsAt >>> 2) + partWords * part
    useful.lookups += words[count] as number
    words[count] = 0
  }
}
