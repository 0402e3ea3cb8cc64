import { initialVersion, readStep, transactionOfStep } from '../table/transaction-table.ts'
import type { InferContext } from './context.ts'
import { elementAt, isSameRead, lengthRead } from './same-read.ts'

const unused = -1
const reported = -2

/** Finds lost updates: versions that two transactions both read and then overwrote. */
export class LostUpdateFinder {
  readonly #context: InferContext
  /**
   * The read of each version by the first transaction that overwrote it, or `unused` or `reported`. `#readInitial` does the same for the
   * initial version of each key.
   */
  readonly #read: Int32Array
  readonly #readInitial: Int32Array

  constructor(context: InferContext) {
    this.#context = context
    this.#read = new Int32Array(context.table.versions.count).fill(unused)
    this.#readInitial = new Int32Array(context.table.keys.length).fill(unused)
  }

  /** Records a transaction's first write to a key, together with its first read of that key, which came earlier. */
  add(transaction: number, read: number, write: number): void {
    const { table, chains, tally } = this.#context
    const version = this.#lastVersion(read)
    if (version >= 0 && table.versions.transaction[version] === transaction) return
    const key = table.key[read] as number
    const column = version === initialVersion ? this.#readInitial : this.#read
    const row = version === initialVersion ? key : version
    const other = column[row] as number
    if (other === unused) column[row] = read
    else if (other !== reported && isSameRead(table, chains, other, lengthRead(table, other), read, lengthRead(table, read))) {
      column[row] = reported
      tally.add('lost-update', key, [transactionOfStep(table, other), transaction], [other, this.#writeAfter(other), read, write])
    }
  }

  /** Returns the version that a read returned. For a list this is the last element, which different lists can share. */
  #lastVersion(read: number): number {
    const { table, chains } = this.#context
    const version = table.version[read] as number
    if (table.kind[read] === readStep) return version
    const length = lengthRead(table, read)
    return length === 0 ? initialVersion : elementAt(table, chains, version, length - 1)
  }

  #writeAfter(read: number): number {
    const { table, slots } = this.#context
    let step = read + 1
    while (table.key[step] !== table.key[read] || slots.ofStep[step] === -1) step++
    return step
  }
}
