/**
 * Finds shortest dependency paths by breadth-first search. Version order, session order and real-time order are used in their transitive
 * form without being materialized. The successors in each are a suffix of a sorted sequence, and a search scans each element once.
 */
import { firstWhere } from '../../../core/bisect.ts'
import type { CycleStep } from '../anomaly.ts'
import { type EdgeKind, rt, so, wr, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { byPosition, endedBefore, isEarlierInSession, sessionStartOf, sessionsOf } from '../graph/client-order.ts'
import { addExtra, addReads } from '../graph/dependencies.ts'
import { type Csr, EdgeList } from '../graph/edge-list.ts'
import type { Groups } from '../graph/groups.ts'
import type { WrittenSlots } from '../written-slots.ts'
import type { ForcedOrders } from './forced-orders.ts'

export interface PathStep extends CycleStep {
  /** The read that forces this edge if it is a forced ww edge, and otherwise -1. */
  readonly forcedBy: number
}

/** Restricts a path to the nodes whose `component` entry equals `number`. */
export interface ComponentFilter {
  readonly component: Int32Array
  readonly number: number
}

export class VisibilityPaths {
  /** The total number of node visits by all searches. */
  visits = 0
  readonly #facts: Facts
  readonly #written: WrittenSlots
  readonly #kinds: number
  /** The explicit edges: wr edges, `Facts.extra` and forced orders. */
  readonly #edges: Csr
  /** The transactions of each session, sorted by start. */
  readonly #sessions: Groups
  /** The transactions that took effect, sorted by start. Empty if real-time order is excluded. */
  readonly #begun: Int32Array
  /** The number of the last search that reached each transaction. `#parent` and the arrays after it describe the edge that it used. */
  readonly #reached: Int32Array
  readonly #parent: Int32Array
  readonly #kind: Uint8Array
  readonly #key: Int32Array
  readonly #queue: Int32Array
  #found = 0
  #search = 0
  #target = -1
  #within: ComponentFilter | null = null
  /** Maps each sequence to the start of the suffix that this search has already scanned. */
  readonly #seen = new Map<number, number>()

  /** @param kinds a mask of the edge kinds to follow: `ww`, `wr`, `so` and `rt` */
  constructor(facts: Facts, written: WrittenSlots, kinds: number, orders: ForcedOrders) {
    const { count, began } = facts.table
    this.#facts = facts
    this.#written = written
    this.#kinds = kinds
    this.#edges = explicitEdges(facts, kinds, orders)
    this.#sessions = sessionsOf(facts)
    const { table } = facts
    if (table.sessionSpans !== undefined)
      this.#sessions.members.sort(
        (a, b) => (table.session[a] as number) - (table.session[b] as number) || sessionStartOf(table, a) - sessionStartOf(table, b),
      )
    this.#begun = kinds & rt ? byPosition(facts, began) : new Int32Array(0)
    this.#reached = new Int32Array(count)
    this.#parent = new Int32Array(count)
    this.#kind = new Uint8Array(count)
    this.#key = new Int32Array(count)
    this.#queue = new Int32Array(count)
  }

  /** Returns a shortest non-empty path, or null. */
  shortest(source: number, target: number, within: ComponentFilter | null = null): readonly PathStep[] | null {
    this.#search++
    this.#found = 0
    this.#target = target
    this.#within = within
    this.#seen.clear()
    if (this.#expand(source)) return this.#path(source)
    for (let done = 0; done < this.#found; done++) if (this.#expand(this.#queue[done] as number)) return this.#path(source)
    return null
  }

  /** Visits the successors of `t`. Returns true on reaching the target. */
  #expand(t: number): boolean {
    const { table, slotsFrom, writer, place } = this.#facts
    const { from: slotsOf, slot: slots, keyOf } = this.#written
    if (this.#kinds & ww) {
      for (let i = slotsOf[t] as number; i < (slotsOf[t + 1] as number); i++) {
        const slot = slots[i] as number
        const key = keyOf[slot] as number
        if (place[slot] !== -1 && this.#visitSuffix(t, key, writer, slot + 1, slotsFrom[key + 1] as number, ww, key)) return true
      }
    }
    const keys = slotsFrom.length - 1
    const session = table.session[t] as number
    if (this.#kinds & so && session !== -1) {
      const { from, members } = this.#sessions
      const end = from[session + 1] as number
      const first = firstWhere(from[session] as number, end, (i) => isEarlierInSession(this.#facts, t, members[i] as number))
      if (this.#visitSuffix(t, keys + session, members, first, end, so, -1)) return true
    }
    const begun = this.#begun
    const start = firstWhere(0, begun.length, (i) => endedBefore(this.#facts, t, begun[i] as number))
    if (this.#visitSuffix(t, keys + table.sessions.length, begun, start, begun.length, rt, -1)) return true
    const { from, to, kind, key } = this.#edges
    for (let edge = from[t] as number; edge < (from[t + 1] as number); edge++) {
      if (this.#reach(to[edge] as number, t, kind[edge] as number, key[edge] as number)) return true
    }
    return false
  }

  /** Visits the unscanned members of a sequence from `start` onwards, as successors of `t`. Returns true on reaching the target. */
  #visitSuffix(t: number, sequence: number, members: Int32Array, start: number, end: number, kind: number, key: number): boolean {
    const until = this.#seen.get(sequence) ?? end
    for (let i = start; i < until; i++) if (this.#reach(members[i] as number, t, kind, key)) return true
    if (start < until) this.#seen.set(sequence, start)
    return false
  }

  #reach(t: number, parent: number, kind: number, key: number): boolean {
    this.visits++
    if (this.#reached[t] === this.#search || (this.#within !== null && this.#within.component[t] !== this.#within.number)) return false
    this.#reached[t] = this.#search
    this.#parent[t] = parent
    this.#kind[t] = kind
    this.#key[t] = key
    this.#queue[this.#found++] = t
    return t === this.#target
  }

  #path(source: number): readonly PathStep[] {
    const { readKey } = this.#facts
    const steps: PathStep[] = []
    let t = this.#target
    do {
      const kind = this.#kind[t] as number
      const key = this.#key[t] as number
      t = this.#parent[t] as number
      steps.push(
        kind === forced
          ? { transaction: t, kind: ww, key: readKey[key] as number, forcedBy: key }
          : { transaction: t, kind: kind as EdgeKind, key, forcedBy: -1 },
      )
    } while (t !== source)
    return steps.reverse()
  }
}

/** A private edge kind for forced orders. The edge's key holds the forcing read. */
const forced = 32

function explicitEdges(facts: Facts, kinds: number, orders: ForcedOrders): Csr {
  const { table, writer, readSlot } = facts
  const edges = new EdgeList()
  if (kinds & wr) addReads(facts, edges)
  addExtra(facts, kinds, edges)
  for (let i = 0; i < orders.length; i++) {
    const read = orders.read[i] as number
    edges.add(writer[orders.before[i] as number] as number, writer[readSlot[read] as number] as number, forced, read)
  }
  return edges.toCsr(table.count)
}
