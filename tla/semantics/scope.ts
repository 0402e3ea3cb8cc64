/** What names stand for, and code made of expressions. */
import type { Definition, Expression, ModuleInstance, Parameter } from '../syntax/tree.ts'
import type { Operand, TlaValue } from '../values/value.ts'

/** Whether variables mean the state or the next one. */
export type Mode = 'now' | 'next'

/** The instances of modules that something is in, the outermost first. */
export type Instances = readonly symbol[]
export const noInstances: Instances = []

/** Stands for all that the code of a definition depends on besides its text, see `Compiler.variantOf`. */
export type CodeVariant = symbol

/** An expression, ready to run. */
export interface Code {
  readonly run: () => Operand
  /** 0: a constant; 1: depends on the state; 2: on the next one, too. */
  readonly level: 0 | 1 | 2
  /** The lowest local that it reads; infinite where it reads none. */
  readonly from: number
}

/** An expression with what its names stand for. */
export interface Formula {
  readonly body: Expression
  readonly scope: Scope
  /** Locals to forget before each run. */
  readonly fresh: readonly number[]
}

/** An operator that was given as an argument. */
export type Callable = (...args: readonly Operand[]) => Operand

/** Built in: an argument that is an operator itself comes as a `Callable`. */
export interface Native {
  readonly kind: 'native'
  /** How many arguments each argument takes itself. */
  readonly arities: readonly number[]
  readonly run: (...args: never[]) => Operand
  /** Whether arguments come as tests, of which it runs only those that it needs. */
  readonly takesTests: boolean
}

/** @param arities how many arguments each argument takes itself; by default, all are values */
export function plain(
  run: (...args: never[]) => Operand,
  arities: readonly number[] = Array.from({ length: run.length }, () => 0),
): Native {
  return { kind: 'native', arities, run, takesTests: false }
}

export interface Operator {
  readonly kind: 'operator'
  readonly name: string
  readonly parameters: readonly Parameter[]
  readonly body: Expression
  /** As it is written. */
  readonly text: string
  readonly scope: Scope
  readonly isRecursive: boolean
  /** Of one without parameters. */
  readonly known: Map<CodeVariant, Code>
}

export interface DefinedFunction {
  readonly kind: 'function'
  readonly definition: Extract<Definition, { kind: 'function' }>
  readonly scope: Scope
  readonly known: Map<CodeVariant, AppliedFunction>
}

/** A function that is evaluated where it is applied, which may be in its own definition. */
export interface AppliedFunction {
  readonly domain: () => Operand
  readonly apply: (argument: TlaValue) => Operand
  /** Its first local. */
  readonly first: number
  /** `null` while its definition is read. */
  code: Code | null
}

/** A variable of an instance that stands for an expression. To an ENABLED inside of the instance, it is a variable all the same. */
export interface MappedVariable {
  readonly instance: symbol
  /** Its number; `null` before it is needed. */
  index: number | null
}

export type Binding =
  | { readonly kind: 'variable'; readonly index: number; readonly name: string }
  | { readonly kind: 'value'; readonly value: Operand }
  /** `primed`: it stands for any argument, and tells where it is primed. */
  | { readonly kind: 'local'; readonly slot: number; readonly primed?: () => void }
  | { readonly kind: 'callable'; readonly slot: number; readonly arity: number; readonly primed?: () => void }
  /** Evaluated in its own scope wherever it is used. */
  | { readonly kind: 'expression'; readonly body: Expression; readonly scope: Scope; readonly mapped?: MappedVariable }
  /** The same, but evaluated once, when it is first used. */
  | { readonly kind: 'late'; readonly slot: number; readonly code: Code; readonly body: Expression; readonly scope: Scope }
  | Operator
  | Native
  | DefinedFunction
  | { readonly kind: 'instance'; readonly definition: ModuleInstance; readonly scope: Scope; known: Scope | null }
  | { readonly kind: 'missing'; readonly name: string }

/** The operator that LAMBDA stands for. */
export function unnamed({ parameters, body }: Extract<Expression, { kind: 'lambda' }>, scope: Scope): Operator {
  return { kind: 'operator', name: 'LAMBDA', parameters, body, text: 'LAMBDA', scope, isRecursive: false, known: new Map() }
}

/** A name for an expression or LAMBDA, which is evaluated wherever the name is used. */
export function standingFor(body: Expression, scope: Scope): Binding {
  return body.kind === 'lambda' ? unnamed(body, scope) : { kind: 'expression', body, scope }
}

export class Scope {
  readonly instances: Instances
  readonly #outer: Scope | null
  readonly #bindings: Map<string, Binding>

  constructor(
    outer: Scope | null,
    bindings: Iterable<readonly [string, Binding]> = [],
    instances: Instances = outer?.instances ?? noInstances,
  ) {
    this.instances = instances
    this.#outer = outer
    this.#bindings = new Map(bindings)
  }

  get(name: string): Binding | undefined {
    return this.#bindings.get(name) ?? this.#outer?.get(name)
  }

  /** Whether the name is bound here, whatever is outside. */
  has(name: string): boolean {
    return this.#bindings.has(name)
  }

  set(name: string, binding: Binding): void {
    this.#bindings.set(name, binding)
  }

  with(bindings: Iterable<readonly [string, Binding]>): Scope {
    return new Scope(this, bindings)
  }

  get own(): ReadonlyMap<string, Binding> {
    return this.#bindings
  }

  get names(): readonly string[] {
    return [...this.#bindings.keys(), ...(this.#outer?.names ?? [])]
  }
}

/** The locals that hold values of the present state, and that expressions in a scope can come to read. */
export function lateLocals(scope: Scope): number[] {
  const [slots, seen] = [new Set<number>(), new Set([scope])]
  for (const at of seen)
    for (const name of at.names) {
      const binding = at.get(name)
      if (binding?.kind === 'late' && binding.code.level > 0) slots.add(binding.slot)
      if (binding !== undefined && 'scope' in binding) seen.add(binding.scope)
    }
  return [...slots]
}
