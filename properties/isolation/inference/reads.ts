/**
 * Infers the write-read relation by scanning each transaction that took effect in program order, and reports anomalous reads.
 *
 * A read is external if it precedes all of its transaction's writes to the key. A later register read must return the transaction's last
 * write. A later list read must end with the transaction's own appends, and the prefix before them counts as an external read unless there
 * already was one.
 */
import { rw } from '../edge.ts'
import { initialSlot } from '../facts.ts'
import { isOmission } from '../table/scans.ts'
import { initialVersion, readListStep, readStep, unknownVersion } from '../table/transaction-table.ts'
import type { InferContext } from './context.ts'
import { ListReadChecker } from './list-read-checker.ts'
import { LostUpdateFinder } from './lost-updates.ts'
import { isSameRead } from './same-read.ts'
import { precedes } from './slots.ts'

export interface InferredReads {
  /** The offsets that delimit each transaction's reads in `slot` and `key`; see `Facts.readsFrom`, `readSlot` and `readKey`. */
  readonly from: Int32Array
  readonly slot: Int32Array
  readonly key: Int32Array
  /** The index of each read among the table's steps. */
  readonly step: Int32Array
  /**
   * The version on which each write is based, indexed by slot. It is the slot that the writer first read from the key before writing it, or
   * `initialSlot`, or `noSlot` if there is no such read.
   */
  readonly basis: Int32Array
}

/** Marks a read that cannot be attributed to a slot. */
const noSlot = -2

/** Infers the external reads. Also reports single-read anomalies and lost updates to `context.tally`. */
export function inferReads(context: InferContext): InferredReads {
  return new ReadScan(context).run()
}

class ReadScan {
  readonly #context: InferContext
  readonly #listChecker: ListReadChecker
  readonly #lostUpdates: LostUpdateFinder

  /** The external reads found so far, as parallel arrays. */
  readonly #slot: Int32Array
  readonly #key: Int32Array
  readonly #step: Int32Array
  #count = 0
  readonly #basis: Int32Array

  /** The current transaction. The per-key arrays below are never cleared: an entry is valid only if its stamp equals this value. */
  #transaction = -1
  /** The step of the current transaction's latest write to each key. */
  readonly #write: Int32Array
  readonly #writeStamp: Int32Array
  /** The step of the current transaction's first external read of each key. */
  readonly #first: Int32Array
  /** The length of each read in `#first`. */
  readonly #firstLength: Int32Array
  /** The slot that each read in `#first` observed. */
  readonly #firstSlot: Int32Array
  readonly #firstStamp: Int32Array
  /** The step of the current transaction's longest read of each key that is a prefix of the chain. */
  readonly #longest: Int32Array
  /** The length of each read in `#longest`. */
  readonly #longestLength: Int32Array
  readonly #longestStamp: Int32Array

  constructor(context: InferContext) {
    const { kind, keys } = context.table
    this.#context = context
    this.#listChecker = new ListReadChecker(context)
    this.#lostUpdates = new LostUpdateFinder(context)
    this.#slot = new Int32Array(kind.length)
    this.#key = new Int32Array(kind.length)
    this.#step = new Int32Array(kind.length)
    this.#basis = new Int32Array(context.slots.count).fill(noSlot)
    const column = (value = 0): Int32Array => new Int32Array(keys.length).fill(value)
    this.#write = column()
    this.#writeStamp = column(-1)
    this.#first = column()
    this.#firstLength = column()
    this.#firstSlot = column()
    this.#firstStamp = column(-1)
    this.#longest = column()
    this.#longestLength = column()
    this.#longestStamp = column(-1)
  }

  /** Scans all transactions. The common register cases are inlined by hand, because short runs finish before the JIT would inline them. */
  run(): InferredReads {
    const { table, happened, slots } = this.#context
    const { count, stepsFrom, kind, key, version } = table
    const { writer } = table.versions
    const from = new Int32Array(count + 1)
    const write = this.#write
    const writeStamp = this.#writeStamp
    const firstStamp = this.#firstStamp
    const longestStamp = this.#longestStamp
    for (let t = 0; t < count; t++) {
      if (happened[t] === 1) {
        this.#transaction = t
        const end = stepsFrom[t + 1] as number
        for (let step = stepsFrom[t] as number; step < end; step++) {
          const k = key[step] as number
          if (kind[step] === readListStep) this.#readList(step)
          else if (kind[step] !== readStep) {
            if (firstStamp[k] === t || longestStamp[k] === t) this.#recordWrite(step)
            else {
              write[k] = step
              writeStamp[k] = t
            }
          } else {
            const read = version[step] as number
            const written = read < 0 ? -1 : (writer[read] as number)
            const slot = written === -1 ? -1 : (slots.ofStep[written] as number)
            // The else branch is the fast path: the first access to the key reads another transaction's final write.
            if (slot === -1 || firstStamp[k] === t || writeStamp[k] === t || slots.writer[slot] === t || slots.lastStep[slot] !== written)
              this.#readRegister(step)
            else {
              firstStamp[k] = t
              this.#first[k] = step
              this.#firstLength[k] = 0
              this.#firstSlot[k] = slot
              this.#slot[this.#count] = slot
              this.#key[this.#count] = k
              this.#step[this.#count++] = step
            }
          }
        }
      }
      from[t + 1] = this.#count
    }
    const taken = (column: Int32Array): Int32Array => column.slice(0, this.#count)
    return { from, slot: taken(this.#slot), key: taken(this.#key), step: taken(this.#step), basis: this.#basis }
  }

  #readRegister(step: number): void {
    const { key, version } = this.#context.table
    const read = version[step] as number
    if (read === unknownVersion) return
    const k = key[step] as number
    const own = this.#ownWrite(k)
    if (own !== -1) {
      if (version[own] === read) return
      this.#context.tally.add('internal', k, [this.#transaction], [step, own])
    }
    const slot = read === initialVersion ? initialSlot : this.#slotRead(step, k, read)
    if (own === -1) this.#recordExternalRead(step, k, 0, slot)
  }

  /** Returns the slot of a register version, or `noSlot`. Reports thin-air, future, aborted and intermediate reads. */
  #slotRead(step: number, k: number, read: number): number {
    const { table, slots, tally } = this.#context
    const write = table.versions.writer[read] as number
    const writer = table.versions.transaction[read] as number
    if (write === -1) {
      tally.add('thin-air-read', k, [this.#transaction], [step])
      return noSlot
    }
    if (writer === this.#transaction) {
      if (write > step) tally.add('future-read', k, [writer], [step, write])
      return noSlot
    }
    const slot = slots.ofStep[write] as number
    if (slot === -1) {
      tally.add('G1a', k, [this.#transaction, writer], [step, write])
      return noSlot
    }
    if (this.#isIntermediate(write, slot)) this.#reportIntermediate(step, k, write, slot)
    return slot
  }

  #readList(step: number): void {
    const { table, chains, slots } = this.#context
    const { key, version, lists, versions } = table
    const k = key[step] as number
    const list = version[step] as number
    const isPrefix = chains.isPrefix[list] === 1
    const elements = isPrefix ? chains.elements : lists.elements(list)
    const from = isPrefix ? (chains.from[k] as number) : 0
    const length = lists.length[list] as number
    this.#listChecker.check(this.#transaction, step)
    if (isPrefix) this.#rememberLongest(step, k, length)
    if (length > 0) this.#checkLastElement(step, k, elements[from + length - 1] as number)

    // The prefix before the transaction's own appends is an external read.
    let end = from + length
    for (let own = this.#ownWrite(k); own !== -1; own = slots.previousWrite[own] as number) {
      if (end === from || elements[end - 1] !== version[own]) {
        this.#context.tally.add('internal', k, [this.#transaction], [step, own])
        return
      }
      end--
    }
    let slot = noSlot
    let last = end
    while (last > from && slot === noSlot) slot = this.#slotOfElement(elements[--last] as number)
    if (slot !== noSlot && this.#isAfterFinalAppend(elements[last] as number, slot)) {
      this.#recordExternalRead(step, k, end - from, noSlot)
      return
    }
    this.#recordExternalRead(step, k, end - from, slot === noSlot ? initialSlot : slot)
    const write = slot === noSlot ? -1 : (versions.writer[elements[last] as number] as number)
    if (slot === noSlot || !this.#isIntermediate(write, slot)) return
    this.#addRwToWriter(k, slot)
    if (isPrefix) this.#addRwToNextAppender(k, slot, last)
  }

  /** Returns the slot of a list element, or `noSlot` unless another transaction that took effect appended it. */
  #slotOfElement(element: number): number {
    const { table, slots } = this.#context
    const write = table.versions.writer[element] as number
    if (write === -1 || table.versions.transaction[element] === this.#transaction) return noSlot
    const slot = slots.ofStep[write] as number
    return slot === -1 ? noSlot : slot
  }

  /**
   * Returns whether the chain has its writer's final append but not this element before it, which happens with `cyclic-versions`. The
   * slot's position is that of the final append, so a read that ends with this element reveals nothing about the order.
   */
  #isAfterFinalAppend(element: number, slot: number): boolean {
    const { table, chains, slots } = this.#context
    const at = chains.at[element] as number
    const lastAt = chains.at[table.version[slots.lastStep[slot] as number] as number] as number
    return lastAt !== -1 && (at === -1 || lastAt < at)
  }

  /** Reports G1b if the last element of a list is an intermediate version. Earlier elements may be intermediate versions. */
  #checkLastElement(step: number, k: number, element: number): void {
    const slot = this.#slotOfElement(element)
    const write = this.#context.table.versions.writer[element] as number
    if (slot !== noSlot && this.#isIntermediate(write, slot)) this.#reportIntermediate(step, k, write, slot)
  }

  #rememberLongest(step: number, k: number, length: number): void {
    if (this.#longestStamp[k] === this.#transaction && (this.#longestLength[k] as number) >= length) return
    this.#longestStamp[k] = this.#transaction
    this.#longest[k] = step
    this.#longestLength[k] = length
  }

  #recordWrite(step: number): void {
    const { table, chains, slots, tally } = this.#context
    const k = table.key[step] as number
    if (this.#longestStamp[k] === this.#transaction) {
      const at = chains.at[table.version[step] as number] as number
      if (at !== -1 && at - (chains.from[k] as number) < (this.#longestLength[k] as number))
        tally.add('future-read', k, [this.#transaction], [this.#longest[k] as number, step])
    }
    if (this.#ownWrite(k) === -1 && this.#firstStamp[k] === this.#transaction) {
      this.#basis[slots.ofStep[step] as number] = this.#firstSlot[k] as number
      this.#lostUpdates.add(this.#transaction, this.#first[k] as number, step)
    }
    this.#write[k] = step
    this.#writeStamp[k] = this.#transaction
  }

  /** Returns the current transaction's latest write to a key so far, or -1. */
  #ownWrite(k: number): number {
    return this.#writeStamp[k] === this.#transaction ? (this.#write[k] as number) : -1
  }

  #recordExternalRead(step: number, k: number, length: number, slot: number): void {
    const { table, chains, tally } = this.#context
    if (this.#firstStamp[k] !== this.#transaction) {
      this.#firstStamp[k] = this.#transaction
      this.#first[k] = step
      this.#firstLength[k] = length
      this.#firstSlot[k] = slot
    } else {
      const first = this.#first[k] as number
      if (!isSameRead(table, chains, first, this.#firstLength[k] as number, step, length)) {
        const name = this.#ownWrite(k) !== -1 ? 'changed-prefix' : isOmission(table, first) ? 'phantom' : 'non-repeatable-read'
        tally.add(name, k, [this.#transaction], [first, step])
      }
    }
    if (slot === noSlot) return
    this.#slot[this.#count] = slot
    this.#key[this.#count] = k
    this.#step[this.#count++] = step
  }

  #isIntermediate(write: number, slot: number): boolean {
    return this.#context.slots.lastStep[slot] !== write
  }

  #reportIntermediate(step: number, k: number, write: number, slot: number): void {
    const { slots, tally } = this.#context
    const writer = slots.writer[slot] as number
    tally.add('G1b', k, [this.#transaction, writer], [step, write, slots.lastStep[slot] as number])
  }

  /** Adds an rw edge to the writer of an intermediate version, whose later write the reader missed. */
  #addRwToWriter(k: number, slot: number): void {
    const { slots, extra } = this.#context
    extra.push({ from: this.#transaction, to: slots.writer[slot] as number, kind: rw, key: k })
  }

  /** Adds an rw edge to the next other appender after an intermediate version, if slot positions do not already imply it. */
  #addRwToNextAppender(k: number, slot: number, last: number): void {
    const { table, chains, slots, extra } = this.#context
    for (let i = last + 1; i < (chains.to[k] as number); i++) {
      const write = table.versions.writer[chains.elements[i] as number] as number
      const next = write === -1 ? -1 : (slots.ofStep[write] as number)
      if (next === -1 || next === slot) continue
      const writer = slots.writer[next] as number
      if (writer !== this.#transaction && !precedes(slots, slot, next))
        extra.push({ from: this.#transaction, to: writer, kind: rw, key: k })
      return
    }
  }
}
