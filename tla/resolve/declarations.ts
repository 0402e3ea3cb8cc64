/** The declarations that names resolve to, and the table that gives each a unique identifier. */
import type { Diagnostics } from '../diagnostics.ts'
import type { Binding } from '../semantics/scope.ts'
import {
  type Definition,
  type Expression,
  type FunctionDefinition,
  identifierSeparator,
  type ModuleInstance,
  type NameExpression,
  type OperatorDefinition,
  type SourcePlace,
} from '../syntax/tree.ts'

export type Declaration = {
  readonly id: string
  /** The arity of each parameter, or null if it is unknown. */
  readonly arities: readonly number[] | null
  /** The position of the declaration, or null for a built-in name. */
  readonly place: SourcePlace | null
  /** The module that declares the name, or null for a built-in name. */
  readonly home: ResolvedModule | null
} & (
  | { readonly kind: 'builtin' | 'constant' | 'variable' | 'bound' | 'unresolved' }
  /** A defined name. `source` is null until the body is resolved. */
  | { readonly kind: 'definition'; source: DefinitionSource | null }
  | { readonly kind: 'instance'; readonly module: ResolvedModule }
  /** A name that the unnamed INSTANCE `via` brings into scope. */
  | { readonly kind: 'import'; readonly via: string; readonly original: Declaration }
)

/** A resolved definition with its labels, for resolving subexpression selectors. */
export interface DefinitionSource {
  readonly definition: OperatorDefinition | FunctionDefinition
  readonly labels: ReadonlyMap<string, Label>
  /** Adds a definition to the same module or LET. */
  readonly addSibling: (definition: OperatorDefinition) => void
}

export interface Label {
  readonly parameters: readonly string[]
  /** The LETs between the enclosing label or definition and this label, outermost first. */
  readonly lets: readonly (readonly Definition[])[]
  readonly body: Expression
  readonly labels: ReadonlyMap<string, Label>
}

export interface ResolvedModule {
  readonly name: string
  /** All names at the top level, including inherited and LOCAL ones. */
  readonly names: Map<string, Declaration>
  /** The names that are not LOCAL. */
  readonly exported: Set<string>
  /** The built-in names that only some releases of the modules in use export. They apply only if no declaration does. */
  readonly optionalNames: Map<string, Declaration>
  /** The constants and variables, including inherited ones. */
  readonly parameters: Set<Declaration>
  readonly assumptions: Set<Expression>
  /** The modules that it extends, directly or not. */
  readonly ancestors: Set<ResolvedModule>
  /** The modules that are defined inside it or inside an ancestor. */
  readonly submodules: Map<string, ResolvedModule>
  /** True if the module uses a proof library, whose names are unknown. Undefined names are then not reported. */
  hasUnknownNames: boolean
}

/** The meaning of an identifier at module level. */
export type GlobalDefinition =
  | OperatorDefinition
  | FunctionDefinition
  | ModuleInstance
  /** Another name for `target`, which has no arguments even if it is an operator. */
  | { readonly kind: 'alias'; readonly target: NameExpression }
  /** A built-in operator or a value from the configuration. */
  | { readonly kind: 'builtin'; readonly binding: Binding }
  /** A declared constant or variable. */
  | { readonly kind: 'constant' | 'variable' }
  /** A name that cannot be evaluated. `message` says why. */
  | { readonly kind: 'missing'; readonly message: string }

export class SymbolTable {
  readonly diagnostics: Diagnostics
  readonly globals: Map<string, GlobalDefinition> = new Map()
  /** The definitions inside LETs. */
  readonly locals: Map<string, GlobalDefinition> = new Map()
  readonly sources: Map<string, DefinitionSource> = new Map()
  /** The references through instances that the configuration replaces, such as `I!Limit`. */
  readonly replacedMembers: Set<string> = new Set()
  readonly #counts: Map<string, number> = new Map()

  constructor(diagnostics: Diagnostics) {
    this.diagnostics = diagnostics
  }

  /** Returns a new identifier. The first one for each name is that name itself. */
  newId(name: string): string {
    const count = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, count)
    return count === 1 ? name : `${name}${identifierSeparator}${count}`
  }

  /** Adds a global definition under a new identifier, which it returns. */
  addGlobal(name: string, definition: GlobalDefinition): string {
    const id = this.newId(name)
    this.globals.set(id, definition)
    return id
  }
}

/** The names that a module, a LET, a parameter list or a quantifier declares. */
export class Block {
  readonly outer: Block | null
  readonly module: ResolvedModule
  readonly names: Map<string, Declaration>
  /** Maps each name that is declared further down to a function that resolves its declaration ahead of time. */
  readonly pending: Map<string, () => void> = new Map()
  /** The operators whose bodies are being resolved. They are not in scope yet. */
  readonly unfinished: Set<string> = new Set()

  constructor(outer: Block | null, module: ResolvedModule, names: Map<string, Declaration> = new Map()) {
    this.outer = outer
    this.module = module
    this.names = names
  }

  get isModule(): boolean {
    return this.names === this.module.names
  }

  /** This block and the enclosing ones, innermost first. */
  get chain(): readonly Block[] {
    return [this, ...(this.outer?.chain ?? [])]
  }

  lookup(name: string): Declaration | undefined {
    return this.names.get(name) ?? this.outer?.lookup(name)
  }

  nested(): Block {
    return new Block(this, this.module)
  }
}
