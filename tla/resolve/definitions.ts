/** Resolves the definitions and instances of a module or LET, in order. */
import { suggest } from '../../core/names.ts'
import { failure } from '../semantics/code.ts'
import {
  type DeclaredName,
  type Definition,
  type Expression,
  type FunctionDefinition,
  type ModuleInstance,
  nameExpression,
  type OperatorDefinition,
  type SourcePlace,
  sourceName,
  type Unit,
} from '../syntax/tree.ts'
import type { Block, Declaration, DefinitionSource, ResolvedModule } from './declarations.ts'
import { countArguments, describeOrigin, type ExpressionContext, ExpressionResolver, originalOf, topLevel } from './expressions.ts'

type ResolvedDefinition = OperatorDefinition | FunctionDefinition | ModuleInstance

/** The module or LET that receives definitions. */
export interface DefinitionTarget {
  readonly context: ExpressionContext
  readonly add: (definition: ResolvedDefinition) => void
}

export abstract class DefinitionResolver extends ExpressionResolver {
  /** The operators that RECURSIVE has declared and that are not defined yet. */
  readonly #announced: Set<Declaration> = new Set()

  abstract loadModule(name: string, place: SourcePlace, block: Block): ResolvedModule

  override letDefinitions(definitions: readonly Definition[], context: ExpressionContext): Definition[] {
    const resolved: Definition[] = []
    const add = (definition: ResolvedDefinition): void => {
      resolved.push(definition)
      this.symbols.locals.set(definition.name as string, definition)
    }
    this.resolveInOrder(definitions, context.block, (definition) => this.define(definition, { context, add }))
    return resolved
  }

  /** Calls `resolve` once for each unit. A unit is resolved early if an earlier one uses a name that it declares. */
  resolveInOrder<U extends Unit>(units: readonly U[], block: Block, resolve: (unit: U) => void): void {
    const steps = units.map((unit) => {
      let isDone = false
      const step = (): void => {
        if (isDone) return
        isDone = true
        resolve(unit)
      }
      for (const name of declaredNames(unit)) if (!block.pending.has(name)) block.pending.set(name, step)
      return step
    })
    for (const step of steps) step()
    block.pending.clear()
    for (const [name, declaration] of block.names) {
      if (!this.#announced.delete(declaration)) continue
      const message = `${name} is declared RECURSIVE but never defined; define it, or remove the declaration`
      this.symbols.diagnostics.tolerate(declaration.place, message)
      this.symbols.globals.set(declaration.id, { kind: 'missing', message })
    }
  }

  /** Resolves a definition, and returns the names that it brings into scope. */
  define(definition: Definition, target: DefinitionTarget): readonly string[] {
    const { block } = target.context
    if (definition.kind === 'recursive') {
      for (const name of definition.names) this.#announce(name, block)
      return []
    }
    if (definition.kind === 'instance') return this.#instance(definition, target)
    const { name, place } = definition
    const arities = definition.kind === 'operator' ? definition.parameters.map(({ arity }) => arity) : []
    const earlier = block.names.get(name)
    const isRecursive = earlier !== undefined && this.#announced.delete(earlier)
    if (!isRecursive) this.#checkNew(definition, block)
    else if (earlier.arities?.length !== arities.length)
      this.symbols.diagnostics.tolerate(
        place,
        `${name} is declared RECURSIVE with ${countArguments(earlier.arities?.length ?? 0)}; use the same number here`,
      )
    const id = isRecursive ? earlier.id : this.symbols.newId(name)
    const declaration: Declaration = { kind: 'definition', id, arities, place, home: block.module, source: null }
    const context = topLevel(block, target.context.isInExcept)
    let resolved: DefinitionSource['definition']
    if (definition.kind === 'function') {
      const { bounds, block: inner } = this.bounds(definition.bounds, context)
      block.names.set(name, declaration)
      resolved = {
        ...definition,
        name: id,
        bounds,
        body: this.expression(definition.body, { ...context, block: inner, bound: [...inner.names.keys()] }),
      }
    } else {
      const { parameters, block: inner } = this.parameters(definition.parameters, place, block)
      if (isRecursive) block.names.set(name, declaration)
      block.unfinished.add(name)
      resolved = { ...definition, name: id, parameters, body: this.expression(definition.body, { ...context, block: inner }), isRecursive }
      block.unfinished.delete(name)
      block.names.set(name, declaration)
    }
    declaration.source = { definition: resolved, labels: context.labels, addSibling: target.add }
    this.symbols.sources.set(id, declaration.source)
    target.add(resolved)
    return [name]
  }

  #announce({ name, arity, place }: DeclaredName, block: Block): void {
    this.reportShadowing(name, place, block)
    const arities = new Array<number>(arity).fill(0)
    const declaration: Declaration = { kind: 'definition', id: this.symbols.newId(name), arities, place, home: block.module, source: null }
    block.names.set(name, declaration)
    this.#announced.add(declaration)
  }

  /**
   * Reports a definition whose name is taken. Hiding an outer or built-in name, or repeating an inherited definition word for word, has a
   * clear meaning. Any other second definition is always an error.
   */
  #checkNew(definition: ResolvedDefinition, block: Block): void {
    const { place } = definition
    const name = definition.name as string
    const earlier = block.names.get(name)
    const original = earlier && originalOf(earlier)
    const first = original?.kind === 'definition' ? original.source?.definition : undefined
    if (earlier === undefined || original?.kind === 'builtin') this.reportShadowing(name, place, block)
    else if (earlier === original && earlier.home === block.module) throw failure(place, `${name} is declared twice; remove or rename one`)
    else if (first?.kind === 'operator' && definition.kind === 'operator' && first.text === definition.text)
      this.symbols.diagnostics.tolerate(place, `${name} is already ${describeOrigin(earlier)}; remove one of the definitions`)
    else throw failure(place, `${name} is already ${describeOrigin(earlier)}; rename one of the definitions`)
  }

  #instance(definition: ModuleInstance, { context, add }: DefinitionTarget): readonly string[] {
    const { name, place } = definition
    const { block } = context
    if (name !== null) this.#checkNew(definition, block)
    const module = this.loadModule(definition.module, place, block)
    const { parameters, block: inner } = this.parameters(definition.parameters, place, block)
    const id = this.symbols.newId(name ?? `(instance of ${module.name})`)
    add({ ...definition, name: id, parameters, substitutions: this.#substitutions(definition, module, { ...context, block: inner }) })
    if (name === null) return this.#importNames(module, id, place, block)
    block.names.set(name, { kind: 'instance', id, arities: parameters.map(({ arity }) => arity), place, home: block.module, module })
    return [name]
  }

  /** Returns a substitution for every constant and variable of `module`. Those that WITH omits get the same name in the current scope. */
  #substitutions({ substitutions, place }: ModuleInstance, module: ResolvedModule, context: ExpressionContext): [string, Expression][] {
    const names = [...module.parameters].map(({ id }) => sourceName(id))
    const given = new Map<string, Expression>()
    for (const [name, value] of substitutions) {
      if (!names.includes(name)) throw failure(place, `module ${module.name} has no constant or variable ${name}${suggest(name, names)}`)
      if (given.has(name)) throw failure(value.place, `${name} is substituted twice; remove one substitution`)
      given.set(name, value)
    }
    return [...module.parameters].map(({ id, arities }) => {
      const name = sourceName(id)
      const arity = arities?.length ?? 0
      const advice = `declare it, or give module ${module.name} a value for it, as in WITH ${name} <- 1`
      const found = given.has(name) ? null : this.lookup(name, place, context.block, advice)
      if (found?.kind === 'unresolved') return [id, nameExpression(place, found.id)]
      return [id, this.argument(given.get(name) ?? nameExpression(place, name), arity, context)]
    })
  }

  /** Brings the definitions of an unnamed instance into scope. As in SANY, a name that is already in scope keeps its meaning. */
  #importNames(module: ResolvedModule, via: string, place: SourcePlace, block: Block): readonly string[] {
    block.module.hasUnknownNames ||= module.hasUnknownNames
    for (const [name, declaration] of module.optionalNames) block.module.optionalNames.set(name, declaration)
    const members = [...module.exported].map((name) => [name, module.names.get(name) as Declaration] as const)
    const definitions = members.filter(([, member]) => !module.parameters.has(member))
    const ignored: string[] = []
    for (const [name, original] of definitions) {
      const earlier = block.lookup(name)
      // A definition from a module without constants or variables is the same in every instance.
      const isShared = (original.home?.parameters.size ?? 0) === 0
      if (earlier === undefined) block.names.set(name, isShared ? original : this.#importName(name, original, via, place, block))
      else if (!isShared || earlier !== original) ignored.push(name)
    }
    this.reportIgnored(ignored, module, place)
    return definitions.flatMap(([name]) => (block.names.has(name) && !ignored.includes(name) ? [name] : []))
  }

  #importName(name: string, original: Declaration, via: string, place: SourcePlace, block: Block): Declaration {
    const target = { ...nameExpression(place, original.id), path: [{ name: via, args: [] }] }
    const id = this.symbols.newId(name)
    if (block.isModule) this.symbols.globals.set(id, { kind: 'alias', target })
    return { kind: 'import', id, arities: original.arities, place: original.place, home: block.module, via, original }
  }

  reportIgnored(names: readonly string[], module: ResolvedModule, place: SourcePlace): void {
    if (names.length === 0) return
    const list = names.length > 5 ? `${names.slice(0, 5).join(', ')} and ${names.length - 5} more` : names.join(', ')
    this.symbols.diagnostics.warn(place, `module ${module.name} defines ${list} again; as in TLC, the first definition is used here`)
  }
}

function declaredNames(unit: Unit): readonly string[] {
  if (unit.kind === 'local') return declaredNames(unit.definition)
  if ('names' in unit) return unit.names.map(({ name }) => name)
  return 'name' in unit && unit.name !== null ? [unit.name] : []
}
