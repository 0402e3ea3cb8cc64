/** The orders in which the semantics check presents keys and elements. A list is the keys of one record, or the elements of one set or bag. */
import { hashPair } from '../../core/pair-table.ts'

/** Maps the ID of a list to its rank for `permute`. */
export type Order = (list: number) => number

/** Stands for the last rank, whatever the length of the list. */
export const reverseRank = -1

/** With the sorted and the reverse order, these are all orders of three items. They also move each of the first five items to the front. */
export const commonRanks: readonly number[] = [1, 2, 3, 4]

/** The number of runs that one function may spend on trying all orders, per length of its longest list. Six items have this many orders. */
const exhaustiveRunsMax = 720

/** Returns the permutation whose Lehmer code is `rank`, least significant digit first. Rank 0 keeps the order, and ranks wrap around. */
export function permute<T>(items: readonly T[], rank: number): T[] {
  const rest = [...items]
  if (rank === reverseRank) return rest.reverse()
  const picked: T[] = []
  for (let code = rank; code > 0 && rest.length > 1; code = Math.floor(code / (rest.length + 1)))
    picked.push(rest.splice(code % rest.length, 1)[0] as T)
  return picked.concat(rest)
}

/** Selects the orders for the runs of one function, besides the sorted and the reverse order. */
export class OrderSchedule {
  /** Indexed by the length of the longest list, so that early runs on short lists do not exhaust the budget for longer ones. */
  readonly #spent: number[] = []
  #seed = 0

  /** Whether any run has got only a sample of the orders. */
  get hasSampled(): boolean {
    return this.#seed > 0
  }

  /** @param lengths by ID, the lengths of the lists that a run has enumerated */
  select(lengths: ReadonlyMap<number, number>): Order[] {
    const strides = new Map<number, number>()
    let [count, longest] = [1, 0]
    for (const [list, length] of lengths) {
      strides.set(list, count)
      for (let factor = 2; factor <= length; factor++) count *= factor
      longest = Math.max(longest, length)
    }
    const orders: Order[] = []
    const spent = (this.#spent[longest] ?? 0) + (count > 6 ? count : 0)
    if (spent <= exhaustiveRunsMax) {
      this.#spent[longest] = spent
      for (let rank = 1; rank < count - 1; rank++) orders.push((list) => Math.floor(rank / (strides.get(list) ?? 1)))
      return orders
    }
    const seed = this.#seed++
    const lists = [...lengths.keys()]
    orders.push((list) => hashPair(seed, list) >>> 0)
    if (lists.length > 1) orders.push((list) => (lists.indexOf(list) % 2 === 0 ? reverseRank : 0))
    if (longest > 2) for (const rank of commonRanks) orders.push(() => rank)
    return orders
  }
}
