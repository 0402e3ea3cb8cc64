/**
 * Resolves subexpression references such as `Inv!2`, `Op(x)!label(y)` and `Def!(x)!<<`. The selected expression becomes a new definition,
 * whose parameters are those of the original definition followed by the names that are bound on the way.
 */
import {
  boundsOf,
  childrenOf,
  type Definition,
  type Expression,
  type Parameter,
  type SelectorStep,
  type SourcePlace,
  sourceName,
} from '../syntax/tree.ts'
import type { DefinitionSource, Label, SymbolTable } from './declarations.ts'

export interface SelectedPart {
  readonly id: string
  readonly arities: readonly number[]
}

interface Position {
  readonly body: Expression
  readonly parameters: readonly Parameter[]
  /** The enclosing LETs, outermost first. */
  readonly lets: readonly (readonly Definition[])[]
  /** The labels that may be selected next. */
  readonly labels: ReadonlyMap<string, Label>
}

/** Defines the part of `source` that `selectors` name. Returns an error message if there is no such part. */
export function defineSelection(
  symbols: SymbolTable,
  source: DefinitionSource,
  selectors: readonly SelectorStep[],
  place: SourcePlace,
): SelectedPart | string {
  let position = enter(source, { parameters: [], lets: [] })
  let name = sourceName(source.definition.name)
  for (const selector of selectors) {
    const next = select(symbols, position, selector.name)
    if (next === null) return `${name} has no part ${selector.name}; check the label or operand number`
    position = next
    name += `!${selector.name}`
  }
  const { parameters, lets } = position
  const body = lets.reduceRight<Expression>(
    (inner, definitions) => ({ place, kind: 'let', definitions: [...definitions], body: inner }),
    position.body,
  )
  const id = symbols.newId(name)
  source.addSibling({ kind: 'operator', name: id, place, parameters, body, text: name })
  return { id, arities: parameters.map(({ arity }) => arity) }
}

function enter({ definition, labels }: DefinitionSource, { parameters, lets }: Pick<Position, 'parameters' | 'lets'>): Position {
  if (definition.kind === 'operator') return { body: definition.body, parameters: [...parameters, ...definition.parameters], lets, labels }
  const { place, bounds, body } = definition
  return { body: { place, kind: 'function', bounds, body }, parameters, lets, labels }
}

function select(symbols: SymbolTable, position: Position, selector: string): Position | null {
  const { body } = position
  const withNames = (names: readonly string[]): Parameter[] => [...position.parameters, ...names.map((name) => ({ name, arity: 0 }))]
  if (selector === ':') return position
  const label = position.labels.get(selector)
  if (label !== undefined) return { ...label, parameters: withNames(label.parameters), lets: [...position.lets, ...label.lets] }
  const bounds = body.kind === 'hidden' ? [body] : boundsOf(body)
  if (selector === '@')
    return (
      bounds && {
        ...position,
        body: childrenOf(body).at(-1) as Expression,
        parameters: withNames(bounds.flatMap(({ names }) => names.flat())),
        labels: new Map(),
      }
    )
  const lets = body.kind === 'let' ? [...position.lets, body.definitions] : position.lets
  const number = selector === '<<' ? 1 : selector === '>>' ? 2 : Number(selector)
  if (Number.isInteger(number)) {
    const operand = operandsOf(body)[number - 1]
    return operand === undefined ? null : { ...position, body: operand, lets, labels: new Map() }
  }
  const ids = body.kind === 'let' ? body.definitions.flatMap((one) => (one.kind === 'recursive' ? [] : (one.name ?? []))) : []
  const source = symbols.sources.get(ids.find((id) => sourceName(id) === selector) ?? '')
  return source === undefined ? null : enter(source, { ...position, lets })
}

/** Returns the subexpressions that `!1`, `!2` and so on select. */
function operandsOf(e: Expression): readonly Expression[] {
  const { place } = e
  if (e.kind === 'except') return [e.function]
  if (e.kind !== 'case') return boundsOf(e) === null ? childrenOf(e) : childrenOf(e).slice(0, -1)
  // An arm is a pair of its condition and its value.
  const other = e.other === null ? [] : [[{ place, kind: 'literal', value: true }, e.other] as const]
  return [...e.arms, ...other].map((elements) => ({ place, kind: 'tuple', elements }))
}
