/** Regroups long chains such as `a @@ b @@ c`. The parser nests them to the left, and every later pass recurses into an expression. */
import type { Expression } from '../syntax/tree.ts'
import type { Block } from './declarations.ts'

/** The most operands with which a chain stays as it is written. */
const operandsMax = 100
/** The built-in operators for which the grouping changes neither the result nor the order of evaluation. */
const associativeOperators: readonly string[] = ['@@', '\\cup', '\\cap', '\\o', '+', '*']

/** Returns a long chain of one associative operator as a balanced tree, and any other expression as it is. */
export function balanceChain(e: Expression, block: Block): Expression {
  const operator = operatorOf(e)
  const operands: Expression[] = []
  let first = e
  for (; operator !== null && operatorOf(first) === operator; first = operandsOf(first)[0]) operands.push(operandsOf(first)[1])
  if (operands.length < operandsMax || (e.kind === 'name' && block.lookup(e.name)?.kind !== 'builtin')) return e
  operands.push(first)
  operands.reverse()
  const join = (from: number, to: number): Expression => {
    const { place } = operands[from] as Expression
    if (to - from === 1) return operands[from] as Expression
    const halves = [join(from, (from + to) >> 1), join((from + to) >> 1, to)]
    return { ...e, place, ...(e.kind === 'name' ? { args: halves } : { parts: halves }) } as Expression
  }
  return join(0, operands.length)
}

/** Returns the associative operator that an expression applies to two operands, or null. */
function operatorOf(e: Expression): string | null {
  if (e.kind === 'and' || e.kind === 'or') return e.parts.length === 2 ? e.kind : null
  return e.kind === 'name' && e.args.length === 2 && e.path.length === 0 && associativeOperators.includes(e.name) ? e.name : null
}

function operandsOf(e: Expression): readonly [Expression, Expression] {
  return ('parts' in e ? e.parts : 'args' in e ? e.args : []) as [Expression, Expression]
}
