/** Loads a module and those that it extends or instantiates, and resolves each of them once. */
import { getOrMake } from '../../core/get-or-make.ts'
import { nearest } from '../../core/names.ts'
import type { Diagnostics } from '../diagnostics.ts'
import { languageOperators } from '../library/language.ts'
import type { BuiltinOperators } from '../library/module.ts'
import { builtinModules, implicitModules } from '../library/modules.ts'
import { failure } from '../semantics/code.ts'
import type { Binding } from '../semantics/scope.ts'
import { parseEmbeddedModule, parseModule } from '../syntax/parser.ts'
import { type DeclaredName, type Expression, type Module, nameExpression, type SourcePlace, type Unit } from '../syntax/tree.ts'
import { Block, type Declaration, type ResolvedModule, SymbolTable } from './declarations.ts'
import { DefinitionResolver, type DefinitionTarget } from './definitions.ts'
import { describeOrigin, topLevel } from './expressions.ts'

export interface ModuleFile {
  readonly text: string
  /** The name that locations show. */
  readonly file: string
  /** Adds the translation of the file's PlusCal algorithm to a module that was parsed from `text`. Idempotent. */
  readonly translate?: (module: Module) => Module
  /** Returns `text` as TLC would have to read it, with the translation that `translate` has added. */
  readonly printTranslated?: () => string
}

/** Returns the file of a module, or null if there is none. */
export type ReadModule = (name: string) => ModuleFile | null

/** The libraries of the proof system. They are not needed to check a model. */
const proofLibrary = /(Theorems|Induction|_proofs?)$/

/** A use of a name that was not in scope. */
interface DeferredName {
  readonly id: string
  readonly name: string
  readonly place: SourcePlace
  readonly block: Block
  readonly advice: string | undefined
}

export class ModuleResolver extends DefinitionResolver {
  /** The file of the root module, which may contain further modules. */
  readonly #rootFile: ModuleFile
  /** Unnamed theorems and assumptions, which have no definition through which their levels would be checked. */
  readonly statements: Expression[] = []
  /** All modules by name. Null while one is being resolved. */
  readonly modules: Map<string, ResolvedModule | null> = new Map()
  readonly #read: ReadModule
  readonly #language: Block
  /** The declarations of each built-in module's own operators. */
  readonly #builtins: Map<string, ReadonlyMap<string, Declaration>> = new Map()
  readonly #deferred: DeferredName[] = []

  constructor(rootFile: ModuleFile, read: ReadModule, diagnostics: Diagnostics) {
    super(new SymbolTable(diagnostics))
    this.#rootFile = rootFile
    this.#read = read
    // Built-in names are declared first, so their identifiers are their names and the compiler can recognize them.
    const declared = new Map<Binding, Map<string, Declaration>>()
    const declare = (operators: BuiltinOperators): Map<string, Declaration> =>
      new Map(
        Object.entries(operators).map(([name, binding]) => [
          name,
          getOrMake(
            getOrMake(declared, binding, () => new Map()),
            name,
            () => this.#declareBuiltin(name, binding),
          ),
        ]),
      )
    this.#language = new Block(null, emptyModule(''), declare(languageOperators))
    for (const [name, { operators, optional }] of builtinModules)
      this.#builtins.set(name, declare({ ...operators, ...optional?.operators }))
  }

  #declareBuiltin(name: string, binding: Binding): Declaration {
    const id = this.symbols.addGlobal(name, { kind: 'builtin', binding })
    return { kind: 'builtin', id, arities: binding.kind === 'native' ? binding.arities : [], place: null, home: null }
  }

  /** Returns the declaration of an operator of the language, such as `BOOLEAN`. */
  findInLanguage(name: string): Declaration | undefined {
    return this.#language.lookup(name)
  }

  /** Returns a built-in operator with the name of its module, whether or not that is extended. */
  findBuiltin(name: string): { readonly module: string; readonly declaration: Declaration } | null {
    for (const [module, declarations] of this.#builtins) {
      const declaration = declarations.get(name)
      if (declaration !== undefined) return { module, declaration }
    }
    return null
  }

  resolveRoot(module: Module): ResolvedModule {
    const file = this.#rootFile
    // A different name changes nothing here, so it is not worth a warning.
    if (this.symbols.diagnostics.isStrict && file.file.replace(/\.tla$/i, '') !== module.name)
      throw failure(module.place, `module ${module.name} is in the file ${file.file}; rename the file to ${module.name}.tla`)
    this.modules.set(module.name, null)
    const root = this.#resolve(module, this.#language)
    this.modules.set(module.name, root)
    for (const deferred of this.#deferred) this.#link(deferred, root)
    return root
  }

  override loadModule(name: string, place: SourcePlace, block: Block): ResolvedModule {
    const known = block.chain.flatMap(({ module }) => module.submodules.get(name) ?? [])[0] ?? this.modules.get(name)
    if (known === null) throw failure(place, `module ${name} depends on itself; move the shared definitions to another module`)
    if (known !== undefined) return known
    this.modules.set(name, null)
    const module = this.#loadFile(name) ?? this.#loadBuiltin(name, place)
    this.modules.set(name, module)
    return module
  }

  /** Loads a module from the file of the root module, or else from a file of its own. Returns null if there is neither. */
  #loadFile(name: string): ResolvedModule | null {
    const root = this.#rootFile
    const embedded = parseEmbeddedModule(root.text, root.file, name)
    const file = embedded === null ? this.#read(name) : null
    const syntax = embedded ?? (file && parseModule(file.text, file.file))
    if (syntax === null) return null
    if (syntax.name !== name)
      this.symbols.diagnostics.tolerate(syntax.place, `module ${syntax.name} is in the file of module ${name}; rename one`)
    const module = this.#resolve((file ?? root).translate?.(syntax) ?? syntax, this.#language)
    if (builtinModules.get(name)?.overridesFile) this.#overrideNatively(module, name)
    return module
  }

  /** Replaces the definitions in a copy of a standard module by the built-in operators, as TLC does. */
  #overrideNatively(module: ResolvedModule, name: string): void {
    for (const [operator, builtin] of this.#builtins.get(name) ?? []) {
      const own = module.names.get(operator)
      if (own?.kind === 'definition' && own.arities?.length === builtin.arities?.length)
        this.symbols.globals.set(own.id, { kind: 'alias', target: nameExpression(own.place as SourcePlace, builtin.id) })
    }
  }

  #loadBuiltin(name: string, place: SourcePlace): ResolvedModule {
    const builtin = builtinModules.get(name)
    if (builtin === undefined) {
      if (proofLibrary.test(name)) return { ...emptyModule(name), hasUnknownNames: true }
      const near = nearest(name, [...builtinModules.keys()])
      const remedy = `put ${name}.tla beside the specification, or add its directory with --module-path`
      throw failure(place, `module ${name} not found; ${near === null ? remedy : `did you mean ${near}? Otherwise, ${remedy}`}`)
    }
    const header = builtin.extends.length === 0 ? '' : `EXTENDS ${builtin.extends.join(', ')}`
    const module = this.#resolve(
      parseModule(`---- MODULE ${name} ----\n${header}\n${builtin.source ?? ''}\n====`, `${name}.tla`),
      this.#language,
    )
    const reachable = new Set([name])
    for (const one of reachable) {
      const { extends: always = [], optional } = builtinModules.get(one) ?? {}
      for (const parent of [...always, ...(optional?.extends ?? [])]) reachable.add(parent)
      for (const [operator, declaration] of this.#builtins.get(one) ?? []) {
        if (one === name && Object.hasOwn(builtin.operators, operator)) {
          module.names.set(operator, declaration)
          module.exported.add(operator)
        } else module.optionalNames.set(operator, declaration)
      }
    }
    return module
  }

  /**
   * Resolves the names in a module, after loading the modules that it extends.
   * @param outer the language, or the enclosing module of a submodule
   */
  #resolve(syntax: Module, outer: Block): ResolvedModule {
    const module = emptyModule(syntax.name)
    const block = new Block(outer, module, module.names)
    for (const error of syntax.toleratedErrors) this.symbols.diagnostics.tolerate(null, error)
    for (const { name, place } of syntax.extends) this.#extend(module, this.loadModule(name, place, block), place)
    const target: DefinitionTarget = { context: topLevel(block), add: (one) => this.symbols.globals.set(one.name as string, one) }
    this.resolveInOrder(syntax.units, block, (unit) => this.#unit(unit, target))
    return module
  }

  #extend(module: ResolvedModule, parent: ResolvedModule, place: SourcePlace): void {
    const ignored: string[] = []
    for (const name of parent.exported) {
      const declaration = parent.names.get(name) as Declaration
      const earlier = module.names.get(name)
      if (earlier === undefined) {
        module.names.set(name, declaration)
        module.exported.add(name)
        if (parent.parameters.has(declaration)) module.parameters.add(declaration)
      } else if (earlier === declaration) continue
      else if (module.parameters.has(earlier) || parent.parameters.has(declaration))
        this.#mergeParameters(name, earlier, declaration, place)
      else ignored.push(name)
    }
    this.reportIgnored(ignored, parent, place)
    for (const assumption of parent.assumptions) module.assumptions.add(assumption)
    for (const ancestor of [parent, ...parent.ancestors]) module.ancestors.add(ancestor)
    for (const [name, submodule] of parent.submodules) module.submodules.set(name, submodule)
    for (const [name, declaration] of parent.optionalNames) module.optionalNames.set(name, declaration)
    module.hasUnknownNames ||= parent.hasUnknownNames
  }

  /** Makes a constant or variable that is declared twice a single one, as in TLC. */
  #mergeParameters(name: string, first: Declaration, second: Declaration, place: SourcePlace): void {
    if (first.kind !== second.kind) throw failure(place, `${name} is ${describeOrigin(first)} and ${describeOrigin(second)}; rename one`)
    this.symbols.diagnostics.warn(second.place, `${name} is already ${describeOrigin(first)}; both are taken to be the same`)
    this.symbols.globals.set(second.id, { kind: 'alias', target: nameExpression(place, first.id) })
  }

  #unit(unit: Unit, target: DefinitionTarget): void {
    const { block } = target.context
    const { module } = block
    switch (unit.kind) {
      case 'constants':
      case 'variables':
        for (const name of unit.names) this.#declareParameter(unit.kind === 'constants' ? 'constant' : 'variable', name, block)
        break
      case 'assume':
      case 'theorem': {
        const body = this.expression(unit.body, topLevel(block))
        this.statements.push(body)
        if (unit.kind === 'assume') module.assumptions.add(body)
        break
      }
      case 'proof':
        this.expression(unit.body, topLevel(block))
        break
      case 'module':
        if (this.modules.has(unit.module.name))
          this.symbols.diagnostics.tolerate(unit.module.place, `module ${unit.module.name} is already in use; rename this one`)
        module.submodules.set(unit.module.name, this.#resolve(unit.module, block))
        break
      case 'local':
        this.define(unit.definition, target)
        break
      default:
        for (const name of this.define(unit, target)) module.exported.add(name)
    }
  }

  #declareParameter(kind: 'constant' | 'variable', { name, arity, place }: DeclaredName, block: Block): void {
    const { module } = block
    const earlier = block.names.get(name)
    if (earlier?.home === module) throw failure(place, `${name} is declared twice; remove or rename one`)
    const id = this.symbols.addGlobal(name, { kind })
    const declaration: Declaration = { kind, id, arities: new Array<number>(arity).fill(0), place, home: module }
    if (earlier !== undefined && earlier.kind !== 'builtin') {
      this.#mergeParameters(name, earlier, declaration, place)
      return
    }
    // A submodule commonly declares the constants and variables of the enclosing module again.
    if (block.lookup(name)?.kind !== kind) this.reportShadowing(name, place, block)
    module.names.set(name, declaration)
    module.exported.add(name)
    module.parameters.add(declaration)
  }

  override deferName(name: string, place: SourcePlace, block: Block, advice?: string): Declaration {
    const [optional] = block.chain.flatMap(({ module }) => module.optionalNames.get(name) ?? [])
    if (optional !== undefined) return optional
    const id = this.symbols.newId(name)
    this.#deferred.push({ id, name, place, block, advice })
    return { kind: 'unresolved', id, arities: null, place, home: null }
  }

  /** Links a name that was not in scope to a later declaration, one in an extending module, or a built-in operator, in that order. */
  #link({ id, name, place, block, advice }: DeferredName, root: ResolvedModule): void {
    const { module } = block
    const descendants = [root, ...this.modules.values()].flatMap((other) => (other?.ancestors.has(module) ? [other] : []))
    const declared = [module, ...descendants].flatMap(({ names }) => names.get(name) ?? []).find(({ kind }) => kind !== 'builtin')
    const builtin = this.findBuiltin(name)
    const target = declared ?? (builtin !== null && implicitModules.has(builtin.module) ? builtin.declaration : undefined)
    const shown = name === '-.' ? 'the prefix operator -' : name
    const visible = block.chain.flatMap(({ names }) => [...names.keys()])
    const near =
      target === undefined && advice === undefined
        ? nearest(
            name,
            visible.filter((one) => /^\w/.test(one) === /^\w/.test(name)),
          )
        : null
    const message =
      declared !== undefined
        ? `${shown} is not in scope, but is ${describeOrigin(declared)}; move that declaration before this use`
        : builtin !== null
          ? `${shown} is not in scope; add ${builtin.module} to the EXTENDS of module ${module.name}`
          : `${shown} is not defined; ${advice ?? (near === null ? 'define it, or extend the module that defines it' : `did you mean ${near}?`)}`
    this.symbols.globals.set(
      id,
      target === undefined ? { kind: 'missing', message } : { kind: 'alias', target: nameExpression(place, target.id) },
    )
    const key = `${module.name} ${target === undefined ? name : (declared?.id ?? builtin?.module)}`
    if (!module.hasUnknownNames && !this.#reported.has(key)) this.symbols.diagnostics.tolerate(place, message)
    this.#reported.add(key)
  }

  /** Ensures that a missing name or EXTENDS is reported once per module. */
  readonly #reported: Set<string> = new Set()
}

function emptyModule(name: string): ResolvedModule {
  return {
    name,
    names: new Map(),
    exported: new Set(),
    optionalNames: new Map(),
    parameters: new Set(),
    assumptions: new Set(),
    ancestors: new Set(),
    submodules: new Map(),
    hasUnknownNames: false,
  }
}
