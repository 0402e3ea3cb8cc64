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
 * candidates of one class, only the one that returns first is tried.
 */
import { extended } from '../../core/growing-array.ts'
import { illegal, type SpecMachine } from './machine.ts'

/** An operation reduced to its `SpecMachine` class and the positions of its call and return. */
export interface CallEntry {
  readonly classId: number
  readonly call: number
  /** `Infinity` if the operation crashed. */
  readonly return: number
}

/** `paused` means that the step limit was reached, and `full` that the cache exceeded its memory limit. */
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
   * The candidates of all frames, as pairs of an operation (or `-1 - k` for crashed class k) and the resulting state. Between two frames
   * lies an undo record: the operation taken and the state before it.
   */
  readonly #candidates: number[] = []
  readonly #frames: number[] = []
  readonly #path: number[] = []
  #state = -1
  readonly #cache: ConfigurationCache
  readonly #longest: number[] = []
  /** The length of the common prefix of `#path` and `#longest`. */
  #commonPrefix = 0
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
    if (n === 0) this.#nextOpen[0] = 0
    this.#bits = new Int32Array((n >> 5) + 1)
    this.#highest = new Int32Array(n + 1)
    this.#used = new Int32Array(this.#crashedClass.length)
    this.#cache = new ConfigurationCache(this.#used.length, maxBytes)
  }

  get bytes(): number {
    return this.#cache.bytes
  }

  /** The longest partial linearization that was backtracked from, as entry indexes. */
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
    const frames = this.#frames
    const candidates = this.#candidates
    const top = frames.length - 2
    while ((frames[top] as number) < candidates.length) {
      const at = frames[top] as number
      frames[top] = at + 2
      const candidate = candidates[at] as number
      const before = this.#state
      this.#take(candidate)
      this.#state = candidates[at + 1] as number
      this.steps++
      if (this.#cache.add(this.#state, this.#firstWord(), this.#lastWord(), this.#bits, this.#used)) {
        this.#candidates.push(candidate, before)
        this.#pushFrame()
        return true
      }
      this.#undo(candidate)
      this.#state = before
    }
    return false
  }

  /** Pops the top frame and undoes the operation that led to it. */
  #backtrack(): void {
    const start = this.#frames[this.#frames.length - 1] as number
    this.#frames.length -= 2
    this.#candidates.length = start
    if (this.#frames.length === 0) return
    const before = this.#candidates.pop() as number
    this.#undo(this.#candidates.pop() as number)
    this.#state = before
  }

  /** Pushes a frame with the legal minimal operations: those called before every remaining operation's return. */
  #pushFrame(): void {
    const candidates = this.#candidates
    const start = candidates.length
    this.#frames.push(start, start)
    const n = this.#count
    let bound = Number.POSITIVE_INFINITY
    const minimal: number[] = []
    for (let i = this.#nextOpen[n] as number; i !== n && (this.#call[i] as number) < bound; i = this.#nextOpen[i] as number) {
      minimal.push(i)
      bound = Math.min(bound, this.#return[i] as number)
    }
    minimal.sort((a, b) => (this.#return[a] as number) - (this.#return[b] as number))
    const tried = new Set<number>()
    for (const i of minimal) {
      const classId = this.#class[i] as number
      if (tried.has(classId)) continue
      tried.add(classId)
      this.steps++
      const next = this.#machine.step(this.#state, classId)
      if (next === illegal) continue
      if (this.#machine.observes(classId)) {
        candidates.length = start
        candidates.push(i, next)
        return
      }
      this.#propose(i, next)
    }
    for (let k = 0; k < this.#crashedClass.length; k++) {
      const entry = this.#crashedEntries[k]?.[this.#used[k] as number]
      if (entry === undefined || (this.#entries[entry] as CallEntry).call > bound) continue
      const next = this.#machine.step(this.#state, this.#crashedClass[k] as number)
      if (next !== illegal && next !== this.#state) this.#propose(-1 - k, next)
    }
  }

  #propose(candidate: number, next: number): void {
    if (next >= 0) this.#candidates.push(candidate, next)
    else for (const one of this.#machine.statesOf(next)) this.#candidates.push(candidate, one)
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
    if (this.#path.length > this.#longest.length) this.#saveLongest()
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
    let hash = Math.imul(state + 1, 0x9e3779b1) ^ Math.imul(base + 1, 0x85ebca6b)
    for (let w = base; w <= top; w++) {
      hash = Math.imul(hash ^ (bits[w] as number), 0xc2b2ae35)
      hash ^= hash >>> 15
    }
    const arena = this.#arena
    const bucket = hash & (this.#heads.length - 1)
    for (let at = this.#heads[bucket] as number; at !== -1; at = arena[at] as number) {
      if (arena[at + 1] === hash && arena[at + 2] === state && arena[at + 3] === base && arena[at + 4] === words) {
        if (this.#covers(at + 5, base, top, bits, used)) return false
      }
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
