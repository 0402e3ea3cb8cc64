/** Structural equality of actions: two are equal if their syntax trees match and their names resolve to equal definitions. */
import { getOrMake } from '../../core/get-or-make.ts'
import { Interner } from '../../core/interner.ts'
import { sourceName } from '../syntax/tree.ts'
import { textOf } from '../values/value.ts'
import type { Alternative } from './alternatives.ts'
import type { Binding, Scope } from './scope.ts'

interface SyntaxShape {
  readonly number: number
  readonly names: readonly string[]
}

export class ActionInterner {
  readonly #texts: Interner<string> = new Interner((text) => text)
  readonly #shapes: Map<object, SyntaxShape> = new Map()
  /** IDs of the bindings that are compared by identity. */
  readonly #opaqueIds: Map<Binding, number> = new Map()

  /** Returns an ID for an action. Equal IDs imply equivalent actions, but equivalent actions may have different IDs. */
  idOf({ body, scope, guards }: Alternative): number {
    const visited = new Map<Binding, number>()
    const treeKey = (tree: object, at: Scope): string => {
      const { number, names } = this.#shapeOf(tree)
      return `${number}(${names.map((name) => bindingKey(at.get(name))).join()})`
    }
    const bindingKey = (binding: Binding | undefined): string => {
      if (binding === undefined) return ''
      if (binding.kind === 'value') return `=${this.#texts.id(textOf(binding.value))}`
      if (visited.has(binding)) return `@${visited.get(binding)}`
      visited.set(binding, visited.size)
      if (binding.kind === 'function') return treeKey(binding.definition, binding.scope)
      if (binding.kind === 'operator') return `${treeKey(binding.parameters, binding.scope)}${treeKey(binding.body, binding.scope)}`
      if (binding.kind === 'late' || binding.kind === 'expression') return treeKey(binding.body, binding.scope)
      return `#${getOrMake(this.#opaqueIds, binding, () => this.#opaqueIds.size)}`
    }
    return this.#texts.id([...guards, { body, scope }].map((one) => treeKey(one.body, one.scope)).join(' '))
  }

  #shapeOf(tree: object): SyntaxShape {
    return getOrMake(this.#shapes, tree, () => {
      const { text, names } = shapeOf(tree)
      return { number: this.#texts.id(text), names }
    })
  }
}

/**
 * Returns a syntax tree as text, without locations or the numbers in identifiers, and the identifiers in order of first appearance. Two
 * copies of an expression have the same text, although their bound names have different identifiers.
 */
export function shapeOf(tree: object): { readonly text: string; readonly names: readonly string[] } {
  const names = new Map<string, number>()
  const rename = (id: string | readonly string[]): unknown =>
    typeof id === 'string' ? `${sourceName(id)} ${getOrMake(names, id, () => names.size)}` : id.map(rename)
  const text = JSON.stringify(tree, (key, value: unknown) => {
    if (key === 'name' || key === 'names') return rename(value as string)
    return key === 'place' || key === 'end' ? undefined : value
  })
  return { text, names: [...names.keys()] }
}
