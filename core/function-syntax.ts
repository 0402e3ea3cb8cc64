/**
 * Parses the source text of a function. What it shows may reject a program or open a gap, but must never excuse a difference, because
 * equivalent code has other text.
 */
import { createRequire } from 'node:module'
import type * as Acorn from 'acorn'
import { memoize } from './collections.ts'

export type SyntaxNode = Acorn.AnyNode
export type FunctionNode = Acorn.FunctionExpression | Acorn.ArrowFunctionExpression | Acorn.FunctionDeclaration

/** The names that some code uses. Scopes are ignored, so its own variables are among them. */
export interface UsedNames {
  /** Every occurrence of a variable, including its declaration. */
  readonly variables: readonly string[]
  readonly assigned: ReadonlySet<string>
  /** The members that are taken directly from a variable, such as `db.rows`. */
  readonly members: ReadonlySet<string>
}

/** The code around a function or class, around a method, and around a private method. */
const wrappers = [
  ['({ m() { return (', ') } })'],
  ['({', '})'],
  ['(class {', '})'],
] as const

let acorn: typeof Acorn | undefined

const parseSource = memoize((source: string): SyntaxNode | null => {
  for (const [before, after] of wrappers)
    try {
      acorn ??= createRequire(import.meta.url)('acorn') as typeof Acorn
      const options = { ecmaVersion: 'latest', allowImportExportEverywhere: true, checkPrivateFields: false } as const
      const nodes = listNodes(acorn.parse(before + source + after, options))
      const isWhole = (node: SyntaxNode): boolean => node.start >= before.length && node.end === before.length + source.length
      return nodes.find((node) => isWhole(node) && (isFunctionNode(node) || node.type === 'ClassExpression')) ?? null
    } catch {
      // Another wrapper may fit.
    }
  return null
})

/** Returns the tree of a function or class, or `null` if it is native or bound, or cannot be parsed. The parser is loaded on first use. */
export function parseFunction(f: (...given: never[]) => unknown): SyntaxNode | null {
  return parseSource(Function.prototype.toString.call(f))
}

export function isFunctionNode(node: SyntaxNode | null | undefined): node is FunctionNode {
  return node?.type === 'ArrowFunctionExpression' || node?.type === 'FunctionExpression' || node?.type === 'FunctionDeclaration'
}

/**
 * Lists a node and its descendants, outer ones first. The names of members, keys and labels are left out.
 * @param isEntered whether the children of a descendant are listed too
 */
export function listNodes(root: SyntaxNode, isEntered: (node: SyntaxNode) => boolean = () => true): SyntaxNode[] {
  const nodes = [root]
  for (const node of nodes)
    for (const [role, value] of node === root || isEntered(node) ? Object.entries(node) : []) {
      const isName = /^(key|property|label|meta)$/.test(role) && !('computed' in node && node.computed)
      for (const child of isName ? [] : [value].flat()) if (typeof child?.type === 'string') nodes.push(child)
    }
  return nodes
}

export function listUsedNames(root: SyntaxNode): UsedNames {
  const [variables, assigned, members] = [[] as string[], new Set<string>(), new Set<string>()]
  for (const node of listNodes(root)) {
    if (node.type === 'Identifier') variables.push(node.name)
    if (node.type === 'MemberExpression' && node.object.type === 'Identifier' && node.property.type === 'Identifier')
      members.add(`${node.object.name}.${node.property.name}`)
    const target = findTarget(node)
    if (target === undefined || target.type === 'MemberExpression' || target.type === 'VariableDeclaration') continue
    for (const part of listNodes(target, ({ type }) => type !== 'MemberExpression')) if (part.type === 'Identifier') assigned.add(part.name)
  }
  return { variables, assigned, members }
}

function findTarget(node: SyntaxNode): SyntaxNode | undefined {
  if (node.type === 'UpdateExpression') return node.argument
  return node.type === 'AssignmentExpression' || node.type === 'ForOfStatement' || node.type === 'ForInStatement' ? node.left : undefined
}
