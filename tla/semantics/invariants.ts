/** Splits an invariant into conjuncts with small read sets, so that each cached result serves many states. */
import { isUserError } from '../../core/errors.ts'
import type { Expression } from '../syntax/tree.ts'
import { materialize } from '../values/operators.ts'
import { type TlaValue, textOf } from '../values/value.ts'
import { constantBounds, expandQuantifier } from './alternatives.ts'
import { conditionOf } from './binders.ts'
import { expandInvariant } from './calls.ts'
import { noLocals, tryEvaluate, withLocation } from './code.ts'
import type { Compiler } from './expressions.ts'
import type { VariablePart } from './parts.ts'
import type { Code, Formula } from './scope.ts'
import { Splitting } from './splitting.ts'

/** The most parts into which an invariant is split. With more, the lookups cost more than they save. */
const partsMax = 1000

/**
 * Returns the conjuncts of an invariant as tests, by label.
 *
 * @param partsOf returns a variable's slot layout
 */
export function splitInvariant(
  compiler: Compiler,
  name: string,
  formula: Formula,
  partsOf: (variable: number) => VariablePart,
): ReadonlyMap<string, () => boolean> {
  const parts = new Map<string, () => boolean>()
  const splitting = new Splitting(compiler, 'and')
  const labelCounts = new Map<string, number>()
  const put = (label: string, test: () => boolean): void => {
    const duplicates = labelCounts.get(label) ?? 0
    labelCounts.set(label, duplicates + 1)
    parts.set(duplicates === 0 ? label : `${label} #${duplicates + 1}`, parts.size === 0 ? test : guarded(test))
  }
  let undivided: (() => boolean) | undefined
  /** Wraps a conjunct, which may fail to evaluate when an earlier one is false, so that this counts as a violation and not an error. */
  const guarded = (test: () => boolean) => (): boolean => {
    try {
      return test()
    } catch (error) {
      undivided ??= compiler.formula(formula)
      if (isUserError(error) && !undivided()) return false
      throw error
    }
  }
  const add = (label: string, given: Formula): void => {
    const open = expandInvariant(compiler, given, splitting)
    const { body, scope, fresh } = open
    if (body.kind === 'and') for (const part of body.parts) add(label, { body: part, scope, fresh })
    else if (body.kind === 'forall') addEach(label, { body, scope, fresh })
    else if (!addElements(label, open)) put(label, compiler.formula(open))
  }
  const addEach = (
    label: string,
    { body, scope, fresh }: Formula & { readonly body: Extract<Expression, { kind: 'exists' | 'forall' }> },
  ): void => {
    const bound = tryEvaluate(() => constantBounds(compiler, body, scope))
    if (bound !== null && bound.length + parts.size <= partsMax) {
      for (const { inner, texts } of bound) add(`${label}[${texts.join(', ')}]`, { body: body.body, scope: inner, fresh })
      return
    }
    if (bound === null && body.body.kind === 'and') {
      for (const part of body.body.parts) addEach(label, { body: { ...body, body: part }, scope, fresh })
      return
    }
    const expanded = tryEvaluate(() => expandQuantifier(compiler, body, conditionOf(body), scope))
    if (expanded === null || expanded.each.length + parts.size > partsMax) {
      put(label, compiler.formula({ body, scope, fresh }))
      return
    }
    const implication: Expression = { place: body.place, kind: 'name', name: '=>', args: [expanded.within, expanded.body], path: [] }
    for (const { inner, text } of expanded.each) put(`${label}[${text}]`, compiler.formula({ body: implication, scope: inner, fresh }))
    if (expanded.others === null) return
    const { beyond, inner, slot } = expanded.others
    put(`${label}[others]`, compiler.formula({ body: beyond, scope: inner, fresh: [...fresh, slot] }))
  }
  /** Splits `f \in [D -> R]` into one membership test per stored part of `f`. Returns false for other formulas. */
  const addElements = (label: string, { body, scope, fresh }: Formula): boolean => {
    const [f, set] = body.kind === 'name' && body.name === '\\in' && body.path.length === 0 ? body.args : []
    if (f?.kind !== 'name' || set === undefined || fresh.length > 0) return false
    const { binding } = compiler.resolve(f, scope)
    const whole = compiler.code(set, scope, 'now')
    if (binding.kind !== 'variable' || whole.level > 0 || whole.from < noLocals) return false
    const { machine } = compiler
    const { isIn } = machine.rules
    const leaves = elementsWithin(compiler, partsOf(binding.index), { body: set, scope, fresh })
    if (leaves.length < 2) return false
    for (const { part, range } of leaves)
      put(
        `${label}${part.path.map((argument) => `[${textOf(argument)}]`).join('')}`,
        withLocation(body.place, () => {
          const value = machine.store?.part(part) ?? null
          return value === null ? isIn(machine.now(binding.index), whole.run()) : isIn(value, range.run())
        }),
      )
    return true
  }
  add(name, formula)
  return parts
}

/** Pairs each part of a variable with its range in a set of functions or records. */
function elementsWithin(
  compiler: Compiler,
  part: VariablePart,
  set: Formula,
): readonly { readonly part: VariablePart; readonly range: Code }[] {
  const { body, ...inside } = expandInvariant(compiler, set)
  const code = (e: Expression): Code => compiler.code(e, inside.scope, 'now')
  const into = (one: VariablePart, e: Expression) => elementsWithin(compiler, one, { ...inside, body: e })
  const { domain, parts } = part
  if (body.kind === 'functions' && domain !== null && domain === tryEvaluate(() => materialize(code(body.from).run())))
    return parts.flatMap((one) => into(one, body.to))
  const fields = body.kind === 'records' ? new Map<TlaValue, Expression>(body.fields) : null
  if (fields !== null && domain?.elements.length === fields.size && domain.elements.every((name) => fields.has(name)))
    return parts.flatMap((one) => into(one, fields.get(one.path.at(-1) as TlaValue) as Expression))
  return [{ part, range: code(body) }]
}
