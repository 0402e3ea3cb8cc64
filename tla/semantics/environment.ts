/**
 * Binds the definitions of a resolved program in scopes.
 *
 * An instance is a scope that binds the constants and variables of its module to their substitutes. Module-level definitions are bound on
 * first use in each such scope, so that their bodies see the substitution.
 */
import type { GlobalDefinition } from '../resolve/declarations.ts'
import { TlaLevel } from '../resolve/levels.ts'
import type { ResolvedProgram } from '../resolve/program.ts'
import { type Definition, type Expression, type NameExpression, type SourcePlace, sourceName } from '../syntax/tree.ts'
import { failure } from './code.ts'
import { type Binding, bindExpression, type Instances, noInstances, Scope } from './scope.ts'

class ModuleScope extends Scope {
  readonly #program: ResolvedProgram
  /** The definitions that overrides hide, which references through an instance still reach. */
  readonly #originals: Map<string, Binding> = new Map()

  constructor(program: ResolvedProgram, outer: Scope | null, bindings: Iterable<readonly [string, Binding]>, instances: Instances) {
    super(outer, bindings, instances)
    this.#program = program
  }

  override get(id: string): Binding | undefined {
    const { definitions, replacements } = this.#program
    const definition = definitions.get(id)
    // An instance inherits the constants and variables that it does not substitute.
    const isInherited = (definition?.kind === 'constant' || definition?.kind === 'variable') && this.instances.length > 0
    if (definition !== undefined && !isInherited && !this.has(id)) this.set(id, bindDefinition(replacements.get(id) ?? definition, this))
    return super.get(id)
  }

  /** Looks up `Instance!id`. */
  member(id: string): Binding | undefined {
    const { definitions, replacements } = this.#program
    const definition = definitions.get(id)
    if (definition === undefined || definition.kind === 'constant' || !replacements.has(id)) return this.get(id)
    if (!this.#originals.has(id)) this.#originals.set(id, bindDefinition(definition, this))
    return this.#originals.get(id)
  }
}

export class ProgramEnvironment {
  readonly root: Scope
  readonly #program: ResolvedProgram

  constructor(program: ResolvedProgram) {
    this.#program = program
    const variables = program.variables.map((id, index): [string, Binding] => [id, { kind: 'variable', index, name: sourceName(id) }])
    this.root = new ModuleScope(program, null, variables, noInstances)
  }

  /** Returns the binding of a name, and the scope in which it was found. Aliases are followed, so that they act like their targets. */
  resolve({ name, path, place }: NameExpression, caller: Scope): { readonly binding: Binding; readonly scope: Scope } {
    let scope = caller
    const lookup = (id: string): Binding => {
      const found = scope instanceof ModuleScope && scope !== caller ? scope.member(id) : scope.get(id)
      return found ?? { kind: 'missing', message: `${sourceName(id)} has no value here` }
    }
    for (const step of path)
      scope = this.#instantiate(lookup(step.name) as Extract<Binding, { kind: 'instance' }>, step.args, caller, place)
    const binding = lookup(name)
    if (binding.kind !== 'expression' || binding.mapped !== undefined || binding.body.kind !== 'name' || binding.body.args.length > 0)
      return { binding, scope }
    const target = this.resolve(binding.body, binding.scope)
    return target.binding.kind === 'local' ? { binding, scope } : target
  }

  #instantiate(instance: Extract<Binding, { kind: 'instance' }>, args: readonly Expression[], caller: Scope, place: SourcePlace): Scope {
    if (instance.known !== null) return instance.known
    const { name, parameters, substitutions } = instance.definition
    if (args.length !== parameters.length)
      throw failure(place, `${sourceName(name as string)} takes ${parameters.length} arguments, not ${args.length}`)
    const outer = instance.scope.with(parameters.map((one, i) => [one.name, bindExpression(args[i] as Expression, caller)]))
    const identity = Symbol(name as string)
    const targets = substitutions.map(([id, body]) =>
      this.#program.definitions.get(id)?.kind === 'variable' && body.kind === 'name' ? this.resolve(body, outer).binding : null,
    )
    const bindings = substitutions.map(([id, body], i): [string, Binding] => {
      if (this.#program.definitions.get(id)?.kind !== 'variable') return [id, bindExpression(body, outer)]
      const target = targets[i]
      // ENABLED treats the variables of an instance as independent, so one can be identified with its substitute only if no other is.
      if (target?.kind === 'variable' && targets.indexOf(target) === targets.lastIndexOf(target)) return [id, target]
      return [id, { kind: 'expression', body, scope: outer, mapped: { instance: identity, index: null } }]
    })
    const scope = new ModuleScope(this.#program, instance.scope, bindings, [...instance.scope.instances, identity])
    if (args.length === 0) instance.known = scope
    return scope
  }

  /** Returns the level of an expression, given the arguments and substitutions in its scope. */
  levelOf(e: Expression, scope: Scope, visited: Set<Binding> = new Set()): TlaLevel {
    const { level, uses } = this.#program.levels.of(e)
    const inherited = uses.map((id): TlaLevel => {
      const binding = scope.get(id)
      if (binding === undefined || visited.has(binding)) return TlaLevel.constant
      visited.add(binding)
      if (binding.kind === 'variable') return TlaLevel.state
      return 'body' in binding ? this.levelOf(binding.body, binding.scope, visited) : TlaLevel.constant
    })
    return Math.max(level, ...inherited) as TlaLevel
  }
}

/** Returns `outer` extended with the definitions of a LET. */
export function bindDefinitions(definitions: readonly Definition[], outer: Scope): Scope {
  const scope = outer.with([])
  for (const definition of definitions)
    if (definition.kind !== 'recursive') scope.set(definition.name as string, bindDefinition(definition, scope))
  return scope
}

function bindDefinition(definition: GlobalDefinition, scope: Scope): Binding {
  switch (definition.kind) {
    case 'operator': {
      const { name, parameters, body, text, isRecursive = false } = definition
      return { kind: 'operator', name: sourceName(name), parameters, body, text, scope, isRecursive, known: new Map() }
    }
    case 'function':
      return { kind: 'function', definition: { ...definition, name: sourceName(definition.name) }, scope, known: new Map() }
    case 'instance':
      return { kind: 'instance', definition, scope, known: null }
    case 'alias':
      return { kind: 'expression', body: definition.target, scope }
    case 'builtin':
      return definition.binding
    case 'missing':
      return definition
    default:
      return { kind: 'missing', message: `this ${definition.kind} belongs to a module that is neither extended nor instantiated here` }
  }
}
