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
import { illegal, type SpecMachine } from './machine.ts'
import { mixHash } from './plain-values.ts'

/** An operation reduced to its `SpecMachine` class and the positions of its call and return. */
export interface CallEntry {
  readonly classId: number
  readonly call: number
  /** The position of the operation's return, or `Infinity` if it crashed. */
  readonly return: number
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
  readonly #machine: SpecMachine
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
  steps = 0

  constructor(machine: SpecMachine, entries: readonly CallEntry[], initial: readonly number[], maxBytes: number) {
    this.#machine = machine
    this.#entries = entries
    this.#initial = initial
    const classes = new Map<number, number>()
    entries.forEach(({ classId, return: end }, i) => {
      if (end !== Number.POSITIVE_INFINITY) {
        this.#index.push(i)
        return
      }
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
    this.#cache = new ConfigurationCache(this.#used.length, maxBytes)
  }

  get bytes(): number {
    return this.#cache.bytes
  }

  /** A sample of the states in which the first return that cannot be linearized was due. It is valid after a refutation. */
  get lastStates(): readonly number[] {
    return this.#lastStates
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
      if (candidate >= 0 || next !== before) {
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
    }
    return false
  }

  /** Returns the first state that a candidate leads to, or `illegal`. Pushes its other states, and the next crashed class after its own. */
  #apply(candidate: number): number {
    if (candidate < 0) this.#proposeCrashed(-candidate)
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
    for (let k = first; k < this.#crashedClass.length; k++) {
      const entry = this.#crashedEntries[k]?.[this.#used[k] as number]
      if (entry === undefined || (this.#entries[entry] as CallEntry).call > frontier) continue
      this.#candidates.push(-1 - k, unapplied)
      return
    }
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
    this.#proposeCrashed(0)
    for (let i = updates.length - 1; i >= 0; i--) candidates.push(updates[i] as number, unapplied)
  }

  /** Pushes the frontier of a new configuration, and keeps the evidence that a refutation needs. */
  #recordFrontier(frontier: number): void {
    this.#frontiers.push(frontier)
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

/**
 * The visited set: a chained hash table of variable-length records in one array. A record holds the next record's offset, the hash, the
 * state, the first word's index, the number of words, the words, and the counts of used crashed operations.
 */
class ConfigurationCache {
  readonly #crashed: number
  readonly #maxBytes: number
  #arena: Int32Array = new Int32Array(1024)
  #used = 0
  #count = 0
  #heads: Int32Array = new Int32Array(256).fill(-1)

  constructor(crashed: number, maxBytes: number) {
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
    hash = mixHash(hash, state + 1)
    const arena = this.#arena
    for (let at = this.#heads[hash & (this.#heads.length - 1)] as number; at !== -1; at = arena[at] as number) {
      if (arena[at + 1] !== hash || arena[at + 2] !== state || arena[at + 3] !== base || arena[at + 4] !== words) continue
      if (this.#covers(at + 5, base, top, bits, used)) return false
    }
    this.#append(hash, state, base, top, words, bits, used)
    return true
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
