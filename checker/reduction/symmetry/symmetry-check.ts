/** Verifies the symmetry that a model declares. */
import { groupBy } from '../../../core/collections.ts'
import { badModel } from '../../../core/errors.ts'
import type { Machine } from '../../engine/machine.ts'
import { nameModelFunction } from '../../language/calls/blame.ts'
import { isLiveness, requirePredicateResult } from '../../language/properties.ts'
import type { SymmetrySubject } from '../../language/value-symmetry.ts'
import { MemoizedFunction, MemoPolicy } from '../../memo/memo.ts'
import { ComparedPart, ImageComparison, type PartResult } from './comparison.ts'
import type { PermutationImages } from './images.ts'
import { ActionSymmetry } from './steps.ts'
import { SymmetryError } from './symmetry-error.ts'
import type { Transposition, Transpositions } from './transpositions.ts'
import { ValueClasses } from './value-classes.ts'

/** Verifies a symmetry during the search. Both methods throw a `SymmetryError` that names the asymmetric property or action. */
export interface SymmetryVerifier {
  readonly bytes: number
  /** Whether the states that have been expanded so far need no verification. */
  readonly isIdle: boolean
  /** Verifies the symmetry on the orbit of a state that has been expanded. */
  check(state: Int32Array): void
  /** Verifies that the whole orbit of a pruned state is outside the boundary. */
  checkPruned(state: Int32Array): void
}

/**
 * Verifies a model's declared symmetry during the search. For every explored state s and permutation p:
 * - each state property, `done` and the boundary have the same value in s and p(s);
 * - the steps from p(s) are the images under p of the steps from s.
 *
 * Given symmetric initial states, it follows by induction that exploring one state per orbit misses nothing.
 *
 * Parts of the model are first checked one by one. After `mergePartsFrom` states, those with the same read set are merged to save
 * lookups. If a merged check fails, the parts are checked one by one again, to name the asymmetric one.
 * If the permutations can be listed, predicates are instead checked once per combination of `ValueClasses`.
 */
export class SymmetryCheck implements SymmetryVerifier {
  readonly isIdle = false
  readonly #machine: Machine
  readonly #transpositions: Transpositions
  readonly #comparison: ImageComparison
  readonly #predicates: readonly SymmetricPredicate[]
  readonly #boundary: SymmetricPredicate | undefined
  readonly #hasClasses: boolean
  #steps: readonly ActionSymmetry[] | null = null
  /** The merged parts, or an empty array while parts are checked one by one. */
  #merged: readonly ComparedPart[] = []
  #unmergedStates = 0

  constructor(machine: Machine, transpositions: Transpositions, images: PermutationImages | null) {
    this.#machine = machine
    this.#transpositions = transpositions
    this.#comparison = new ImageComparison(transpositions)
    this.#hasClasses = images !== null
    this.#predicates = listPredicates(machine, images)
    this.#boundary = this.#predicates.find(({ name }) => name === 'boundary')
  }

  get bytes(): number {
    return this.#predicates.reduce((sum, { bytes }) => sum + bytes, this.#comparison.bytes)
  }

  check(state: Int32Array): void {
    const comparison = this.#comparison
    this.#steps ??= this.#machine.program.actions.map((_, action) => new ActionSymmetry(this.#machine, this.#transpositions, action, state))
    if (this.#merged.length > 0) {
      if (this.#areMergedPartsSymmetric(this.#steps, state)) return
      this.#merged = []
      this.#unmergedStates = 0
    }
    for (const predicate of this.#predicates) this.#requireSymmetric(predicate.name, predicate.findAsymmetry(comparison, state))
    for (const [i, steps] of this.#steps.entries())
      this.#requireSymmetric(`action ${this.#machine.program.actions[i]?.name}`, steps.findAsymmetry(comparison, state))
    if (++this.#unmergedStates < this.#machine.settings.mergePartsFrom) return
    const all = [...(this.#hasClasses ? [] : this.#predicates), ...this.#steps.flatMap(({ fixed }) => fixed)]
    const registry: MergedPart[] = []
    this.#merged = Object.values(groupBy(all, ({ process, slots }) => `${process} ${slots.toSorted().join()}`)).map((parts) =>
      MergedPart.of(parts, registry),
    )
  }

  checkPruned(state: Int32Array): void {
    const boundary = this.#boundary
    if (boundary !== undefined) this.#requireSymmetric(boundary.name, boundary.findAsymmetry(this.#comparison, state))
  }

  #areMergedPartsSymmetric(steps: readonly ActionSymmetry[], state: Int32Array): boolean {
    const comparison = this.#comparison
    if (this.#hasClasses) for (const predicate of this.#predicates) if (predicate.findAsymmetry(comparison, state) !== null) return false
    for (const part of this.#merged) if (comparison.findAsymmetry(part, state) !== null) return false
    for (const action of steps) if (!action.areElementStepsSymmetric(comparison, state)) return false
    return true
  }

  #requireSymmetric(label: string, difference: Transposition | null): void {
    if (difference === null) return
    throw new SymmetryError(
      badModel(
        `symmetry of model ${this.#machine.program.model.name}: ${label} behaves differently when ${this.#transpositions.namesOf(difference)} are swapped; ${this.#transpositions.symmetry.remedy}`,
      ),
    )
  }
}

/** Returns the state properties, `done` and the boundary of a model. */
export function listPredicates(machine: Machine, images: PermutationImages | null = null): SymmetricPredicate[] {
  const { properties, done, boundary } = machine.program
  return [
    ...[...properties].flatMap(([name, property]) => {
      if (property.kind === 'step' || isLiveness(property)) return []
      const parts = Object.values(property.parts)
      return [
        new SymmetricPredicate(machine, images, { kind: 'property', name }, () =>
          parts.every((part) => requirePredicateResult(part(machine.view), property.kind) === true),
        ),
      ]
    }),
    ...(done === null ? [] : [new SymmetricPredicate(machine, images, { kind: 'done' }, () => done(machine.view))]),
    ...(boundary === null ? [] : [new SymmetricPredicate(machine, images, { kind: 'boundary' }, () => boundary(machine.view))]),
  ]
}

/** A state predicate that must be invariant under permutations. */
export class SymmetricPredicate extends ComparedPart {
  readonly subject: SymmetrySubject
  readonly name: string
  readonly #memoized: MemoizedFunction<boolean>
  readonly #classes: ValueClasses | null

  constructor({ memo, program, slots }: Machine, images: PermutationImages | null, subject: SymmetrySubject, test: () => boolean) {
    super(null)
    this.#classes = images && new ValueClasses(memo.projections, images, slots)
    this.subject = subject
    this.name = 'name' in subject ? `${subject.kind} ${subject.name}` : subject.kind
    // Never stop memoizing, because the read set is only tracked while memoization is on.
    const always = new MemoPolicy(true, Number.POSITIVE_INFINITY)
    const counted = (): boolean => {
      memo.runs++
      return test()
    }
    this.#memoized = new MemoizedFunction(memo, always, nameModelFunction(this.name, program), counted, Object.is)
  }

  get bytes(): number {
    return this.#classes?.bytes ?? 0
  }

  ask(state: Int32Array): boolean {
    return this.#memoized.ask(state)
  }

  /** Like `comparison.findAsymmetry`, but skips a state whose classes have been verified. */
  findAsymmetry(comparison: ImageComparison, state: Int32Array): Transposition | null {
    if (this.#classes?.isVerified(state)) return null
    const difference = comparison.findAsymmetry(this, state)
    if (difference === null) this.#classes?.markVerified(this.slots, state)
    return difference
  }

  evaluate(state: Int32Array, reads: number[]): PartResult {
    const projections = this.#classes && []
    const text = String(this.#memoized.call(state, projections))
    this.#classes?.addReads(projections ?? [])
    // Report every slot read in any state so far, which is a safe superset.
    for (const slot of this.#memoized.slots) reads.push(slot)
    return { text, after: () => text }
  }

  after(): ComparedPart {
    return this
  }
}

/** Several parts that are evaluated as one. */
class MergedPart extends ComparedPart {
  readonly #parts: readonly ComparedPart[]
  /** All merged parts created so far, so that equal ones are shared. */
  readonly #registry: MergedPart[]
  readonly #after: Map<Transposition, MergedPart> = new Map()

  private constructor(parts: readonly ComparedPart[], registry: MergedPart[]) {
    super(parts[0]?.process ?? null)
    this.#parts = parts
    this.#registry = registry
    registry.push(this)
  }

  static of(parts: readonly ComparedPart[], registry: MergedPart[]): MergedPart {
    return (
      registry.find((other) => other.#parts.length === parts.length && other.#parts.every((part, i) => part === parts[i])) ??
      new MergedPart(parts, registry)
    )
  }

  evaluate(state: Int32Array, reads: number[]): PartResult {
    const answers = this.#parts.map((part) => part.evaluate(state, reads))
    return {
      text: answers.map(({ text }) => text).join('\n'),
      after: (transposition) => answers.map((answer) => answer.after(transposition)).join('\n'),
    }
  }

  after(transposition: Transposition): ComparedPart {
    const cached = this.#after.get(transposition)
    if (cached !== undefined) return cached
    const parts = this.#parts.map((part) => part.after(transposition))
    const after = MergedPart.of(parts, this.#registry)
    this.#after.set(transposition, after)
    return after
  }
}
