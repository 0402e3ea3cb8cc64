/**
 * Collects list reads, each as a prefix of a branch of its key, and builds the table's `Lists` from them.
 *
 * A *branch* is a set of lists that are all prefixes of its longest one.
 */

import { getOrMake } from '../../../core/get-or-make.ts'
import { GrowingArray } from '../../../core/growing-array.ts'
import type { Value } from '../../../core/value.ts'
import { type Branch, commonPrefixLength, extendMatchingBranch, longestBranch } from './table-builder-branches.ts'
import type { Lists } from './transaction-table.ts'

/** Marks a list that is empty because the read returned null. */
export const nullRead = -1

export class ListReads {
  /** The branch of each list, in insertion order. */
  readonly #branch = new GrowingArray(Int32Array)
  /** The length of each list, in insertion order. */
  readonly #length = new GrowingArray(Int32Array)
  readonly #branches: Branch[] = []
  /** The branches of each key. */
  readonly #branchesOf = new Map<number, Branch[]>()

  /** Records a list read and returns its index. */
  add(key: number, list: readonly Value[]): number {
    const number = this.#branch.length
    const branches = getOrMake(this.#branchesOf, key, () => [])
    let branch = extendMatchingBranch(branches, list, number)
    if (branch === undefined) {
      branch = { number: this.#branches.length, key, elements: list, since: number }
      branches.push(branch)
      this.#branches.push(branch)
    }
    this.#branch.push(branch.number)
    this.#length.push(list.length)
    return number
  }

  elements(list: number): readonly Value[] {
    const { elements } = this.#branches[this.#branch.array[list] as number] as Branch
    return elements.slice(0, this.#length.array[list])
  }

  /**
   * Builds the table's lists, which have their own numbering.
   * @param key per list of the table, its key
   * @param read per list of the table, the index that `add` returned, or `nullRead`
   * @param keys the number of keys
   * @param versionOf returns the version ID of a value at a key
   */
  finish(key: Int32Array, read: Int32Array, keys: number, versionOf: (key: number, value: Value) => number): Lists {
    const length = new Int32Array(key.length)
    const isPrefix = new Uint8Array(key.length).fill(1)
    const isListKey = new Uint8Array(keys)
    for (const of of key) isListKey[of] = 1
    const { chainFrom, chain, common, apartFrom, apart } = this.#chains(isListKey, versionOf)
    /** Maps each list that is not a prefix of its key's chain to its offset in `apart`. */
    const from = new Map<number, number>()
    for (let list = 0; list < key.length; list++) {
      const number = read[list] as number
      if (number === nullRead) continue
      const branch = this.#branch.array[number] as number
      length[list] = this.#length.array[number] as number
      if ((length[list] as number) <= (common[branch] as number)) continue
      isPrefix[list] = 0
      from.set(list, apartFrom[branch] as number)
    }
    return {
      count: key.length,
      key,
      length,
      isPrefix,
      chainFrom,
      chain,
      elements: (list) => {
        const start = from.get(list)
        const first = start ?? (chainFrom[key[list] as number] as number)
        return (start === undefined ? chain : apart).subarray(first, first + (length[list] as number))
      },
    }
  }

  /** Stores each key's longest branch in `chain` and its other branches in `apart`. */
  #chains(isListKey: Uint8Array, versionOf: (key: number, value: Value) => number): BranchLayout {
    const chainFrom = new Int32Array(isListKey.length + 1)
    const chain = new GrowingArray(Int32Array)
    const common = new Int32Array(this.#branches.length)
    const apartFrom = new Int32Array(this.#branches.length)
    const apart = new GrowingArray(Int32Array)
    for (let key = 0; key < isListKey.length; key++) {
      chainFrom[key] = chain.length
      const branches = (isListKey[key] === 1 && this.#branchesOf.get(key)) || []
      const longest = longestBranch(branches)
      for (const { number, elements } of branches) {
        const isLongest = number === longest?.number
        const column = isLongest ? chain : apart
        common[number] = isLongest ? elements.length : commonPrefixLength(elements, longest?.elements ?? [])
        apartFrom[number] = apart.length
        for (const element of elements) column.push(versionOf(key, element))
      }
    }
    chainFrom[isListKey.length] = chain.length
    return { chainFrom, chain: chain.take(), common, apartFrom, apart: apart.take() }
  }
}

interface BranchLayout {
  readonly chainFrom: Int32Array
  readonly chain: Int32Array
  /** The length of the prefix that each branch shares with its key's chain. */
  readonly common: Int32Array
  /** The offset of each branch in `apart`. */
  readonly apartFrom: Int32Array
  readonly apart: Int32Array
}
