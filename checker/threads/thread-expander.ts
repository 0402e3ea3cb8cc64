/**
 * The main thread's side of a parallel search whose steps are not cached. It applies the records of other threads in the order of the
 * states, so IDs, parents and counts are those of a search with one thread.
 */
import type { Expander } from '../engine/expander.ts'
import { outside } from '../engine/space.ts'
import { needsRealObjects } from '../language/calls/real-objects.ts'
import { checkDeadlock, type Search, type StateIntArray } from '../search/search.ts'
import { declined, type ThreadStarter } from '../search/thread-protocol.ts'
import { type Chunk, Dispatcher } from './dispatcher.ts'

/** Ends a search whose threads have computed other successors than the main thread. The check then starts again with one thread. */
export class ThreadMismatchError extends Error {}

/** The explanation in `CheckResult.fewerWorkers` for a check that restarted after a `ThreadMismatchError`. */
export const threadMismatchReason = 'the model behaved differently when another thread loaded it'

/** The number of states between two exchanges with the threads, unless a record is missing. */
const exchangeInterval = 32
/**
 * The interval at which another thread's results are verified. After a thread's first expansions, the main thread repeats one in this many.
 */
const verificationInterval = 256

interface ThreadExpanderOptions {
  /** Expands the states that have no record. */
  readonly local: Expander
  readonly parents: StateIntArray
  /** Returns the level that is being expanded. */
  readonly currentDepth: () => number
  /** Returns whether states may be sent to other threads yet. */
  readonly mayDispatch: () => boolean
  readonly start: ThreadStarter
  /** The maximum number of threads besides this one. */
  readonly threadsMax: number
}

export class ThreadExpander implements Expander {
  readonly #search: Search
  readonly #local: Expander
  readonly #parents: StateIntArray
  readonly #currentDepth: () => number
  readonly #mayDispatch: () => boolean
  readonly #dispatcher: Dispatcher
  readonly #successor: Int32Array
  /** The ID, plus 1, of the last state in which each action was enabled. It ensures that a state counts only once for an action. */
  readonly #enabledIn: Int32Array
  #generated = 0
  #terminal = 0
  #untilExchange = 0

  constructor(search: Search, { local, parents, currentDepth, mayDispatch, start, threadsMax }: ThreadExpanderOptions) {
    const { machine } = search.space
    this.#search = search
    this.#local = local
    this.#parents = parents
    this.#currentDepth = currentDepth
    this.#mayDispatch = mayDispatch
    this.#successor = new Int32Array(machine.slots)
    this.#enabledIn = new Int32Array(machine.program.actions.length)
    this.#dispatcher = new Dispatcher(search.space, start, threadsMax, {
      isReduced: machine.idleSteps !== null,
      needsRealObjects: needsRealObjects(machine.given),
      ignoresSymmetry: machine.ignoresSymmetry,
      splitsRecords: machine.splitsRecords,
    })
  }

  get generated(): number {
    return this.#local.generated + this.#generated
  }

  get terminal(): number {
    return this.#local.terminal + this.#terminal
  }

  /** The number of threads whose work the search has used, including its own. */
  get workers(): number {
    return 1 + this.#dispatcher.connections.filter(({ usedRecords }) => usedRecords > 0).length
  }

  expand(from: number, levelEnd: number, sizeMax: number): number {
    const dispatcher = this.#dispatcher
    const chunk = dispatcher.findChunk(from)
    if (--this.#untilExchange <= 0 || chunk?.records === null) {
      this.#untilExchange = Math.min(exchangeInterval, (this.#search.space.table.size - from) >> 6)
      dispatcher.collect()
      // A cached expansion costs less than sending the state.
      if (this.#mayDispatch() && this.#search.space.machine.successors.hasDirectGroup) dispatcher.dispatch(from)
    }
    if (chunk === undefined || !seekRecord(chunk, from)) return this.#local.expand(from, levelEnd, sizeMax)
    const { connection } = chunk
    const used = connection.usedRecords++
    const { threadVerifications } = this.#search.space.machine.settings
    if (used < threadVerifications || used % verificationInterval === verificationInterval - 1) this.#verify(chunk, levelEnd, sizeMax)
    else this.#apply(chunk)
    return 1
  }

  #apply(chunk: Chunk): void {
    const { space } = this.#search
    const { state, cursor } = chunk
    const records = chunk.records as Int32Array
    const steps = records[cursor] as number
    space.load(state)
    this.#forEachSuccessor(chunk, this.#addSuccessor)
    for (let at = cursor + 1; at <= cursor + steps; at++) {
      const action = records[at] as number
      space.taken[action] = (space.taken[action] as number) + 1
      if (this.#enabledIn[action] !== state + 1) space.enabled[action] = (space.enabled[action] as number) + 1
      this.#enabledIn[action] = state + 1
    }
    const pruned = records[cursor + steps + 1] as number
    space.prunedCount += pruned
    if (pruned > 0 && space.firstPrunedParent === outside) space.firstPrunedParent = state
    space.machine.successors.expansions++
    this.#generated += steps
    if (steps > 0) return
    this.#terminal++
    checkDeadlock(this.#search, space.values, this.#currentDepth(), { state })
  }

  readonly #addSuccessor = (successor: Int32Array, parent: number): void => {
    const { space } = this.#search
    const firstNew = space.table.size
    if (space.addUnchecked(successor) >= firstNew) this.#parents.set(firstNew, parent)
  }

  /** Expands a state on this thread, and compares the result with its record. A model can differ between two loads of its file. */
  #verify(chunk: Chunk, levelEnd: number, sizeMax: number): void {
    const { space, findings } = this.#search
    const { state, cursor } = chunk
    const records = chunk.records as Int32Array
    const steps = records[cursor] as number
    const { generated } = this.#local
    const { prunedCount } = space
    const sizeAfter = space.table.size + this.#countUnvisited(chunk)
    const found = findings.first.size
    this.#local.expand(state, levelEnd, sizeMax)
    const hasSameSteps = this.#local.generated - generated === steps && space.prunedCount - prunedCount === records[cursor + steps + 1]
    // A thread declines every state with a finding, except for a deadlock, which it does not check.
    const hasMissedFinding = steps > 0 && findings.first.size > found
    if (!hasSameSteps || hasMissedFinding || space.table.size !== sizeAfter || this.#countUnvisited(chunk) > 0)
      throw new ThreadMismatchError()
  }

  /** Returns how many successors in the record at the cursor the search has not visited. */
  #countUnvisited(chunk: Chunk): number {
    const { space } = this.#search
    let count = 0
    space.load(chunk.state)
    this.#forEachSuccessor(chunk, (successor) => {
      if (!space.has(successor)) count++
    })
    return count
  }

  /** Calls `visit` with each successor in the record at the cursor. Its state must be the current one of the space. */
  #forEachSuccessor({ records, cursor, channel, state }: Chunk, visit: (successor: Int32Array, parent: number) => void): void {
    const words = records as Int32Array
    const successor = this.#successor
    const { values } = this.#search.space
    let at = cursor + (words[cursor] as number) + 2
    for (let successors = words[at++] as number; successors > 0; successors--) {
      for (let slot = 0; slot < successor.length; slot++) successor[slot] = values[slot] as number
      for (let changes = words[at++] as number; changes > 0; changes--, at += 2)
        successor[words[at] as number] = channel.read(words[at] as number, words[at + 1] as number)
      visit(successor, state)
    }
  }
}

/** Moves the cursor of a chunk to the record of a state. Returns false if the receipt is missing, or the thread has declined the state. */
function seekRecord(chunk: Chunk, state: number): boolean {
  const { records } = chunk
  if (records === null) return false
  for (; chunk.state < state; chunk.state++) {
    const steps = records[chunk.cursor++] as number
    if (steps === declined) continue
    chunk.cursor += steps + 1
    for (let successors = records[chunk.cursor++] as number; successors > 0; successors--)
      chunk.cursor += 1 + 2 * (records[chunk.cursor] as number)
  }
  return records[chunk.cursor] !== declined
}
