/**
 * The independence relation for sleep sets. Two steps commute if, whenever both are enabled, neither changes what the other does and both
 * orders give the same state. The test uses the steps' observed reads and effects, and is conservative: it may report independent steps as
 * dependent.
 *
 * Source: Godefroid, Partial-Order Methods for the Verification of Concurrent Systems, 1996, ch. 3 and 5.
 */
import type { Json } from '../../core/json.ts'
import { hashPair } from '../../core/pair-table.ts'
import { bagKind, fifoKind, setKind } from '../language/collections.ts'
import type { Projections, ReadPart } from '../memo/projections.ts'
import { isSameEffect, type RecordedEffect } from '../memo/recorded-effect.ts'
import type { Source } from './action-table.ts'
import { affects, type EngineOperation, operationsCommute } from './operations.ts'
import type { SlotValues } from './slot-values.ts'

/** The reads and effects of an outcome, decoded for the commutativity test. */
interface InstanceEffect {
  /** Every slot that the step reads, writes, operates on or takes its argument from. */
  readonly slots: readonly number[]
  readonly reads: readonly { readonly slot: number; readonly part: ReadPart | null }[]
  /** The collection element that the step takes as its argument, if any, by argument ID. */
  readonly taken: { readonly slot: number; readonly element: number } | null
  readonly writes: readonly number[]
  readonly operations: readonly (EngineOperation & { readonly slot: number })[]
}

/**
 * An outcome: an action instance with its read set and recorded effects. `effect` is computed lazily, since most outcomes are never
 * compared.
 */
interface ObservedStep {
  readonly instance: number
  readonly reads: readonly number[]
  readonly done: RecordedEffect
  readonly source: Source | null
  effect: InstanceEffect | null
}

/**
 * The maximum number of outcomes with an ID of their own, which bounds a matrix with one byte per pair. Later outcomes all get this ID, and
 * never enter a sleep set.
 */
export const outcomesMax: number = 2 ** 11

/** Assigns IDs to outcomes, and decides whether two of them commute. */
export class Independence {
  readonly #projections: Projections
  readonly #values: SlotValues
  readonly #elementOf: (instance: number) => number
  readonly #outcomes: ObservedStep[] = []
  /** Outcome IDs by hash. */
  readonly #idsByHash: Map<number, readonly number[]> = new Map()

  /** @param elementOf returns the argument ID of the element that an instance takes from its source */
  constructor(projections: Projections, values: SlotValues, elementOf: (instance: number) => number) {
    this.#projections = projections
    this.#values = values
    this.#elementOf = elementOf
  }

  /** The number of outcomes. */
  get size(): number {
    return this.#outcomes.length
  }

  /** Interns an outcome and returns its ID. `source` is the collection that supplies the instance's argument, if any. */
  internOutcome(instance: number, reads: readonly number[], done: RecordedEffect, source: Source | null): number {
    const hash = hashOf(instance, reads, done)
    const bucket = this.#idsByHash.get(hash)
    const existing = bucket?.find((id) => isSameOutcome(this.#outcomes[id] as ObservedStep, instance, reads, done))
    if (existing !== undefined) return existing
    if (this.size === outcomesMax) return outcomesMax
    const id = this.#outcomes.push({ instance, reads: this.#projections.internReadSet(reads), done, source, effect: null }) - 1
    this.#idsByHash.set(hash, [...(bucket ?? []), id])
    return id
  }

  commute(one: number, other: number): boolean {
    const a = this.#effectOf(one)
    const b = this.#effectOf(other)
    // The common case: the steps belong to different processes and share no slot.
    if (!intersects(a.slots, b.slots)) return true
    const valueOf = (argument: number): Json => this.#values.argumentValue(argument)
    if (interferes(a, b, valueOf) || interferes(b, a, valueOf)) return false
    return a.operations.every((x) => b.operations.every((y) => x.slot !== y.slot || operationsCommute(x, y)))
  }

  #effectOf(id: number): InstanceEffect {
    const outcome = this.#outcomes[id] as ObservedStep
    if (outcome.effect !== null) return outcome.effect
    const { instance, reads, done, source } = outcome
    const writes = done.writes.map(([slot]) => slot)
    const operations = done.operations.map(([slot, operation]) => ({ slot, ...this.#values.operationAt(operation) }))
    outcome.effect = {
      slots: [
        ...new Set([
          ...this.#projections.slotsOf(reads),
          ...writes,
          ...operations.map(({ slot }) => slot),
          ...(source ? [source.slot] : []),
        ]),
      ],
      reads: this.#projections.distinct(reads).map((projection) => this.#projections.partOf(projection)),
      taken: source && { slot: source.slot, element: this.#elementOf(instance) },
      writes,
      operations,
    }
    return outcome.effect
  }
}

/** Hashes an outcome into V8's small-integer range. */
function hashOf(instance: number, reads: readonly number[], { writes, operations }: RecordedEffect): number {
  let hash = instance
  for (const projection of reads) hash = hashPair(hash, projection)
  for (const [, value] of writes) hash = hashPair(hash, value)
  for (const [, operation] of operations) hash = hashPair(hash, operation)
  return hash >> 2
}

function isSameOutcome(existing: ObservedStep, instance: number, reads: readonly number[], done: RecordedEffect): boolean {
  if (existing.instance !== instance || existing.reads.length !== reads.length) return false
  return existing.reads.every((projection, i) => projection === reads[i]) && isSameEffect(existing.done, done)
}

function intersects(slots: readonly number[], others: readonly number[]): boolean {
  for (let i = 0; i < slots.length; i++) if (others.includes(slots[i] as number)) return true
  return false
}

/** Returns whether a step may change something that `other` reads or writes, or remove the element that `other` takes. */
function interferes({ writes, operations }: InstanceEffect, other: InstanceEffect, valueOf: (argument: number) => Json): boolean {
  if (intersects(writes, other.slots)) return true
  return operations.some((operation) => {
    const { taken, reads } = other
    if (taken?.slot === operation.slot && !preservesElement(operation, taken.element)) return true
    return reads.some(({ slot, part }) => slot === operation.slot && affects(operation, part, valueOf))
  })
}

/** Returns whether an operation is certain to leave `element` in its collection, or at the front of its queue. */
function preservesElement({ kind, name, argument }: EngineOperation, element: number): boolean {
  if (kind === fifoKind) return name === 'push'
  return (kind === bagKind || kind === setKind) && (name === 'add' || argument !== element)
}
