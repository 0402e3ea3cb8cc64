/**
 * What a breadth-first search needs to be gone on with in another process: its states as they were found, level by level, and what it had come to
 * at the end of a level. Where this is kept is up to whoever gives the search a journal. Where the states can be read back, they need not stay in memory.
 */
import { firstWhere } from '../../core/bisect.ts'
import { invariant } from '../../core/invariant.ts'
import type { Json } from '../../core/json.ts'
import type { ActionCall } from '../engine/action-table.ts'
import type { StateStore } from '../engine/compiled/kept-states.ts'
import type { StateLayout } from '../engine/layout.ts'
import type { Space } from '../engine/space.ts'
import type { Program } from '../language/program.ts'
import { isLiveness } from '../language/properties.ts'
import type { Found } from './findings.ts'
import { Repacking } from './repacking.ts'
import type { PerState, Search } from './search.ts'

/** States with consecutive numbers. */
export interface JournalStates {
  /** The values that slots have had for the first time since, by family. */
  readonly values: readonly (readonly Json[])[]
  /** How many bits each family has in a state. */
  readonly bits: readonly number[]
  /** The packed states, one after the other. */
  readonly words: Int32Array
  readonly parents: Int32Array
}

/** What a search has come to at the end of a level. It is plain data. */
export interface Checkpoint {
  /** How many states each level has; those of the last one are still to be expanded. */
  readonly levels: readonly number[]
  readonly generated: number
  readonly terminal: number
  readonly outside: number
  /** See `Space`. */
  readonly edge: number
  readonly startsOutside: boolean
  /** By action. */
  readonly enabled: readonly number[]
  readonly taken: readonly number[]
  readonly effective: readonly number[]
  /** For each unit of fairness, a step of it. */
  readonly fairSteps: readonly ActionCall[]
  readonly modelRuns: number
  readonly findings: {
    readonly statesThen: number | null
    readonly violations: readonly SavedFound[]
    readonly first: readonly SavedFound[]
  }
}

/** Instances have other numbers in another process: a step is the nth of those that are possible in its state. */
type SavedFound = Found & { readonly nth: number | null }

export interface Journal {
  /** What was saved last; `null` where a search begins. */
  readonly saved: { readonly checkpoint: Checkpoint; readonly states: Iterable<JournalStates> } | null
  /** Adds states, and then what the search has come to with all of them. Called at ends of levels, not at each. */
  save(states: Iterable<JournalStates>, checkpoint: Checkpoint): void
  readonly store?: JournalStore
}

/** The states of a journal, in the blocks in which they were added; a block is known by its position among them. */
export interface JournalStore {
  /** Adds states, which count from the next `save` on. */
  add(states: JournalStates): void
  /** Reads the packed words, or the parents, of as many states as `to` has room for, from this one of a block on. */
  readWords(block: number, from: number, to: Int32Array): void
  readParents(block: number, from: number, to: Int32Array): void
}

/** Whether states can stay in a journal: liveness is decided on all of them, and several threads need them in one memory. */
export function canLeaveStates({ properties }: Program, workers = 1): boolean {
  return workers === 1 && ![...properties.values()].some(isLiveness)
}

/** Tests set this to 0, to have each level saved. */
export const saving: { everyMs: number } = { everyMs: 2000 }

/** As many states are handed over at once. */
const sliceStates = 2 ** 16

interface Block {
  readonly first: number
  readonly count: number
  readonly layout: StateLayout
}

/** Writes a search into its journal, and reads there what is not in memory. */
export class JournalRecorder implements StateStore {
  readonly #search: Search
  readonly #journal: Journal
  readonly #parents: PerState
  readonly #blocks: Block[] = []
  /** States, and values by family, that are saved already. */
  #states = 0
  #values: number[]
  /** When it was saved last. A search that begins is saved at once, so that there is something to go on with. */
  #last: number = Number.NEGATIVE_INFINITY
  /** Whether states stay in the journal instead of in memory. */
  #isLeft = false
  readonly #one: Int32Array = new Int32Array(1)

  constructor(search: Search, journal: Journal, parents: PerState) {
    this.#search = search
    this.#journal = journal
    this.#parents = parents
    this.#values = search.space.machine.values.families.map(() => 0)
  }

  get isDue(): boolean {
    return performance.now() - this.#last >= saving.everyMs
  }

  get size(): number {
    return this.#states
  }

  /** Brings a search that has not begun to where the journal ends. `leave` has the states stay there, and says whether that is possible. */
  restore({ checkpoint, states }: NonNullable<Journal['saved']>, leave: () => boolean): void {
    const { space } = this.#search
    const { machine } = space
    const unread: (readonly [JournalStates, StateLayout])[] = []
    for (const block of states) {
      for (const [family, added] of block.values.entries()) {
        const slot = machine.values.familyOf.indexOf(family)
        // A new machine knows the values of the initial states, which have the same numbers.
        for (const value of added) machine.values.intern(slot, value)
      }
      const layout = this.#layoutOf(block.bits)
      this.#blocks.push({ first: this.#states, count: block.parents.length, layout })
      this.#states += block.parents.length
      // Where there is nothing to read them back from, this is the only time.
      if (this.#journal.store === undefined) unread.push([block, layout])
    }
    this.#values = machine.values.sizes()
    // Only now: a table of orbits gives numbers to values of its own, which must come after those that were saved.
    for (const [block, layout] of unread) this.#load(block, layout)
    this.#last = performance.now()
    if (this.#journal.store !== undefined) {
      this.flush()
      this.#isLeft = leave()
      if (!this.#isLeft) this.#loadAll()
    }
    restoreCounts(this.#search, checkpoint)
  }

  /** Has the parents of all states that are saved stay there. */
  #leaveParents(): void {
    this.#parents.keepElsewhere(this.#states, (state) => {
      const [block, from] = this.#place(state)
      this.#journal.store?.readParents(block, from, this.#one)
      return this.#one[0] as number
    })
  }

  flush(): void {
    this.#isLeft = true
    for (const states of this.#newStates()) this.#journal.store?.add(states)
    this.#leaveParents()
  }

  read(from: number, layout: StateLayout, to: Int32Array): number {
    const [block, at] = this.#place(from)
    const { count, layout: before } = this.#blocks[block] as Block
    const some = Math.min(count - at, to.length / layout.words)
    if (before === layout || sameBits(before, layout)) {
      this.#journal.store?.readWords(block, at, to.subarray(0, some * layout.words))
      return some
    }
    const words = new Int32Array(some * before.words)
    this.#journal.store?.readWords(block, at, words)
    new Repacking(before, layout).repack(words, to)
    return some
  }

  save(at: Pick<Checkpoint, 'levels' | 'generated' | 'terminal'>): void {
    const { space, findings } = this.#search
    const { machine } = space
    const saved = (found: Found): SavedFound => {
      const { state, instance } = found.place
      return { ...found, nth: instance === undefined ? null : stepsOf(space, state).indexOf(instance) }
    }
    this.#journal.save(this.#newStates(), {
      ...at,
      outside: space.cut,
      edge: space.edge,
      startsOutside: space.startsOutside,
      enabled: [...space.enabled],
      taken: [...space.takenPerAction()],
      effective: [...machine.successors.entries.effective],
      fairSteps: machine.actions.fairSteps,
      modelRuns: machine.memo.runs,
      findings: {
        statesThen: findings.statesThen,
        violations: findings.violations.map(saved),
        first: [...findings.first.values()].map(saved),
      },
    })
    if (this.#isLeft) this.#leaveParents()
    this.#last = performance.now()
  }

  *#newStates(): Generator<JournalStates> {
    const { table, machine } = this.#search.space
    const { layout, size } = table
    while (this.#states < size) {
      const first = this.#states
      const count = Math.min(sliceStates, size - first)
      const words = new Int32Array(count * layout.words)
      const parents = new Int32Array(count)
      if (table.copy) table.copy(first, words)
      else for (let i = 0; i < count; i++) table.get(first + i, words.subarray(i * layout.words, (i + 1) * layout.words))
      this.#parents.copy(first, parents)
      const values = this.#values.map((known, family) => [...machine.values.valuesOf(family, known)])
      this.#values = machine.values.sizes()
      this.#blocks.push({ first, count, layout })
      yield { values, bits: layout.bits, words, parents }
      this.#states += count
    }
  }

  /** The block of a state, and its place there. */
  #place(state: number): readonly [block: number, from: number] {
    const after = firstWhere(0, this.#blocks.length, (block) => (this.#blocks[block] as Block).first > state)
    return [after - 1, state - (this.#blocks[after - 1] as Block).first]
  }

  #read(block: number): Pick<JournalStates, 'words' | 'parents'> {
    const { count, layout } = this.#blocks[block] as Block
    const [words, parents] = [new Int32Array(count * layout.words), new Int32Array(count)]
    this.#journal.store?.readWords(block, 0, words)
    this.#journal.store?.readParents(block, 0, parents)
    return { words, parents }
  }

  #loadAll(): void {
    this.#parents.keepElsewhere(0, () => 0)
    for (const [block, { layout }] of this.#blocks.entries()) this.#load(this.#read(block), layout)
  }

  #load({ words, parents }: Pick<JournalStates, 'words' | 'parents'>, layout: StateLayout): void {
    const { space } = this.#search
    const values = new Int32Array(space.machine.slots)
    const first = space.table.size
    for (let at = 0; at < words.length; at += layout.words) {
      layout.unpack(words, values, at)
      space.keep(values)
    }
    invariant(space.table.size === first + parents.length, 'all states of a journal are different')
    this.#parents.setAll(first, parents)
  }

  /** Blocks with the same bits share a layout. */
  #layoutOf(bits: readonly number[]): StateLayout {
    const last = this.#blocks.at(-1)?.layout
    const layout = this.#search.space.table.layout.withBits(bits)
    return last !== undefined && sameBits(last, layout) ? last : layout
  }
}

function sameBits(a: StateLayout, b: StateLayout): boolean {
  return a.bits.join() === b.bits.join()
}

function restoreCounts(search: Search, checkpoint: Checkpoint): void {
  const { space, findings } = search
  const { machine } = space
  space.cut = checkpoint.outside
  space.edge = checkpoint.edge
  space.startsOutside = checkpoint.startsOutside
  space.enabled.set(checkpoint.enabled)
  space.taken.set(checkpoint.taken)
  for (const action of checkpoint.effective) machine.successors.entries.effective.add(action)
  // Liveness is decided by all of them.
  for (const { action, args } of checkpoint.fairSteps) machine.actions.unitOf(action, args)
  findings.statesThen = checkpoint.findings.statesThen
  // Those that found no room among the violations find none now.
  for (const saved of [...checkpoint.findings.violations, ...checkpoint.findings.first]) findings.add(found(search, saved))
  machine.memo.runs = checkpoint.modelRuns
}

function found({ space }: Search, { nth, ...saved }: SavedFound): Found {
  if (nth === null) return saved
  const { state } = saved.place
  return { ...saved, place: { state, instance: stepsOf(space, state)[nth] as number } }
}

/** The instances of all steps from a state, in the model's order. */
function stepsOf(space: Space, state: number): Int32Array {
  space.load(state)
  return space.instances.subarray(0, space.revisit())
}
