/** The contract that every visited set implements. `strategies/visited-set.slow.test.ts` tests each implementation against it. */
import { invariant } from '../../core/invariant.ts'
import type { StateLayout } from './layout.ts'

/**
 * An exact set of packed states, which also serves as the BFS queue.
 *
 * - IDs are dense and follow insertion order: the first state gets 0, the next 1, and so on. A state is never removed or renumbered.
 * - States are passed as `layout.words` 32-bit words, packed with the current `layout`.
 * - A set that canonicalizes (symmetry, VIEW) treats equivalent states as equal, and stores the first state of each class.
 * - For a state that is already in the set, `put` and `find` return a non-negative number that is below `size`. That number is the state's
 *   ID only in an `IndexedVisitedSet`.
 */
export interface VisitedSet {
  readonly layout: StateLayout
  readonly size: number
  /** Memory used for the states and their index. */
  readonly bytes: number
  /** Memory used for cached results of model functions, if the set shares its memory with such a cache. */
  readonly memoBytes: number
  /** Whether this is an `IndexedVisitedSet`. */
  readonly isIndexed: boolean
  /** Whether older states reside in an `ExternalStateLog`, not in the set itself. */
  readonly isExternal: boolean
  /** Whether the WebAssembly loop can expand the states. */
  readonly isCompiled: boolean
  /** The total size of the equivalence classes of all stored states. Only sets that can canonicalize have it. */
  readonly represented?: number
  /** Adds a state unless it is present. The state was new if and only if `size` has grown, and then the result is its ID. */
  put(words: Int32Array): number
  /** Looks up a state without adding it. Returns -1 if it is absent. */
  find(words: Int32Array): number
  /** Writes the state with this ID to `words`. */
  get(id: number, words: Int32Array): void
  /** Fills `to` with consecutive states, faster than repeated `get`. */
  copy?(from: number, to: Int32Array): void
  /** Whether the layout can hold every value interned so far. Only for sets whose lookup keys can contain values that the state does not. */
  hasRoom?(): boolean
  /** Repacks the states with enough bits for all current values, keeping their IDs. Returns the set to use from now on, possibly this one. */
  widen(): VisitedSet
}

/** A visited set whose `put` and `find` return the ID of every visited state. DFS and liveness need this, because they follow edges. */
export interface IndexedVisitedSet extends VisitedSet {
  readonly isIndexed: true
}

/** An append-only sequence of states, read by ID. The caller ensures that the states are distinct. */
export interface StateList extends Pick<VisitedSet, 'layout' | 'size' | 'bytes' | 'put' | 'get'> {
  widen(): this
}

export function assertIndexed(set: VisitedSet): asserts set is IndexedVisitedSet {
  invariant(set.isIndexed, 'the visited set can look up the IDs of states')
}

/** Fills `to` with consecutive packed states, starting at the ID `first`. */
export function copyPackedStates(set: VisitedSet, first: number, to: Int32Array): void {
  if (set.copy) {
    set.copy(first, to)
    return
  }
  const state = new Int32Array(set.layout.words)
  for (let id = first, at = 0; at < to.length; id++) {
    set.get(id, state)
    for (let word = 0; word < state.length; word++) to[at++] = state[word] as number
  }
}

/** Adds the states with IDs from `first` on to another set, converting them to its layout. */
export function copyStates(
  from: Pick<VisitedSet, 'layout' | 'size' | 'get'>,
  to: Pick<VisitedSet, 'layout' | 'put'>,
  first: number = 0,
): void {
  const source = new Int32Array(from.layout.words)
  const target = new Int32Array(to.layout.words)
  const values = new Int32Array(from.layout.wordOf.length)
  for (let id = first; id < from.size; id++) {
    from.get(id, source)
    from.layout.unpack(source, values)
    to.layout.pack(values, target)
    to.put(target)
  }
}
