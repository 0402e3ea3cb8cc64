/**
 * Refutes a history in polynomial time by over-approximating its possible states, for any specification with few reachable states. The
 * approximation lets a pending or crashed operation take effect any number of times, so it never has to record which ones were used.
 *
 * Invariants, for every linearization of the events so far:
 * - The current state is in `#possible`.
 * - If a pending operation has taken effect, the current state is also in that operation's `after` set.
 *
 * All sets are closed under the pending and crashed operations. At a return, the operation has taken effect, so its set becomes
 * `#possible`. If that set is empty, the history is not linearizable.
 */
import type { CallEntry } from './depth-first.ts'
import { illegal, type SpecMachine } from './machine.ts'

export const stateBoundsName = 'state approximation'

/** The most states that the approximation tracks before it gives up. Unbounded types such as queues exceed this at once. */
const maxStates = 256
/** The number of bytes of states that one event may create before the approximation gives up. */
const maxBytesPerEvent = 1 << 18

export class StateBounds {
  readonly #machine: SpecMachine
  readonly #entries: readonly CallEntry[]
  readonly #events: Int32Array
  #possible: Set<number>
  /** The `after` sets of the pending operations, by entry index. */
  readonly #after = new Map<number, Set<number>>()
  /** The number of pending or crashed mutators of each class. */
  readonly #available = new Map<number, number>()
  #at = 0
  #steps = 0
  #maxBytes = 0

  /** @param events `i` for the call of entry `i`, and `~i` for its return */
  constructor(machine: SpecMachine, entries: readonly CallEntry[], events: Int32Array, start: number) {
    this.#machine = machine
    this.#entries = entries
    this.#events = events
    this.#possible = new Set([start])
  }

  get isFinished(): boolean {
    return this.#at >= this.#events.length
  }

  /** Continues for about `steps` steps. Returns the index of an entry that cannot return, or null if it has not found one. */
  run(steps: number): number | null {
    for (this.#steps = 0; this.#steps < steps && this.#at < this.#events.length; this.#at++) {
      const event = this.#events[this.#at] as number
      if (event < 0) {
        if (!this.#return(~event)) return ~event
        continue
      }
      this.#maxBytes = this.#machine.bytes + maxBytesPerEvent
      this.#call(event)
      // The sets are incomplete after an overflow, so nothing may be concluded from them.
      if (this.#overflows(this.#possible)) this.#at = this.#events.length
    }
    return null
  }

  #overflows(states: ReadonlySet<number>): boolean {
    return states.size > maxStates || this.#machine.bytes > this.#maxBytes
  }

  #call(index: number): void {
    const { classId, return: end } = this.#entries[index] as CallEntry
    if (!this.#machine.observes(classId)) {
      const count = this.#available.get(classId) ?? 0
      this.#available.set(classId, count + 1)
      if (count === 0) this.#closeUnder(classId)
    }
    if (end === Number.POSITIVE_INFINITY) return
    const after = new Set<number>()
    this.#extend(after, this.#possible, classId)
    this.#after.set(index, after)
  }

  #closeUnder(classId: number): void {
    const added = this.#extend(this.#possible, [...this.#possible], classId)
    for (const [index, after] of this.#after) {
      if (after.size < this.#possible.size) this.#extend(after, [...after], classId)
      if (added.length > 0) this.#extend(after, added, (this.#entries[index] as CallEntry).classId)
    }
  }

  /** Adds to `states` the successors of `sources` under a class, and everything reachable from them. Returns the added states. */
  #extend(states: Set<number>, sources: Iterable<number>, classId: number): number[] {
    const added: number[] = []
    const add = (state: number): void => {
      if (states.has(state)) return
      states.add(state)
      added.push(state)
    }
    const follow = (state: number, by: number): void => {
      this.#steps++
      const next = this.#machine.step(state, by)
      if (next >= 0) add(next)
      else if (next !== illegal) this.#machine.statesOf(next).forEach(add)
    }
    for (const state of sources) follow(state, classId)
    for (const state of added) {
      // An `after` set is a subset of `#possible`, so it is complete when it has the same size.
      if (this.#overflows(states) || (states !== this.#possible && states.size === this.#possible.size)) break
      for (const other of this.#available.keys()) follow(state, other)
    }
    return added
  }

  #return(index: number): boolean {
    const { classId } = this.#entries[index] as CallEntry
    const possible = this.#after.get(index) as Set<number>
    if (possible.size === 0) return false
    this.#after.delete(index)
    if (possible.size < this.#possible.size)
      for (const after of this.#after.values()) for (const state of after) if (!possible.has(state)) after.delete(state)
    this.#possible = possible
    const count = this.#available.get(classId) ?? 0
    if (count > 1) this.#available.set(classId, count - 1)
    else this.#available.delete(classId)
    return true
  }
}
