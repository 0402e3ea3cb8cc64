/**
 * Saturation of a register history. Starting from program order and reads-from, it adds the precedence edges that every valid order must
 * contain, until it reaches a fixpoint or a contradiction. There are two inference rules, for operations on the same key:
 *
 * - Overwritten: if r reads from w and another write w' precedes r, then w' precedes w. If r read the initial value, that is a
 *   contradiction.
 * - Antidependency: if r reads from w and w precedes another write w', then r precedes w'.
 *
 * `SaturationRules` selects the reads and rules that a level uses (Bouajjani, Enea, Guerraoui & Hamza, On verifying causal consistency,
 * POPL 2017; for antidependencies: Biswas & Enea, On the complexity of checking transactional consistency, OOPSLA 2019).
 *
 * The graph always contains program order, so the predecessors of an operation form a prefix of each chain and can be represented by a
 * vector clock (clocks.ts). It also suffices to apply the rules to the last preceding write of each chain.
 */
import { firstWhere } from '../../core/bisect.ts'
import type { Budget } from '../../core/budget.ts'
import { pushTo } from '../../core/groups.ts'
import { bytesPerClockEntry, OperationClocks } from './clocks.ts'
import { fromInitial, type RegisterHistory } from './register-history.ts'

export interface SaturationRules {
  /** Whether the operation is ordered after the write that it read from. */
  readonly follows: (operation: number) => boolean
  /** Whether the overwritten rule applies to this read. */
  readonly forces: (operation: number) => boolean
  /** Whether the antidependency rule applies. */
  readonly antidependencies: boolean
  /**
   * The extent of the inference. `fixpoint` repeats until no edge is added. `once` infers one round of edges and checks them for cycles
   * together. `direct` checks each inferred edge on its own against the base edges.
   */
  readonly depth: 'direct' | 'once' | 'fixpoint'
  /** The number of chains whose clocks are computed at once. The default exceeds the number of processes in most histories. */
  readonly blockWidth?: number
}

/** An ordering constraint between two operations, with its justification. */
export interface PrecedenceEdge {
  readonly from: number
  readonly to: number
  /** Program order, reads-from, or one of the two inference rules. */
  readonly kind: 'program' | 'read' | 'overwritten' | 'antidependency'
  /** The read from which the edge was inferred. For a base edge, it equals `to`. */
  readonly because: number
}

/** A proof that no order exists: a cycle, or a path from a write to a read of the same key's initial value. */
export interface Contradiction {
  readonly kind: 'cycle' | 'initial'
  readonly path: readonly PrecedenceEdge[]
  /** The operations on the path and those that justify its inferred edges. */
  readonly involved: readonly number[]
}

export interface Saturation {
  readonly contradiction: Contradiction | null
  /** The inferred edges, which exclude program order and reads-from. */
  readonly forced: readonly PrecedenceEdge[]
  /** A topological order of the operations and barriers; empty if there is a contradiction. */
  readonly order: readonly number[]
}

const defaultBlockWidth = 128
const bytesPerEdge = 200
/** The budget steps charged for searching one chain's writes to a key. */
const stepsPerLookup = 16

/**
 * Infers precedence edges according to `rules`, and returns them with either a topological order or a contradiction.
 * @throws LimitReached
 */
export function saturate(history: RegisterHistory, rules: SaturationRules): Saturation {
  const graph = new PrecedenceGraph(history, rules)
  if (rules.antidependencies) graph.orderInitialReads()
  for (;;) {
    const order = graph.topologicalOrder()
    if (order === null) return { contradiction: graph.findCycle(), forced: graph.forced, order: [] }
    const edgesBefore = graph.forced.length
    if (rules.depth !== 'fixpoint' && graph.rounds > 0) return { contradiction: null, forced: graph.forced, order }
    const contradiction = graph.inferEdges(order)
    if (contradiction !== null) return { contradiction, forced: graph.forced, order: [] }
    if (graph.forced.length === edgesBefore || rules.depth === 'direct') return { contradiction: null, forced: graph.forced, order }
  }
}

/** The writes to one key in one chain, in program order. */
interface ChainWrites {
  readonly chain: number
  readonly operations: number[]
}

/** The base edges, in compressed sparse row form, and the inferred edges, in one linked list per operation. */
class PrecedenceGraph {
  readonly forced: PrecedenceEdge[] = []
  rounds = 0
  private readonly history: RegisterHistory
  private readonly rules: SaturationRules
  private readonly budget: Budget
  /** The number of operations and barriers. */
  private readonly size: number
  /** The writes to each key, grouped and sorted by chain. */
  private readonly writesOf: ChainWrites[][]
  /** Maps each write to its last reader in each chain. Earlier readers inherit that reader's antidependencies through program order. */
  private readonly lastReaders: Map<number, number[]>
  private readonly base: { readonly first: Int32Array; readonly to: Int32Array }
  private readonly forcedFirst: Int32Array
  private readonly forcedNext: number[] = []
  private readonly forcedKeys = new Set<number>()

  constructor(history: RegisterHistory, rules: SaturationRules) {
    this.history = history
    this.rules = rules
    this.budget = history.problem.budget
    this.size = history.before.length
    this.writesOf = chainWrites(history)
    this.lastReaders = rules.antidependencies ? lastReaders(history) : new Map()
    this.base = baseEdges(history, rules)
    this.forcedFirst = new Int32Array(this.size).fill(-1)
  }

  /** Orders each read of an initial value before all writes to its key. */
  orderInitialReads(): void {
    const { key } = this.history
    for (const read of this.lastReaders.get(fromInitial) ?? [])
      for (const { operations } of this.writesOf[key[read] as number] as ChainWrites[]) {
        const first = operations.find((write) => write !== read)
        if (first !== undefined) this.add({ from: read, to: first, kind: 'antidependency', because: read })
      }
  }

  /** Sorts with Kahn's algorithm. Returns `null` if there is a cycle. */
  topologicalOrder(): readonly number[] | null {
    const incoming = this.inDegrees()
    const order: number[] = []
    for (let i = 0; i < this.size; i++) if (incoming[i] === 0) order.push(i)
    for (let done = 0; done < order.length; done++)
      this.eachSuccessor(order[done] as number, (to) => {
        incoming[to] = (incoming[to] as number) - 1
        if (incoming[to] === 0) order.push(to)
      })
    return order.length === this.size ? order : null
  }

  /** Runs one round of inference. `order` must be a topological order of the current edges. */
  inferEdges(order: readonly number[]): Contradiction | null {
    this.rounds++
    const chains = this.history.chains.length
    const fitting = Math.max(1, Math.floor(this.budget.bytes / (2 * bytesPerClockEntry * this.size)))
    const width = this.rules.depth === 'direct' ? chains : Math.min(chains, this.rules.blockWidth ?? defaultBlockWidth, fitting)
    const clocks = new OperationClocks(this.history, width, this.visibleLengths())
    for (let low = 0; low < chains; low += width) {
      clocks.fill(low, order, (i, visit) => this.eachSuccessor(i, visit))
      const contradiction = this.inferInBlock(clocks, low, width)
      if (contradiction !== null) return contradiction
    }
    return null
  }

  /** Returns, for each chain, the length of the prefix that ends with its last operation that has a successor in another chain. */
  private visibleLengths(): Int32Array {
    const { chain, position, chains } = this.history
    const lengths = new Int32Array(chains.length)
    for (let i = 0; i < chain.length; i++)
      this.eachSuccessor(i, (to) => {
        const own = chain[i] as number
        if (chain[to] !== own) lengths[own] = Math.max(lengths[own] as number, (position[i] as number) + 1)
      })
    return lengths
  }

  /** Returns the shortest cycle through any of up to 40 sampled operations. */
  findCycle(): Contradiction {
    const allowed = new Set(this.cyclicPart())
    const inside = [...allowed].filter((i) => i < this.history.operations.length)
    let best: PrecedenceEdge[] | null = null
    const starts =
      inside.length <= 40 ? inside : Array.from({ length: 40 }, (_, i) => inside[Math.floor((i * inside.length) / 40)] as number)
    for (const start of starts) {
      const path = this.path(start, start, Number.POSITIVE_INFINITY, allowed)
      if (path !== null && (best === null || path.length < best.length)) best = path
      if (best !== null && this.budget.exhausted() !== null) break
    }
    return this.contradiction('cycle', best ?? [])
  }

  private inferInBlock(clocks: OperationClocks, low: number, width: number): Contradiction | null {
    const { key, source, writes, chain, position } = this.history
    const isInBlock = (i: number): boolean => (chain[i] as number) >= low && (chain[i] as number) < low + width
    const precedes = (a: number, b: number): boolean => a !== b && clocks.count(b, chain[a] as number) > (position[a] as number)
    for (let i = 0; i < source.length; i++) {
      const from = source[i] as number
      const forces = from >= fromInitial && this.rules.forces(i)
      const overwrites = this.rules.antidependencies && writes[i] === 1
      if ((!forces && !overwrites) || clocks.isEmpty(i)) continue
      const groups = this.writesOf[key[i] as number] as ChainWrites[]
      for (let g = firstFrom(groups, low); g < groups.length && (groups[g] as ChainWrites).chain < low + width; g++) {
        const group = groups[g] as ChainWrites
        const limit = group.chain === chain[i] ? (position[i] as number) : clocks.count(i, group.chain)
        const write = lastBefore(group.operations, position, limit)
        this.budget.spend(stepsPerLookup)
        if (write === undefined) continue
        if (forces && write !== from) {
          if (from === fromInitial) return this.contradiction('initial', this.path(write, i, Number.POSITIVE_INFINITY) ?? [])
          const edge: PrecedenceEdge = { from: write, to: from, kind: 'overwritten', because: i }
          if (this.rules.depth !== 'direct') {
            if (!precedes(write, from)) this.add(edge)
          } else if (precedes(from, write)) return this.contradiction('cycle', [edge, ...(this.path(from, write, 0) ?? [])])
        }
        if (!overwrites) continue
        for (const read of this.lastReaders.get(write) ?? [])
          if (read !== i && !(isInBlock(read) && precedes(read, i))) this.add({ from: read, to: i, kind: 'antidependency', because: read })
      }
    }
    return null
  }

  private add(edge: PrecedenceEdge): void {
    const name = edge.from * this.size + edge.to
    if (this.forcedKeys.has(name)) return
    this.forcedKeys.add(name)
    this.budget.requireBytes(bytesPerEdge * this.forcedKeys.size)
    this.forcedNext.push(this.forcedFirst[edge.from] as number)
    this.forcedFirst[edge.from] = this.forced.push(edge) - 1
  }

  private eachSuccessor(i: number, visit: (to: number) => void): void {
    const { first, to } = this.base
    const end = first[i + 1] as number
    for (let e = first[i] as number; e < end; e++) visit(to[e] as number)
    for (let e = this.forcedFirst[i] as number; e >= 0; e = this.forcedNext[e] as number) visit((this.forced[e] as PrecedenceEdge).to)
  }

  private inDegrees(): Int32Array {
    const incoming = new Int32Array(this.size)
    for (let i = 0; i < this.size; i++)
      this.eachSuccessor(i, (to) => {
        incoming[to] = (incoming[to] as number) + 1
      })
    return incoming
  }

  /** Returns the operations on or between cycles, by repeatedly removing sources and then sinks. */
  private cyclicPart(): number[] {
    const incoming = this.inDegrees()
    const outgoing = new Int32Array(this.size)
    const sources: number[][] = Array.from({ length: this.size }, () => [])
    for (let i = 0; i < this.size; i++)
      this.eachSuccessor(i, (to) => {
        outgoing[i] = (outgoing[i] as number) + 1
        sources[to]?.push(i)
      })
    const gone = new Uint8Array(this.size)
    const peel = (degree: Int32Array, neighbours: (i: number, visit: (j: number) => void) => void): void => {
      const pending: number[] = []
      for (let i = 0; i < this.size; i++) if (degree[i] === 0 && gone[i] === 0) pending.push(i)
      for (let i = pending.pop(); i !== undefined; i = pending.pop()) {
        if (gone[i] === 1) continue
        gone[i] = 1
        neighbours(i, (j) => {
          degree[j] = (degree[j] as number) - 1
          if (degree[j] === 0) pending.push(j)
        })
      }
    }
    peel(incoming, (i, visit) => this.eachSuccessor(i, visit))
    peel(outgoing, (i, visit) => sources[i]?.forEach(visit))
    return Array.from(gone.keys()).filter((i) => gone[i] === 0)
  }

  /**
   * Returns a shortest path that uses only the base edges and the first `edges` inferred ones. If `from` equals `to`, the path is a cycle.
   */
  path(from: number, to: number, edges: number, allowed?: ReadonlySet<number>): PrecedenceEdge[] | null {
    const { first, to: targets } = this.base
    const { operations, before } = this.history
    const barriers = new Set<number>()
    const reachedBy = new Map<number, PrecedenceEdge>()
    const pending = [from]
    const visit = (edge: PrecedenceEdge): void => {
      if (reachedBy.has(edge.to) || allowed?.has(edge.to) === false) return
      reachedBy.set(edge.to, edge)
      pending.push(edge.to)
    }
    for (let done = 0; done < pending.length && !reachedBy.has(to); done++) {
      const i = pending[done] as number
      // The edges that leave a barrier count as edges of the first operation that reaches it.
      const origins = [i]
      for (const origin of origins)
        for (const next of targets.subarray(first[origin], first[origin + 1])) {
          if (next < operations.length) {
            const kind = before[next]?.includes(origin) ? 'program' : 'read'
            visit({ from: i, to: next, kind, because: next })
          } else if (!barriers.has(next)) {
            barriers.add(next)
            origins.push(next)
          }
        }
      for (let e = this.forcedFirst[i] as number; e >= 0; e = this.forcedNext[e] as number)
        if (e < edges) visit(this.forced[e] as PrecedenceEdge)
    }
    if (!reachedBy.has(to)) return null
    const path: PrecedenceEdge[] = []
    for (let at = to; path.length === 0 || at !== from; at = (path[0] as PrecedenceEdge).from)
      path.unshift(reachedBy.get(at) as PrecedenceEdge)
    return path
  }

  private contradiction(kind: Contradiction['kind'], path: readonly PrecedenceEdge[]): Contradiction {
    const involved = new Set(path.flatMap(({ from, to }) => [from, to]))
    const pending = [...path]
    const explained = new Set<PrecedenceEdge>()
    for (let edge = pending.pop(); edge !== undefined; edge = pending.pop()) {
      if (explained.has(edge)) continue
      if (this.budget.exhausted() !== null) break
      explained.add(edge)
      involved.add(edge.from).add(edge.to)
      if (edge.kind !== 'overwritten' && edge.kind !== 'antidependency') continue
      involved.add(edge.because)
      // Justify an inferred edge only with edges that were added before it.
      const earlier = this.forced.indexOf(edge)
      const [start, end] = edge.kind === 'overwritten' ? [edge.from, edge.because] : [this.history.source[edge.because] as number, edge.to]
      if (start >= 0) pending.push(...(this.path(start, end, earlier < 0 ? Number.POSITIVE_INFINITY : earlier) ?? []))
    }
    return { kind, path, involved: [...involved].sort((a, b) => a - b) }
  }
}

function baseEdges(history: RegisterHistory, rules: SaturationRules): { first: Int32Array; to: Int32Array } {
  const { before, source } = history
  const size = before.length
  const first = new Int32Array(size + 2)
  const each = (visit: (from: number, to: number) => void): void => {
    for (let i = 0; i < size; i++) {
      const predecessors = before[i] as readonly number[]
      for (const earlier of predecessors) visit(earlier, i)
      if ((source[i] as number) >= 0 && !predecessors.includes(source[i] as number) && rules.follows(i)) visit(source[i] as number, i)
    }
  }
  each((from) => {
    first[from + 2] = (first[from + 2] as number) + 1
  })
  for (let i = 2; i < size + 2; i++) first[i] = (first[i] as number) + (first[i - 1] as number)
  const to = new Int32Array(first[size + 1] as number)
  each((from, target) => {
    const at = first[from + 1] as number
    to[at] = target
    first[from + 1] = at + 1
  })
  return { first: first.subarray(0, size + 1), to }
}

function chainWrites({ key, keys, writes, chain }: RegisterHistory): ChainWrites[][] {
  const groups: Map<number, ChainWrites>[] = Array.from({ length: keys }, () => new Map())
  for (let i = 0; i < key.length; i++) {
    if (writes[i] === 0) continue
    const byChain = groups[key[i] as number] as Map<number, ChainWrites>
    const group = byChain.get(chain[i] as number)
    if (group === undefined) byChain.set(chain[i] as number, { chain: chain[i] as number, operations: [i] })
    else group.operations.push(i)
  }
  return groups.map((byChain) => [...byChain.values()].sort((a, b) => a.chain - b.chain))
}

function lastReaders({ source, chain, key }: RegisterHistory): Map<number, number[]> {
  const readers = new Map<number, number[]>()
  const seen = new Set<string>()
  for (let i = source.length - 1; i >= 0; i--) {
    const from = source[i] as number
    const name = `${from} ${from < 0 ? key[i] : ''} ${chain[i]}`
    if (from < fromInitial || seen.has(name)) continue
    seen.add(name)
    pushTo(readers, from, i)
  }
  return readers
}

/** Returns the index of the first group whose chain is at least `chain`. */
function firstFrom(groups: readonly ChainWrites[], chain: number): number {
  return firstWhere(0, groups.length, (i) => (groups[i] as ChainWrites).chain >= chain)
}

/** Returns the last operation whose position in its chain is below `limit`. */
function lastBefore(operations: readonly number[], position: Int32Array, limit: number): number | undefined {
  return operations[firstWhere(0, operations.length, (i) => (position[operations[i] as number] as number) >= limit) - 1]
}
