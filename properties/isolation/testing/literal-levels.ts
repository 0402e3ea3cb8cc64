/** A brute-force reference that checks a level on `Facts` by enumerating every version order. */
import { type EdgeKind, rt, rw, so, wr, ww } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import type { LevelOrder } from '../level.ts'
import { type DependencyBase, meetsCondition } from './level-conditions.ts'
import { permutations } from './reference-orders.ts'
import { type Relation, relation } from './reference-relations.ts'

/** A dependency between two transactions, without its key. */
export interface Dependency {
  readonly from: number
  readonly to: number
  readonly kind: EdgeKind
}

export interface FactsRead {
  readonly reader: number
  readonly key: number
  readonly seen: number
  readonly read: number
}

/** Returns a version order that satisfies the level, as each slot's position within its key, or null if there is none. */
export function literalOrders(facts: Facts, base: DependencyBase, order: LevelOrder): Int32Array | null {
  for (const ranks of allRanks(facts)) if (satisfiesByDefinition(facts, base, order, ranks)) return ranks
  return null
}

export function satisfiesByDefinition(facts: Facts, base: DependencyBase, order: LevelOrder, ranks: Int32Array): boolean {
  const dependencies = literalDependencies(facts, orderOf(base, order), ranks)
  return allowsDependencies(dependencies, facts.table.count, updatesOf(facts), base, () => hasStaleRead(facts, ranks))
}

/** Returns the effective client order. Causal consistency always includes session order. */
export function orderOf(base: DependencyBase, order: LevelOrder): LevelOrder {
  return base === 'causal' && order === 'none' ? 'session' : order
}

export function updatesOf({ writer }: Facts): ReadonlySet<number> {
  return new Set(writer)
}

/** Returns whether a level allows these dependencies. */
export function allowsDependencies(
  dependencies: readonly Dependency[],
  count: number,
  updates: ReadonlySet<number>,
  base: DependencyBase,
  isStale: () => boolean = () => false,
): boolean {
  const of = (kinds: number): Relation => relationOf(dependencies, count, kinds)
  return meetsCondition(base, {
    WW: of(ww),
    WR: of(wr),
    RW: of(rw),
    O: of(so | rt),
    isUpdate: (t) => updates.has(t),
    hasStaleRead: isStale,
  })
}

export function relationOf(dependencies: readonly Dependency[], count: number, kinds: number): Relation {
  const chosen = dependencies.filter(({ kind }) => kind & kinds)
  return relation(count, (s, t) => chosen.some(({ from, to }) => from === s && to === t))
}

/** Returns whether `from` precedes `to` in session order or real-time order. */
export function isOrdered({ table, happened }: Facts, from: number, to: number, kind: typeof so | typeof rt): boolean {
  if (from === to || happened[from] !== 1 || happened[to] !== 1) return false
  if (kind === so) return from < to && table.session[from] !== -1 && table.session[from] === table.session[to]
  const ended = table.ended[from] as number
  return table.hasTimes && ended !== -1 && ended < (table.began[to] as number)
}

/**
 * Returns all pairwise dependencies.
 * @param ranks each slot's position in the version order; defaults to the known partial order
 */
export function literalDependencies(facts: Facts, order: LevelOrder, ranks: Int32Array = knownRanks(facts)): Dependency[] {
  const { table, slotsFrom, writer, extra } = facts
  const kinds = order === 'none' ? [] : order === 'session' ? ([so] as const) : ([so, rt] as const)
  const all = [...table.began.keys()]
  const isBefore = (first: number, second: number): boolean =>
    first !== second && (first === initialSlot || (ranks[first] as number) < (ranks[second] as number))
  const found: Dependency[] = [
    ...extra,
    ...kinds.flatMap((kind) =>
      all.flatMap((from) => all.map((to) => ({ from, to, kind })).filter(({ to }) => isOrdered(facts, from, to, kind))),
    ),
  ]
  for (const key of slotsFrom.subarray(1).keys())
    for (const first of slotsOfKey(facts, key))
      for (const second of slotsOfKey(facts, key))
        if (isBefore(first, second)) found.push({ from: writer[first] as number, to: writer[second] as number, kind: ww })
  for (const { reader, key, seen } of readsOf(facts)) {
    if (seen !== initialSlot) found.push({ from: writer[seen] as number, to: reader, kind: wr })
    for (const slot of slotsOfKey(facts, key)) if (isBefore(seen, slot)) found.push({ from: reader, to: writer[slot] as number, kind: rw })
  }
  return found.filter(({ from, to }) => from !== to)
}

export function readsOf({ table, readsFrom, readSlot, readKey }: Facts): FactsRead[] {
  return Array.from({ length: table.count }, (_, reader) =>
    Array.from(readSlot.subarray(readsFrom[reader], readsFrom[reader + 1]), (seen, i): FactsRead => {
      const read = (readsFrom[reader] as number) + i
      return { reader, read, key: readKey[read] as number, seen }
    }),
  ).flat()
}

export function slotsOfKey({ slots, slotsFrom }: Facts, key: number): number[] {
  return Array.from({ length: slots }, (_, slot) => slot).slice(slotsFrom[key], slotsFrom[key + 1])
}

/** Ranks the slots by known position, with all unordered slots tied for last. */
function knownRanks({ place }: Facts): Int32Array {
  return place.map((at) => (at === -1 ? place.length : at))
}

/** Returns whether a transaction reads from a writer and later misses one of that writer's writes. */
function hasStaleRead(facts: Facts, ranks: Int32Array): boolean {
  const { writer } = facts
  const reads = readsOf(facts)
  return reads.some((later) =>
    reads.some((earlier) => {
      if (earlier.reader !== later.reader || earlier.read >= later.read || earlier.seen === initialSlot) return false
      const own = slotsOfKey(facts, later.key).find((slot) => writer[slot] === writer[earlier.seen])
      return (
        own !== undefined && own !== later.seen && (later.seen === initialSlot || (ranks[later.seen] as number) < (ranks[own] as number))
      )
    }),
  )
}

/** Enumerates the version orders that extend the known positions. */
function* allRanks(facts: Facts, key = 0): Generator<Int32Array> {
  if (key === facts.slotsFrom.length - 1) {
    yield facts.place.slice()
    return
  }
  const own = slotsOfKey(facts, key)
  const unplaced = own.filter((slot) => facts.place[slot] === -1)
  for (const free of permutations(unplaced)) {
    for (const ranks of allRanks(facts, key + 1)) {
      for (const [i, slot] of free.entries()) ranks[slot] = own.length - free.length + i
      yield ranks
    }
  }
}
