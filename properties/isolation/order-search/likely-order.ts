/**
 * A heuristic initial order for the solver: a topological order of the known graph that is likely to satisfy the level.
 *
 * It simulates a store. A read-only transaction runs as soon as its predecessors have. A write waits for all readers of the version that it
 * overwrites. Under snapshot isolation, a key has one active writer at a time. Otherwise transactions run in time order or, without times,
 * by their relative progress in their sessions. If every candidate is blocked, the earliest proceeds anyway. The heuristic affects only
 * speed, not the verdict.
 */
import { Heap } from '../../../core/heap.ts'
import { initialSlot } from '../facts.ts'
import type { BareCsr } from '../graph/edge-list.ts'
import type { TransactionTable } from '../table/transaction-table.ts'
import { type WrittenSlots, writtenSlots } from '../written-slots.ts'
import type { KnownGraph } from './known-graph.ts'

/**
 * Returns the nodes in a topological order that is likely to satisfy the level.
 * @param rows the arcs of `graph`, which must be acyclic
 */
export function likelyOrder(graph: KnownGraph, rows: BareCsr): Int32Array {
  return new StoreSimulation(graph, rows).order()
}

/** Node states. A node starts at 0, is ready once its predecessors are done, and is parked while it waits for readers or a lock. */
const isReady = 1
const isParked = 2
const isDone = 3

class StoreSimulation {
  readonly #graph: KnownGraph
  readonly #rows: BareCsr
  readonly #slots: WrittenSlots
  /** The offset of the node at which a transaction's writes take effect. Its reads happen at offset 0. */
  readonly #writeAt: number
  readonly #locks: boolean
  readonly #incoming: Int32Array
  readonly #state: Uint8Array
  readonly #ready: Heap
  /** All parked nodes, plus stale entries for nodes that have since been woken. */
  readonly #parked: Heap
  readonly #isListed: Uint8Array
  readonly #order: Int32Array
  #found = 0
  /** The number of each version's readers that have not run yet. The slots come first, followed by the keys' initial versions. */
  readonly #pending: Int32Array
  /** Marks with 1 each read that is its transaction's first read of that version, and so counts in `#pending`. */
  readonly #counts: Uint8Array
  /** The current version of each key. */
  readonly #current: Int32Array
  /** The transaction that holds each key's write lock, or -1. */
  readonly #writing: Int32Array
  /** Wait lists linked through `#next`: one per version for its readers to finish, then one per key for its write lock. */
  readonly #waiting: Int32Array
  readonly #next: Int32Array

  constructor(graph: KnownGraph, rows: BareCsr) {
    const { facts, nodes, shape } = graph
    const keys = facts.slotsFrom.length - 1
    this.#graph = graph
    this.#rows = rows
    this.#slots = writtenSlots(facts)
    this.#writeAt = shape.hasLayers ? 0 : (shape.rw[0][1] as number)
    this.#locks = this.#writeAt !== shape.writeNode
    this.#incoming = new Int32Array(nodes)
    for (const node of rows.to) this.#incoming[node] = (this.#incoming[node] as number) + 1
    this.#state = new Uint8Array(nodes)
    const priorities = prioritiesOf(graph, this.#slots)
    this.#ready = new Heap(priorities)
    this.#parked = new Heap(priorities)
    this.#isListed = new Uint8Array(nodes)
    this.#order = new Int32Array(nodes)
    this.#pending = new Int32Array(facts.slots + keys)
    this.#counts = new Uint8Array(facts.readSlot.length)
    this.#current = Int32Array.from({ length: keys }, (_, key) => facts.slots + key)
    this.#writing = new Int32Array(keys).fill(-1)
    this.#waiting = new Int32Array(facts.slots + 2 * keys).fill(-1)
    this.#next = new Int32Array(nodes)
    this.#countReads()
  }

  order(): Int32Array {
    const { nodes } = this.#rows
    for (let node = 0; node < nodes; node++) if (this.#incoming[node] === 0) this.#makeReady(node)
    while (this.#found < nodes) {
      const node = this.#ready.pop()
      if (node === -1) this.#emit(this.#firstParked())
      else {
        const obstacle = this.#obstacleTo(node)
        if (obstacle === -1) this.#emit(node)
        else this.#park(node, obstacle)
      }
    }
    return this.#order
  }

  #countReads(): void {
    const { facts } = this.#graph
    const latest = new Int32Array(this.#pending.length).fill(-1)
    for (let t = 0; t < facts.table.count; t++) {
      for (let read = facts.readsFrom[t] as number; read < (facts.readsFrom[t + 1] as number); read++) {
        const version = this.#versionOf(read)
        if (latest[version] === t || facts.writer[version] === t) continue
        latest[version] = t
        this.#counts[read] = 1
        this.#pending[version] = (this.#pending[version] as number) + 1
      }
    }
  }

  #versionOf(read: number): number {
    const { readKey, readSlot, slots } = this.#graph.facts
    return readSlot[read] === initialSlot ? slots + (readKey[read] as number) : (readSlot[read] as number)
  }

  /** Returns the index of the wait list that a node must join, or -1 if it can run. */
  #obstacleTo(node: number): number {
    const { facts, shape } = this.#graph
    const t = this.#graph.transactionOf(node)
    if (t === -1) return -1
    const at = node % shape.stride
    const { from, slot, keyOf } = this.#slots
    for (let i = from[t] as number; i < (from[t + 1] as number); i++) {
      const key = keyOf[slot[i] as number] as number
      const version = this.#current[key] as number
      if (this.#locks && at === 0 && this.#writing[key] !== -1) return facts.slots + facts.slotsFrom.length - 1 + key
      if (at === this.#writeAt && (this.#pending[version] as number) > this.#ownReads(t, version)) return version
    }
    return -1
  }

  /** Returns 1 if `t` is itself one of the version's pending readers, and 0 otherwise. */
  #ownReads(t: number, version: number): 0 | 1 {
    const { readsFrom } = this.#graph.facts
    if (this.#writeAt !== 0) return 0
    for (let read = readsFrom[t] as number; read < (readsFrom[t + 1] as number); read++) {
      if (this.#counts[read] === 1 && this.#versionOf(read) === version) return 1
    }
    return 0
  }

  #makeReady(node: number): void {
    this.#state[node] = isReady
    this.#ready.push(node)
  }

  #park(node: number, obstacle: number): void {
    this.#state[node] = isParked
    this.#next[node] = this.#waiting[obstacle] as number
    this.#waiting[obstacle] = node
    if (this.#isListed[node] === 1) return
    this.#isListed[node] = 1
    this.#parked.push(node)
  }

  #firstParked(): number {
    for (;;) {
      const node = this.#parked.pop()
      this.#isListed[node] = 0
      if (this.#state[node] === isParked) return node
    }
  }

  #wake(obstacle: number): void {
    for (let node = this.#waiting[obstacle] as number; node !== -1; node = this.#next[node] as number) {
      if (this.#state[node] === isParked) this.#makeReady(node)
    }
    this.#waiting[obstacle] = -1
  }

  #emit(node: number): void {
    this.#state[node] = isDone
    this.#order[this.#found++] = node
    const t = this.#graph.transactionOf(node)
    if (t !== -1) {
      const at = node % this.#graph.shape.stride
      if (at === 0) this.#read(t)
      if (this.#locks && at === 0) this.#setWriting(t, t)
      if (at === this.#writeAt) this.#write(t)
    }
    const { from, to } = this.#rows
    for (let arc = from[node] as number; arc < (from[node + 1] as number); arc++) {
      const next = to[arc] as number
      const left = (this.#incoming[next] as number) - 1
      this.#incoming[next] = left
      if (left === 0) this.#makeReady(next)
    }
  }

  #read(t: number): void {
    const { readsFrom } = this.#graph.facts
    for (let read = readsFrom[t] as number; read < (readsFrom[t + 1] as number); read++) {
      if (this.#counts[read] === 0) continue
      const version = this.#versionOf(read)
      const left = (this.#pending[version] as number) - 1
      this.#pending[version] = left
      // Wake at 1 as well, because the last reader may be the waiting writer.
      if (left <= 1) this.#wake(version)
    }
  }

  #write(t: number): void {
    const { facts } = this.#graph
    const { from, slot, keyOf } = this.#slots
    for (let i = from[t] as number; i < (from[t + 1] as number); i++) {
      const key = keyOf[slot[i] as number] as number
      const overwritten = this.#current[key] as number
      this.#current[key] = slot[i] as number
      this.#wake(overwritten)
      if (this.#locks) this.#wake(facts.slots + facts.slotsFrom.length - 1 + key)
    }
    if (this.#locks) this.#setWriting(t, -1)
  }

  #setWriting(t: number, writer: number): void {
    const { from, slot, keyOf } = this.#slots
    for (let i = from[t] as number; i < (from[t + 1] as number); i++) this.#writing[keyOf[slot[i] as number] as number] = writer
  }
}

/** Returns each node's scheduling priority. Lower values run first. */
function prioritiesOf({ facts, nodes, shape }: KnownGraph, { from }: WrittenSlots): Float64Array {
  const { table } = facts
  const lengths = new Float64Array(table.sessions.length)
  for (const session of table.session) if (session !== -1) lengths[session] = (lengths[session] as number) + 1
  const seen = new Float64Array(table.sessions.length)
  const priorities = new Float64Array(nodes).fill(-1)
  const begins = shape.rw[0][1] === 1 && !shape.hasLayers
  for (let t = 0; t < table.count; t++) {
    const session = table.session[t] as number
    if (session !== -1) seen[session] = (seen[session] as number) + 1
    // Read-only transactions keep priority -1, so they run as soon as their predecessors have.
    if (from[t] === from[t + 1]) continue
    const share = session === -1 ? t / table.count : (seen[session] as number) / (lengths[session] as number)
    for (let at = 0; at < shape.stride; at++)
      priorities[t * shape.stride + at] = table.hasTimes ? timeOf(table, t, begins && at === 0) : share
  }
  return priorities
}

function timeOf({ began, ended }: TransactionTable, t: number, begins: boolean): number {
  return (begins || ended[t] === -1 ? began[t] : ended[t]) as number
}
