/** The orders in which a model creates the keys of its records. States store keys sorted, so the orders are learned from the model's effects. */
import { getOrMake } from '../../core/get-or-make.ts'
import { indexOfKey } from '../language/view.ts'

/** A node in the trie of key lists. */
interface KeyList {
  readonly next: Map<string, KeyList>
  keySet: KeySet | null
  isRecorded: boolean
}

/** The records that have the same keys. */
interface KeySet {
  /** Their only known order; `null` if it varies, and `undefined` until one is seen. */
  order: readonly string[] | null | undefined
}

/** Records that serve as maps can have any number of key lists. Beyond this number, their order is assumed to vary. */
const listsMax = 10_000

export class KeyOrders {
  /** Increases when an order that was taken as fixed turns out to vary. */
  version = 0
  readonly #root: KeyList = createList()
  readonly #keySets: Map<string, KeySet> = new Map()
  readonly #movable: Set<string> = new Set()
  #lists = 0

  /**
   * Returns the order in which the model always creates these keys, or `null` if there is none.
   * @param assumed the order to record if none has been seen
   */
  orderOf(names: readonly string[], assumed: readonly string[] | null = null): readonly string[] | null {
    if (names.length < 2) return names
    const keySet = this.#find(names)?.keySet
    if (!keySet) return null
    if (keySet.order === undefined) keySet.order = assumed
    return keySet.order
  }

  /** Records the keys of an object that the model has stored. */
  record(names: readonly string[]): void {
    const list = names.length < 2 ? null : this.#find(names)
    if (!list?.keySet || list.isRecorded) return
    list.isRecorded = true
    const { keySet } = list
    if (keySet.order === undefined) keySet.order = names
    else if (keySet.order?.some((name, i) => name !== names[i])) this.#unfix(keySet)
  }

  /** Records a key that an effect added or deleted in place. A cached patch does the same to records with any other keys. */
  recordMovable(name: string): void {
    if (this.#movable.has(name) || indexOfKey(name) >= 0) return
    this.#movable.add(name)
    for (const keySet of this.#keySets.values()) if (keySet.order?.includes(name)) this.#unfix(keySet)
  }

  #unfix(keySet: KeySet): void {
    keySet.order = null
    this.version++
  }

  #find(names: readonly string[]): KeyList | null {
    let list = this.#root
    for (const name of names) {
      const next = list.next.get(name)
      if (next === undefined && ++this.#lists > listsMax) return null
      list = next ?? getOrMake(list.next, name, createList)
    }
    list.keySet ??= getOrMake(this.#keySets, JSON.stringify(names.toSorted()), () => ({
      order: !hasInsertionOrder(names) ? names : names.some((name) => this.#movable.has(name)) ? null : undefined,
    }))
    return list
  }
}

/** Whether the order of an object's keys depends on its history. JavaScript lists integer keys first, in ascending order. */
export function hasInsertionOrder(names: readonly string[]): boolean {
  return names.length >= 2 && indexOfKey(names.at(-2) as string) < 0
}

function createList(): KeyList {
  return { next: new Map(), keySet: null, isRecorded: false }
}
