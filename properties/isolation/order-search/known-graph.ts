/**
 * The part of a level's graph (level-shape.ts) that does not depend on the order of runs: the known graph of a polygraph. It initially has
 * the wr edges, the dependencies within runs and from each key's head, `Facts.extra`, and the variant's client order.
 *
 * Transaction nodes come first. Helper nodes follow and keep the graph small: one group per moment of a client order, and at most one per key
 * between the readers of its head's last version and the runs that follow.
 *
 * An *arc* is an edge of the level's graph.
 */
import { type EdgeKind, rt, rw, so, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { type ClientOrderKind, kindsOfOrder, mayOverlapInSessions, momentsOf, SessionLists } from '../graph/client-order.ts'
import { BareEdgeList } from '../graph/edge-list.ts'
import type { LevelOrder } from '../level.ts'
import type { ByReadOnly, LevelShape, NodePairs } from './level-shape.ts'
import { type Runs, runsOf } from './runs.ts'

export class KnownGraph {
  readonly facts: Facts
  readonly order: LevelOrder
  readonly shape: LevelShape
  readonly runs: Runs
  readonly arcs: BareEdgeList
  /** Marks each read-only transaction with 1. All entries are 0 unless the level distinguishes read-only transactions. */
  readonly readsOnly: Uint8Array
  /** The number of nodes, including helpers. */
  nodes: number

  constructor(facts: Facts, shape: LevelShape, order: LevelOrder) {
    const { count } = facts.table
    this.facts = facts
    this.order = order
    this.shape = shape
    this.runs = runsOf(facts, shape.hasRuns)
    this.nodes = count * shape.stride
    this.arcs = new BareEdgeList(2 * this.nodes + 2 * this.runs.readers.to.length + facts.slots)
    this.readsOnly = new Uint8Array(count)
    if (shape.distinguishesReadOnly) {
      this.readsOnly.fill(1)
      for (let slot = 0; slot < facts.slots; slot++) this.readsOnly[facts.writer[slot] as number] = 0
    }
    for (let t = 0; t < count; t++) this.#addPairs(shape.inner, t, t)
    this.#addSlots()
    for (let key = 0; key < this.runs.headLast.length; key++) this.#addHead(key)
    for (const { from, to, kind } of facts.extra) if (from !== to) this.#addEdge(from, to, kind)
    const kinds = kindsOfOrder(order, facts)
    if (kinds & so && mayOverlapInSessions(facts)) this.#addMoments(so)
    else if (kinds & so) this.#addSessions()
    if (kinds & rt) this.#addMoments(rt)
  }

  /** Returns the transaction of a node, or -1 for a helper node. */
  transactionOf(node: number): number {
    const transaction = Math.floor(node / this.shape.stride)
    return transaction < this.facts.table.count ? transaction : -1
  }

  /** Returns whether the version order is fully determined: no key has more than one run besides its head. */
  isOrdered(): boolean {
    const { runsFrom } = this.runs
    return runsFrom.every((start, key) => key + 1 === runsFrom.length || (runsFrom[key + 1] as number) - start < 2)
  }

  /** Returns whether a run is the only one of its key, apart from the head. */
  isAlone(run: number): boolean {
    const { keyOf, runsFrom } = this.runs
    const key = keyOf[run] as number
    return (runsFrom[key + 1] as number) - (runsFrom[key] as number) === 1
  }

  /** Converts a topological order of the nodes to a version order. Returns each slot's position within its key. */
  ranksBy(order: Int32Array): Int32Array {
    const { facts, runs, shape } = this
    const place = new Int32Array(this.nodes)
    for (let i = 0; i < order.length; i++) place[order[i] as number] = i
    const ranks = new Int32Array(facts.slots)
    for (let key = 0; key < runs.headFirst.length; key++) {
      let rank = 0
      const follow = (first: number): void => {
        for (let slot = first; slot !== -1; slot = runs.after[slot] as number) ranks[slot] = rank++
      }
      follow(runs.headFirst[key] as number)
      const firsts = runs.first.slice(runs.runsFrom[key], runs.runsFrom[key + 1])
      const placeOf = (slot: number): number => place[(facts.writer[slot] as number) * shape.stride + shape.writeNode] as number
      for (const first of firsts.sort((a, b) => placeOf(a) - placeOf(b))) follow(first)
    }
    return ranks
  }

  /**
   * Adds the arcs implied by `run` preceding `next`: ww from the last writer of `run`, and rw from its readers, to the first writer of
   * `next`.
   */
  addOrder(run: number, next: number, arcs: BareEdgeList = this.arcs): void {
    this.#addBetween(run, next, this.shape.ww, this.shape.rw, false, arcs)
  }

  /** Adds to `walks` the endpoints of every walk that would be forbidden together with the arcs of `addOrder`. */
  addClosings(run: number, next: number, walks: BareEdgeList): void {
    const { ww, rw } = this.shape.closings
    this.#addBetween(run, next, ww, rw, true, walks)
  }

  /** Like `addClosings`, but omits the walks that would form an ordinary cycle. */
  addWalksBack(run: number, next: number, walks: BareEdgeList): void {
    const { ww, rw } = this.shape.walksBack
    this.#addBetween(run, next, ww, rw, true, walks)
  }

  #addBetween(run: number, next: number, ww: ByReadOnly, rw: ByReadOnly, isBack: boolean, arcs: BareEdgeList): void {
    const { facts, runs } = this
    const last = runs.last[run] as number
    const writer = facts.writer[runs.first[next] as number] as number
    const add = (kinds: ByReadOnly, u: number): void => {
      const pairs = kinds[this.#pairing(u, writer)] as NodePairs
      if (isBack) this.#addPairs(pairs, writer, u, arcs)
      else this.#addPairs(pairs, u, writer, arcs)
    }
    add(ww, facts.writer[last] as number)
    const { from, to } = runs.readers
    for (let i = from[last] as number; i < (from[last + 1] as number); i++) if (to[i] !== writer) add(rw, to[i] as number)
  }

  /** Returns the `ByReadOnly` index for a dependency from `u` to `v`. */
  #pairing(u: number, v: number): number {
    return 2 * (this.readsOnly[u] as number) + (this.readsOnly[v] as number)
  }

  #addPairs(pairs: NodePairs, u: number, v: number, arcs: BareEdgeList = this.arcs): void {
    const { stride } = this.shape
    for (let i = 0; i < pairs.length; i += 2) arcs.add(u * stride + (pairs[i] as number), v * stride + (pairs[i + 1] as number))
  }

  #addDep(u: number, v: number): void {
    this.#addPairs(this.shape.dep[this.#pairing(u, v)] as NodePairs, u, v)
  }

  #addWw(u: number, v: number): void {
    this.#addPairs(this.shape.ww[0], u, v)
  }

  #addRw(u: number, v: number): void {
    this.#addPairs(this.shape.rw[this.#pairing(u, v)] as NodePairs, u, v)
  }

  #addEdge(u: number, v: number, kind: EdgeKind): void {
    if (kind === rw) this.#addRw(u, v)
    else if (kind === ww) this.#addWw(u, v)
    else this.#addDep(u, v)
  }

  #addHelper(): number {
    const helper = this.nodes
    this.nodes += this.shape.stride
    return helper
  }

  /**
   * Adds the arcs from `u` into a helper. A helper has the nodes of a writing transaction, so an arc's target offset is preserved through
   * it.
   */
  #addToHelper(kinds: ByReadOnly, u: number, helper: number): void {
    const pairs = kinds[2 * (this.readsOnly[u] as number)] as NodePairs
    for (let i = 0; i < pairs.length; i += 2) this.arcs.add(u * this.shape.stride + (pairs[i] as number), helper + (pairs[i + 1] as number))
  }

  #addFromHelper(kinds: ByReadOnly, helper: number, v: number): void {
    const pairs = kinds[this.readsOnly[v] as number] as NodePairs
    for (let i = 1; i < pairs.length; i += 2) this.arcs.add(helper + (pairs[i] as number), v * this.shape.stride + (pairs[i] as number))
  }

  /** Adds the wr edges, and the ww and rw edges between consecutive slots of a run. */
  #addSlots(): void {
    const { facts, runs } = this
    const { from, to } = runs.readers
    for (let slot = 0; slot < facts.slots; slot++) {
      const writer = facts.writer[slot] as number
      const next = runs.after[slot] === -1 ? -1 : (facts.writer[runs.after[slot] as number] as number)
      if (next !== -1) this.#addWw(writer, next)
      for (let i = from[slot] as number; i < (from[slot + 1] as number); i++) {
        const reader = to[i] as number
        this.#addDep(writer, reader)
        if (next !== -1 && next !== reader) this.#addRw(reader, next)
      }
    }
  }

  /**
   * Orders a key's initial version before its head, and the end of the head (or the initial version, if there is none) before all other
   * runs.
   */
  #addHead(key: number): void {
    const { facts, runs } = this
    const head = runs.headFirst[key] as number
    if (head !== -1) {
      const writer = facts.writer[head] as number
      for (const reader of this.#readersOf(facts.slots + key)) if (reader !== writer) this.#addRw(reader, writer)
    }
    const firsts = runs.first.subarray(runs.runsFrom[key], runs.runsFrom[key + 1])
    if (firsts.length === 0) return
    const last = runs.headLast[key] as number
    if (last !== -1) for (const first of firsts) this.#addWw(facts.writer[last] as number, facts.writer[first] as number)
    const readers = this.#readersOf(last === -1 ? facts.slots + key : last)
    const overtaken = Array.from(firsts, (first) => facts.writer[first] as number)
    const isOvertaken = new Set(overtaken)
    const helper = readers.length > 1 && firsts.length > 1 ? this.#addHelper() : -1
    if (helper !== -1) for (const writer of overtaken) this.#addFromHelper(this.shape.rw, helper, writer)
    for (const reader of readers) {
      if (helper !== -1 && !isOvertaken.has(reader)) this.#addToHelper(this.shape.rw, reader, helper)
      else for (const writer of overtaken) if (writer !== reader) this.#addRw(reader, writer)
    }
  }

  #readersOf(version: number): Int32Array {
    const { from, to } = this.runs.readers
    return to.subarray(from[version], from[version + 1])
  }

  /** Adds session order. If the level distinguishes read-only transactions, each is also linked to the nearest writers in its session. */
  #addSessions(): void {
    const { table, happened } = this.facts
    const isWriter = (t: number): boolean => !this.shape.distinguishesReadOnly || this.readsOnly[t] === 0
    const [all, writers] = [new SessionLists(table), new SessionLists(table)]
    for (const [t, session] of table.session.entries()) {
      if (session === -1 || happened[t] === 0) continue
      const link = (earlier: number): void => this.#addDep(earlier, t)
      if (isWriter(t)) {
        all.visitNearest(session, t, link, isWriter)
        writers.add(session, t)
      } else {
        all.visitNearest(session, t, (earlier) => {
          if (!isWriter(earlier)) link(earlier)
        })
        writers.visitNearest(session, t, link)
      }
      all.add(session, t)
    }
  }

  /** Adds a client order through one helper per moment (see `Moments`). */
  #addMoments(kind: ClientOrderKind): void {
    const { previous, afterEnd, untilBegin } = momentsOf(this.facts, kind)
    const { dep, stride } = this.shape
    const first = this.nodes
    this.nodes += previous.length * stride
    const offsets = new Set(dep[0].filter((_, i) => i % 2 === 1))
    for (const [moment, earlier] of previous.entries())
      if (earlier !== -1) for (const at of offsets) this.arcs.add(first + earlier * stride + at, first + moment * stride + at)
    for (let t = 0; t < afterEnd.length; t++) {
      if (afterEnd[t] !== -1) this.#addToHelper(dep, t, first + (afterEnd[t] as number) * stride)
      if (untilBegin[t] !== -1) this.#addFromHelper(dep, first + (untilBegin[t] as number) * stride, t)
    }
  }
}
