/**
 * The explored part of the state space: the visited set, and a cursor on one current state with its successors.
 *
 * Successors come from cached transition lists, whose writes are applied directly to the packed state. The loop over transitions therefore
 * touches only typed arrays, and model code runs only on a cache miss.
 */
import { extended } from '../../core/growing-array.ts'
import { nameModelFunction } from '../language/calls/blame.ts'
import { cacheMismatchError } from '../memo/tiers.ts'
import { StateLayout } from '../store/layout.ts'
import { TreeCompressedSet } from '../store/tree-compressed-set.ts'
import type { VisitedSet } from '../store/visited-set.ts'
import { ActionSet } from './action-set.ts'
import { Boundary } from './boundary.ts'
import { noList } from './direct-successors.ts'
import { admittedEntry, entryHead, prunedEntry } from './lists.ts'
import type { Machine } from './machine.ts'
import type { TransitionGroup } from './successors.ts'

/** The ID reported for a state that the boundary prunes. */
export const outside = -1

/** A reduction that removes messages from successors and omits some of them, on the strength of what the search has seen so far. */
export interface SuccessorFilter {
  /** Announces the state whose successors follow. */
  enter(state: Int32Array): void
  /** Removes messages from a successor in place, and returns whether there were any. */
  discard(state: Int32Array): boolean
  /** Returns `id` if a state that has not been visited must be stored under that ID, and otherwise the ID of the state that stands for it. */
  admit(state: Int32Array, id: number): number
  /** Returns whether a successor may have become the stored state. */
  leadsTo(successor: Int32Array, stored: Int32Array): boolean
  /** Returns the value IDs that a slot had when messages were removed from it. */
  listFilteredValues(slot: number): number[]
}

export class Space {
  readonly machine: Machine
  table: VisitedSet
  /** The value ID in each slot of the current state. */
  readonly values: Int32Array
  /** The successor IDs from the last `expand`, in the model's order. `instances` holds the action instance that leads to each. */
  successors: Int32Array = new Int32Array(256)
  instances: Int32Array = new Int32Array(256)
  /** Step checks that failed in the last `expand`. `at` indexes `successors`, and `failure` indexes the machine's list of step failures. */
  readonly failed: { readonly at: number; readonly failure: number }[] = []
  /** The number of states that the boundary has pruned, duplicates included. */
  prunedCount = 0
  /** The first state that had a pruned successor, or `outside` if there is none. */
  firstPrunedParent: number = outside
  /** The unpacked pruned successors of the current state, in order. Recorded only if a caller sets this to an array. */
  prunedStates: Int32Array[] | null = null
  /** The unpacked states of `successors`, before a reduction replaces them. Recorded only if a caller sets this to an array. */
  successorStates: Int32Array[] | null = null
  /** Whether the boundary excluded an initial state. */
  startsOutside = false
  /** The number of states in which each action was enabled. `taken` counts only transitions of uncached lists; see `takenPerAction`. */
  readonly enabled: Float64Array
  readonly taken: Float64Array
  /** The actions of which a counted transition has led to a different state, inside or outside the boundary. */
  readonly effective: ActionSet
  /** The filter through which the stored states have passed, if there is one. */
  filter: SuccessorFilter | null = null
  /** Whether `expand` applies the filter. Its results change as the search goes on, so traces are built without it. */
  isFiltering = false
  #words: Int32Array
  #next: Int32Array
  readonly #scratch: Int32Array
  /** The test for whether a state is inside the model's boundary, or `null` if the model has none. */
  readonly boundary: Boundary | null
  /** Whether the boundary alone decides on the result of an effect: no step property applies to exits, and no message is discarded first. */
  readonly #mayPrune: boolean
  readonly #enabledMask: Int32Array
  #current = outside
  /** Whether the current state is outside the boundary; see `Boundary.blocks`. */
  #isBlocking = false
  /** Called for each transition while its successor is in `#next`. Set only during `visitSteps`. */
  #onTransition: ((instance: number) => void) | null = null

  constructor(machine: Machine, reserve: (bytes: number) => void) {
    this.machine = machine
    this.values = new Int32Array(machine.slots)
    this.#scratch = new Int32Array(machine.slots)
    const { actions } = machine.program
    this.boundary = Boundary.of(machine)
    this.#mayPrune =
      this.boundary !== null &&
      machine.obsolete === null &&
      ![...machine.program.properties.values()].some((property) => property.kind === 'step' && property.isOfExits)
    this.table = new TreeCompressedSet(new StateLayout({ familyOf: machine.values.familyOf, sizes: () => machine.values.sizes() }), reserve)
    this.#words = new Int32Array(this.table.layout.words)
    this.#next = new Int32Array(this.table.layout.words)
    this.enabled = new Float64Array(actions.length)
    this.taken = new Float64Array(actions.length)
    this.effective = machine.idleSteps?.effective ?? new ActionSet(actions.length)
    this.#enabledMask = new Int32Array(Math.ceil(actions.length / 32))
  }

  /** Adds an initial state and returns its ID, or `outside` if the boundary excludes it. */
  add(state: ArrayLike<number>): number {
    this.values.set(state)
    if (this.boundary === null || this.boundary.admits(this.values)) return this.addUnchecked(state)
    this.prunedCount++
    this.startsOutside = true
    return outside
  }

  /** Adds a state without checking the boundary, and returns its ID. */
  addUnchecked(state: ArrayLike<number>): number {
    this.#widenIfNeeded()
    this.table.layout.pack(state, this.#words)
    const { size } = this.table
    const id = this.table.put(this.#words)
    if (this.table.size > size) this.filter?.admit(Int32Array.from(state), id)
    return id
  }

  /** Returns whether a state has been visited. */
  has(state: Int32Array): boolean {
    const { layout } = this.table
    if (!layout.canPack(state)) return false
    layout.pack(state, this.#next)
    return this.table.find(this.#next) !== -1
  }

  /** Replaces the visited set by one that holds the same states under the same IDs. Outside this class, only `StoragePolicy` calls it. */
  replaceVisitedSet(table: VisitedSet): void {
    const { layout } = table
    this.table = table
    this.#words = new Int32Array(layout.words)
    this.#next = new Int32Array(layout.words)
    layout.pack(this.values, this.#words)
  }

  /** Makes a visited state the current one. */
  load(id: number): void {
    this.#current = id
    this.table.get(id, this.#words)
    this.table.layout.unpack(this.#words, this.values)
    this.#isBlocking = this.boundary?.blocks(this.values) === true
    if (this.isFiltering) this.filter?.enter(this.values)
  }

  /** Returns the value IDs of a visited state, in a buffer that the next `peek` or `expand` overwrites. */
  peek(id: number): Int32Array {
    this.table.get(id, this.#next)
    this.table.layout.unpack(this.#next, this.#scratch)
    return this.#scratch
  }

  /**
   * Expands the current state again, to build a trace or a graph, without updating statistics or checking step properties.
   * @param needsInstances see `expand`
   */
  revisit(needsInstances = true): number {
    const { prunedCount } = this
    const { successors } = this.machine
    successors.checksTemporaryLists = false
    const found = this.expand(false, needsInstances)
    successors.checksTemporaryLists = true
    this.prunedCount = prunedCount
    return found
  }

  /** Returns whether a successor is the stored state, or may have become it by passing through the filter. */
  leadsTo(successor: Int32Array, stored: Int32Array): boolean {
    return this.filter?.leadsTo(successor, stored) ?? successor.every((value, slot) => value === stored[slot])
  }

  /**
   * Returns the first action instance that leads from `parent` to `child`, and makes `parent` the current state. It compares states, not
   * IDs: not every visited set can look up IDs, and one that canonicalizes gives the same ID to different states.
   */
  instanceBetween(parent: number, child: number): number {
    const target = this.peek(child).slice()
    let found = -1
    this.visitSteps(parent, (instance, after) => {
      if (found < 0 && this.leadsTo(after, target)) found = instance
    })
    if (found < 0) throw cacheMismatchError(nameModelFunction('the successors of a state', this.machine.program))
    return found
  }

  /** Makes a state the current one, and calls `visit` at least once for each of its steps. `after` is valid only during the call. */
  visitSteps(id: number, visit: (instance: number, after: Int32Array) => void): void {
    this.load(id)
    this.#onTransition = (instance) => {
      this.table.layout.unpack(this.#next, this.#scratch)
      visit(instance, this.#scratch)
    }
    try {
      this.revisit()
    } finally {
      this.#onTransition = null
    }
  }

  /**
   * Generates all successors of the current state, adds them to the visited set, and returns their number.
   * @param count whether to update the per-action statistics
   * @param needsInstances if false, `instances` may hold an `emittedStep` for a step that is not in `failed`
   */
  expand(count = true, needsInstances = true): number {
    const { machine, values } = this
    machine.successors.expansions++
    if (this.failed.length > 0) this.failed.length = 0
    if (this.prunedStates !== null) this.prunedStates.length = 0
    for (let word = 0; word < this.#enabledMask.length; word++) this.#enabledMask[word] = 0
    let found = 0
    const { successors } = machine
    const parts = successors.groups(values)
    // A group may be split during this loop. The split takes effect from the next state on.
    const { disabled, lists } = successors
    disabled.selectState(values)
    if (machine.plainEvaluator !== null)
      machine.plainEvaluator.mayPrune = this.#mayPrune && !this.isFiltering && this.prunedStates === null && this.successorStates === null
    for (let number = disabled.nextCandidate(0); number < parts.length; number = disabled.nextCandidate(number + 1)) {
      const part = parts[number] as TransitionGroup
      if (part.tier.isDirect && (part.source === null || machine.plainEvaluator !== null)) {
        const list = successors.listDirectly(part, values, needsInstances)
        if (list !== noList) found = this.#consumeList(list, found, count)
        continue
      }
      if (part.source === null) {
        const list = successors.listOfGroup(part, values)
        const slot = lists.isEmpty(list) ? lists.onlySlotOf(list) : -1
        if (slot >= 0) disabled.add(number, slot, values[slot] as number)
        found = this.#consumeList(list, found, count)
        continue
      }
      const instances = successors.instancesTaking(part, part.source, values)
      if (instances.length === 0) disabled.add(number, part.source.slot, values[part.source.slot] as number)
      for (const instance of instances) found = this.#consumeList(successors.listOfInstance(instance, part, values), found, count)
    }
    if (machine.values.fresh) this.#widenIfNeeded()
    if (count) this.#countEnabled()
    return found
  }

  /** Applies the transition at this position of a list to the current state, and returns the successor's ID. */
  fire(position: number): number {
    const { lists } = this.machine.successors
    while (this.#write(lists.data, position + entryHead, lists.instanceAt(position)) < 0) this.#widenIfNeeded()
    const state = this.#addSuccessor()
    if (this.machine.values.fresh) this.#widenIfNeeded()
    return state
  }

  /** Returns a list of the transitions of these actions whose instances pass `wanted`. The list is valid until the next call. */
  selectTransitions(actions: ReadonlySet<number>, wanted: (instance: number) => boolean): number {
    this.machine.successors.lists.discard()
    const list = this.machine.successors.listOfSelected(actions, wanted, this.values)
    if (this.machine.values.fresh) this.#widenIfNeeded()
    return list
  }

  /**
   * Returns the transition lists of the current state, in the model's order.
   * @param needsInstances see `DirectSuccessors.listSuccessors`
   */
  lists(needsInstances = true): number[] {
    const { values } = this
    const { successors } = this.machine
    successors.expansions++
    if (this.machine.plainEvaluator !== null) this.machine.plainEvaluator.mayPrune = false
    const found: number[] = []
    for (const part of successors.groups(values)) {
      const { source } = part
      if (source === null || (part.tier.isDirect && this.machine.plainEvaluator !== null))
        found.push(successors.listOfGroup(part, values, needsInstances))
      else
        for (const instance of successors.instancesTaking(part, source, values))
          found.push(successors.listOfInstance(instance, part, values))
    }
    if (this.machine.values.fresh) this.#widenIfNeeded()
    return found
  }

  /**
   * Returns the number of transitions per action. Cached lists count their uses, so the totals are computed here and not per transition.
   */
  takenPerAction(): Float64Array {
    const { lists } = this.machine.successors
    const { instances } = this.machine.actions
    const taken = this.taken.slice()
    for (const list of lists.all()) {
      if (!lists.isCached(list)) continue
      const uses = lists.hitCount(list)
      for (const at of lists.positions(list)) {
        const action = instances[lists.instanceAt(at)]?.action as number
        taken[action] = (taken[action] as number) + uses
      }
    }
    return taken
  }

  /** Evicts the caches of the machine and the boundary. Call it only between expansions. */
  dropCaches(): void {
    this.taken.set(this.takenPerAction())
    this.machine.dropCaches()
    this.boundary?.dropCaches()
  }

  /** Applies a list that was just looked up, and discards it unless it is cached. Returns the new number of successors. */
  #consumeList(list: number, from: number, count: boolean): number {
    const { values, successors } = this.machine
    const { lists } = successors
    if (values.fresh) this.#widenIfNeeded()
    const found = this.#applyList(list, from)
    if (count) this.#count(list)
    if (!lists.isCached(list)) lists.discard()
    return found
  }

  /** Appends the successors of a list at index `from`, and returns the new number of successors. */
  #applyList(list: number, from: number): number {
    const { data, header } = this.machine.successors.lists
    const end = data[list] as number
    const { prunedCount } = this
    let found = from
    for (let at = list + header; at < end; ) {
      if (found === this.successors.length) this.#growSuccessors()
      const instance = data[at] as number
      const failure = data[at + 2] as number
      at = this.#write(data, at + entryHead, instance)
      if (at < 0) return this.#widenAndRetry(list, from, prunedCount)
      if (failure >= 0) this.failed.push({ at: found, failure })
      if (this.#onTransition !== null) this.#onTransition(instance)
      if (this.successorStates !== null) {
        this.table.layout.unpack(this.#next, this.#scratch)
        this.successorStates[found] = this.#scratch.slice()
      }
      this.instances[found] = instance
      if (failure === prunedEntry) this.successors[found++] = this.#countPruned()
      else this.successors[found++] = this.#onTransition === null ? this.#addSuccessor(failure === admittedEntry) : outside
    }
    return found
  }

  /**
   * Undoes the bookkeeping for a partly applied list, widens the layout and applies the list again. States added meanwhile keep their IDs.
   */
  #widenAndRetry(list: number, from: number, cut: number): number {
    if (this.prunedStates !== null) this.prunedStates.length -= this.prunedCount - cut
    this.prunedCount = cut
    while ((this.failed.at(-1)?.at ?? -1) >= from) this.failed.pop()
    this.#widenIfNeeded()
    return this.#applyList(list, from)
  }

  /**
   * Builds a successor in `#next` from the writes and operations at offset `from`. Returns their end offset, or -1 if a value needs more
   * bits.
   */
  #write(data: Int32Array, from: number, instance: number): number {
    const { wordOf, shiftOf, maskOf } = this.table.layout
    const words = this.#words
    const next = this.#next
    for (let word = 0; word < words.length; word++) next[word] = words[word] as number
    let at = from
    for (let writes = data[at++] as number; writes > 0; writes--) {
      const slot = data[at++] as number
      const word = wordOf[slot] as number
      const shift = shiftOf[slot] as number
      next[word] = ((next[word] as number) & ~((maskOf[slot] as number) << shift)) | ((data[at++] as number) << shift)
    }
    for (let operations = data[at++] as number; operations > 0; operations--) {
      const slot = data[at++] as number
      const word = wordOf[slot] as number
      const shift = shiftOf[slot] as number
      const mask = maskOf[slot] as number
      const value = this.machine.actions.apply(slot, data[at++] as number, ((next[word] as number) >>> shift) & mask, instance, this.values)
      if (value > mask) return -1
      next[word] = ((next[word] as number) & ~(mask << shift)) | (value << shift)
    }
    if ((this.machine.obsolete !== null || (this.isFiltering && !this.#isCurrent())) && !this.#discardObsolete()) return -1
    return this.machine.values.fresh && this.table.hasRoom?.() === false ? -1 : at
  }

  /** Removes the obsolete messages from `#next`. Returns false if a value needs more bits. */
  #discardObsolete(): boolean {
    const { layout } = this.table
    layout.unpack(this.#next, this.#scratch)
    const isDeclared = this.machine.obsolete?.discard(this.#scratch)
    const isInferred = this.isFiltering && this.filter?.discard(this.#scratch)
    if (!isDeclared && !isInferred) return true
    if (!layout.canPack(this.#scratch)) return false
    layout.pack(this.#scratch, this.#next)
    return true
  }

  #addSuccessor(isInside = false): number {
    if (this.#isCurrent()) return this.#current
    if (this.boundary !== null && (!isInside || this.#isBlocking)) {
      // A visited state has already passed the boundary, and the lookup is cheaper than evaluating it.
      const visitedId = this.#isBlocking ? -1 : this.table.find(this.#next)
      if (visitedId >= 0) return visitedId
      this.table.layout.unpack(this.#next, this.#scratch)
      if (!(this.#isBlocking ? this.boundary.isInside(this.#scratch) : this.boundary.admits(this.#scratch))) {
        this.prunedStates?.push(this.#scratch.slice())
        return this.#countPruned()
      }
    }
    return this.isFiltering ? this.#addUnlessCovered(this.filter as SuccessorFilter) : this.table.put(this.#next)
  }

  #addUnlessCovered(filter: SuccessorFilter): number {
    const { table } = this
    const visitedId = table.find(this.#next)
    if (visitedId >= 0) return visitedId
    table.layout.unpack(this.#next, this.#scratch)
    const id = filter.admit(this.#scratch, table.size)
    return id < table.size ? id : table.put(this.#next)
  }

  #countPruned(): number {
    this.prunedCount++
    if (this.firstPrunedParent === outside) this.firstPrunedParent = this.#current
    return outside
  }

  #isCurrent(): boolean {
    const words = this.#words
    const next = this.#next
    for (let word = 0; word < words.length; word++) if (words[word] !== next[word]) return false
    return true
  }

  #count(list: number): void {
    const { lists } = this.machine.successors
    const { data } = lists
    data[list + 1] = (data[list + 1] as number) + 1
    if (!lists.isCached(list)) {
      for (let at = list + lists.header; at < (data[list] as number); at = lists.entryEnd(at)) {
        const { action } = this.machine.actions.describeStep(lists.instanceAt(at))
        this.taken[action] = (this.taken[action] as number) + 1
      }
    }
    const masks = list + lists.header - this.#enabledMask.length
    let notYetEffective = 0
    for (let i = 0; i < this.#enabledMask.length; i++) {
      const actions = data[masks + i] as number
      this.#enabledMask[i] = (this.#enabledMask[i] as number) | actions
      notYetEffective |= actions & ~(this.effective.words[i] as number)
    }
    if (notYetEffective !== 0) this.#recordEffectiveActions(list)
  }

  /**
   * Adds the actions of a list that change the current state to `effective`. The entries alone do not tell, because they may write the
   * value that a slot already has. Call it only after the list has been applied, so that its values fit the layout.
   */
  #recordEffectiveActions(list: number): void {
    const { lists } = this.machine.successors
    for (let at = list + lists.header; at < (lists.data[list] as number); at = lists.entryEnd(at)) {
      const instance = lists.instanceAt(at)
      const { action } = this.machine.actions.describeStep(instance)
      if (this.effective.has(action)) continue
      this.#write(lists.data, at + entryHead, instance)
      if (lists.failureAt(at) === prunedEntry || !this.#isCurrent()) this.effective.add(action)
    }
  }

  #countEnabled(): void {
    for (let i = 0; i < this.#enabledMask.length; i++) {
      for (let bits = this.#enabledMask[i] as number; bits !== 0; bits &= bits - 1) {
        const action = 32 * i + 31 - Math.clz32(bits & -bits)
        this.enabled[action] = (this.enabled[action] as number) + 1
      }
    }
  }

  /** Widens the layout if newly interned values need more bits. */
  #widenIfNeeded(): void {
    this.machine.adapt()
    if (this.table.layout.fits()) return
    this.replaceVisitedSet(this.table.widen())
  }

  #growSuccessors(): void {
    this.successors = extended(this.successors, 2 * this.successors.length)
    this.instances = extended(this.instances, 2 * this.instances.length)
  }
}
