/** Checks the step properties that watch one cell or family. */
import { invariant } from '../../core/invariant.ts'
import { PairMap } from '../../core/pair-map.ts'
import type { Program } from '../language/program.ts'
import { type PredicateResult, requirePredicateResult, type StepProperty, violationMessage } from '../language/properties.ts'
import { accessOf, type MemoContext, MemoizedFunction, MemoPolicy } from '../memo/memo.ts'
import { createDirectAccess } from '../memo/plain-access.ts'
import { Projections } from '../memo/projections.ts'
import { type TrackedValues, Tracker } from '../memo/tracking.ts'
import type { SlotValues } from './slot-values.ts'

/** A violated step property. */
export interface StepFailure {
  readonly property: string
  readonly message: string
}

interface StepCheck {
  readonly property: string
  readonly family: string
  readonly sentence: string
  readonly predicate: MemoizedFunction<PredicateResult>
  /** Projections into the pair of old and new values. */
  readonly projections: Projections
  /** Maps a state slot and a projection into the pair to the equivalent projection into that slot. */
  readonly stateProjections: PairMap
}

const [before, after] = [0, 1]

/**
 * Evaluates step properties about a single cell while successor lists are built. The old and new values are treated as a state of two
 * slots, so each property is memoized by its read set.
 */
export class StepPropertyChecker {
  /** The distinct sets of failures found so far. List entries refer to them by index. */
  readonly failures: (readonly StepFailure[])[] = []
  readonly #checks: readonly StepCheck[]
  readonly #program: Program
  readonly #failureIds: Map<string, number> = new Map()
  readonly #pair: Int32Array = new Int32Array(2)
  readonly #projections: Projections

  constructor(program: Program, memo: MemoContext, values: SlotValues) {
    this.#program = program
    this.#projections = memo.projections
    const { slots } = program.shape
    this.#checks = [...program.properties].flatMap(([name, property]) => {
      if (property.kind !== 'step' || property.slot === null) return []
      const slot = slots.findIndex(({ family }) => family === property.slot)
      return [createStepCheck(program, memo, name, { ...property, slot: property.slot }, values, slot)]
    })
  }

  watches(slot: number): boolean {
    return this.#checks.some(({ family }) => family === this.#program.shape.slots[slot]?.family)
  }

  /**
   * Checks a step, and returns the index of its violations in `failures`, or -1 if there are none.
   * @param changes the new value of each slot that the step changes
   * @param others violations already found for this step
   * @param reads receives the projections that the result depends on, unless it is `null`
   */
  check(
    changes: readonly (readonly [slot: number, value: number])[],
    state: Int32Array,
    others: readonly StepFailure[],
    reads: number[] | null,
  ): number {
    if (this.#checks.length + others.length === 0) return -1
    const failed = [...others]
    // The order of `changes` depends on how the effect was evaluated.
    for (const [slot, value] of this.#checks.length === 0 ? [] : changes.toSorted(([one], [other]) => one - other)) {
      this.#pair[before] = state[slot] as number
      this.#pair[after] = value
      const { name, family: written } = this.#program.shape.slots[slot] as { name: string; family: string }
      for (const check of this.#checks) {
        const { property, family, sentence } = check
        if (family !== written) continue
        const projectionsRead: number[] = []
        const result = check.predicate.call(this.#pair, reads && projectionsRead)
        // Translate each read, even of the new value, to a read of the old state: the parts that the step does not write come from there.
        for (const projection of projectionsRead) {
          const read = this.#toStateProjection(slot, projection, check)
          if (read !== null) reads?.push(read)
        }
        if (result !== true) failed.push({ property, message: `${name}: ${violationMessage(result, sentence)}` })
      }
    }
    return failed.length === 0 ? -1 : this.#internFailures(failed)
  }

  #toStateProjection(slot: number, projection: number, { projections, stateProjections }: StepCheck): number | null {
    const cached = stateProjections.get(slot, projection)
    if (cached >= 0) return cached
    const { part } = projections.partOf(projection)
    // Comparing the whole values needs no projection. The check runs only if the slot changes, and the caller has recorded that dependency.
    if (part?.kind === 'equals' && part.path.length + part.otherPath.length === 0) return null
    const found = part === null ? slot : this.#projections.of(slot, part.kind === 'equals' ? { kind: 'whole', path: part.path } : part)
    stateProjections.set(slot, projection, found)
    return found
  }

  #internFailures(failed: readonly StepFailure[]): number {
    const key = JSON.stringify(failed)
    const cached = this.#failureIds.get(key)
    if (cached !== undefined) return cached
    this.#failureIds.set(key, this.failures.length)
    this.failures.push(failed)
    return this.failures.length - 1
  }
}

/**
 * Creates the memoized check for one property.
 * @param member any slot of the family that the property applies to
 */
function createStepCheck(
  program: Program,
  memo: MemoContext,
  name: string,
  property: StepProperty & { slot: string },
  slotValues: SlotValues,
  member: number,
): StepCheck {
  const impossible = (): never => invariant(false, 'a step check must only read its two values') as never
  const values: TrackedValues = {
    nameOf: (slot) => `${property.slot} ${slot === before ? 'before' : 'after'} the step`,
    terms: slotValues.terms,
    valueOf: (_, id) => slotValues.valueOf(member, id),
    cellCodec: slotValues.cellCodec,
    slotAt: () => slotValues.slotAt(member),
    isEncoded: (_, term) => slotValues.isEncoded(member, term),
    intern: impossible,
    decoded: impossible,
    internDecoded: impossible,
    operation: impossible,
    apply: impossible,
    changed: impossible,
    affects: impossible,
    argument: impossible,
    answer: impossible,
  }
  const projections = new Projections({
    slots: 2,
    domainOf: () => 0,
    termOf: (_, id) => slotValues.termOf(member, id),
    sameBefore: () => -1,
    ...values,
  })
  memo.projections.dependents.push(projections)
  const tracker = new Tracker(values, projections, memo.tracker.missing, after)
  const direct = memo.direct && createDirectAccess(values, tracker, after)
  const pairContext: MemoContext = { ...memo, projections, tracker, direct, runs: 0 }
  const run = (): PredicateResult => {
    memo.runs++
    const access = accessOf(pairContext)
    return requirePredicateResult(property.check(access.get(before), access.get(after)), 'step')
  }
  const predicate = new MemoizedFunction(
    pairContext,
    new MemoPolicy(true),
    `property ${name} of model ${program.model.name}`,
    run,
    Object.is,
    { tier: memo.tiers.forFunction(), agree: Object.is },
  )
  return { property: name, family: property.slot, sentence: property.sentence, predicate, projections, stateProjections: new PairMap() }
}
