/** What a search has found: violations and witnesses, each with enough to rebuild its trace. */

import type { Space } from '../engine/space.ts'
import type { StateFinding } from '../engine/state-properties.ts'
import { deadlockProperty } from '../language/program.ts'
import type { PropertyKind, Trace } from '../language/trace.ts'

/** A path as instances from an initial state, or the state at its end for a search that keeps parents. */
export interface PathEnd {
  readonly state: number
  /** The last step, where it is the step itself that violates. */
  readonly instance?: number
  /** The whole path, where the search walked it. */
  readonly walk?: { readonly initial: number; readonly instances: readonly number[] }
  /** The same, where another thread walked it. */
  readonly trace?: Trace
}

export interface Found {
  readonly property: string
  readonly kind: PropertyKind
  readonly part: string | null
  readonly message: string
  readonly depth: number
  readonly place: PathEnd
}

export class Findings {
  readonly violations: Found[] = []
  /** The first violation or witness per property. */
  readonly first: Map<string, Found> = new Map()
  /** The property whose witness the search is for; null: it is for violations. */
  readonly witness: string | null
  readonly #max: number
  readonly #witnessed: (property: string) => void
  readonly #space: Space | null
  /** The properties of `violations`. */
  readonly #violated: Set<string> = new Set()
  /** How many states there were when as many violations had been found as were asked for. */
  statesThen: number | null = null

  /** With a space, violations of other properties are looked for a little longer. */
  constructor(
    max: number,
    witnessed: (property: string) => void,
    { space = null, witness = null }: { readonly space?: Space | null; readonly witness?: string | null } = {},
  ) {
    this.#max = max
    this.#witnessed = witnessed
    this.#space = space
    this.witness = witness
  }

  /** Whether as many violations have been found as were asked for, and, where some are of the same property, as many states again were seen. */
  get enough(): boolean {
    return (this.#space?.table.size ?? 0) >= this.enoughAt
  }

  /** With how many states that will be, if nothing more is found. */
  get enoughAt(): number {
    if (this.isWitnessed) return 0
    if (this.violations.length < this.#max) return Number.POSITIVE_INFINITY
    if (this.#space === null || !this.#isRepeated || !this.#mayFail(this.#space)) return 0
    this.statesThen ??= this.#space.table.size
    return 2 * this.statesThen
  }

  /** Whether the witness was found that the search is for. */
  get isWitnessed(): boolean {
    return this.witness !== null && this.first.has(this.witness)
  }

  get #isRepeated(): boolean {
    return this.violations.length > this.#violated.size
  }

  /** Whether there is a property that states or steps can violate, and that none has. */
  #mayFail({ machine }: Space): boolean {
    const { properties, done } = machine.program
    const others = [...properties].some(([name, { kind }]) => (kind === 'always' || kind === 'step') && !this.#violated.has(name))
    return others || (done !== null && !this.#violated.has(deadlockProperty))
  }

  states(findings: readonly StateFinding[], depth: number, place: PathEnd): void {
    for (const finding of findings) this.add({ ...finding, depth, place })
  }

  add(found: Found): void {
    if (!this.first.has(found.property)) this.first.set(found.property, found)
    if (found.kind === 'sometimes') this.#witnessed(found.property)
    else if (!this.#known(found) && this.#hasRoom(found)) {
      this.violations.push(found)
      this.#violated.add(found.property)
    }
  }

  /** A violation of another property takes the place of a repeated one. */
  #hasRoom({ property }: Found): boolean {
    if (this.violations.length < this.#max) return true
    if (this.#violated.has(property) || !this.#isRepeated) return false
    const isRepeated = (found: Found): boolean => found !== this.violations.find((other) => other.property === found.property)
    this.violations.splice(this.violations.findLastIndex(isRepeated), 1)
    return true
  }

  #known({ property, part, message, place }: Found): boolean {
    return this.violations.some(
      (other) =>
        other.property === property &&
        other.part === part &&
        other.message === message &&
        other.place.state === place.state &&
        other.place.instance === place.instance,
    )
  }
}
