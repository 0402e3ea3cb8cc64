/**
 * Which steps commute: where both are enabled, either can be taken first, and the other then does the same as before, with the same result. It is
 * judged by what was observed of them, the parts that they read and what they did, and errs towards "no".
 *
 * Source: Godefroid, Partial-Order Methods for the Verification of Concurrent Systems, 1996, ch. 3 and 5.
 */
import type { Json } from '../../core/json.ts'
import { hashPair } from '../../core/pair-table.ts'
import { bagKind, fifoKind, setKind } from '../language/collections.ts'
import type { Probes, ReadPart } from '../memo/projections.ts'
import { type Recorded, sameRecord } from '../memo/tracking.ts'
import type { Source } from './action-table.ts'
import { affects, type EngineOperation, swap } from './operations.ts'
import type { SlotValues } from './slot-values.ts'

/** What an instance does for all states that agree on what it reads. */
interface InstanceEffect {
  /** All slots that it has to do with. */
  readonly slots: readonly number[]
  readonly reads: readonly { readonly slot: number; readonly part: ReadPart | null }[]
  /** The element of a collection that is the argument, by its number. */
  readonly taken: { readonly slot: number; readonly element: number } | null
  readonly writes: readonly number[]
  readonly operations: readonly (EngineOperation & { readonly slot: number })[]
}

/** What was observed of an instance. Of most, nobody asks what they commute with. */
interface ObservedStep {
  readonly instance: number
  readonly reads: readonly number[]
  readonly done: Recorded
  readonly source: Source | null
  effect: InstanceEffect | null
}

export class Independence {
  readonly #probes: Probes
  readonly #values: SlotValues
  readonly #elementOf: (instance: number) => number
  readonly #outcomes: ObservedStep[] = []
  /** By hash. */
  readonly #numbers: Map<number, readonly number[]> = new Map()

  /** @param elementOf the number of the element that an instance takes from a source */
  constructor(probes: Probes, values: SlotValues, elementOf: (instance: number) => number) {
    this.#probes = probes
    this.#values = values
    this.#elementOf = elementOf
  }

  /** How many outcomes there are. */
  get size(): number {
    return this.#outcomes.length
  }

  /** The number of what an instance does where it reads this. `source` is where its argument is taken from, if it is a collection. */
  numberOf(instance: number, reads: readonly number[], done: Recorded, source: Source | null): number {
    const hash = hashOf(instance, reads, done)
    const alike = this.#numbers.get(hash)
    const known = alike?.find((number) => isSame(this.#outcomes[number] as ObservedStep, instance, reads, done))
    if (known !== undefined) return known
    const number = this.#outcomes.push({ instance, reads: this.#probes.kept(reads), done, source, effect: null }) - 1
    this.#numbers.set(hash, [...(alike ?? []), number])
    return number
  }

  commute(one: number, other: number): boolean {
    const a = this.#effectOf(one)
    const b = this.#effectOf(other)
    // Most are about different processes.
    if (!meet(a.slots, b.slots)) return true
    const valueOf = (argument: number): Json => this.#values.argumentValue(argument)
    if (disturbs(a, b, valueOf) || disturbs(b, a, valueOf)) return false
    return a.operations.every((x) => b.operations.every((y) => x.slot !== y.slot || swap(x, y)))
  }

  #effectOf(number: number): InstanceEffect {
    const outcome = this.#outcomes[number] as ObservedStep
    if (outcome.effect !== null) return outcome.effect
    const { instance, reads, done, source } = outcome
    const writes = done.writes.map(([slot]) => slot)
    const operations = done.operations.map(([slot, operation]) => ({ slot, ...this.#values.operationAt(operation) }))
    outcome.effect = {
      slots: [
        ...new Set([...this.#probes.slotsOf(reads), ...writes, ...operations.map(({ slot }) => slot), ...(source ? [source.slot] : [])]),
      ],
      reads: this.#probes.distinct(reads).map((probe) => this.#probes.partOf(probe)),
      taken: source && { slot: source.slot, element: this.#elementOf(instance) },
      writes,
      operations,
    }
    return outcome.effect
  }
}

/** Small enough for V8 to keep it as an integer. */
function hashOf(instance: number, reads: readonly number[], { writes, operations }: Recorded): number {
  let hash = instance
  for (const probe of reads) hash = hashPair(hash, probe)
  for (const [, value] of writes) hash = hashPair(hash, value)
  for (const [, operation] of operations) hash = hashPair(hash, operation)
  return hash >> 2
}

function isSame(known: ObservedStep, instance: number, reads: readonly number[], done: Recorded): boolean {
  if (known.instance !== instance || known.reads.length !== reads.length) return false
  return known.reads.every((probe, i) => probe === reads[i]) && sameRecord(known.done, done)
}

function meet(slots: readonly number[], others: readonly number[]): boolean {
  for (let i = 0; i < slots.length; i++) if (others.includes(slots[i] as number)) return true
  return false
}

/** Whether what one does may change what the other reads or writes, or on what it works. */
function disturbs({ writes, operations }: InstanceEffect, other: InstanceEffect, valueOf: (argument: number) => Json): boolean {
  if (meet(writes, other.slots)) return true
  return operations.some((operation) => {
    const { taken, reads } = other
    if (taken?.slot === operation.slot && !keeps(operation, taken.element)) return true
    return reads.some(({ slot, part }) => slot === operation.slot && affects(operation, part, valueOf))
  })
}

/** Whether an element of a collection is still there, or still in front, after an operation. */
function keeps({ kind, name, argument }: EngineOperation, element: number): boolean {
  if (kind === fifoKind) return name === 'push'
  return (kind === bagKind || kind === setKind) && (name === 'add' || argument !== element)
}
