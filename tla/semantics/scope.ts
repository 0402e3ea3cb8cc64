/** The compile-time environment: scopes, which map resolved identifiers to bindings, and the types of compiled code. */
import type { Definition, Expression, ModuleInstance, Parameter, SourcePlace } from '../syntax/tree.ts'
import type { ValueOrder } from '../values/order.ts'
import type { ListedSet, Operand, TlaValue } from '../values/value.ts'

/** Whether variables refer to the current state or the next one. */
export type Mode = 'now' | 'next'

/** The enclosing module instances, outermost first. */
export type Instances = readonly symbol[]
export const noInstances: Instances = []

/** A cache key for the context in which a definition is compiled. See `Compiler.variantOf`. */
export type CodeVariant = symbol

/** Evaluates an expression. The optional properties let callers skip work, and a wrapper does not inherit them. */
export interface Evaluator {
  (): Operand
  /** The local slot that holds the result whenever it is not `undefined`. */
  readonly slot?: number
  /** Whether the result is always a boolean and every error has a source location. */
  readonly isTest?: true
}

/** A compiled expression. */
export interface Code {
  readonly run: Evaluator
  /** The TLA+ level of the expression: 0 for a constant, 1 if it reads the current state, and 2 if it reads the next state. */
  readonly level: 0 | 1 | 2
  /** The lowest local slot that it reads, or infinity if it reads none. */
  readonly from: number
}

/** An expression with its scope. */
export interface Formula {
  readonly body: Expression
  readonly scope: Scope
  /** The slots of lazily evaluated locals, which must be cleared before each run. */
  readonly fresh: readonly number[]
}

/** An operator argument at run time. */
export type Callable = (...args: readonly Operand[]) => Operand

/** A built-in operator. It receives operator arguments as `Callable`s. */
export interface Native {
  readonly kind: 'native'
  /** The arity of each parameter. */
  readonly arities: readonly number[]
  readonly run: (...args: never[]) => Operand
  /** Whether the arguments are Boolean thunks, so that the operator can short-circuit. */
  readonly takesTests: boolean
  /** True if the result may depend on the order or the names of values. */
  readonly isAsymmetric?: boolean
  /** Compiles a direct call of the operator. If it is present, `run` serves only where the operator is passed as an argument. */
  readonly compile?: (call: NativeCall) => Code
}

/** A call of a built-in operator that evaluates its arguments on demand, or that is not pure. */
export interface NativeCall {
  /** Identifies the specification. The type is opaque here, because the machine's module imports this one. */
  readonly machine: object
  readonly order: ValueOrder
  readonly place: SourcePlace
  readonly mode: Mode
  readonly args: readonly Expression[]
  readonly codes: readonly Code[]
  /** The arguments, each as a function that evaluates it, or that applies it if it is an operator. */
  readonly thunks: readonly Callable[]
}

/** Creates a built-in operator. `arities` has the arity of each parameter, and defaults to zeros. */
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
  /** The source of the body. */
  readonly text: string
  readonly scope: Scope
  readonly isRecursive: boolean
  /** The compiled body, if there are no parameters. */
  readonly known: Map<CodeVariant, Code>
}

export interface DefinedFunction {
  readonly kind: 'function'
  readonly definition: Extract<Definition, { kind: 'function' }>
  readonly scope: Scope
  readonly known: Map<CodeVariant, AppliedFunction>
}

/** A compiled function definition. It is evaluated for one argument at a time, so it may be recursive. */
export interface AppliedFunction {
  readonly domain: () => Operand
  readonly apply: (argument: TlaValue) => Operand
  /** The index of the function's first local slot. */
  readonly first: number
  /** The compiled body, or null while it is being compiled. */
  code: Code | null
}

/** A variable of an instance for which an expression is substituted. An ENABLED inside the instance still treats it as a variable. */
export interface MappedVariable {
  readonly instance: symbol
  /** The index that is allocated to this variable, or null until one is needed. */
  index: number | null
}

/** Selects some elements of a set variable. */
interface Narrowing {
  readonly variable: number
  readonly select: (set: ListedSet) => ListedSet
}

export type Binding =
  | { readonly kind: 'variable'; readonly index: number; readonly name: string }
  /** A value that is known at compile time. `isQuantified` marks one element of a quantifier that was expanded. */
  | { readonly kind: 'value'; readonly value: Operand; readonly isQuantified?: true }
  /** A value that is read from a local slot. `primed` marks a placeholder argument, and is called when that is compiled under a prime. */
  | { readonly kind: 'local'; readonly slot: number; readonly primed?: () => void }
  | { readonly kind: 'callable'; readonly slot: number; readonly arity: number; readonly primed?: () => void }
  /** An expression that is substituted at each use, and compiled in its own scope. */
  | { readonly kind: 'expression'; readonly body: Expression; readonly scope: Scope; readonly mapped?: MappedVariable }
  /** An expression that is evaluated on first use, and cached in a slot. With `narrow`, its value is only a part of the set `body`. */
  | {
      readonly kind: 'late'
      readonly slot: number
      readonly code: Code
      readonly body: Expression
      readonly scope: Scope
      readonly narrow?: Narrowing
    }
  | Operator
  | Native
  | DefinedFunction
  | { readonly kind: 'instance'; readonly definition: ModuleInstance; readonly scope: Scope; known: Scope | null }
  | { readonly kind: 'missing'; readonly message: string }

/** Returns the operator that a LAMBDA denotes. */
export function bindLambda({ parameters, body }: Extract<Expression, { kind: 'lambda' }>, scope: Scope): Operator {
  return { kind: 'operator', name: 'LAMBDA', parameters, body, text: 'LAMBDA', scope, isRecursive: false, known: new Map() }
}

/** Returns a binding that substitutes an expression or LAMBDA for a name. */
export function bindExpression(body: Expression, scope: Scope): Binding {
  return body.kind === 'lambda' ? bindLambda(body, scope) : { kind: 'expression', body, scope }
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

  /** Returns true if this scope itself binds the name. */
  has(name: string): boolean {
    return this.#bindings.has(name)
  }

  set(name: string, binding: Binding): void {
    this.#bindings.set(name, binding)
  }

  with(bindings: Iterable<readonly [string, Binding]>): Scope {
    return new Scope(this, bindings)
  }

  /** The bindings of this scope and the enclosing ones. */
  get bindings(): readonly Binding[] {
    return [...this.#bindings.values(), ...(this.#outer?.bindings ?? [])]
  }
}

/** Returns the slots that cache state-dependent values and are reachable from a scope. */
export function lateLocals(scope: Scope): number[] {
  const [slots, seen] = [new Set<number>(), new Set([scope])]
  for (const at of seen)
    for (const binding of at.bindings) {
      if (binding.kind === 'late' && binding.code.level > 0) slots.add(binding.slot)
      if ('scope' in binding) seen.add(binding.scope)
    }
  return [...slots]
}
