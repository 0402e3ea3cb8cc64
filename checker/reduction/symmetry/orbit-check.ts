/**
 * Verifies a symmetry of values during the search. For every explored state s and permutation p:
 * - each state property, `done` and the boundary have the same value in s and p(s);
 * - the steps from s and from p(s) reach the same orbits, and violate the same step properties on the way to each;
 * - the view of p(s) is the image of the view of s.
 *
 * The orbits then form a bisimulation, so by induction every reachable state is in the orbit of an explored one, at the same depth. This
 * needs neither symmetric initial states, nor that p maps each successor of s to a successor of p(s), which a CHOOSE among ties violates.
 *
 * Only suspect functions are compared; see `ValueSymmetry.watch`. A state must therefore be checked after its expansion. The comparison
 * is skipped in the states for which `ValueSymmetry.createShortcut` suffices.
 */
import { memoize } from '../../../core/collections.ts'
import { badModel, isUserError, messageWithoutFix } from '../../../core/errors.ts'
import type { Machine } from '../../engine/machine.ts'
import type { SymmetrySubject, ValueSymmetry } from '../../language/value-symmetry.ts'
import type { MemoizedFunction } from '../../memo/memo.ts'
import type { Canonicalizer } from '../../store/canonical-set.ts'
import { memoizeComponent } from '../view.ts'
import { ImageComparison } from './comparison.ts'
import { type OrbitEdge, type StatePermutation, spanOrbit } from './state-images.ts'
import { ActionSymmetry, listSteps } from './steps.ts'
import { listPredicates, type SymmetricPredicate, type SymmetryVerifier } from './symmetry-check.ts'
import { SymmetryError } from './symmetry-error.ts'
import type { Transpositions } from './transpositions.ts'

interface Watched<T> {
  readonly subject: T
  readonly isSuspect: () => boolean
  readonly isSuspectIn: (state: Int32Array) => boolean
}

export interface OrbitCheckInputs {
  readonly symmetry: ValueSymmetry
  /** The permutations of states that generate the symmetry group, in the order of `symmetry.generators`. */
  readonly generators: readonly StatePermutation[]
  /** The swaps of two processes, or `null` if the permutations do not map slots to slots. */
  readonly transpositions: Transpositions | null
  readonly canonicalizer: Canonicalizer
}

export class OrbitCheck implements SymmetryVerifier {
  /** Whether some steps were found to agree only up to permutation, so that the orbits may contain unreachable states. */
  isApproximate = false
  readonly #machine: Machine
  readonly #inputs: OrbitCheckInputs
  /** Tests for exact symmetry, which is sufficient and can be cached by read set. */
  readonly #comparison: ImageComparison | null
  readonly #predicates: readonly Watched<SymmetricPredicate>[]
  readonly #actions: readonly Watched<number>[]
  readonly #view: Omit<Watched<readonly MemoizedFunction<unknown>[]>, 'isSuspectIn'> | null
  /** The symmetry check of each action, indexed by action and created on first use. */
  readonly #exactSteps: ActionSymmetry[] = []
  /** The number of states still to be checked whose properties were evaluated by an earlier process. */
  #restored = 0

  constructor(machine: Machine, inputs: OrbitCheckInputs) {
    const { symmetry, transpositions } = inputs
    const { actions, alikeBy } = machine.program
    const watched = <T>(subject: T, about: SymmetrySubject): Watched<T>[] => {
      const isSuspect = symmetry.watch(about)
      if (isSuspect === null) return []
      const isSymmetricIn = symmetry.createShortcut(about, machine.values)
      return [{ subject, isSuspect, isSuspectIn: (state) => isSuspect() && !isSymmetricIn?.(state) }]
    }
    this.#machine = machine
    this.#inputs = inputs
    this.#comparison = transpositions && new ImageComparison(transpositions)
    this.#predicates = listPredicates(machine).flatMap((predicate) => watched(predicate, predicate.subject))
    this.#actions = actions.flatMap(({ name }, action) => watched(action, { kind: 'action', name }))
    const isSuspect = alikeBy && symmetry.watch({ kind: 'view' })
    this.#view = isSuspect && {
      subject: symmetry.components.map((component) => memoizeComponent(machine, 'the view', component)),
      isSuspect,
    }
  }

  /** Whether the model is symmetric by construction. */
  get isNeedless(): boolean {
    return this.#predicates.length === 0 && this.#actions.length === 0 && this.#view === null
  }

  get isIdle(): boolean {
    return this.#restored === 0 && !this.hasSuspectPredicate && !this.hasSuspectAction && !this.#view?.isSuspect()
  }

  get hasSuspectAction(): boolean {
    return this.#actions.some(isSuspectNow)
  }

  get hasSuspectPredicate(): boolean {
    return this.#predicates.some(isSuspectNow)
  }

  get bytes(): number {
    return this.#comparison?.bytes ?? 0
  }

  /** Prepares for a search that resumes with this many unexpanded states. What the earlier process suspected or found is lost. */
  resume(frontier: number): void {
    this.#restored = frontier
    this.isApproximate ||= this.#actions.length > 0
  }

  check(state: Int32Array): void {
    if (this.#restored > 0) {
      this.#restored--
      for (const { subject } of this.#predicates) subject.ask(state)
    }
    if (this.hasSuspectPredicate) this.checkPredicates(state)
    if (this.hasSuspectAction || this.#view?.isSuspect())
      this.#onImages(state, (orbit) => {
        if (this.#view?.isSuspect()) this.#checkView(this.#view.subject, [state, ...orbit().map((edge) => edge.state)])
        this.#checkActions(state, orbit)
      })
  }

  checkPredicates(state: Int32Array): void {
    this.#onImages(state, (orbit) => {
      for (const { subject } of this.#predicates.filter(({ isSuspectIn }) => isSuspectIn(state)))
        this.#checkPredicate(subject, state, orbit)
    })
  }

  checkPruned(state: Int32Array): void {
    const boundary = this.#predicates.find(({ subject }) => subject.subject.kind === 'boundary')
    if (boundary?.isSuspect()) this.#onImages(state, (orbit) => this.#checkPredicate(boundary.subject, state, orbit))
  }

  /** Runs a comparison. The images of a state may be unreachable, so an evaluation error in one refutes the symmetry, not the model. */
  #onImages(state: Int32Array, compare: (orbit: () => readonly OrbitEdge[]) => void): void {
    try {
      compare(memoize(() => spanOrbit(state, this.#inputs.generators, this.#machine.settings.orbitSizeMax)))
    } catch (error) {
      if (!isUserError(error) || error instanceof SymmetryError) throw error
      throw this.#refute(`a permutation of a reachable state cannot be evaluated (${messageWithoutFix(error)})`)
    }
  }

  #checkPredicate(predicate: SymmetricPredicate, state: Int32Array, orbit: () => readonly OrbitEdge[]): void {
    if (this.#comparison?.findAsymmetry(predicate, state) === null) return
    const expected = predicate.ask(state)
    const edge = orbit().find((one) => predicate.ask(one.state) !== expected)
    if (edge !== undefined) throw this.#refuteBy(predicate.name, edge.generator)
  }

  #checkView(components: readonly MemoizedFunction<unknown>[], orbit: readonly Int32Array[]): void {
    const { symmetry, generators } = this.#inputs
    for (const state of orbit)
      for (const [generator, permutation] of symmetry.generators.entries()) {
        const image = (generators[generator] as StatePermutation).apply(state)
        if (components.some((component) => component.ask(image) !== permutation.apply(component.ask(state))))
          throw this.#refuteBy(this.#machine.program.alikeBy?.name as string, generator)
      }
  }

  #checkActions(state: Int32Array, orbit: () => readonly OrbitEdge[]): void {
    const { actions } = this.#machine.program
    const inexact = this.#actions.flatMap(({ subject, isSuspectIn }) =>
      isSuspectIn(state) && !this.#isExact(subject, state) ? [subject] : [],
    )
    if (inexact.length === 0) return
    this.isApproximate = true
    const expected = this.#describeSteps(inexact, state)
    const expectedOfAll = memoize(() => this.#describeSteps([...actions.keys()], state))
    for (const { from, state: image, generator } of orbit()) {
      if (this.#describeSteps(inexact, image) === expected) continue
      // Another action may reach the orbits that these miss.
      if (this.#describeSteps([...actions.keys()], image) === expectedOfAll()) continue
      const [property] = inexact
        .flatMap((one) => [...listSteps(this.#machine, one, from), ...listSteps(this.#machine, one, image)])
        .flatMap(({ violated }) => violated || [])
      if (property !== undefined) throw this.#refuteBy(`property ${property}`, generator)
      const action = inexact.find((one) => this.#describeSteps([one], from) !== this.#describeSteps([one], image)) ?? inexact[0]
      throw this.#refuteBy(`action ${actions[action as number]?.name}`, generator)
    }
  }

  #isExact(action: number, state: Int32Array): boolean {
    const { transpositions } = this.#inputs
    if (transpositions === null || this.#comparison === null) return false
    this.#exactSteps[action] ??= new ActionSymmetry(this.#machine, transpositions, action, state)
    return this.#exactSteps[action].findAsymmetry(this.#comparison, state) === null
  }

  /** Returns a canonical text for the orbits that these actions reach from a state, with the step properties that they violate. */
  #describeSteps(actions: readonly number[], state: Int32Array): string {
    const steps = actions.flatMap((action) => listSteps(this.#machine, action, state))
    const texts = steps.map(({ target, violated }) => `${this.#inputs.canonicalizer.canonicalize(target).join()} ${violated}`)
    return [...new Set(texts)].sort().join(';')
  }

  #refuteBy(label: string, generator: number): SymmetryError {
    return this.#refute(`${label} behaves differently when ${this.#inputs.generators[generator]?.description}`)
  }

  #refute(finding: string): SymmetryError {
    const problem = `symmetry of model ${this.#machine.program.model.name}: ${finding}`
    const option = '--trust-symmetry (trustSymmetry)'
    return new SymmetryError(
      badModel(`${problem}; check without symmetry, or use ${option} to skip this verification as TLC does`),
      `${problem}; ${option} skips this verification as TLC does, at the risk of missing states`,
    )
  }
}

function isSuspectNow({ isSuspect }: Watched<unknown>): boolean {
  return isSuspect()
}
