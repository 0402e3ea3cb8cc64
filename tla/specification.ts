/** Compiles a module and its configuration into initial states, actions and properties. */

import type { StateEquivalence, StatePredicate, StepPredicate, Symmetry, TemporalFormula } from '../checker/internal.ts'
import type { Caveats } from '../core/caveats.ts'
import { UserError } from '../core/errors.ts'
import { listByAppearance } from './appearance.ts'
import { CodeGenerator, type GeneratedFunction } from './codegen/generator.ts'
import { Diagnostics } from './diagnostics.ts'
import { OutcomeLabels } from './outcome-labels.ts'
import { type ResolvedProgram, resolveProgram, type SpecificationSource } from './resolve/program.ts'
import { dependsOnSearch, findDrawPlaces, findEvaluationMode, findRandomStep, mayAssert } from './runtime/evaluation-mode.ts'
import { TlcRuntime } from './runtime/runtime.ts'
import { ActionCompiler } from './semantics/actions.ts'
import { type Alternative, alternativesOf } from './semantics/alternatives.ts'
import { expandDefinition, expandInvariant } from './semantics/calls.ts'
import { type Continuation, failure, tryEvaluate } from './semantics/code.ts'
import { ProgramEnvironment } from './semantics/environment.ts'
import { Compiler } from './semantics/expressions.ts'
import { claimsOf, type TemporalClaim } from './semantics/formulas.ts'
import { splitInvariant } from './semantics/invariants.ts'
import { storeFromValues, TlaMachine } from './semantics/machine.ts'
import type { Formula, Scope } from './semantics/scope.ts'
import { Splitting } from './semantics/splitting.ts'
import { type Cells, Storage, type StoredState } from './semantics/store.ts'
import { TemporalTranslator } from './semantics/temporal.ts'
import { ValueRules } from './semantics/value-rules.ts'
import { compileSubactions, type Subaction } from './subactions.ts'
import { DeclaredSymmetry } from './symmetry.ts'
import type { TlcConfiguration } from './syntax/configuration.ts'
import { type Expression, type Module, type NameExpression, type SourcePlace, sourceName } from './syntax/tree.ts'
import { ValueOrder } from './values/order.ts'
import { functionOf, LazySet, ListedSet, type ModelValue, type TlaValue } from './values/value.ts'

type FairnessClaim = Extract<TemporalClaim, { kind: 'fair' | 'last' }>

/** The options of `loadTla` that affect compilation. */
export interface TlaSettings {
  readonly strict?: boolean
  /** Orders strings and model values alphabetically instead of as TLC does, to replay a trace that was made so. */
  readonly isAlphabetical?: boolean
  /** Selects the evaluation mode `simulated`. */
  readonly isSimulated?: boolean
  readonly trustSymmetry?: boolean
  /** Returns the caveats about the files that have been read. */
  readonly listFileCaveats?: () => Caveats
}

/** A function of a state, or of the two states of a step. */
export interface StateFunction {
  readonly evaluate: (before: StoredState, after: StoredState) => unknown
  /** Generates JavaScript for the function, or returns `null` if that is not possible. */
  readonly generate: (generator: CodeGenerator) => GeneratedFunction | null
  /** Returns the function for the whole invariant, if this is a part of one. That function is faster than all the parts. */
  readonly whole?: () => object
}

export class Specification {
  readonly settings: TlaSettings
  readonly diagnostics: Diagnostics
  readonly runtime: TlcRuntime
  /** A call of a random operator in a step, which leaves the other draws unexplored. */
  readonly randomStep: NameExpression | null
  readonly storage: Storage
  readonly labels: OutcomeLabels = new OutcomeLabels()
  readonly actions: ReadonlyMap<string, readonly Subaction[]>
  /** Describes the SYMMETRY, given the process number of each model value. `null` if the configuration has none. */
  readonly describeSymmetry: ((numberOf: (value: ModelValue) => number) => Symmetry) | null
  /** Maps each model function that this class returns to its `StateFunction`, with which it can be evaluated without a state object. */
  readonly functions: WeakMap<object, StateFunction> = new WeakMap()
  /** The generator of JavaScript code, or `null` if only the closure evaluator has the required checks or side effects. */
  readonly generator: CodeGenerator | null
  readonly #machine: TlaMachine
  readonly #compiler: Compiler
  readonly #initial: readonly (readonly TlaValue[])[]
  readonly #search: ActionCompiler
  readonly #program: ResolvedProgram
  readonly #root: Scope
  readonly #configuration: TlcConfiguration
  readonly #actionConstraints: readonly (() => boolean)[]
  /** The property conjuncts to check on steps that an ACTION_CONSTRAINT excludes. */
  readonly #claims: readonly TemporalClaim[]
  /** The conjuncts of the specification that are fairness conditions. */
  readonly fairnessClaims: readonly FairnessClaim[]
  /**
   * The conjuncts of the specification other than Init, [][Next]_vars and fairness conditions. As in TLC, only liveness properties assume
   * them.
   */
  readonly premises: readonly TemporalClaim[]

  constructor(source: SpecificationSource, configuration: TlcConfiguration, settings: TlaSettings) {
    this.#configuration = configuration
    this.settings = settings
    this.diagnostics = new Diagnostics(settings.strict ?? false)
    const order = settings.isAlphabetical ? ValueOrder.alphabetical : new ValueOrder(() => listByAppearance(source, configuration))
    this.#program = resolveProgram(source, configuration, this.diagnostics)
    // A specification that expects an error with AssertError means the errors of TLC.
    const checksTypes = this.diagnostics.isStrict || this.#program.uses('AssertError')
    this.#machine = new TlaMachine(new ValueRules(order, checksTypes, (place, message) => this.diagnostics.warn(place, message)))
    const environment = new ProgramEnvironment(this.#program)
    this.#root = environment.root
    this.#machine.names.push(...this.#program.variables.map(sourceName))
    this.randomStep = findRandomStep(this.#program, configuration)
    this.runtime = new TlcRuntime(this.#machine, settings.isSimulated ? 'simulated' : findEvaluationMode(this.#program, configuration), {
      drawPlaces: settings.isSimulated ? findDrawPlaces(this.#program, configuration) : new Set(),
      checksDeadlock: configuration.checkDeadlock,
      evaluate: (name, mode) => this.#compiler.code(this.named(name).body, this.#root, mode).run(),
      diagnostics: this.diagnostics,
      textOf: (value) => this.#machine.rules.order.textOf(value),
      recordOf: (s) => functionOf([...this.variables(s)]),
    })
    this.#compiler = new Compiler(this.#machine, environment, {
      enabled: (action, scope) => ({ run: this.#compileActionTest(action, scope, true), level: 1, from: 0 }),
      taken: (action, scope) => ({ run: this.#compileActionTest(action, scope, false), level: 2, from: 0 }),
    })
    this.#search = new ActionCompiler(this.#compiler)
    this.generator = checksTypes || this.#machine.hasSideEffects ? null : new CodeGenerator(this.#compiler)
    const symmetry =
      configuration.symmetry === null ? null : new DeclaredSymmetry(configuration.symmetry, this.#compiler, (name) => this.named(name))
    if (configuration.periodic !== null)
      this.diagnostics.warn(
        this.#program.reference(configuration.periodic).place,
        `_PERIODIC ${configuration.periodic} is not evaluated, because its effect would depend on the machine's speed; use --time to limit the search, or a POSTCONDITION to report on it`,
      )
    this.#checkConstants()
    this.#checkAssumptions()
    const { init, next, fairnessClaims, premises = [] } = this.#behaviour(source.module)
    this.fairnessClaims = fairnessClaims
    this.premises = premises
    const initial = this.#initialStates(init)
    this.#initial = initial
    if (initial.length === 0) throw failure(init[0]?.body.place, 'there is no initial state')
    // A sequential search holds states as plain objects, which have no set slots.
    if (this.runtime.mode === 'cached') this.#findRanges()
    this.storage = new Storage(this.#machine.names, initial, this.#machine.ranges)
    this.#actionConstraints = configuration.actionConstraints.map((name) => this.#compiler.formula(this.named(name)))
    const propertyNames = this.hasActionConstraints ? configuration.properties : []
    this.#claims = propertyNames.flatMap((name) => this.claims(name).map((claim) => this.#unconditional(claim)))
    this.actions = compileSubactions(next, {
      compiler: this.#compiler,
      search: this.#search,
      storage: this.storage,
      labels: this.labels,
      runtime: this.runtime,
      shouldExplore: () => !this.#isConstrained || !this.hasActionConstraints || this.#shouldExploreStep(),
    })
    this.describeSymmetry =
      symmetry?.describe.bind(symmetry, {
        configuration,
        storage: this.storage,
        next,
        actions: this.actions,
        isTrusted: settings.trustSymmetry === true,
        generatesCode: this.generator !== null,
        earlyTies: new Set(this.#machine.ties?.tied),
        concernsSteps: (name) => this.claims(name).some(({ kind }) => kind !== 'always' && kind !== 'begins'),
        inState: (evaluate) => this.#inState(evaluate),
      }) ?? null
    this.runtime.context = null
  }

  initialCells(): Cells[] {
    return this.#initial.map((values) => {
      const cells: Cells = {}
      this.storage.write(
        this.storage.slotsOf(cells),
        values.map((value) => ({ value })),
      )
      return cells
    })
  }

  /** Returns the successors of a state by one subaction, ignoring ACTION_CONSTRAINT. */
  successorsOf(subaction: Subaction, s: Cells): ReturnType<Subaction['successors']> {
    const wasConstrained = this.#isConstrained
    this.#isConstrained = false
    try {
      return subaction.successors(s)
    } finally {
      this.#isConstrained = wasConstrained
    }
  }

  /** Returns true if a definition contains primes. */
  isAction(name: string): boolean {
    return this.#compiler.code(this.named(name).body, this.#root, 'now').level === 2
  }

  /** Evaluates a predicate that must not read variables. */
  holdsWithoutState(name: string): boolean {
    Object.assign(this.#machine, { store: null, after: null, next: [] })
    return this.#compiler.formula(this.named(name))()
  }

  /** Infers the ranges of set variables from type invariants such as `open \subseteq Clients`. */
  #findRanges(): void {
    const splitting = new Splitting(this.#compiler, 'and')
    const look = (formula: Formula): void => {
      const { body, scope, fresh } = expandInvariant(this.#compiler, formula, splitting)
      if (body.kind === 'and') for (const part of body.parts) look({ body: part, scope, fresh })
      if (body.kind !== 'name' || !['\\in', '\\subseteq'].includes(body.name)) return
      const [element, set] = body.args as [Expression, Expression]
      const range = body.name === '\\subseteq' ? set : set.kind === 'name' && set.name === 'SUBSET' ? set.args[0] : undefined
      const { binding } = element.kind === 'name' ? this.#compiler.resolve(element, scope) : { binding: null }
      if (range === undefined || binding?.kind !== 'variable') return
      const code = this.#compiler.code(range, scope, 'now')
      const value = code.level === 0 && code.from === Number.POSITIVE_INFINITY ? tryEvaluate(code.run) : null
      if (value instanceof ListedSet || value instanceof LazySet) this.#machine.ranges.set(binding.index, value)
    }
    for (const name of this.#configuration.invariants) look(this.named(name))
  }

  get hasAssumptions(): boolean {
    return this.#program.assumptions.length > 0
  }

  /**
   * Reports each constant whose replacement depends on the search, and cannot be evaluated without it. TLC evaluates constants before the
   * search starts, when registers and statistics have no values.
   */
  #checkConstants(): void {
    for (const { name, place, value } of this.#configuration.constants) {
      if (value.kind !== 'operator') continue
      const body = tryEvaluate(() => this.#program.reference(name))
      if (body?.kind !== 'name' || this.#program.definitions.get(body.name)?.kind !== 'constant') continue
      if (dependsOnSearch(this.#program, body) && tryEvaluate(this.#compiler.code(body, this.#root, 'now').run) === null)
        this.diagnostics.tolerate(place, `constant ${name} is replaced by ${value.name}, which has no value before the search starts`)
    }
  }

  #checkAssumptions(): void {
    for (const body of this.#program.assumptions)
      if (!this.#compiler.test(body, this.#root, 'now').run())
        throw failure(body.place, 'this assumption is false for the configured constants')
  }

  #behaviour(module: Module): {
    readonly init: readonly Formula[]
    readonly next: Formula
    readonly fairnessClaims: readonly FairnessClaim[]
    readonly premises?: readonly TemporalClaim[]
  } {
    const { specification, init, next } = this.#configuration
    const root = this.#root
    const place: SourcePlace = { module: module.name, line: 1, column: 1 }
    const named = (name: string): Formula => this.named(name)
    // A module without variables or a behaviour only has its assumptions checked.
    if (specification === null && init === null && next === null && this.#machine.names.length === 0) {
      const nothing = (value: boolean): Formula => ({ body: { place, kind: 'literal', value }, scope: root, fresh: [] })
      return { init: [nothing(true)], next: nothing(false), fairnessClaims: [] }
    }
    if (specification === null) {
      if (init === null || next === null)
        throw new UserError('bad-file', 'the configuration specifies no behaviour; add SPECIFICATION Spec, or INIT and NEXT')
      return { init: [named(init)], next: named(next), fairnessClaims: [] }
    }
    if (init !== null || next !== null)
      throw new UserError('bad-file', 'the configuration specifies two behaviours; remove SPECIFICATION, or INIT and NEXT')
    const claims = claimsOf(this.#compiler, named(specification)).flatMap((claim) => this.#resolveConstantCondition(claim))
    const steps = claims.flatMap((claim) => (claim.kind === 'steps' ? [claim] : []))
    const [step] = steps
    if (step?.body.kind !== 'box' || steps.length > 1)
      throw failure(place, `${specification} must have exactly one conjunct of the form [][Next]_vars`)
    const [free] = this.#uncoveredVariables({ ...step, body: step.body.variables })
    if (free !== undefined)
      throw failure(
        step.body.variables.place,
        `${specification} allows ${free} to change arbitrarily; the subscript of [Next]_ must include all variables`,
      )
    const restriction = claims.find(({ kind }) => kind === 'always')
    if (restriction?.kind === 'always')
      throw failure(
        restriction.body.place,
        `${specification} cannot have a conjunct []P for a state predicate P; add P to Init and P' to Next, or make P a CONSTRAINT`,
      )
    return {
      init: claims.flatMap((claim) => (claim.kind === 'begins' ? [claim] : [])),
      next: { body: step.body.action, scope: step.scope, fresh: step.fresh },
      fairnessClaims: claims.flatMap((claim) => (claim.kind === 'fair' || claim.kind === 'last' ? [claim] : [])),
      premises: claims.filter(({ kind }) => !['begins', 'steps', 'fair', 'last'].includes(kind)),
    }
  }

  /** Resolves a constant condition, as in `IsFair => WF_vars(Next)`, to the consequent or to nothing. */
  #resolveConstantCondition(claim: TemporalClaim): TemporalClaim[] {
    if (claim.kind !== 'from' || this.#compiler.code(claim.condition.body, claim.condition.scope, 'now').level > 0) return [claim]
    return this.#compiler.formula(claim.condition)() ? this.#resolveConstantCondition(claim.then) : []
  }

  #initialStates(init: readonly Formula[]): (readonly TlaValue[])[] {
    const machine = this.#machine
    const found: (readonly TlaValue[])[] = []
    const seen: ValueTrie = new Map()
    const end: Continuation = () => {
      const state = machine.names.map((name, variable) => {
        if (machine.next[variable] === undefined) throw failure(init[0]?.body.place, `Init does not assign a value to ${name}`)
        return machine.nextOf(variable)
      })
      if (addToTrie(seen, state) || found.length === 0) found.push(state)
      return false
    }
    machine.next = machine.names.map(() => undefined)
    for (const { fresh } of init) for (const slot of fresh) machine.locals[slot] = undefined
    init.reduceRight<Continuation>((go, { body, scope }) => this.#search.search(body, scope, 'next', go), end)()
    return found
  }

  get hasActionConstraints(): boolean {
    return this.#actionConstraints.length > 0
  }

  /** Returns true if the state has a successor, ignoring ACTION_CONSTRAINT. */
  hasSuccessor(s: Cells): boolean {
    this.#isConstrained = false
    try {
      return [...this.actions.values()].some((subactions) => subactions.some((subaction) => subaction.outcomes(s).length > 0))
    } finally {
      this.#isConstrained = true
    }
  }
  #isConstrained = true

  /** Compiles `ENABLED action` if `isAny` is set, and otherwise a test that `action` allows the assigned next state. */
  #compileActionTest(action: Expression, scope: Formula['scope'], isAny: boolean): () => boolean {
    const machine = this.#machine
    const { choices } = this.#search
    const before = choices.count
    const go = this.#compiler.withEnabling(isAny ? scope.instances : this.#compiler.enabling, () =>
      this.#search.search(action, scope, 'now', () => true),
    )
    choices.count = before
    return () => {
      const { next, after } = machine
      const made = [...choices.made]
      machine.next = machine.names.map((_, variable) => (isAny ? undefined : { value: machine.nextOf(variable) }))
      machine.after = null
      try {
        return go()
      } finally {
        machine.next = next
        machine.after = after
        choices.made.splice(0, choices.made.length, ...made)
      }
    }
  }

  named(name: string): Formula {
    return { body: this.#program.reference(name), scope: this.#root, fresh: [] }
  }

  #inState<T>(evaluate: () => T, forms?: Partial<StateFunction>): (s: Cells) => T {
    return this.#ofState((state) => this.#evaluateIn(state, evaluate), forms)
  }

  #evaluateIn<T>(state: StoredState, evaluate: () => T): T {
    const machine = this.#machine
    this.runtime.begin(state.cells)
    machine.store = state
    machine.after = null
    if (machine.next.length > 0) machine.next = []
    return evaluate()
  }

  #ofState<T>(ofStore: (state: StoredState) => T, forms?: Partial<StateFunction>): (s: Cells) => T {
    const ofCells = (s: Cells): T => ofStore(this.storage.of(s))
    this.functions.set(ofCells, { evaluate: ofStore, generate: () => null, ...forms })
    return ofCells
  }

  /** Compiles a VIEW to its tuple components, so that each has a small read set. */
  view(name: string): StateEquivalence['parts'] {
    const partsOf = (formula: Formula): StateEquivalence['parts'] => {
      const { body, ...inside } = expandDefinition(this.#compiler, formula)
      if (body.kind === 'tuple') return body.elements.flatMap((element) => partsOf({ ...inside, body: element }))
      const binding = body.kind === 'name' && body.args.length === 0 ? this.#compiler.resolve(body, inside.scope).binding : null
      const place = binding?.kind === 'variable' ? this.storage.layoutOf(binding.index) : null
      if (place?.isSet === false) return place.part.slots
      const part = { ...inside, body }
      return [this.#inState(this.#compiler.value(part), { generate: (generator) => generator.generateValue(part) })]
    }
    return partsOf(this.named(name))
  }

  /** The conjunction of the CONSTRAINTs. */
  get boundary(): (s: Cells) => boolean {
    const formulas = this.#configuration.constraints.map((name) => this.named(name))
    const keeps = formulas.map((formula) => this.#compiler.formula(formula))
    return this.#inState(() => keeps.every((test) => test()), { generate: (generator) => generator.generateTest(formulas, 'state') })
  }

  /**
   * Returns true if the step just generated should be explored. TLC also checks steps that ACTION_CONSTRAINT excludes, so an excluded step
   * is explored if it violates a property.
   */
  #shouldExploreStep(): boolean {
    return (
      this.#actionConstraints.every((test) => test()) ||
      !this.#actionPropertiesHold() ||
      this.#machine.inNext(() => this.runtime.inNextLevel(() => !this.#invariantsHold()), [])
    )
  }

  /** Returns true if the machine's current state satisfies every invariant. */
  #invariantsHold(): boolean {
    this.#invariants ??= [
      ...this.#configuration.invariants.flatMap((name) => [...this.#parts(name).values()]),
      ...this.#claimsOfKind('always').map((formula) => this.#compiler.formula(formula)),
    ]
    return this.#invariants.every((test) => test())
  }
  #invariants: readonly (() => boolean)[] | null = null

  /** Returns true if the step just generated satisfies every action property. */
  #actionPropertiesHold(): boolean {
    this.#steps ??= this.#claimsOfKind('steps').map((formula) => this.#compiler.formula(formula))
    return this.#steps.every((test) => test())
  }
  #steps: readonly (() => boolean)[] | null = null

  #claimsOfKind(kind: 'always' | 'steps'): Formula[] {
    return this.#claims.flatMap((claim) => (claim.kind === kind ? [claim] : []))
  }

  /** Drops a claim's initial condition if every initial state satisfies it. */
  #unconditional(claim: TemporalClaim): TemporalClaim {
    return claim.kind === 'from' && this.holdsInitially(claim.condition) === 'all' ? this.#unconditional(claim.then) : claim
  }

  /** A predicate per subaction that checks its `Assert` calls, or null if there are none. */
  get asserts(): Readonly<Record<string, (s: Cells) => true | string>> | null {
    if (!this.#program.uses('Assert')) return null
    const all = [...this.actions].flatMap(([name, subactions]) => subactions.map((subaction) => ({ name, subaction })))
    // Checking a subaction evaluates it a second time, so skip those that cannot fail.
    const checked = all.filter(
      ({ subaction: { alternatives } }) =>
        this.hasActionConstraints || alternatives.some((one) => mayAssert(this.#program, [one, ...one.guards])),
    )
    if (checked.length === 0) return all.length === 0 ? null : { '': this.#ofState(() => true as const) }
    return Object.fromEntries(
      checked.map(({ name, subaction }) => [
        [name, ...subaction.args].join(' '),
        this.#ofState(subaction.checkAsserts, { generate: (generator) => this.#generateAsserts(generator, subaction) }),
      ]),
    )
  }

  #generateAsserts(generator: CodeGenerator, { alternatives }: Subaction): GeneratedFunction | null {
    const action = this.hasActionConstraints ? null : generator.generateAction(alternatives)
    const sink = { assign: (): void => {}, emit: (): void => {} }
    return action && ((now) => action(now, sink) ?? true)
  }

  /** Generates the conjunction of the ACTION_CONSTRAINTs, and the test of `#shouldExploreStep` for a step that they exclude. */
  generateStepFilter(generator: CodeGenerator): GeneratedFunction | null {
    const { actionConstraints, invariants } = this.#configuration
    const named = (names: readonly string[]): Formula[] => names.map((name) => this.named(name))
    const isAllowed = generator.generateTest(named(actionConstraints), 'step')
    const holdsOfStep = generator.generateTest(this.#claimsOfKind('steps'), 'step')
    const holds = generator.generateTest([...named(invariants), ...this.#claimsOfKind('always')], 'state')
    return isAllowed && holdsOfStep && holds && ((now, next) => isAllowed(now, next) || !holdsOfStep(now, next) || !holds(next, next))
  }

  /** Returns the source text of a definition, shortened to fit a line. */
  sentence(name: string): string {
    const { body } = this.named(name)
    const binding = body.kind === 'name' ? this.#compiler.resolve(body, this.#root).binding : null
    const text = binding?.kind === 'operator' ? binding.text : name
    return text.length > sentenceMax ? `${text.slice(0, sentenceMax)} …` : text
  }

  /** Compiles an invariant to named conjuncts with small read sets. */
  invariant(name: string): Readonly<Record<string, (s: Cells) => boolean>> {
    // Splitting would change how often side effects happen.
    if (this.runtime.mode !== 'cached') return { '': this.holds(this.named(name)) }
    let undivided: object | undefined
    const whole = (): object => (undivided ??= this.holds(this.named(name)))
    const parts = [...this.#parts(name)].map(([part, test]) => [part, this.#inState(test, { whole })] as const)
    const [[, only] = [], ...others] = parts
    return only !== undefined && others.length === 0 ? { '': only } : Object.fromEntries(parts)
  }

  #parts(name: string): ReadonlyMap<string, () => boolean> {
    return splitInvariant(this.#compiler, name, this.named(name), (variable) => this.storage.partsOf(variable))
  }

  claims(name: string): TemporalClaim[] {
    return claimsOf(this.#compiler, this.named(name))
  }

  /** Translates a claim for the checker's tableau. */
  temporalFormula(claim: TemporalClaim): TemporalFormula {
    return new TemporalTranslator(this.#compiler, {
      state: (formula, isInitial) => (isInitial ? this.holdsAtFirst(formula) : this.holds(formula)) as StatePredicate,
      step: (formula) => this.holdsOfSteps(formula) as StepPredicate,
    }).translateClaim(claim)
  }

  holds(formula: Formula): (s: Cells) => boolean {
    return this.#inState(this.#compiler.formula(formula), { generate: (generator) => generator.generateTest([formula], 'state') })
  }

  /** Returns how many initial states satisfy a formula. */
  holdsInitially(formula: Formula): 'all' | 'some' | 'none' {
    const test = this.#compiler.formula(formula)
    this.runtime.begin(null)
    const count = this.#initial.filter((state) => {
      this.#machine.store = storeFromValues(state)
      this.#machine.after = null
      return test()
    }).length
    return count === 0 ? 'none' : count === this.#initial.length ? 'all' : 'some'
  }

  /** Decodes the variables of a state. */
  variables(s: Cells): ReadonlyMap<string, TlaValue> {
    const state = this.storage.of(s)
    return new Map(this.#machine.names.map((name, variable) => [name, state.whole(variable)]))
  }

  isInitial(s: Cells): boolean {
    return this.storage.isInitial(this.storage.slotsOf(s))
  }

  /** Compiles a predicate that is checked in initial states and true in all others. */
  holdsAtFirst(formula: Formula): (s: Cells) => boolean {
    const holds = this.#compiler.formula(formula)
    return this.#ofState((state) => !this.storage.isInitial(state.slots) || this.#evaluateIn(state, holds))
  }

  holdsOfSteps(formula: Formula): (before: Cells, after: Cells) => boolean {
    return this.#inStep(this.#compiler.formula(formula), (generator) => generator.generateTest([formula], 'step'))
  }

  /** Compiles an ALIAS, which may refer to the next state through primed variables. */
  alias(name: string): (now: Cells, next: Cells) => TlaValue {
    return this.#inStep(this.#compiler.value(this.named(name)))
  }

  #inStep<T>(evaluate: () => T, generate: StateFunction['generate'] = () => null): (before: Cells, after: Cells) => T {
    const ofStores = (before: StoredState, after: StoredState): T => {
      this.runtime.begin(before.cells)
      this.#machine.store = before
      this.#machine.after = after
      return evaluate()
    }
    const ofCells = (before: Cells, after: Cells): T => ofStores(this.storage.of(before), this.storage.of(after))
    this.functions.set(ofCells, { evaluate: ofStores, generate })
    return ofCells
  }

  /** Returns the variables that can change while a subscript such as `vars` stays unchanged. */
  #uncoveredVariables(formula: Formula): readonly string[] {
    const variablesIn = (one: Formula, isJoined = false): readonly string[] => {
      const { body, ...inside } = expandDefinition(this.#compiler, one)
      const into = (parts: readonly Expression[], areJoined: boolean): readonly string[] =>
        parts.flatMap((part) => variablesIn({ ...inside, body: part }, areJoined))
      if (body.kind === 'tuple') return into(body.elements, false)
      if (body.kind === 'record')
        return into(
          body.fields.map(([, value]) => value),
          false,
        )
      if (body.kind !== 'name') return []
      if (body.name === '\\o') return into(body.args, true)
      // A concatenation can stay unchanged while its operands change.
      const { binding } = this.#compiler.resolve(body, inside.scope)
      return binding.kind === 'variable' && !isJoined ? [binding.name] : []
    }
    const covered = variablesIn(formula)
    return this.#machine.names.filter((name) => !covered.includes(name))
  }

  /** Returns the alternatives of a fairness condition's action, or null if its subscript omits a variable. */
  alternativesIn({ steps, ...formula }: Extract<TemporalClaim, { kind: 'fair' }>): readonly Alternative[] | null {
    if (steps.kind !== 'angle' || this.#uncoveredVariables({ ...formula, body: steps.variables }).length > 0) return null
    return alternativesOf(this.#compiler, formula, '')
  }
}

const sentenceMax = 120

/** A set of lists of equal length. Unlike interned sequences, it can be garbage-collected. */
type ValueTrie = Map<TlaValue, ValueTrie | null>

/** Returns true if the list is not empty and was not in the trie yet. */
function addToTrie(root: ValueTrie, values: readonly TlaValue[]): boolean {
  let node: ValueTrie | null = root
  let isNew = false
  for (let i = 0; node !== null && i < values.length; i++) {
    let next: ValueTrie | null | undefined = node.get(values[i] as TlaValue)
    if (next === undefined) {
      isNew = true
      next = i === values.length - 1 ? null : new Map()
      node.set(values[i] as TlaValue, next)
    }
    node = next
  }
  return isNew
}
