/**
 * The WebAssembly `Expander`, for one thread or several. It assigns the same IDs and parents as the JavaScript expander.
 *
 * Work is divided into rounds of a few hundred states, whose successors are first generated and then inserted. One call of `expand` runs
 * many rounds. Workers run rounds in parallel for as long as the hash index need not grow.
 *
 * Sleep sets skip transitions whose targets are also reached by another path (Godefroid 1996, ch. 5). docs/engine.md explains why this
 * changes no result.
 */
import { invariant } from '../../core/invariant.ts'
import type { Expander } from '../engine/expander.ts'
import { outside, type Space } from '../engine/space.ts'
import type { ByteQueue } from '../store/disk-set.ts'
import type { VisitedSet } from '../store/visited-set.ts'
import { Pace } from './backoff.ts'
import { type CompiledOptions, type CompiledStates, isCompiledSet, type LoopStates } from './compiled-states.ts'
import type { KeptStates } from './external-set.ts'
import { candidatesMax, roundBytes } from './memory.ts'
import type { EngineQuestions } from './module.ts'
import { QueuedSleepSets } from './queued-sleep-sets.ts'
import { HeldSleepSets, type SleepSets } from './sleep-sets.ts'
import { Knowledge, type StateCheck } from './transition-cache.ts'
import { tuning } from './tuning.ts'
import { Helpers, placesEach, type RoundsReport } from './worker-pool.ts'

export interface CompiledCheck extends StateCheck {
  /** Disk storage for sleep sets, if available. */
  readonly queue: ByteQueue | null
  /** Called if the set cannot grow any further. Must move the states to a JavaScript set. */
  readonly onFull: (set: LoopStates) => void
  /** Receives the parents of new states, whose IDs start at `first`. */
  readonly discovered: (first: number, parents: Int32Array) => void
}

/** The maximum batch size, which bounds the time between limit checks: for a single thread, and per worker. */
const sliceStates = { alone: 2 ** 14, each: 2 ** 16 }

const isExternal = (set: LoopStates): set is KeptStates => set.isExternal
const isInMemory = (set: LoopStates): set is CompiledStates => !set.isExternal

export class CompiledSearch implements Expander {
  generated = 0
  terminal = 0
  /** The number of threads that have taken part. */
  workers = 1
  readonly #check: CompiledCheck
  #states: VisitedSet
  #knowledge: Knowledge | null = null
  #helpers: Helpers | null = null
  #sleep: SleepSets | null = null
  /** Whether the current batch produced a violation or a witness. */
  #hasFound = false
  readonly #pace = new Pace()
  /** Whether sleep sets are encoded as bitmasks. */
  #hasSets = false

  constructor(check: CompiledCheck) {
    this.#check = check
    this.#states = check.space.table
  }

  /** Whether the search is large enough, and has enough states per cache entry, for WebAssembly to be faster. */
  static pays({ table, machine }: Space): boolean {
    const { successors } = machine
    // The number of lists is a lower bound on the number of combinations, and is cheaper to compute.
    const isLarge = table.size >= tuning.from && table.size >= tuning.statesPerList * successors.lists.count
    return isLarge && table.size >= tuning.statesPerList * successors.combinations
  }

  /** Returns the options that connect a WebAssembly visited set to this expander. */
  visitedSetOptions(reserve: (bytes: number) => void): CompiledOptions {
    const { workers } = this.#check
    return {
      questions: this.#questions(),
      reserve,
      forget: () => this.#forget(),
      helpers: (states) => (this.#helpers?.isFor(states) ? this.#helpers : null),
      places: workers > 1 ? placesEach(workers) * workers : 0,
    }
  }

  /** Also ends the batch before a state that only the JavaScript expander can handle. */
  expand(head: number, end: number, sizeMax: number): number {
    const states = this.#ready()
    if (states === null) return 0
    const team = this.#helpersAt(head, states)
    const threads = team === null ? 0 : this.workers
    // Compact sleep sets at the same states for any number of threads. Longer batches would leave the index less memory and resize it more
    // often.
    const tidyAt = this.#sleepOf(states).tidy(head, team ?? states.module)
    const to = Math.min(end, tidyAt, head + Math.max(threads * sliceStates.each, sliceStates.alone))
    const most = Math.min(sizeMax, 2 ** 32 - 1)
    this.#hasFound = false
    let next = head
    while (next < to && !this.#hasFound) {
      this.#sleep?.measure()
      if (!states.makeRoom(candidatesMax)) {
        this.#check.onFull(states)
        break
      }
      this.#ready()
      this.#sleepOf(states).allow()
      const helpers = this.#helpersAt(next, states)
      const done = helpers?.isWorth(to - next) ? this.#together(helpers, states, next, to, most) : this.#round(states, next, to, most)
      if (done === null) break
      next += done
      if (states.size >= sizeMax) break
    }
    this.#sleep?.measure()
    return next - head
  }

  /** Runs one round on this thread. Returns the number of states completed, or `null` if the first needs JavaScript. */
  #round(states: LoopStates, from: number, to: number, sizeMax: number): number | null {
    const { module, size } = states
    const expanded = module.expand(from, Math.min(states.reach(from, to), from + tuning.roundStates))
    const done = expanded === 0 ? null : module.settle(from, expanded, sizeMax)
    if (done !== null) this.#accept(states, { expanded: done, first: size, parentsAt: module.parents.value })
    states.checkSymmetry(from, done ?? 0)
    return done
  }

  /** Runs many rounds on all workers, and returns the number of states completed. */
  #together(helpers: Helpers, states: LoopStates, from: number, to: number, sizeMax: number): number {
    const run = helpers.explore({ from, to, sizeMax, spare: candidatesMax }, (report) => {
      this.#accept(states, report)
      this.#sleep?.allow()
      return this.#knowledge?.isOutdated === false
    })
    this.#pace.ended(run)
    return run.reached - from
  }

  /** Transfers the counts and parents of completed rounds to the JavaScript side. */
  #accept(states: LoopStates, { expanded, first, parentsAt }: RoundsReport): void {
    const { memory, size } = states
    this.#count(states)
    const at = parentsAt >>> 2
    if (size > first) this.#check.discovered(first, memory.words.subarray(at, at + size - first))
    this.#check.judge.countMemoized(size - first)
    this.#check.space.machine.successors.expansions += expanded
  }

  /** Advances past a state that the JavaScript expander has handled, which added `found` new states. */
  skip(state: number, found: number): void {
    const { table } = this.#check.space
    if (isCompiledSet(table) && isExternal(table)) table.makeRoom()
    // Sleep sets are not compacted while the cache is disabled, so drop them.
    if (this.#knowledge?.isUseless) this.#sleep = null
    if (this.#sleep === null || this.#states !== table || !isCompiledSet(table)) return
    this.#sleepOf(table).allow()
    table.module.skip(state, found)
  }

  /** Transfers the per-action counts to the engine. Call before reading them there. */
  addCounts(): void {
    this.#knowledge?.addCounts()
  }

  end(): void {
    this.#helpers?.end()
    // The visited set outlives the workers, and must not wait for them when it rebuilds its index.
    this.#helpers = null
    this.addCounts()
  }

  /** Rebuilds the transition cache if it is full or stale. Returns the visited set, or `null` if WebAssembly cannot continue. */
  #ready(): LoopStates | null {
    const { table } = this.#check.space
    if (this.#knowledge?.isUseless || !isCompiledSet(table)) return null
    const known = this.#knowledge
    if (this.#states !== table || known === null || known.isFull || known.isOutdated) {
      this.#forget()
      if (known?.isFull) table.grow()
      table.memory.forget()
      this.#states = table
      this.#placeRound(table)
      this.#knowledge = new Knowledge(table, this.#check)
      // The encoding of sleep sets has changed.
      if (this.#knowledge.hasSets !== this.#hasSets) this.#sleep = null
      this.#hasSets = this.#knowledge.hasSets
    }
    return table
  }

  /** Returns the worker pool, grown to suit the number of states, or `null` if this state should be expanded by one thread. */
  #helpersAt(state: number, states: LoopStates): Helpers | null {
    const workers = Math.min(this.#check.workers, 1 + Math.floor(states.size / tuning.helpersFrom))
    if (workers === 1 || this.#pace.isPausedAt(state) || !isInMemory(states)) return null
    if (!this.#helpers?.isFor(states)) {
      this.#helpers?.end()
      this.#helpers = new Helpers(states, this.#check.workers)
    }
    this.workers = this.#helpers.growTo(workers)
    return this.#helpers
  }

  #forget(): void {
    this.#knowledge?.addCounts()
    this.#knowledge = null
  }

  /** Returns the sleep sets, creating them if necessary. After the memory has grown, existing states have lost theirs. */
  #sleepOf(states: LoopStates): SleepSets {
    if (this.#sleep?.isFor(states)) return this.#sleep
    const { queue } = this.#check
    this.#sleep = queue !== null && isExternal(states) ? new QueuedSleepSets(states, queue) : new HeldSleepSets(states)
    return this.#sleep
  }

  #count({ module }: LoopStates): void {
    const { space } = this.#check
    this.generated += module.generated.value >>> 0
    this.terminal += module.terminal.value >>> 0
    space.cut += module.cut.value >>> 0
    if (space.edge === outside) space.edge = module.edge.value
    module.generated.value = 0
    module.terminal.value = 0
    module.cut.value = 0
  }

  #placeRound({ module, memory }: LoopStates): void {
    const first = { scratch: 64, heads: module.HEAD.value * tuning.roundStates, candidates: module.CANDIDATE.value * candidatesMax }
    const parents = 4 * candidatesMax
    // Steps and lists share the remaining bytes equally.
    const half = (roundBytes - first.scratch - first.heads - first.candidates - parents) / 2
    const parts = { ...first, steps: half, lists: half, parents }
    let at = memory.places.round
    for (const [name, bytes] of Object.entries(parts) as [keyof typeof parts, number][]) {
      module[name].value = at
      at += bytes
    }
    invariant(half > 0, 'a round fits its place')
  }

  #questions(): EngineQuestions {
    const known = (): Knowledge => this.#knowledge as Knowledge
    return {
      askSuccessors: (map, state) => known().askSuccessors(map >>> 0, state >>> 0),
      askArguments: (part, value) => known().askArguments(part >>> 0, value),
      askOperation: (operation, value) => known().askOperation(operation, value),
      askInside: (state) => known().askInside(state >>> 0),
      askMayEnd: (state) => known().askMayEnd(state >>> 0),
      askCommute: (a, b) => known().askCommute(a, b),
      askVerdict: (state, id, place) => {
        const answer = known().askVerdict(state >>> 0, id >>> 0, place)
        if (answer > 0) this.#hasFound = true
        return answer
      },
    }
  }
}
