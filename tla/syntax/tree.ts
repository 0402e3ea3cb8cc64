/** The tree of a TLA+ module. Every expression knows where it stands. */

export interface SourcePlace {
  readonly module: string
  /** From 1. */
  readonly line: number
  readonly column: number
}

/** Names that are bound together: `x, y \in S`, or `<<x, y>> \in S`. */
export interface Bound {
  readonly names: readonly (string | readonly string[])[]
  /** `null`: unbounded. */
  readonly set: Expression | null
  /** Absent where nobody wrote it so. */
  readonly place?: SourcePlace
}

export interface Parameter {
  readonly name: string
  /** How many arguments it takes itself: `Op(_, _)`. */
  readonly arity: number
}

/** A change in `EXCEPT`: `![i].name = value`. */
export interface ExceptUpdate {
  readonly path: readonly Expression[]
  readonly value: Expression
}

/** `end`: its last character; absent where nobody wrote it so. */
export type Expression = { readonly place: SourcePlace; readonly end?: Pick<SourcePlace, 'line' | 'column'> } & (
  | { readonly kind: 'literal'; readonly value: number | string | boolean }
  /** `path` holds the instances before it, as in `Inner!Next`, or the definition of which it is a part, as in `Inv!2`. */
  | { readonly kind: 'name'; readonly name: string; readonly args: readonly Expression[]; readonly path: readonly SelectorStep[] }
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
  /** `\EE x : F` and `\AA x : F`. */
  | { readonly kind: 'hidden'; readonly quantifier: string; readonly names: readonly string[]; readonly body: Expression }
  /** `[A]_v` and `<<A>>_v`. */
  | { readonly kind: 'box' | 'angle'; readonly action: Expression; readonly variables: Expression }
  | { readonly kind: 'fair'; readonly strength: 'weak' | 'strong'; readonly action: Expression; readonly variables: Expression }
)

export interface SelectorStep {
  readonly name: string
  readonly args: readonly Expression[]
}

export type Definition =
  /** `text`: the body as it is written. */
  | {
      readonly kind: 'operator'
      readonly name: string
      readonly parameters: readonly Parameter[]
      readonly body: Expression
      readonly text: string
    }
  | { readonly kind: 'function'; readonly name: string; readonly bounds: readonly Bound[]; readonly body: Expression }
  | ModuleInstance
  | { readonly kind: 'recursive'; readonly names: readonly string[] }

/** `Name(parameters) == INSTANCE module WITH ...`, or without a name. */
export interface ModuleInstance {
  readonly kind: 'instance'
  readonly name: string | null
  readonly parameters: readonly Parameter[]
  readonly module: string
  readonly substitutions: readonly (readonly [name: string, value: Expression])[]
  readonly place: SourcePlace
}

export type Unit =
  | Definition
  | { readonly kind: 'local'; readonly definition: Definition }
  | { readonly kind: 'constants'; readonly names: readonly string[] }
  | { readonly kind: 'variables'; readonly names: readonly string[] }
  | { readonly kind: 'assume'; readonly body: Expression }
  | { readonly kind: 'module'; readonly module: Module; readonly place: SourcePlace }

export interface Module {
  readonly name: string
  readonly extends: readonly { readonly name: string; readonly place: SourcePlace }[]
  readonly units: readonly Unit[]
}

/** Whether an expression is so, or any inside of it. */
export function contains(whole: Expression, isSo: (part: Expression) => boolean): boolean {
  const has = (node: unknown): boolean =>
    typeof node === 'object' && node !== null && (('kind' in node && isSo(node as Expression)) || Object.values(node).some(has))
  return has(whole)
}

/** As `2` does in `Inv!2`. */
export function namesPart(name: string): boolean {
  return /^\d+$/.test(name)
}

/** A name by itself: without arguments, and of no instance. */
export function isBare(e: Expression): e is Extract<Expression, { kind: 'name' }> {
  return e.kind === 'name' && e.args.length === 0 && e.path.length === 0
}
