/** Multimaps that preserve the insertion order of keys and items. */

/** Appends an item to the list for `key`, and returns the list's new length. */
export function pushTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): number {
  const list = lists.get(key)
  if (list !== undefined) return list.push(item)
  lists.set(key, [item])
  return 1
}

/** Groups items by key. Keys are compared as in a `Map`, so they need not be strings. */
export function groupsOf<Key, Item>(items: Iterable<Item>, keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>()
  for (const item of items) pushTo(groups, keyOf(item), item)
  return groups
}

/** Returns a record that has the same value under each name. */
export function fillRecord<T>(names: readonly string[], value: T): Record<string, T> {
  return Object.fromEntries(names.map((name) => [name, value]))
}
