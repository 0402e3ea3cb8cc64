/**
 * Depth-first search for a linearization (Wing & Gong, Testing and verifying concurrent objects, JPDC 1993), with Lowe's cache of visited
 * configurations (Testing for linearizability, 2017). It needs the whole history in memory, but can find a linearization of a highly
 * concurrent history whose full set of configurations is too large for just-in-time linearization.
 *
 * Invariants:
 * - `#path` is a legal partial linearization that respects real time and ends in `#state`.
 * - A completed operation is either in the doubly linked list of remaining operations or set in `#bits`. Operations are relinked in the
 *   reverse order of their removal.
 * - The crashed operations of a class are used in call order, so a count identifies them.
 *
 * The cache stores only the words of `#bits` from the first remaining operation to the last linearized one, so the size of an entry depends
 * on the concurrency rather than on the length of the history. A legal observer is linearized without trying alternatives. Among the
 * candidates of one class, only the one that returns first is tried. Completed updates are tried in order of return, and then crashed ones.
 *
 * The frontier of a configuration is the earliest return among its remaining operations. After a refutation, the greatest frontier is the
 * first return that cannot be linearized.
 */
import { extended } from '../../core/growing-array.ts'
import { illegal } from './machine.ts'

/** An operation reduced to its `SpecMachine` class and the positions of its call and return. */
export interface CallEntry {
  readonly classId: number
  readonly call: number
  /** The position of the operation's return, or `Infinity` if it crashed. */
  readonly return: number
}

/** A specification's transitions between states that are identified by numbers. See `SpecMachine` for the first three methods. */
export interface StateSpace {
  observes(classId: number): boolean
  step(state: number, classId: number): number
  /** Returns the states that a result of `step` stands for. It must be called before the next `step`. */
  statesOf(step: number): readonly number[]
  /** Returns the hash of a state. Equal states have equal hashes. */
  hashOf(state: number): number
  /** Whether hashing is slow. If so, states are hashed only once several have been reached with the same operations. */
  readonly isHashExpensive?: boolean
  isSame(a: number, b: number): boolean
  /** Called for a state that `step` produced if the search will not use it again. */
  release?(state: number): void
}

/**
 * Which crashed operations the search tries. One is recent if it is among the last `recentCrashes` called before the frontier.
 * - `recent`: only recent ones, which keeps the cost of a step independent of the length of the history.
 * - `isolated`: any, but two in a row only if both are recent. This avoids a search of their permutations at every dead end.
 * - `all`: any. Only this policy is always complete.
 */
export type CrashedPolicy = 'recent' | 'isolated' | 'all'
export const recentCrashes = 3

export interface DepthFirstOptions {
  /** Tries the most recently called crashed operations first. Most take effect soon after their call, or never. */
  readonly prefersRecent?: boolean
  readonly crashed?: CrashedPolicy
  /** Whether the search records the states that `statesAt` needs. */
  readonly keepsStates?: boolean
}

/** The resulting state of a candidate that has not been applied yet. */
const unapplied = -1
/** The most states to keep from the configurations with the greatest frontier. They may include duplicates. */
const maxLastStates = 64

/**
 * The outcome of a run of the search. `paused` means that the step limit was reached, and `full` that the cache exceeded its memory limit.
 */
export type SearchResult = 'holds' | 'violated' | 'paused' | 'full'

export class DepthFirstLinearizer {
  readonly #machine: StateSpace
  readonly #entries: readonly CallEntry[]
  readonly #initial: readonly number[]
  #initialNext = 0

  /** The entry index of each completed operation, in call order. The arrays below use the same numbering. */
  readonly #index: number[] = []
  readonly #class: Int32Array
  readonly #call: Float64Array
  readonly #return: Float64Array
  readonly #nextOpen: Int32Array
  readonly #previousOpen: Int32Array
  readonly #bits: Int32Array
  readonly #count: number
  #remaining: number
  #highest: Int32Array

  readonly #crashedClass: number[] = []
  readonly #crashedEntries: number[][] = []
  readonly #used: Int32Array

  /**
   * A stack of the untried candidates of all frames, as pairs of an operation (or `-1 - k` for crashed class k) and the resulting state.
   * Between two frames lies an undo record: the operation taken and the state before it.
   */
  readonly #candidates: number[] = []
  /** The search stack. Each frame is the offset at which its candidates start. */
  readonly #frames: number[] = []
  readonly #frontiers: number[] = []
  readonly #path: number[] = []
  #state = -1
  readonly #cache: ConfigurationCache
  readonly #longest: number[] = []
  /** The length of the common prefix of `#path` and `#longest`. */
  #commonPrefix = 0
  #greatestFrontier = Number.NEGATIVE_INFINITY
  readonly #lastStates: number[] = []
  /** Triples for the steps that advanced the frontier: the frontiers before and after, and the resulting state. */
  readonly #advances: number[] | null
  /** The direction in which crashed classes are tried: 1 or -1. */
  readonly #crashedOrder: number
  readonly #policy: CrashedPolicy
  /** The calls of all crashed operations, in order. */
  readonly #crashedCalls: number[] = []
  /** Whether the search has considered every candidate. Once the policy has excluded one, a refutation is inconclusive. */
  isComplete = true
  steps = 0

  constructor(
    machine: StateSpace,
    entries: readonly CallEntry[],
    initial: readonly number[],
    maxBytes: number,
    { prefersRecent = false, crashed = 'all', keepsStates = false }: DepthFirstOptions = {},
  ) {
    this.#crashedOrder = prefersRecent ? -1 : 1
    this.#policy = crashed
    this.#advances = keepsStates ? [] : null
    this.#machine = machine
    this.#entries = entries
    this.#initial = initial
    const classes = new Map<number, number>()
    entries.forEach(({ classId, call, return: end }, i) => {
      if (end !== Number.POSITIVE_INFINITY) {
        this.#index.push(i)
        return
      }
      this.#crashedCalls.push(call)
      let k = classes.get(classId)
      if (k === undefined) {
        k = this.#crashedClass.length
        classes.set(classId, k)
        this.#crashedClass.push(classId)
        this.#crashedEntries.push([])
      }
      this.#crashedEntries[k]?.push(i)
    })
    const n = this.#index.length
    this.#count = n
    this.#remaining = n
    this.#class = Int32Array.from(this.#index, (i) => (entries[i] as CallEntry).classId)
    this.#call = Float64Array.from(this.#index, (i) => (entries[i] as CallEntry).call)
    this.#return = Float64Array.from(this.#index, (i) => (entries[i] as CallEntry).return)
    // Node n is the sentinel of the circular list.
    this.#nextOpen = Int32Array.from({ length: n + 1 }, (_, i) => (i === n ? 0 : i + 1))
    this.#previousOpen = Int32Array.from({ length: n + 1 }, (_, i) => (i === 0 ? n : i - 1))
    this.#bits = new Int32Array((n >> 5) + 1)
    this.#highest = new Int32Array(n + 1)
    this.#used = new Int32Array(this.#crashedClass.length)
    this.#cache = new ConfigurationCache(machine, this.#used.length, maxBytes)
  }

  get bytes(): number {
    return this.#cache.bytes + 8 * (this.#advances?.length ?? 0)
  }

  /** The length of `longest`, plus the number of its operations whose alternatives have all been refuted. */
  get progress(): number {
    return 2 * this.#longest.length - this.#commonPrefix
  }

  /** A sample of the states in which the first return that cannot be linearized was due. It is valid after a refutation. */
  get lastStates(): readonly number[] {
    return this.#lastStates
  }

  /**
   * Returns the states in which all operations that return before `position` have just been linearized. It requires a refutation by a
   * search with `keepsStates`.
   */
  statesAt(position: number): number[] {
    const advances = this.#advances ?? []
    const states: number[] = []
    for (let at = 0; at < advances.length; at += 3)
      if ((advances[at] as number) < position && position <= (advances[at + 1] as number)) states.push(advances[at + 2] as number)
    return states
  }

  /** The first partial linearization that reached the greatest frontier, as entry indexes. */
  get longest(): readonly number[] {
    return this.#longest
  }

  /** Returns the linearization as entry indexes. Call it after `run` returns `holds`. */
  witness(): number[] {
    return [...this.#path]
  }

  /** Continues the search for about `limit` more steps. */
  run(limit: number): SearchResult {
    const until = this.steps + limit
    for (;;) {
      if (this.#frames.length === 0) {
        const initial = this.#initial[this.#initialNext++]
        if (initial === undefined) return 'violated'
        this.#state = initial
        this.#pushFrame()
      }
      if (this.#remaining === 0) return 'holds'
      if (this.steps > until) return 'paused'
      if (this.#cache.isFull) return 'full'
      if (!this.#advance()) this.#backtrack()
    }
  }

  /** Takes the top frame's next candidate that leads to an unvisited configuration. Returns false if there is none. */
  #advance(): boolean {
    const candidates = this.#candidates
    const start = this.#frames[this.#frames.length - 1] as number
    const before = this.#state
    while (candidates.length > start) {
      const proposed = candidates.pop() as number
      const candidate = candidates.pop() as number
      const next = proposed === unapplied ? this.#apply(candidate) : proposed
      if (next === illegal) continue
      if (candidate >= 0 || !this.#machine.isSame(next, before)) {
        this.#take(candidate)
        this.steps++
        if (this.#cache.add(next, this.#firstWord(), this.#lastWord(), this.#bits, this.#used)) {
          this.#state = next
          candidates.push(candidate, before)
          this.#pushFrame()
          return true
        }
        this.#undo(candidate)
      }
      if (next !== before) this.#machine.release?.(next)
    }
    return false
  }

  /** Returns the first state that a candidate leads to, or `illegal`. Pushes its other states, and the next crashed class after its own. */
  #apply(candidate: number): number {
    if (candidate < 0) this.#proposeCrashed(-1 - candidate + this.#crashedOrder)
    const classId = (candidate < 0 ? this.#crashedClass[-1 - candidate] : this.#class[candidate]) as number
    const next = this.#machine.step(this.#state, classId)
    if (next >= illegal) return next
    const states = this.#machine.statesOf(next)
    for (let i = states.length - 1; i > 0; i--) this.#candidates.push(candidate, states[i] as number)
    return states[0] as number
  }

  /** Pushes the first crashed class, from `first` on, that has an unused operation called before the frontier. */
  #proposeCrashed(first: number): void {
    const frontier = this.#frontiers[this.#frontiers.length - 1] as number
    const earliestCall = this.#earliestCrashedCall(frontier)
    for (let k = first; k >= 0 && k < this.#crashedClass.length; k += this.#crashedOrder) {
      const entry = this.#crashedEntries[k]?.[this.#used[k] as number]
      if (entry === undefined) continue
      const { call } = this.#entries[entry] as CallEntry
      if (call > frontier) continue
      if (call >= earliestCall) {
        this.#candidates.push(-1 - k, unapplied)
        return
      }
      this.isComplete = false
    }
  }

  /** Returns the earliest call that the policy allows for a crashed operation that extends the path. */
  #earliestCrashedCall(frontier: number): number {
    const calls = this.#crashedCalls
    if (this.#policy === 'all' || calls.length <= recentCrashes) return Number.NEGATIVE_INFINITY
    const last = this.#entries[this.#path[this.#path.length - 1] ?? -1]
    if (this.#policy === 'isolated' && last?.return !== Number.POSITIVE_INFINITY) return Number.NEGATIVE_INFINITY
    const earliest = calls[calls.findLastIndex((call) => call <= frontier) + 1 - recentCrashes] ?? Number.NEGATIVE_INFINITY
    return this.#policy === 'recent' || (last as CallEntry).call >= earliest ? earliest : Number.POSITIVE_INFINITY
  }

  /** Pops the top frame, which has no candidates left, and undoes the operation that led to it. */
  #backtrack(): void {
    this.#frames.pop()
    this.#frontiers.pop()
    if (this.#frames.length === 0) return
    this.#state = this.#candidates.pop() as number
    this.#undo(this.#candidates.pop() as number)
  }

  /** Pushes a frame with the minimal operations: those called before every remaining operation's return. */
  #pushFrame(): void {
    const candidates = this.#candidates
    const n = this.#count
    let frontier = Number.POSITIVE_INFINITY
    const minimal: number[] = []
    for (let i = this.#nextOpen[n] as number; i !== n && (this.#call[i] as number) < frontier; i = this.#nextOpen[i] as number) {
      minimal.push(i)
      frontier = Math.min(frontier, this.#return[i] as number)
    }
    this.#recordFrontier(frontier)
    this.#frames.push(candidates.length)
    minimal.sort((a, b) => (this.#return[a] as number) - (this.#return[b] as number))
    const tried = new Set<number>()
    const updates: number[] = []
    for (const i of minimal) {
      const classId = this.#class[i] as number
      if (tried.has(classId)) continue
      tried.add(classId)
      this.steps++
      if (!this.#machine.observes(classId)) updates.push(i)
      else if (this.#machine.step(this.#state, classId) !== illegal) {
        candidates.push(i, this.#state)
        return
      }
    }
    this.#proposeCrashed(this.#crashedOrder > 0 ? 0 : this.#crashedClass.length - 1)
    for (let i = updates.length - 1; i >= 0; i--) candidates.push(updates[i] as number, unapplied)
  }

  /** Pushes the frontier of a new configuration, and keeps the evidence that a refutation needs. */
  #recordFrontier(frontier: number): void {
    const previous = this.#frontiers[this.#frontiers.length - 1] ?? Number.NEGATIVE_INFINITY
    this.#frontiers.push(frontier)
    if (frontier > previous) this.#advances?.push(previous, frontier, this.#state)
    if (frontier > this.#greatestFrontier) {
      this.#greatestFrontier = frontier
      this.#lastStates.length = 0
      this.#saveLongest()
    }
    if (frontier === this.#greatestFrontier && this.#lastStates.length < maxLastStates) this.#lastStates.push(this.#state)
  }

  #take(candidate: number): void {
    if (candidate < 0) {
      const k = -1 - candidate
      this.#path.push(this.#crashedEntries[k]?.[this.#used[k] as number] as number)
      this.#used[k] = (this.#used[k] as number) + 1
    } else {
      const next = this.#nextOpen[candidate] as number
      const previous = this.#previousOpen[candidate] as number
      this.#nextOpen[previous] = next
      this.#previousOpen[next] = previous
      this.#bits[candidate >> 5] = (this.#bits[candidate >> 5] as number) | (1 << (candidate & 31))
      this.#remaining--
      this.#path.push(this.#index[candidate] as number)
      const depth = this.#count - this.#remaining
      this.#highest[depth] = Math.max(this.#highest[depth - 1] as number, candidate)
    }
  }

  #undo(candidate: number): void {
    this.#path.pop()
    this.#commonPrefix = Math.min(this.#commonPrefix, this.#path.length)
    if (candidate < 0) {
      this.#used[-1 - candidate] = (this.#used[-1 - candidate] as number) - 1
      return
    }
    this.#nextOpen[this.#previousOpen[candidate] as number] = candidate
    this.#previousOpen[this.#nextOpen[candidate] as number] = candidate
    this.#bits[candidate >> 5] = (this.#bits[candidate >> 5] as number) & ~(1 << (candidate & 31))
    this.#remaining++
  }

  /** Saves the current path as the longest, copying only the part after their common prefix. */
  #saveLongest(): void {
    for (let i = this.#commonPrefix; i < this.#path.length; i++) this.#longest[i] = this.#path[i] as number
    this.#longest.length = this.#path.length
    this.#commonPrefix = this.#path.length
  }

  /** Returns the index of the word of `#bits` that holds the first remaining operation. */
  #firstWord(): number {
    return (this.#nextOpen[this.#count] as number) >> 5
  }

  #lastWord(): number {
    return (this.#highest[this.#count - this.#remaining] as number) >> 5
  }
}

/** The number of records for one set of operations whose hash may omit the state. */
const maxUnhashedStates = 2
const covered = -1

export function mixHash(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0xc2b2ae35)
  return product ^ (product >>> 15)
}

/**
 * The visited set: a chained hash table of variable-length records in one array. A record holds the next record's offset, the hash, the
 * state, the first word's index, the number of words, the words, and the counts of used crashed operations.
 */
class ConfigurationCache {
  readonly #states: StateSpace
  readonly #crashed: number
  readonly #maxBytes: number
  #arena: Int32Array = new Int32Array(1024)
  #used = 0
  #count = 0
  #heads: Int32Array = new Int32Array(256).fill(-1)

  constructor(states: StateSpace, crashed: number, maxBytes: number) {
    this.#states = states
    this.#crashed = crashed
    this.#maxBytes = maxBytes
  }

  get bytes(): number {
    return 4 * (this.#arena.length + this.#heads.length)
  }

  get isFull(): boolean {
    return this.bytes > this.#maxBytes
  }

  /** Adds a configuration and returns true, unless an equal one that used no more crashed operations was already visited. */
  add(state: number, base: number, top: number, bits: Int32Array, used: Int32Array): boolean {
    const words = Math.max(0, top - base + 1)
    let hash = Math.imul(base + 1, 0x85ebca6b)
    for (let w = base; w <= top; w++) hash = mixHash(hash, bits[w] as number)
    const states = this.#states
    let others = states.isHashExpensive ? this.#search(hash, state, base, top, bits, used) : maxUnhashedStates
    if (others >= maxUnhashedStates) {
      hash = mixHash(hash, states.hashOf(state) + 1)
      others = this.#search(hash, state, base, top, bits, used)
    }
    if (others === covered) return false
    this.#append(hash, state, base, top, words, bits, used)
    return true
  }

  /** Returns `covered` if a record with this hash covers the configuration, and otherwise the number of such records. */
  #search(hash: number, state: number, base: number, top: number, bits: Int32Array, used: Int32Array): number {
    const arena = this.#arena
    const words = Math.max(0, top - base + 1)
    let count = 0
    for (let at = this.#heads[hash & (this.#heads.length - 1)] as number; at !== -1; at = arena[at] as number) {
      if (arena[at + 1] !== hash || arena[at + 3] !== base || arena[at + 4] !== words) continue
      if (this.#covers(at + 5, base, top, bits, used) && this.#states.isSame(arena[at + 2] as number, state)) return covered
      count++
    }
    return count
  }

  #covers(from: number, base: number, top: number, bits: Int32Array, used: Int32Array): boolean {
    const arena = this.#arena
    let at = from
    for (let w = base; w <= top; w++) if (arena[at++] !== bits[w]) return false
    for (let k = 0; k < this.#crashed; k++) if ((arena[at++] as number) > (used[k] as number)) return false
    return true
  }

  #append(hash: number, state: number, base: number, top: number, words: number, bits: Int32Array, used: Int32Array): void {
    const size = 5 + words + this.#crashed
    if (this.#used + size > this.#arena.length) this.#arena = extended(this.#arena, 2 * (this.#used + size))
    if (++this.#count > this.#heads.length) this.#rehash()
    const arena = this.#arena
    const bucket = hash & (this.#heads.length - 1)
    let at = this.#used
    arena[at] = this.#heads[bucket] as number
    arena[at + 1] = hash
    arena[at + 2] = state
    arena[at + 3] = base
    arena[at + 4] = words
    this.#heads[bucket] = at
    at += 5
    for (let w = base; w <= top; w++) arena[at++] = bits[w] as number
    for (let k = 0; k < this.#crashed; k++) arena[at++] = used[k] as number
    this.#used = at
  }

  #rehash(): void {
    this.#heads = new Int32Array(4 * this.#heads.length).fill(-1)
    const arena = this.#arena
    for (let at = 0; at < this.#used; at += 5 + (arena[at + 4] as number) + this.#crashed) {
      const bucket = (arena[at + 1] as number) & (this.#heads.length - 1)
      arena[at] = this.#heads[bucket] as number
      this.#heads[bucket] = at
    }
  }
}
