/** Modules become scopes: names with what they stand for. */
import { UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { suggest } from '../../core/names.ts'
import type { ConfiguredValue, TlcConfiguration } from '../syntax/configuration.ts'
import { parseModule } from '../syntax/parser.ts'
import { placeText } from '../syntax/tokens.ts'
import type { Definition, Expression, Module, SourcePlace, Unit } from '../syntax/tree.ts'
import { ModelValue } from '../values/value.ts'
import { mentions } from './candidates.ts'
import { failure } from './code.ts'
import { libraries } from './graphs.ts'
import type { TlaMachine } from './machine.ts'
import { whereDefined } from './replacements.ts'
import { type Binding, Scope, standingFor } from './scope.ts'
import { builtIn, standard } from './standard.ts'

/** The text of a module and the name of its file; `null`: there is none. */
export type ReadModule = (name: string) => { readonly text: string; readonly file: string } | null

/** Modules of proofs: nothing in them is run. */
const forProvers = /(Theorems|Induction|_proofs?)$/

const configuration: SourcePlace = { module: 'the configuration', line: 0, column: 0 }

export class Modules {
  readonly root: Scope
  readonly assumptions: { readonly body: Expression; readonly scope: Scope }[] = []
  readonly #base: Scope
  readonly #machine: TlaMachine
  readonly #read: ReadModule
  #constants: TlcConfiguration['constants']
  readonly #parsed = new Map<string, Module>()
  /** The constants and variables of each instance. */
  readonly #parameters = new WeakMap<Scope, string[]>()
  /** The specification, and all modules that it extends. */
  #extended: ReadonlySet<Module> = new Set()
  /** Modules within others, whose names they know. */
  readonly #nested = new Set<Module>()

  constructor(machine: TlaMachine, read: ReadModule, { constants }: TlcConfiguration) {
    this.#machine = machine
    this.#read = read
    this.#constants = constants
    this.#base = new Scope(null, standard)
    this.root = new Scope(this.#base)
  }

  /** Loads the specification itself, whose constants have the values of the configuration. */
  load(module: Module): void {
    this.#parsed.set(module.name, module)
    this.#addNested(module)
    // The configuration can name what is LOCAL to the specification itself.
    const units = module.units.map((unit) => (unit.kind === 'local' ? unit.definition : unit))
    this.#extended = this.#withExtended(module)
    this.#constants = whereDefined(this.#constants, (name) => {
      const named = this.#module(name, configuration)
      return named === null ? [] : [...this.#withExtended(named)]
    })
    this.#extend({ ...module, units }, this.root, null, true, new Set())
    for (const { name, value } of this.#constants) {
      // Also where it is never evaluated.
      if (value.kind === 'operator' && this.root.get(value.name) === undefined)
        throw new UserError(
          'bad-file',
          `the configuration names ${value.name}, which is not defined${suggest(value.name, [...this.root.own.keys()])}`,
        )
      if (value.module === null && this.root.get(name)?.kind === 'variable')
        throw new UserError(
          'bad-file',
          `the configuration assigns a value to ${name}, which is a variable; assign it in the initial predicate`,
        )
      if (value.module !== null || this.root.has(name)) continue
      // What is built in is replaced for all modules.
      if (this.#base.has(name)) this.#base.set(name, this.#configured(value))
      else if (value.kind === 'operator' || !(value.value instanceof ModelValue && value.value.name === name))
        throw new UserError(
          'bad-file',
          `the configuration replaces ${name}, which is not defined${suggest(name, [...this.root.own.keys()])}`,
        )
    }
  }

  /**
   * @param outside the scope that gives an instance's constants and variables their values; `null` for the specification itself
   * @param isSpecification whether its definitions become those of the specification, which the configuration can replace
   */
  #extend(module: Module, scope: Scope, outside: Scope | null, isSpecification: boolean, seen: Set<string>): void {
    if (seen.has(module.name)) return
    seen.add(module.name)
    for (const { name, place } of module.extends) {
      const extended = this.#module(name, place)
      if (extended === null) this.#addLibrary(name, scope, isSpecification)
      else this.#extend(extended, scope, outside, isSpecification, seen)
    }
    this.#units(module, scope, outside, isSpecification)
  }

  #withExtended(module: Module): ReadonlySet<Module> {
    const all = new Set([module])
    for (const one of all) for (const { name, place } of one.extends) all.add(this.#module(name, place) ?? module)
    return all
  }

  #addLibrary(name: string, scope: Scope, isSpecification: boolean): void {
    for (const [operator, binding] of Object.entries(libraries.get(name) ?? {})) {
      const replaced = this.#replacement(operator, name, isSpecification)
      scope.set(operator, replaced === null ? binding : this.#configured(replaced))
    }
  }

  /** Whether an instance has the constants and variables of the specification, as far as it has any yet. */
  #isUnchanged(instance: Scope): boolean {
    return (this.#parameters.get(instance) ?? []).every((name) => instance.get(name) === this.root.get(name))
  }

  /** What a module has from a LOCAL INSTANCE of one that is built in, modules beside it may define anew. */
  #keepBuiltIn(module: Module, within: Scope): void {
    const units = [...this.#withExtended(module)].flatMap((one) =>
      one.units.map((unit) => (unit.kind === 'local' ? unit.definition : unit)),
    )
    const own = new Set(units.flatMap((unit) => ('names' in unit ? unit.names : 'name' in unit && unit.name !== null ? [unit.name] : [])))
    const mayHaveMore =
      this.#nested.has(module) || units.some((unit) => unit.kind === 'instance' && unit.name === null && !builtIn.has(unit.module))
    for (const [name, binding] of this.#base.own) {
      const isOfOthers = !mayHaveMore && !own.has(name) && !within.has(name) && within.get(name)?.kind === 'operator'
      if (isOfOthers || within.get(name) === binding) within.set(name, { ...this.#named(name), scope: this.#base })
    }
  }

  #units(whole: Module, scope: Scope, outside: Scope | null, isSpecification: boolean): void {
    const { units, name: module } = whole
    // What the configuration replaces in this module alone, such as Nat.
    const replaced = this.#constants.flatMap(({ name, value }): [string, Binding][] =>
      value.module === module && this.#base.has(name) ? [[name, this.#configured(value)]] : [],
    )
    const hasOwn = replaced.length > 0 || units.some(({ kind }) => kind === 'local')
    const within = hasOwn ? scope.with(replaced) : scope
    for (const unit of units.flatMap((one) => announced(one, units))) {
      if (unit.kind === 'constants' || unit.kind === 'variables') getOrMake(this.#parameters, scope, () => []).push(...unit.names)
      switch (unit.kind) {
        case 'constants':
          for (const name of unit.names) scope.set(name, outside === null ? this.#constant(name) : given(name, outside, scope))
          break
        case 'variables':
          for (const name of unit.names) this.#variable(name, scope, outside)
          break
        case 'assume':
          if (outside === null) this.assumptions.push({ body: unit.body, scope: within })
          break
        case 'module':
          break
        case 'local':
          this.define([unit.definition], within, within, module)
          break
        default:
          if (unit.kind === 'operator') refuseSecond(unit, scope)
          // A module that is both extended and used in an instance has its definitions once.
          this.define([unit], scope, within, module, isSpecification || (this.#extended.has(whole) && this.#isUnchanged(scope)))
      }
    }
    if (hasOwn) this.#keepBuiltIn(whole, within)
  }

  #variable(name: string, scope: Scope, outside: Scope | null): void {
    if (outside !== null) {
      const binding = given(name, outside, scope)
      scope.set(
        name,
        binding.kind === 'variable' || binding.kind === 'missing'
          ? binding
          : { ...this.#named(name), scope: outside, mapped: { instance: scope.instances.at(-1) as symbol, index: null } },
      )
      return
    }
    scope.set(name, { kind: 'variable', index: this.#machine.names.push(name) - 1, name })
  }

  #constant(name: string): Binding {
    const value = this.#replacement(name, '', true)
    return value === null ? { kind: 'missing', name } : this.#configured(value)
  }

  #configured(value: ConfiguredValue): Binding {
    return value.kind === 'operator' ? this.#named(value.name) : { kind: 'value', value: value.value }
  }

  #named(name: string): Extract<Binding, { kind: 'expression' }> {
    return {
      kind: 'expression',
      body: { kind: 'name', name, args: [], path: [], place: configuration },
      scope: this.root,
    }
  }

  /** @param within where the definitions themselves look names up */
  define(definitions: readonly Definition[], scope: Scope, within: Scope = scope, module = '', isSpecification = false): void {
    const recursive = new Set(definitions.flatMap((definition) => (definition.kind === 'recursive' ? definition.names : [])))
    for (const definition of definitions) {
      if (definition.kind === 'recursive') {
        for (const name of definition.names) scope.set(name, { kind: 'missing', name })
        continue
      }
      if (definition.kind === 'instance') {
        this.#instance(definition, scope, within, isSpecification)
        continue
      }
      const { name } = definition
      const replaced = this.#replacement(name, module, isSpecification)
      if (replaced !== null) {
        scope.set(name, this.#configured(replaced))
        continue
      }
      const isRecursive = recursive.has(name) || (scope.has(name) && scope.get(name)?.kind === 'missing')
      if (definition.kind === 'function') scope.set(name, { kind: 'function', definition, scope: within, known: new Map() })
      else
        scope.set(name, {
          kind: 'operator',
          name,
          parameters: definition.parameters,
          body: definition.body,
          text: definition.text,
          scope: within,
          isRecursive,
          known: new Map(),
        })
    }
  }

  /** What the configuration puts in the place of a definition: in one module only, or in the specification itself. */
  #replacement(name: string, module: string, isSpecification: boolean): ConfiguredValue | null {
    const all = this.#constants.flatMap((one) => (one.name === name ? [one.value] : []))
    const found = all.find((value) => value.module === module) ?? (isSpecification ? all.find((value) => value.module === null) : undefined)
    return found === undefined || (found.kind === 'operator' && found.name === name) ? null : found
  }

  #instance(definition: Extract<Definition, { kind: 'instance' }>, scope: Scope, within: Scope, isSpecification: boolean): void {
    const binding: Extract<Binding, { kind: 'instance' }> = { kind: 'instance', definition, scope: within, known: null }
    if (definition.name !== null) {
      scope.set(definition.name, binding)
      return
    }
    const inner = this.instance(binding, [], within, definition.place, isSpecification)
    const parameters = this.#parameters.get(inner) ?? []
    for (const [name, one] of inner.own) if (!scope.has(name) && !parameters.includes(name)) scope.set(name, one)
  }

  /** Whether an operator that is built in is used anywhere. */
  uses(name: string): boolean {
    return this.root.get(name)?.kind === 'native' && [...this.#parsed.values()].some((module) => mentions(module, name))
  }

  /** The names of an instance, with its parameters as the caller gives them. */
  instance(
    binding: Extract<Binding, { kind: 'instance' }>,
    args: readonly Expression[],
    caller: Scope,
    place: SourcePlace,
    isSpecification = false,
  ): Scope {
    const { definition, scope } = binding
    if (binding.known !== null) return binding.known
    if (args.length !== definition.parameters.length)
      throw failure(place, `${definition.name} takes ${definition.parameters.length} arguments, not ${args.length}`)
    const outer = scope.with(definition.parameters.map(({ name }, i) => [name, standingFor(args[i] as Expression, caller)]))
    const outside = outer.with(definition.substitutions.map(([name, body]) => [name, standingFor(body, outer)]))
    const module = this.#module(definition.module, definition.place)
    const around = module !== null && this.#nested.has(module) ? scope : this.#base
    const inner = new Scope(around, [], [...scope.instances, Symbol(definition.module)])
    if (module === null) this.#addLibrary(definition.module, inner, isSpecification)
    else this.#extend(module, inner, outside, isSpecification, new Set())
    for (const [name] of definition.substitutions)
      if (!inner.has(name))
        throw failure(
          definition.place,
          `module ${definition.module} has no constant or variable ${name}${suggest(name, [...inner.own.keys()])}`,
        )
    if (args.length === 0) binding.known = inner
    return inner
  }

  #module(name: string, place: SourcePlace): Module | null {
    const known = this.#parsed.get(`${name} in ${place.module}`) ?? this.#parsed.get(name)
    if (known !== undefined) return known
    const file = this.#read(name)
    if (file === null) {
      if (builtIn.has(name) || libraries.has(name) || forProvers.test(name)) return null
      throw failure(place, `module ${name} not found; put ${name}.tla in the same directory as the specification`)
    }
    const module = parseModule(file.text, file.file)
    this.#parsed.set(name, module)
    this.#addNested(module)
    return module
  }

  /** Several files may have one of the same name. */
  #addNested({ units }: Module): void {
    for (const unit of units) {
      if (unit.kind !== 'module') continue
      const { module, place } = unit
      this.#nested.add(module)
      this.#parsed.set(`${module.name} in ${place.module}`, module).set(module.name, module)
      this.#addNested(module)
    }
  }
}

/** What RECURSIVE announces is LOCAL where its definition is. */
function announced(unit: Unit, units: readonly Unit[]): Unit[] {
  if (unit.kind !== 'recursive') return [unit]
  return unit.names.map((name) => {
    const definition: Definition = { kind: 'recursive', names: [name] }
    const isLocal = units.some((one) => one.kind === 'local' && one.definition.kind === 'operator' && one.definition.name === name)
    return isLocal ? { kind: 'local', definition } : definition
  })
}

/** Of two modules that define a name in different ways, one would be passed over. */
function refuseSecond({ name, text, body }: Extract<Definition, { kind: 'operator' }>, scope: Scope): void {
  const first = scope.own.get(name)
  if (first?.kind === 'operator' && first.name === name && first.text !== text)
    throw failure(body.place, `${name} is already defined at ${placeText(first.body.place)}; rename one of the definitions`)
}

/** What stands outside under the name that an instance does not replace. */
function given(name: string, outside: Scope, scope: Scope): Binding {
  const binding = outside.get(name)
  if (binding === undefined || scope.has(name)) return scope.get(name) ?? { kind: 'missing', name }
  return binding
}
