/**
 * Presents the graph of a `SequentialSearch` to the engine as pure model functions. An extra slot holds the number of each state, so a
 * function reads one slot and looks up what the search recorded.
 */

import type { Property } from '../../checker/index.ts'
import type { Action, StateEquivalence } from '../../checker/internal.ts'
import { nodeSlot } from '../../checker/internal.ts'
import { badModel, UserError } from '../../core/errors.ts'
import { FailedAssert } from '../semantics/code.ts'
import type { Cells } from '../semantics/store.ts'
import type { Subaction } from '../subactions.ts'
import type { RuntimeContext } from './runtime.ts'
import { type CheckFailure, checkKey, type SearchEdge, type SearchNode, type SequentialSearch } from './sequential-search.ts'

/** The number of every initial state, which its variables identify. */
export const initialNodeId = -2
/** The number of a state that a CONSTRAINT excludes and that violates nothing. */
const outsideNodeId = -1

export class RecordedGraph {
  readonly search: SequentialSearch
  readonly #slots: readonly string[]
  readonly #initial: ReadonlyMap<string, SearchNode>

  /** @param slots the slots that hold the variables */
  constructor(search: SequentialSearch, slots: readonly string[]) {
    this.search = search
    this.#slots = slots
    this.#initial = new Map(search.initial.map((node) => [this.#keyOf(node.cells), node]))
  }

  #keyOf(s: Cells): string {
    return JSON.stringify(this.#slots.map((slot) => s[slot]))
  }

  isInitial(s: Cells): boolean {
    return this.#initial.has(this.#keyOf(s))
  }

  /**
   * Returns the recorded node of a state, advancing the search as far as necessary. Returns `null` for an excluded state without a node.
   */
  nodeOf(s: Cells): SearchNode | null {
    const id = s[nodeSlot] as number
    if (id === outsideNodeId) return null
    while (id >= this.search.nodes.length && this.search.advance());
    const node = id === initialNodeId ? this.#initial.get(this.#keyOf(s)) : this.search.nodes[id]
    if (node === undefined) throw badModel('the search does not reach this state, so TLCGet and Trace have no values in it')
    return node
  }

  #expand(s: Cells): SearchNode['expansion'] {
    const node = this.nodeOf(s)
    return node && this.search.expand(node.representative ?? node)
  }

  isInside(s: Cells): boolean {
    return this.nodeOf(s)?.isOutside === false
  }

  isUnexpanded(s: Cells): boolean {
    return this.isInside(s) && this.#expand(s) === null
  }

  isDeadlocked(s: Cells): boolean {
    const expansion = this.#expand(s)
    return expansion !== null && !expansion.hasSuccessor && expansion.failure === null
  }

  /** Returns what liveness formulas see. TLC evaluates them after it has expanded the state. */
  contextOf(s: Cells): RuntimeContext | null {
    const node = this.nodeOf(s)
    const { queue } = this.#expand(s) ?? this.search.statistics
    return node && { position: node, statistics: () => ({ queue }) }
  }

  #edgesOf(s: Cells, subaction: Subaction): readonly SearchEdge[] {
    const expansion = this.#expand(s)
    if (expansion?.failure?.subaction === subaction) throw expansion.failure.error
    return expansion?.edges.filter((edge) => edge.subaction === subaction) ?? []
  }

  /**
   * Returns a version of an action that follows the recorded edges instead of evaluating the specification.
   * @param subactions one for each element of the action's `each`
   */
  replayAction(action: Action, subactions: readonly Subaction[]): Action {
    const byKey = new Map(action.each?.map((key, i) => [JSON.stringify(key), subactions[i]]))
    const edgesOf = (s: unknown, args: readonly unknown[]): readonly SearchEdge[] =>
      this.#edgesOf(s as Cells, (byKey.get(JSON.stringify(args[0])) ?? subactions[0]) as Subaction)
    const then = (state: unknown, ...args: readonly unknown[]): void => {
      const s = state as Cells
      const label = action.over === null ? '' : (args.at(-1) as readonly string[]).join('\n')
      const { to } = edgesOf(s, args).find(({ outcome }) => outcome.join('\n') === label) as SearchEdge
      const from = this.nodeOf(s) as SearchNode
      for (const slot of this.#slots) if (to.cells[slot] !== from.cells[slot]) s[slot] = to.cells[slot]
      s[nodeSlot] = to.parent === null ? initialNodeId : to.id
    }
    return action.over === null
      ? { ...action, when: (s, ...args) => edgesOf(s, args).length > 0, then }
      : { ...action, over: (s, ...args) => edgesOf(s, args).map(({ outcome }) => outcome), then }
  }

  replayView(name: string): StateEquivalence {
    const classOf = (s: unknown): number | null => {
      const node = this.nodeOf(s as Cells)
      return node && (node.representative ?? node).id
    }
    const isMerged = (s: unknown): boolean => Boolean(this.nodeOf(s as Cells)?.representative)
    return { name, parts: [classOf], recorded: { hasMergedInitial: () => this.search.hasMergedInitial, isMerged } }
  }

  /**
   * Returns a version of a property that looks up the results that the search recorded. Liveness properties are returned as they are, and
   * get their context from `contextOf`.
   */
  replayProperty(name: string, property: Property): Property {
    if (property.kind === 'step') {
      const check = (before: unknown, after: unknown): boolean | string => {
        const to = this.nodeOf(after as Cells)
        const edge = this.#expand(before as Cells)?.edges.find((one) => one.to === to && one.failures?.has(name))
        return toResult(edge?.failures?.get(name))
      }
      return { ...property, check }
    }
    if (property.kind !== 'always') return property
    const parts = Object.keys(property.parts).map((part) => [
      part,
      (s: Cells) => toResult(this.nodeOf(s)?.failures?.get(checkKey(name, part))),
    ])
    return { ...property, parts: Object.fromEntries(parts) }
  }

  /** Returns the message of the Assert that fails in a step from this state, or true if none does. */
  checkAsserts(s: Cells): true | string {
    const error = this.#expand(s)?.failure?.error
    return error instanceof FailedAssert ? error.message : true
  }
}

function toResult(failure: CheckFailure | undefined): boolean | string {
  if (failure instanceof UserError) throw failure
  return failure ?? true
}
