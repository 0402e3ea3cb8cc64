/**
 * Finds failure messages that are used as conditions, as in `isSolvent(s) && isBalanced(s)`. A message is truthy, so the violation leaves
 * no sign in the result, and only the source reveals it.
 */
import type { Closure } from '../../core/closures.ts'
import { badModel } from '../../core/errors.ts'
import { isFunctionNode, listNodes, parseFunction, type SyntaxNode } from '../../core/function-syntax.ts'

/**
 * Examines one of the user's functions.
 * @param named the values of the outer variables that it names
 * @throws UserError `bad-model` if it uses a failure message as a condition
 */
export function rejectHiddenMessages(model: string, f: Closure, named: ReadonlyMap<string, unknown>): void {
  const tree = parseFunction(f)
  for (const node of tree === null ? [] : listNodes(tree)) {
    const condition = node.type === 'ConditionalExpression' ? node.test : isLogical(node, '&&') ? node.left : undefined
    const shown = condition && describeMessage(condition, named)
    if (shown === undefined) continue
    throw badModel(
      `model ${model} uses \`${shown}\` as a condition, but its failure message counts as true, which hides the violation. Use an assertion ` +
        `in place of the message, or compare it with \`=== true\`. It is in: ${Function.prototype.toString.call(f).replace(/\s+/g, ' ').slice(0, 160)}`,
    )
  }
}

/** Returns an outline of an expression if its value is either `true` or a message. */
function describeMessage(node: SyntaxNode, named: ReadonlyMap<string, unknown>): string | undefined {
  if (isLogical(node, '&&')) return describeMessage(node.right, named)
  if (node.type === 'CallExpression') {
    const name = nameCallee(node.callee)
    const callee = named.get(name)
    const tree = name === 'everyOf' ? node.arguments.at(-1) : typeof callee === 'function' ? parseFunction(callee as Closure) : null
    return mayReturnMessage(tree) ? `${name}(…)` : undefined
  }
  const isChoice = node.type === 'ConditionalExpression' && areTrueAndMessage([node.consequent, node.alternate])
  return isChoice || (isLogical(node, '||') && isMessage(node.right)) ? "(… || 'message')" : undefined
}

function mayReturnMessage(tree: SyntaxNode | null | undefined): boolean {
  if (!isFunctionNode(tree)) return false
  const statements = listNodes(tree, (node) => !isFunctionNode(node))
  const results = tree.expression ? [tree.body] : statements.flatMap((node) => (node.type === 'ReturnStatement' && node.argument) || [])
  return areTrueAndMessage(results) || results.some((result) => describeMessage(result, new Map()) !== undefined)
}

/** Returns the name of a called function, also if a compiler has written `(0, module.name)`. */
function nameCallee(node: SyntaxNode): string {
  if (node.type === 'SequenceExpression') return nameCallee(node.expressions.at(-1) as SyntaxNode)
  if (node.type === 'MemberExpression') return node.object.type === 'Identifier' && !node.computed ? nameCallee(node.property) : ''
  return node.type === 'Identifier' ? node.name : ''
}

function areTrueAndMessage(nodes: readonly SyntaxNode[]): boolean {
  // A minifier writes `!0`.
  const isTrue = (node: SyntaxNode): boolean =>
    node.type === 'Literal'
      ? node.value === true
      : node.type === 'UnaryExpression' && node.operator === '!' && Object(node.argument).value === 0
  return nodes.some(isTrue) && nodes.some(isMessage)
}

/** Returns whether a node is a string of several words. */
function isMessage(node: SyntaxNode): boolean {
  const text = node.type === 'TemplateLiteral' ? node.quasis.map(({ value }) => value.raw).join('x') : node.type === 'Literal' && node.value
  return typeof text === 'string' && /\S \S/.test(text)
}

function isLogical<Operator extends string>(
  node: SyntaxNode,
  operator: Operator,
): node is SyntaxNode & { type: 'LogicalExpression'; operator: Operator } {
  return node.type === 'LogicalExpression' && node.operator === operator
}
