/**
 * Just-in-time linearization (Lowe, Testing for linearizability, Concurrency and Computation 2017, section 5). It processes events in order
 * and linearizes an operation only when a return requires it.
 *
 * Invariant: between events, every configuration in `#current` is reached by a linearization of the history so far, and every such
 * linearization is subsumed by, or can be reached from, one of them. At a return, `#current` serves as the work list and `#next` collects
 * the configurations in which the returning operation is linearized. If `#next` ends up empty, the history is not linearizable. Each
 * pending operation occupies a slot, which is its bit in the masks and is reused after it returns.
 *
 * Four prunings keep the set small:
 *
 * 1. Crashed operations of one class are counted rather than distinguished. A configuration that used fewer of them subsumes an otherwise
 * equal one.
 * 2. An observer is linearized as soon as it is legal.
 * 3. Among the pending mutators of one class, only the one that returns first is tried. Any linearization that starts with another one
 * stays valid when the two are swapped.
 * 4. A blind write is legal in every state and always produces the same state. When one is linearized, every other pending, unlinearized
 * blind write could have come immediately before it: that respects real time, and the overwritten value is never observed. Such a write
 * becomes "free". It may return without further work, or still be linearized later if its value is needed. A configuration in which it is
 * free subsumes both the one in which it is linearized and the one in which it is not. The swap of pruning 3 remains valid, because
 * linearizing either write frees the other.
 */
import { invariant } from '../../core/invariant.ts'
import { ConfigurationSet, maskColumn, pathColumn, stateColumn } from './configuration-set.ts'
import { illegal, type SpecMachine } from './machine.ts'
import { blindTag, decodePath, LinearizationTree, overwrittenTag, plainTag } from './paths.ts'

/** The result of processing a return: it was linearized (`done`), it cannot be (`stuck`), or the step limit was reached (`paused`). */
export type StreamStatus = 'done' | 'stuck' | 'paused'

export class JustInTimeLinearizer {
  #machine: SpecMachine
  readonly #paths: LinearizationTree
  #current: ConfigurationSet
  #next: ConfigurationSet
  #scratch: Int32Array
  /** The bitmask of pending mutators, by slot. */
  #mutators: Int32Array
  /** The bitmask of pending blind writes, by slot. */
  #blindWrites: Int32Array

  readonly #slotOperation: number[] = []
  readonly #slotClass: number[] = []
  readonly #unusedSlots: number[] = []
  /** The slots of the pending mutators, sorted by return position. */
  readonly #openMutators: number[] = []
  readonly #openObservers: number[] = []
  readonly #deadline: number[] = []

  readonly #crashedIndex = new Map<number, number>()
  readonly #crashedClass: number[] = []
  readonly #crashedOperations: number[][] = []
  /**
   * Maps each class of crashed operations to the crashed classes that have the same effect under a condition. If both apply, the
   * conditional one is used first.
   */
  #conditional: number[][] = []

  readonly #linearizedObservers: number[] = []

  /** The slot whose return is being processed, or -1 between events. */
  #returning = -1
  #isOptional = false
  #cursor = 0
  #countBeforeReturn = 0
  /** The work done so far, in the unit of the step limits. */
  steps = 0
  /** The largest number of configurations held at once. */
  peak = 1

  /** @param keepsOrder whether to record complete linearizations, which takes memory for every operation */
  constructor(machine: SpecMachine, initial: readonly number[], keepsOrder: boolean) {
    this.#machine = machine
    this.#paths = new LinearizationTree(keepsOrder)
    this.#current = new ConfigurationSet(1, 0, 16, machine.canOverwrite)
    this.#next = new ConfigurationSet(1, 0, 16, machine.canOverwrite)
    this.#scratch = new Int32Array(this.#current.stride)
    this.#mutators = new Int32Array(1)
    this.#blindWrites = new Int32Array(1)
    for (const state of initial) {
      this.#scratch[stateColumn] = state
      this.#scratch[pathColumn] = LinearizationTree.root
      this.#current.insert(this.#scratch, this.#mutators, this.#blindWrites)
    }
  }

  get configurations(): number {
    return this.#current.count + this.#next.count
  }

  /**
   * Processes an invocation, and returns the slot to pass to `return`.
   * @param deadline the position of the operation's return
   */
  call(operation: number, classId: number, deadline: number): number {
    const slot = this.#unusedSlots.pop() ?? this.#slotOperation.length
    if (slot >> 5 >= this.#current.words) this.#widen(2 * this.#current.words, this.#current.crashed)
    this.#slotOperation[slot] = operation
    this.#slotClass[slot] = classId
    this.#deadline[slot] = deadline
    if (this.#machine.observes(classId)) {
      this.#openObservers.push(slot)
      this.#linearizeObserver(slot, classId)
    } else {
      setBit(this.#mutators, slot, true)
      setBit(this.#blindWrites, slot, this.#machine.isBlindWriteClass(classId))
      let at = this.#openMutators.length
      while (at > 0 && (this.#deadline[this.#openMutators[at - 1] as number] as number) > deadline) at--
      this.#openMutators.splice(at, 0, slot)
    }
    return slot
  }

  /** Processes an invocation that never returns. Callers omit crashed observers, which constrain nothing. */
  crash(operation: number, classId: number): void {
    let index = this.#crashedIndex.get(classId)
    if (index === undefined) {
      index = this.#crashedClass.length
      this.#crashedIndex.set(classId, index)
      this.#crashedClass.push(classId)
      this.#crashedOperations.push([])
      if (index >= this.#current.crashed) this.#widen(this.#current.words, Math.max(4, 2 * this.#current.crashed))
      this.#indexConditionalClasses()
    }
    this.#crashedOperations[index]?.push(operation)
  }

  #indexConditionalClasses(): void {
    this.#conditional = []
    this.#crashedClass.forEach((classId, index) => {
      const general = this.#crashedIndex.get(this.#machine.unconditional(classId))
      if (general !== undefined) this.#conditional[general] = [...(this.#conditional[general] ?? []), index]
    })
  }

  /** Whether any crashed operation has been added. */
  get hasCrashed(): boolean {
    return this.#crashedClass.length > 0
  }

  get bytes(): number {
    return this.#current.bytes + this.#next.bytes + this.#paths.bytes
  }

  /**
   * Processes a return. If it needs more than `limit` steps, returns `paused`, and the caller must call `resume` before the next event.
   * @param isOptional whether the operation may have had no effect
   */
  return(slot: number, limit: number, isOptional = false): StreamStatus {
    this.#returning = slot
    this.#isOptional = isOptional
    this.#cursor = 0
    this.#countBeforeReturn = this.#current.count
    this.#next.clear()
    this.#carryOverAll(slot)
    return this.resume(limit)
  }

  /** Copies to `#next` the configurations that already allow the return, because the operation is linearized, free or optional. */
  #carryOverAll(slot: number): void {
    const { count, stride, freeColumn, freeWords } = this.#current
    const word = slot >> 5
    const bit = 1 << (slot & 31)
    for (let index = 0; index < count; index++) {
      const offset = index * stride
      const { rows } = this.#current
      if (rows[offset + stateColumn] === -1) continue
      if ((rows[offset + maskColumn + word] as number) & bit || this.#isOptional) this.#carryOver(offset, word, bit, false)
      else if (freeWords > 0 && (rows[offset + freeColumn + word] as number) & bit) this.#carryOver(offset, word, bit, true)
    }
    this.steps += count >> 2
  }

  resume(limit: number): StreamStatus {
    const slot = this.#returning
    invariant(slot >= 0, 'resume is called only after a paused return')
    const until = this.steps + limit
    const word = maskColumn + (slot >> 5)
    const bit = 1 << (slot & 31)
    for (; this.#cursor < this.#current.count; this.#cursor++) {
      if (this.steps > until) return 'paused'
      const offset = this.#cursor * this.#current.stride
      const { rows } = this.#current
      if (rows[offset + stateColumn] === -1) continue
      if (((rows[offset + word] as number) & bit) === 0) this.#expand(offset, word, bit)
    }
    if (this.configurations > this.peak) this.peak = this.configurations
    if (this.#next.count === 0) return 'stuck'
    this.#finishReturn(slot)
    return 'done'
  }

  /** Returns the possible states. During a paused or stuck return, these are the states from before that return. */
  possibleStates(): number[] {
    const { rows, stride } = this.#current
    const found = new Set<number>()
    const end = this.#returning === -1 ? this.#current.count : this.#countBeforeReturn
    for (let row = 0; row < end; row++) {
      const state = rows[row * stride + stateColumn] as number
      if (state !== -1) found.add(state)
    }
    return [...found]
  }

  /** Returns a linearization of the operations that have returned: the longest among the first 1,000 configurations. */
  longest(): number[] {
    const { rows, stride, count } = this.#current
    let best = LinearizationTree.root
    let length = -1
    for (let row = 0; row < Math.min(count, 1000); row++) {
      const end = rows[row * stride + pathColumn] as number
      const itsLength = this.#paths.length(end)
      if (itsLength <= length) continue
      best = end
      length = itsLength
    }
    return decodePath(this.#paths.list(best))
  }

  /** Switches to another machine, translating all state and class IDs. Call it only between events. */
  migrate(machine: SpecMachine): void {
    const before = this.#machine
    const classOf = (classId: number): number => machine.classId(before.exemplar(classId))
    this.#machine = machine
    for (const slot of [...this.#openMutators, ...this.#openObservers]) this.#slotClass[slot] = classOf(this.#slotClass[slot] as number)
    this.#crashedClass.splice(0, Number.POSITIVE_INFINITY, ...this.#crashedClass.map(classOf))
    this.#crashedIndex.clear()
    this.#crashedClass.forEach((classId, index) => {
      this.#crashedIndex.set(classId, index)
    })
    this.#indexConditionalClasses()
    const old = this.#current
    this.#current = new ConfigurationSet(old.words, old.crashed, 16, machine.canOverwrite)
    for (let index = 0; index < old.count; index++) {
      if (old.isDead(index)) continue
      const row = old.rows.slice(index * old.stride, (index + 1) * old.stride)
      row[stateColumn] = machine.stateId(before.state(row[stateColumn] as number))
      this.#current.insert(row, this.#mutators, this.#blindWrites)
    }
  }

  /** Linearizes a new observer in every configuration in which it is legal. */
  #linearizeObserver(slot: number, classId: number): void {
    const { rows, stride, count } = this.#current
    const word = maskColumn + (slot >> 5)
    const bit = 1 << (slot & 31)
    for (let row = 0; row < count; row++) {
      const offset = row * stride
      const state = rows[offset + stateColumn] as number
      if (state === -1 || this.#machine.step(state, classId) === illegal) continue
      rows[offset + word] = (rows[offset + word] as number) | bit
      rows[offset + pathColumn] = this.#paths.add(rows[offset + pathColumn] as number, 4 * (this.#slotOperation[slot] as number) + plainTag)
    }
    this.steps += count
  }

  #carryOver(offset: number, word: number, bit: number, wasFree: boolean): void {
    const row = this.#scratch
    const { rows, stride } = this.#current
    for (let c = 0; c < stride; c++) row[c] = rows[offset + c] as number
    this.#clearSlot(row, word, bit)
    const index = this.#next.insert(row, this.#mutators, this.#blindWrites)
    if (index === -1 || !wasFree) return
    const operation = this.#slotOperation[this.#returning] as number
    this.#next.rows[index * stride + pathColumn] = this.#paths.add(row[pathColumn] as number, 4 * operation + overwrittenTag)
  }

  /** Clears the returning operation's bits in `row`, so that its slot can be reused. */
  #clearSlot(row: Int32Array, word: number, bit: number): void {
    const { freeColumn, freeWords } = this.#current
    row[maskColumn + word] = (row[maskColumn + word] as number) & ~bit
    if (freeWords > 0) row[freeColumn + word] = (row[freeColumn + word] as number) & ~bit
  }

  /** Whether `state` rules out, now and in every later state, some pending operation that is not linearized. */
  #rulesOutPending(row: Int32Array, state: number): boolean {
    const isMissed = (slot: number): boolean =>
      ((row[maskColumn + (slot >> 5)] as number) & (1 << (slot & 31))) === 0 &&
      this.#machine.isTooLate(state, this.#slotClass[slot] as number)
    return this.#openMutators.some(isMissed) || this.#openObservers.some(isMissed)
  }

  /** Generates the successors of a configuration, each of which linearizes one more pending or crashed mutator. */
  #expand(offset: number, word: number, bit: number): void {
    const { words } = this.#current
    const state = this.#current.rows[offset + stateColumn] as number
    const round = this.#machine.newRound()
    const isBlind = this.#onlyBlindWrites()
    for (const slot of this.#openMutators) {
      // Read `rows` again on each iteration, because an insertion may reallocate it.
      const linearized = (this.#current.rows[offset + maskColumn + (slot >> 5)] as number) & (1 << (slot & 31))
      const classId = this.#slotClass[slot] as number
      if (linearized || this.#machine.mark(classId, round)) continue
      if (isBlind && slot !== this.#returning && !this.#enablesObserver(offset, state, classId)) continue
      this.#step(offset, state, classId, slot, -1, word, bit)
    }
    const isLeft = (k: number): boolean =>
      (this.#current.rows[offset + maskColumn + words + k] as number) < (this.#crashedOperations[k] as number[]).length
    for (let k = 0; k < this.#crashedClass.length; k++) {
      if (!isLeft(k)) continue
      const classId = this.#crashedClass[k] as number
      const isSpared = this.#conditional[k]?.some(
        (other) => isLeft(other) && this.#machine.step(state, this.#crashedClass[other] as number) === this.#machine.step(state, classId),
      )
      if (!isSpared) this.#step(offset, state, classId, -1, k, word, bit)
    }
  }

  /**
   * Whether the returning operation and all other available mutators are blind writes. Another write is then worth linearizing first only
   * if it makes an observer legal, because it becomes free anyway.
   */
  #onlyBlindWrites(): boolean {
    if (this.#current.freeWords === 0 || this.#crashedClass.length > 0) return false
    if (!hasBit(this.#blindWrites, this.#returning)) return false
    return this.#mutators.every((word, w) => word === this.#blindWrites[w])
  }

  #enablesObserver(offset: number, state: number, classId: number): boolean {
    const { rows } = this.#current
    const next = this.#machine.step(state, classId)
    for (const observer of this.#openObservers) {
      const isClosed = (rows[offset + maskColumn + (observer >> 5)] as number) & (1 << (observer & 31))
      if (!isClosed && this.#machine.step(next, this.#slotClass[observer] as number) !== illegal) return true
    }
    return false
  }

  #step(offset: number, state: number, classId: number, slot: number, crashed: number, word: number, bit: number): void {
    this.steps++
    const next = this.#machine.step(state, classId)
    if (next === illegal) return
    if (next >= 0) this.#addSuccessor(offset, next, classId, slot, crashed, word, bit)
    else for (const one of this.#machine.statesOf(next)) this.#addSuccessor(offset, one, classId, slot, crashed, word, bit)
  }

  #addSuccessor(offset: number, state: number, classId: number, slot: number, crashed: number, word: number, bit: number): void {
    const { rows, stride, words } = this.#current
    // A crashed operation that changes nothing is better left unused.
    if (crashed >= 0 && state === rows[offset + stateColumn]) return
    const row = this.#scratch
    for (let c = 0; c < stride; c++) row[c] = rows[offset + c] as number
    const path = row[pathColumn] as number
    row[stateColumn] = state
    if (slot >= 0) row[maskColumn + (slot >> 5)] = (row[maskColumn + (slot >> 5)] as number) | (1 << (slot & 31))
    else row[maskColumn + words + crashed] = (row[maskColumn + words + crashed] as number) + 1
    const overwrites = this.#current.freeWords > 0 && this.#machine.isBlindWriteClass(classId)
    if (overwrites) this.#freeOthers(row)
    this.#linearizedObservers.length = 0
    for (const observer of this.#openObservers) {
      const at = maskColumn + (observer >> 5)
      const observerBit = 1 << (observer & 31)
      if ((row[at] as number) & observerBit || this.#machine.step(state, this.#slotClass[observer] as number) === illegal) continue
      row[at] = (row[at] as number) | observerBit
      this.#linearizedObservers.push(this.#slotOperation[observer] as number)
    }
    this.steps += this.#openObservers.length >> 2
    if (this.#machine.definesIsTooLate && this.#rulesOutPending(row, state)) return
    const isReturnLinearized = ((row[word] as number) & bit) !== 0
    if (isReturnLinearized) this.#clearSlot(row, word - maskColumn, bit)
    const set = isReturnLinearized ? this.#next : this.#current
    const index = set.insert(row, this.#mutators, this.#blindWrites)
    if (index === -1) return
    const used = crashed >= 0 ? (rows[offset + maskColumn + words + crashed] as number) : 0
    const operation = slot >= 0 ? this.#slotOperation[slot] : this.#crashedOperations[crashed]?.[used]
    let end = this.#paths.add(path, 4 * (operation as number) + (overwrites ? blindTag : plainTag))
    for (const closed of this.#linearizedObservers) end = this.#paths.add(end, 4 * closed + plainTag)
    set.rows[index * stride + pathColumn] = end
  }

  /** Marks every pending, unlinearized blind write as free. Called after a blind write is linearized. */
  #freeOthers(row: Int32Array): void {
    const { words, freeColumn } = this.#current
    for (let w = 0; w < words; w++) row[freeColumn + w] = (this.#blindWrites[w] as number) & ~(row[maskColumn + w] as number)
  }

  /** Finishes a return: makes `#next` the current set and releases the slot. */
  #finishReturn(slot: number): void {
    const survivors = this.#next
    this.#next = this.#current
    this.#current = survivors
    this.#next.clear()
    this.#returning = -1
    this.#unusedSlots.push(slot)
    const open = this.#machine.observes(this.#slotClass[slot] as number) ? this.#openObservers : this.#openMutators
    open.splice(open.indexOf(slot), 1)
    // No row has this bit set any more, so changing the masks does not affect any hash.
    setBit(this.#mutators, slot, false)
    setBit(this.#blindWrites, slot, false)
    if (this.#paths.isFull) this.#compactPaths()
  }

  #compactPaths(): void {
    const { rows, stride, count } = this.#current
    const ends = new Set<number>()
    for (let row = 0; row < count; row++) {
      if (!this.#current.isDead(row)) ends.add(rows[row * stride + pathColumn] as number)
    }
    const names = this.#paths.compact([...ends])
    for (let row = 0; row < count; row++) {
      rows[row * stride + pathColumn] = names.get(rows[row * stride + pathColumn] as number) ?? LinearizationTree.root
    }
  }

  #widen(words: number, crashed: number): void {
    const old = this.#current
    this.#mutators = Int32Array.from({ length: words }, (_, w) => this.#mutators[w] ?? 0)
    this.#blindWrites = Int32Array.from({ length: words }, (_, w) => this.#blindWrites[w] ?? 0)
    const canBeFree = old.freeWords > 0
    this.#current = new ConfigurationSet(words, crashed, Math.max(16, 2 ** Math.ceil(Math.log2(old.count + 1))), canBeFree)
    this.#next = new ConfigurationSet(words, crashed, 16, canBeFree)
    this.#scratch = new Int32Array(this.#current.stride)
    for (let index = 0; index < old.count; index++) {
      if (old.isDead(index)) continue
      const row = this.#scratch.fill(0)
      const from = index * old.stride
      for (let c = 0; c < maskColumn + old.words; c++) row[c] = old.rows[from + c] as number
      for (let k = 0; k < old.crashed; k++) row[maskColumn + words + k] = old.rows[from + maskColumn + old.words + k] as number
      for (let w = 0; w < old.freeWords; w++) row[this.#current.freeColumn + w] = old.rows[from + old.freeColumn + w] as number
      this.#current.insert(row, this.#mutators, this.#blindWrites)
    }
  }
}

function hasBit(words: Int32Array, slot: number): boolean {
  return ((words[slot >> 5] as number) & (1 << (slot & 31))) !== 0
}

function setBit(words: Int32Array, slot: number, isSet: boolean): void {
  const word = slot >> 5
  const bit = 1 << (slot & 31)
  words[word] = isSet ? (words[word] as number) | bit : (words[word] as number) & ~bit
}
