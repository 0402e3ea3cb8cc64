/** Describes the SYMMETRY of a specification to the engine: its effect on states, and the formulas that need verification. */
import type { Json, Renaming } from '../checker/index.ts'
import type { Symmetry, SymmetrySubject, ValuePermutation, ValueSymmetry } from '../checker/internal.ts'
import { memoize } from '../core/collections.ts'
import { badModel } from '../core/errors.ts'
import { expandDefinition } from './semantics/calls.ts'
import { tryEvaluate } from './semantics/code.ts'
import type { Compiler } from './semantics/expressions.ts'
import type { Formula } from './semantics/scope.ts'
import { VectorSlots } from './semantics/slot-access.ts'
import type { SlotContent } from './semantics/slot-codecs.ts'
import { findOrderDependence, splitNextByAction } from './semantics/static-symmetry.ts'
import { type Cells, type Storage, type Stored, StoredState } from './semantics/store.ts'
import { type ModelValuePermutation, PermutationGroup } from './semantics/symmetry.ts'
import { TieDetector } from './semantics/ties.ts'
import { createTermEncoder } from './semantics/value-terms.ts'
import type { Subaction } from './subactions.ts'
import type { TlcConfiguration } from './syntax/configuration.ts'
import type { SourcePlace } from './syntax/tree.ts'
import { TieCheck } from './tie-check.ts'
import { materialize } from './values/operators.ts'
import { isLazy, type ModelValue, type Operand, type TlaValue } from './values/value.ts'

/** The parts of a compiled specification that its symmetry depends on. */
export interface SymmetricSpecification {
  readonly configuration: TlcConfiguration
  readonly storage: Storage
  readonly next: Formula
  readonly actions: ReadonlyMap<string, readonly Subaction[]>
  readonly isTrusted: boolean
  readonly generatesCode: boolean
  /** The ties that were met while compiling. Their outcome may have decided which subactions exist. */
  readonly earlyTies: ReadonlySet<SourcePlace>
  /** Returns whether a PROPERTY may constrain steps. */
  readonly concernsSteps: (property: string) => boolean
  readonly inState: (evaluate: () => TlaValue) => (s: Cells) => TlaValue
}

const remedy = 'check without symmetry'

export class DeclaredSymmetry {
  readonly #name: string
  readonly #compiler: Compiler
  readonly #named: (name: string) => Formula
  readonly #ties = new TieDetector()
  #tieCheck: TieCheck | null = null

  /** Evaluates the SYMMETRY. This must happen before any other formula is compiled, so that every CHOOSE reports its ties. */
  constructor(name: string, compiler: Compiler, named: (name: string) => Formula) {
    this.#name = name
    this.#compiler = compiler
    this.#named = named
    compiler.machine.ties = this.#ties
    // An invalid declaration is reported only by a search that uses it.
    const group = tryEvaluate(() => this.#evaluate())
    if (group !== null) this.#ties.restrictTo(group.members)
  }

  /**
   * Converts the SYMMETRY declaration to the engine's description of a symmetry.
   * @param numberOf returns the process number of a model value
   * @throws UserError `bad-model` if the declaration is not a set of permutations of model values
   */
  describe(specification: SymmetricSpecification, numberOf: (value: ModelValue) => number): Symmetry {
    const { storage } = specification
    const group = this.#evaluate()
    if (group === null)
      throw badModel(`SYMMETRY ${this.#name} is not supported, because it is not a set of permutations of model values; ${remedy}`)
    const numbers = new Map(group.members.map((member) => [member, numberOf(member)]))
    const members = new Map([...numbers].map(([member, number]) => [number, member]))
    const memberAt = (number: number): ModelValue => members.get(number) as ModelValue
    const permute = (to: Renaming) => group.permutation((member) => memberAt(to(numbers.get(member) as number))).apply
    const toRenaming =
      ({ apply }: ModelValuePermutation): Renaming =>
      (number) =>
        numbers.get(apply(memberAt(number)) as ModelValue) as number
    const rename = (_: number, held: Json, to: Renaming): Json => storage.permute(held as Stored, permute(to))
    return {
      ids: group.factors?.map((factor) => factor.map(numberOf)) ?? [],
      nameOf: (number) => memberAt(number).name,
      remedy,
      ofValues: {
        ...this.#describeOnValues(specification, group),
        listGroup: (max) => group.list(max)?.map(toRenaming) ?? null,
        permuteDecoded: (to) => {
          const after = permute(to)
          return (content) => storage.permuteDecoded(content as SlotContent, after)
        },
        createEncoder: (terms) => createTermEncoder(terms, numbers) as (value: unknown) => number,
      },
      slot: (slot, to) => storage.permutedSlot(slot, permute(to), remedy),
      value: rename,
      element: rename,
      collection: (slot) => (storage.isSet(slot) ? 'unordered' : null),
    }
  }

  #evaluate(): PermutationGroup | null {
    const { body, scope } = this.#named(this.#name)
    const { level, run } = this.#compiler.code(body, scope, 'now')
    return level === 0 ? PermutationGroup.generatedBy(materialize(run()), this.#ties.isMovable) : null
  }

  #describeOnValues(
    specification: SymmetricSpecification,
    group: PermutationGroup,
  ): Omit<ValueSymmetry, 'listGroup' | 'permuteDecoded' | 'createEncoder'> {
    const { configuration, storage, isTrusted, inState } = specification
    const compiler = this.#compiler
    const onStates = ({ description, apply }: ModelValuePermutation): ValuePermutation => ({
      description,
      apply,
      onVectors: (values) => {
        const slots = new VectorSlots(values)
        return (state, sink) => {
          slots.load(state)
          slots.discardWrites()
          const variables = new StoredState(storage, slots, null)
          const image = compiler.machine.names.map((_, variable) => ({ value: apply(variables.whole(variable)) }))
          storage.write(slots, image)
          slots.endSuccessor()
          slots.flush(sink)
        }
      },
    })
    const componentsOf = (formula: Formula): (() => TlaValue)[] => {
      const { body, ...inside } = expandDefinition(compiler, formula)
      if (body.kind !== 'tuple') return [compiler.value({ ...inside, body })]
      return body.elements.flatMap((element) => componentsOf({ ...inside, body: element }))
    }
    const components =
      configuration.view === null
        ? compiler.machine.names.map((_, variable) => () => compiler.machine.now(variable))
        : componentsOf(this.#named(configuration.view))
    const isFixed = (value: Operand): boolean => !isLazy(value) && group.generators.every(({ apply }) => apply(value) === value)
    const formulasOf = this.#mapSubjects(specification)
    const choicesOf = memoize((subject: SymmetrySubject) => findOrderDependence(compiler, formulasOf(subject), isFixed))
    return {
      isTrusted,
      isProduct: group.factors !== null,
      generators: group.generators.map(onStates),
      components: components.map(inState),
      createShortcut: (subject, values) => {
        const choices = choicesOf(subject)
        if (choices === 'unknown' || !specification.generatesCode || choices.some((place) => specification.earlyTies.has(place)))
          return null
        this.#tieCheck ??= new TieCheck(compiler, storage, this.#ties.isMovable, isFixed)
        const { invariants, actionConstraints, properties } = configuration
        if (subject.kind === 'property' && invariants.includes(subject.name))
          return this.#tieCheck.createInvariantTest(this.#named(subject.name), values)
        // The verification of an action also covers the formulas that check its steps.
        if (subject.kind !== 'action' || actionConstraints.length > 0 || properties.some(specification.concernsSteps)) return null
        return this.#tieCheck.createActionTest(specification.actions.get(subject.name) ?? [], values)
      },
      watch: (subject) => {
        const choices = choicesOf(subject)
        if (choices === 'unknown') return () => true
        const { tied } = this.#ties
        return choices.length === 0 ? null : () => tied.size > 0 && choices.some((place) => tied.has(place))
      },
    }
  }

  /** Returns a function that lists the formulas that a function of the model evaluates. It may list more. */
  #mapSubjects({ configuration, next, actions, concernsSteps }: SymmetricSpecification): (subject: SymmetrySubject) => readonly Formula[] {
    const { invariants, properties, constraints, actionConstraints, view } = configuration
    const named = (names: readonly string[]): Formula[] => names.map(this.#named)
    const checked = [...invariants, ...properties]
    // A step that an ACTION_CONSTRAINT excludes is explored if it violates any property.
    const onSteps = named(actionConstraints.length > 0 ? [...actionConstraints, ...checked] : properties.filter(concernsSteps))
    const split = memoize(() => splitNextByAction(this.#compiler, next))
    return (subject) => {
      switch (subject.kind) {
        case 'action': {
          // The subaction for unexpected elements of a set runs the whole quantifier, whichever action it is listed under.
          const isOpen = actions.get(subject.name)?.some(({ args }) => args.includes('others'))
          return [...((isOpen ? null : split().get(subject.name)) ?? [next]), ...onSteps]
        }
        case 'property': {
          // The parts of a property are named `Name`, `Name.2` and so on. Other properties, such as `Assert`, may evaluate anything.
          const name = subject.name.replace(/\.\d+$/, '')
          return checked.includes(name) ? named([name]) : [next, ...onSteps, ...named([...checked, ...configuration.possible])]
        }
        case 'done':
          return actionConstraints.length > 0 ? [next] : []
        case 'boundary':
          // A state outside the constraints is kept if it violates a property.
          return named([...constraints, ...checked])
        case 'view':
          return named(view === null ? [] : [view])
      }
    }
  }
}
