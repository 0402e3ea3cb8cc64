/**
 * The syntax tree of TLA+. The parser fills it with names as they are written. The resolver returns the same types with a unique
 * identifier in place of each name (see `sourceName`), and without labels, RECURSIVE declarations or subexpression selectors.
 */

export interface SourcePlace {
  /** The file name. */
  readonly module: string
  /** The 1-based line number, or 0 if the position is unknown. */
  readonly line: number
  readonly column: number
}

/** Names that range over one set: `x, y \in S` or `<<x, y>> \in S`. */
export interface Bound {
  readonly names: readonly (string | readonly string[])[]
  /** The set that the names range over, or null if they are unbounded. */
  readonly set: Expression | null
  /** The position in the source. It is absent in generated trees. */
  readonly place?: SourcePlace
}

export interface Parameter {
  readonly name: string
  /** The number of arguments of an operator parameter such as `Op(_, _)`, or 0 for an ordinary parameter. */
  readonly arity: number
}

/** A parameter or declared name with its location. */
export interface DeclaredName extends Parameter {
  readonly place: SourcePlace
}

/** A name that a sequent declares. It is in scope from the part with index `from`. */
export interface NewSymbol extends DeclaredName {
  readonly from: number
}

/** One clause of an EXCEPT, such as `![i].name = value`. */
export interface ExceptUpdate {
  readonly path: readonly Expression[]
  readonly value: Expression
}

/** A node in the syntax tree of a TLA+ expression. `end` is the position of the last character. It is absent in generated trees. */
export type Expression = { readonly place: SourcePlace; readonly end?: Pick<SourcePlace, 'line' | 'column'> } & (
  | { readonly kind: 'literal'; readonly value: number | string | boolean }
  /** A number with a fractional part, which cannot be evaluated. */
  | { readonly kind: 'decimal'; readonly text: string }
  /**
   * An operator application. `path` holds the steps before the last `!`. After resolution these are only module instances, and
   * `isSelection` marks a reference to the definition that was generated for a subexpression such as `Inv!2`.
   */
  | {
      readonly kind: 'name'
      readonly name: string
      readonly args: readonly Expression[]
      readonly path: readonly SelectorStep[]
      readonly isSelection?: true
    }
  | { readonly kind: 'label'; readonly name: string; readonly parameters: readonly string[]; readonly body: Expression }
  | { readonly kind: 'lambda'; readonly parameters: readonly Parameter[]; readonly body: Expression }
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Expression[] }
  | { readonly kind: 'if'; readonly test: Expression; readonly then: Expression; readonly else: Expression }
  | { readonly kind: 'case'; readonly arms: readonly (readonly [test: Expression, value: Expression])[]; readonly other: Expression | null }
  | { readonly kind: 'let'; readonly definitions: readonly Definition[]; readonly body: Expression }
  | { readonly kind: 'exists' | 'forall'; readonly bounds: readonly Bound[]; readonly body: Expression }
  | { readonly kind: 'choose'; readonly bound: Bound; readonly body: Expression }
  | { readonly kind: 'set'; readonly elements: readonly Expression[] }
  | { readonly kind: 'filter'; readonly bound: Bound; readonly body: Expression }
  | { readonly kind: 'map'; readonly bounds: readonly Bound[]; readonly body: Expression }
  | { readonly kind: 'tuple'; readonly elements: readonly Expression[] }
  | { readonly kind: 'record' | 'records'; readonly fields: readonly (readonly [name: string, value: Expression])[] }
  | { readonly kind: 'function'; readonly bounds: readonly Bound[]; readonly body: Expression }
  | { readonly kind: 'functions'; readonly from: Expression; readonly to: Expression }
  | { readonly kind: 'apply'; readonly function: Expression; readonly argument: Expression }
  | { readonly kind: 'except'; readonly function: Expression; readonly updates: readonly ExceptUpdate[] }
  | { readonly kind: 'product'; readonly factors: readonly Expression[] }
  | { readonly kind: 'prime' | 'enabled' | 'unchanged' | 'always' | 'eventually'; readonly body: Expression }
  /** A temporal quantifier: `\EE x : F` or `\AA x : F`. */
  | { readonly kind: 'hidden'; readonly quantifier: string; readonly names: readonly string[]; readonly body: Expression }
  /** An action with a subscript: `[A]_v` or `<<A>>_v`. */
  | { readonly kind: 'box' | 'angle'; readonly action: Expression; readonly variables: Expression }
  | { readonly kind: 'fair'; readonly strength: 'weak' | 'strong'; readonly action: Expression; readonly variables: Expression }
  /** `ASSUME ... PROVE ...`, whose `parts` are its assumptions followed by its goal. It also represents the scopes of a proof. */
  | { readonly kind: 'sequent'; readonly symbols: readonly NewSymbol[]; readonly parts: readonly Expression[] }
)

export type NameExpression = Extract<Expression, { kind: 'name' }>

/** An instance, definition or label name, an operand number, or one of `<<`, `>>`, `:` and `@`. `!(x, y)` is `@` with arguments. */
export interface SelectorStep {
  readonly name: string
  readonly args: readonly Expression[]
}

export type Definition = OperatorDefinition | FunctionDefinition | ModuleInstance | RecursiveDeclaration

export interface OperatorDefinition {
  readonly kind: 'operator'
  readonly name: string
  readonly place: SourcePlace
  readonly parameters: readonly Parameter[]
  readonly body: Expression
  /** The source of the body, on one line and without comments. */
  readonly text: string
  /** Whether the operator is recursive. The resolver sets this field. */
  readonly isRecursive?: boolean
}

export interface FunctionDefinition {
  readonly kind: 'function'
  readonly name: string
  readonly place: SourcePlace
  readonly bounds: readonly Bound[]
  readonly body: Expression
}

/**
 * A module instantiation: `Name(parameters) == INSTANCE module WITH ...`. After resolution it has a name, and substitutes for every
 * constant and variable.
 */
export interface ModuleInstance {
  readonly kind: 'instance'
  readonly name: string | null
  readonly place: SourcePlace
  readonly parameters: readonly Parameter[]
  readonly module: string
  readonly substitutions: readonly (readonly [name: string, value: Expression])[]
}

export interface RecursiveDeclaration {
  readonly kind: 'recursive'
  readonly names: readonly DeclaredName[]
}

export type Unit =
  | Definition
  | { readonly kind: 'local'; readonly definition: Definition }
  | { readonly kind: 'constants' | 'variables'; readonly names: readonly DeclaredName[] }
  /** An ASSUME, which is checked, or a theorem or AXIOM, which is not. A named one follows the definition of its name. */
  | { readonly kind: 'assume' | 'theorem'; readonly body: Expression }
  /** A proof, USE or HIDE. */
  | { readonly kind: 'proof'; readonly body: Expression }
  | { readonly kind: 'module'; readonly module: Module }

export interface Module {
  readonly name: string
  readonly place: SourcePlace
  readonly extends: readonly { readonly name: string; readonly place: SourcePlace }[]
  readonly units: readonly Unit[]
  /** Syntax errors that do not prevent model checking, such as those in proofs. Each begins with its location. */
  readonly toleratedErrors: readonly string[]
}

/** Separates a name from the number that makes it unique. It cannot occur in TLA+ source. */
export const identifierSeparator = '`'

/** Returns the name that a resolved identifier has in the source. */
export function sourceName(identifier: string): string {
  const end = identifier.indexOf(identifierSeparator)
  return end < 0 ? identifier : identifier.slice(0, end)
}

export function nameExpression(place: SourcePlace, name: string, ...args: readonly Expression[]): NameExpression {
  return { place, kind: 'name', name, args, path: [] }
}

/** Returns the objects of a syntax tree, parents first and in source order. It does not recurse, because a tree may be very deep. */
export function* walkTree(root: object): Generator<object> {
  const pending: unknown[] = [root]
  while (pending.length > 0) {
    const node = pending.pop()
    if (typeof node !== 'object' || node === null) continue
    yield node
    for (const part of Object.values(node).reverse()) pending.push(part)
  }
}

/** Returns true if `whole` or any expression inside it satisfies `test`. */
export function contains(whole: Expression, test: (part: Expression) => boolean): boolean {
  for (const node of walkTree(whole)) if ('kind' in node && test(node as Expression)) return true
  return false
}

/** Returns true for a name without arguments or an instance prefix. */
export function isBare(e: Expression): e is NameExpression {
  return e.kind === 'name' && e.args.length === 0 && e.path.length === 0
}

/** Returns a copy of `e` in which `map` is applied to each direct subexpression. The definitions of a LET are not visited. */
export function mapChildren(e: Expression, map: (child: Expression) => Expression): Expression {
  const all = (list: readonly Expression[]): Expression[] => list.map((one) => map(one))
  const mapBound = (bound: Bound): Bound => ({ ...bound, set: bound.set && map(bound.set) })
  switch (e.kind) {
    case 'literal':
    case 'decimal':
      return e
    case 'name':
      return { ...e, path: e.path.map((step) => ({ ...step, args: all(step.args) })), args: all(e.args) }
    case 'and':
    case 'or':
    case 'sequent':
      return { ...e, parts: all(e.parts) }
    case 'if':
      return { ...e, test: map(e.test), then: map(e.then), else: map(e.else) }
    case 'case':
      return { ...e, arms: e.arms.map(([test, value]) => [map(test), map(value)]), other: e.other && map(e.other) }
    case 'exists':
    case 'forall':
    case 'map':
    case 'function':
      return { ...e, bounds: e.bounds.map(mapBound), body: map(e.body) }
    case 'choose':
    case 'filter':
      return { ...e, bound: mapBound(e.bound), body: map(e.body) }
    case 'set':
    case 'tuple':
      return { ...e, elements: all(e.elements) }
    case 'record':
    case 'records':
      return { ...e, fields: e.fields.map(([name, value]) => [name, map(value)]) }
    case 'functions':
      return { ...e, from: map(e.from), to: map(e.to) }
    case 'apply':
      return { ...e, function: map(e.function), argument: map(e.argument) }
    case 'except':
      return { ...e, function: map(e.function), updates: e.updates.map(({ path, value }) => ({ path: all(path), value: map(value) })) }
    case 'product':
      return { ...e, factors: all(e.factors) }
    case 'box':
    case 'angle':
      return { ...e, action: map(e.action), variables: map(e.variables) }
    case 'fair':
      return { ...e, variables: map(e.variables), action: map(e.action) }
    default:
      return { ...e, body: map(e.body) }
  }
}

/** Returns the direct subexpressions of `e`. Bound sets precede the body, and the rest are in source order. */
export function childrenOf(e: Expression): Expression[] {
  const children: Expression[] = []
  mapChildren(e, (child) => {
    children.push(child)
    return child
  })
  return children
}

/** Returns the bounds of a quantifier, CHOOSE, set comprehension or function constructor, or null for another expression. */
export function boundsOf(e: Expression): readonly Bound[] | null {
  return 'bounds' in e ? e.bounds : 'bound' in e ? [e.bound] : null
}
