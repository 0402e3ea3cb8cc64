/**
 * A breadth-first search that evaluates a specification as often as TLC does with one worker, and without caches: each action once per
 * state, the constraints and action properties once per successor, and the invariants once per new state. This search defines the values of
 * TLCGet and Trace. Unlike TLC, it takes all instances of one action before the next action, as the engine does.
 *
 * The search is deterministic and advances on demand, so its graph is a pure function of the specification. That lets the engine check
 * it, and lets traces replay.
 */
import type { Property } from '../../checker/index.ts'
import { clock } from '../../core/clock.ts'
import { isUserError, type UserError } from '../../core/errors.ts'
import type { Cells } from '../semantics/store.ts'
import { type ModelValuePermutation, PermutationGroup } from '../semantics/symmetry.ts'
import type { Specification } from '../specification.ts'
import type { Subaction } from '../subactions.ts'
import type { TlcConfiguration } from '../syntax/configuration.ts'
import { functionOf, type TlaValue } from '../values/value.ts'
import { possibleRegister } from './operators.ts'
import { Registers, type RuntimeContext, type SearchPosition, type TlcStatistics } from './runtime.ts'

/** The result of a check other than `true`: `false`, a message, or the error that it threw. */
export type CheckFailure = false | string | UserError

export interface SearchNode extends SearchPosition {
  /** The index in `SequentialSearch.nodes`, or -1 if the node is not stored. */
  id: number
  /** True if a CONSTRAINT excludes the state. */
  isOutside: boolean
  /** The failed checks of the state, by `checkKey`. */
  failures: Map<string, CheckFailure> | null
  /** The result of expanding the node, or `null` until then. A node that a constraint excludes is never expanded. */
  expansion: NodeExpansion | null
  /** The node that is expanded instead of this one, because it has the same view and was found first. */
  representative: SearchNode | null
}

export interface SearchEdge {
  readonly subaction: Subaction
  readonly outcome: readonly string[]
  readonly to: SearchNode
  /** The failed action properties, by name. */
  readonly failures: ReadonlyMap<string, CheckFailure> | null
}

interface NodeExpansion {
  readonly edges: SearchEdge[]
  /** True if the state has a successor, even one that a constraint excludes. */
  hasSuccessor: boolean
  /** The error that ended the expansion. */
  failure: { readonly subaction: Subaction; readonly error: UserError } | null
  /** The length of the queue after the expansion. */
  queue: number
}

interface SequentialOptions {
  readonly configuration: TlcConfiguration
  readonly properties: Readonly<Record<string, Property>>
  /** Whether states that differ by a permutation of the SYMMETRY count as one. */
  readonly usesSymmetry: boolean
}

type StepFunction<T> = (before: Cells, after: Cells) => T

export function checkKey(property: string, part: string): string {
  return `${property}\n${part}`
}

export class SequentialSearch {
  readonly nodes: SearchNode[] = []
  /** The initial states, except those that the VIEW merges with an earlier one. */
  readonly initial: SearchNode[] = []
  /** How often each predicate under `_POSSIBLE` was true. */
  readonly witnesses: Map<string, number> = new Map()
  /** Whether a property has failed or an evaluation has thrown. */
  hasFailed = false
  hasDeadlock = false
  /** True if the VIEW has merged two initial states. */
  hasMergedInitial = false
  readonly #registers: Registers
  readonly #specification: Specification
  readonly #subactions: readonly Subaction[]
  readonly #constraints: readonly StepFunction<boolean>[]
  readonly #actionConstraints: readonly StepFunction<boolean>[]
  readonly #stateChecks: (readonly [key: string, check: (s: Cells) => unknown])[] = []
  readonly #stepChecks: (readonly [name: string, check: StepFunction<unknown>])[] = []
  readonly #view: (s: Cells) => TlaValue
  /** The symmetry group, or an empty list without symmetry. */
  readonly #permutations: readonly ModelValuePermutation[]
  /** The nodes inside the constraints, by view. */
  readonly #seen = new Map<TlaValue, SearchNode>()
  /** The nodes inside the constraints, in order of discovery. Those from `#head` on are the queue. */
  readonly #order: SearchNode[] = []
  #head = 0
  #generated = 0
  #diameter = 0
  readonly #started = clock.now()

  constructor(specification: Specification, { configuration, properties, usesSymmetry }: SequentialOptions) {
    const { constraints, actionConstraints, possible, view, symmetry } = configuration
    const test = (name: string): StepFunction<boolean> => specification.holdsOfSteps(specification.named(name))
    const count = (name: string): StepFunction<boolean> => {
      const holds = test(name)
      return (before, after) => {
        this.witnesses.set(name, (this.witnesses.get(name) ?? 0) + Number(holds(before, after)))
        return true
      }
    }
    this.#specification = specification
    this.#registers = new Registers(specification.runtime.initialRegisters)
    this.#subactions = [...specification.actions.values()].flat()
    this.#constraints = [...constraints.map(test), ...possible.filter((name) => !specification.isAction(name)).map(count)]
    this.#actionConstraints = [...actionConstraints.map(test), ...possible.filter((name) => specification.isAction(name)).map(count)]
    for (const [name, property] of Object.entries(properties)) {
      if (property.kind === 'step') this.#stepChecks.push([name, property.check])
      if (property.kind !== 'always') continue
      for (const [part, check] of Object.entries(property.parts)) this.#stateChecks.push([checkKey(name, part), check as never])
    }
    const viewOf = view === null ? null : specification.alias(view)
    this.#view = viewOf === null ? specification.runtime.host.recordOf : (s) => viewOf(s, s)
    const group = usesSymmetry && symmetry !== null ? PermutationGroup.generatedBy(specification.alias(symmetry)({}, {})) : null
    this.#permutations = group?.list(Number.POSITIVE_INFINITY) ?? []
    for (const cells of specification.initialCells()) this.#addInitial(cells)
  }

  /** True if `TLCSet("exit", TRUE)` has stopped the search with states left in the queue. */
  get isCutShort(): boolean {
    return this.#registers.isExiting && this.#head < this.#order.length
  }

  get statistics(): TlcStatistics {
    return {
      distinct: this.#seen.size,
      generated: this.#generated,
      initial: this.initial.length,
      queue: this.#order.length - this.#head,
      diameter: this.#diameter,
      duration: Math.floor((clock.now() - this.#started) / 1000),
    }
  }

  /** Returns a copy of the registers, with the counts of `_POSSIBLE`. */
  copyRegisters(): Registers {
    const registers = new Registers(this.#registers)
    if (this.witnesses.size > 0) registers.values.set(possibleRegister, functionOf([...this.witnesses]))
    return registers
  }

  /** Expands the next state in the queue. Returns false if the search has ended. */
  advance(): boolean {
    const node = this.#order[this.#head]
    if (node === undefined || this.#registers.isExiting) return false
    this.#head++
    const expansion: NodeExpansion = { edges: [], hasSuccessor: false, failure: null, queue: 0 }
    node.expansion = expansion
    for (const subaction of this.#subactions) {
      try {
        for (const { outcome, cells } of this.#at(node, () => this.#specification.successorsOf(subaction, node.cells))) {
          expansion.hasSuccessor = true
          const edge = this.#addSuccessor(node, cells)
          if (edge !== null && this.#specification.runtime.mode === 'sequential') expansion.edges.push({ subaction, outcome, ...edge })
        }
      } catch (error) {
        if (!isUserError(error) || this.#specification.runtime.mode !== 'sequential') throw error
        expansion.failure = { subaction, error }
        this.hasFailed = true
        break
      }
    }
    expansion.queue = this.#order.length - this.#head
    this.hasDeadlock ||= !expansion.hasSuccessor
    return true
  }

  /** Advances until a node is expanded. Returns `null` if it never is. */
  expand(node: SearchNode): NodeExpansion | null {
    const last = node.level
    while (node.expansion === null && !node.isOutside && (this.#order[this.#head]?.level ?? last) <= last && this.advance());
    return node.expansion
  }

  #at<T>(position: SearchPosition, evaluate: () => T): T {
    const context: RuntimeContext = { registers: this.#registers, position, statistics: () => this.statistics }
    return this.#specification.runtime.within(context, evaluate)
  }

  #addInitial(cells: Cells): void {
    const node = this.#generate(cells, null)
    if (!node.isOutside && this.#visit(node) !== node) {
      this.hasMergedInitial = true
      return
    }
    this.#store(node)
    this.initial.push(node)
    if (!node.isOutside) this.#order.push(node)
    this.#checkState(node)
  }

  /**
   * Checks and records a successor, and returns the edge to it. Returns `null` if an ACTION_CONSTRAINT excludes the step and it violates
   * nothing.
   */
  #addSuccessor(from: SearchNode, cells: Cells): Pick<SearchEdge, 'to' | 'failures'> | null {
    const node = this.#generate(cells, from)
    const isInside = !node.isOutside && this.#at(from, () => this.#actionConstraints.every((test) => test(from.cells, cells)))
    const known = isInside ? this.#visit(node) : node
    if (known === node) this.#checkState(node)
    const failures = this.#check(from, this.#stepChecks, (check) => check(from.cells, cells))
    if (isInside && known === node) this.#order.push(node)
    // An edge must end in the state that the step produced, which may differ from the first state with the same view.
    if (known !== node && (this.#specification.runtime.mode !== 'sequential' || isSameState(known.cells, cells)))
      return { to: known, failures }
    if (known !== node) node.representative = known
    if (isInside || failures !== null || node.failures !== null) this.#store(node)
    return node.id >= 0 || node.isOutside ? { to: node, failures } : null
  }

  #generate(cells: Cells, parent: SearchNode | null): SearchNode {
    const level = (parent?.level ?? 0) + 1
    const node: SearchNode = { id: -1, cells, level, parent, isOutside: false, failures: null, expansion: null, representative: null }
    this.#generated++
    node.isOutside = !this.#at(node, () => this.#constraints.every((test) => test(cells, cells)))
    return node
  }

  /** Returns the first node with the same view. If there is none, records and returns this node. */
  #visit(node: SearchNode): SearchNode {
    const view = this.#at(node, () => this.#view(node.cells))
    let known = this.#seen.get(view)
    for (const permutation of this.#permutations) known ??= this.#seen.get(permutation.apply(view))
    if (known !== undefined) return known
    this.#seen.set(view, node)
    this.#diameter = node.level
    return node
  }

  #store(node: SearchNode): void {
    node.id = this.nodes.push(node) - 1
  }

  #checkState(node: SearchNode): void {
    node.failures = this.#check(node, this.#stateChecks, (check) => check(node.cells))
  }

  #check<C>(at: SearchNode, checks: readonly (readonly [string, C])[], run: (check: C) => unknown): Map<string, CheckFailure> | null {
    let failures: Map<string, CheckFailure> | null = null
    for (const [key, check] of checks) {
      let result: unknown
      try {
        result = this.#at(at, () => run(check))
      } catch (error) {
        if (!isUserError(error) || this.#specification.runtime.mode !== 'sequential') throw error
        result = error
      }
      if (result === true) continue
      failures ??= new Map()
      failures.set(key, result as CheckFailure)
      this.hasFailed = true
    }
    return failures
  }
}

function isSameState(one: Cells, other: Cells): boolean {
  return JSON.stringify(one) === JSON.stringify(other)
}
