/** Structural equality of actions: two are equal if their syntax trees match and their names resolve to equal definitions. */
import { getOrMake } from '../../core/get-or-make.ts'
import { Interner } from '../../core/interner.ts'
import { textOf } from '../values/value.ts'
import type { Alternative } from './alternatives.ts'
import type { Binding, Scope } from './scope.ts'

interface Wording {
  readonly number: number
  readonly names: readonly string[]
}

export class Meanings {
  readonly #texts: Interner<string> = new Interner((text) => text)
  readonly #wordings: Map<object, Wording> = new Map()
  /** IDs of the bindings that are compared by identity. */
  readonly #others: Map<Binding, number> = new Map()

  /** Returns an ID for an action. Equal IDs imply equivalent actions, but equivalent actions may have different IDs. */
  of({ body, scope, guards }: Alternative): number {
    const met = new Map<Binding, number>()
    const written = (tree: object, at: Scope): string => {
      const { number, names } = this.#wordingOf(tree)
      return `${number}(${names.map((name) => meant(at.get(name))).join()})`
    }
    const meant = (binding: Binding | undefined): string => {
      if (binding === undefined) return ''
      if (binding.kind === 'value') return `=${this.#texts.id(textOf(binding.value))}`
      if (met.has(binding)) return `@${met.get(binding)}`
      met.set(binding, met.size)
      if (binding.kind === 'function') return written(binding.definition, binding.scope)
      if (binding.kind === 'operator') return `${written(binding.parameters, binding.scope)}${written(binding.body, binding.scope)}`
      if (binding.kind === 'late' || binding.kind === 'expression') return written(binding.body, binding.scope)
      return `#${getOrMake(this.#others, binding, () => this.#others.size)}`
    }
    return this.#texts.id([...guards, { body, scope }].map((one) => written(one.body, one.scope)).join(' '))
  }

  #wordingOf(tree: object): Wording {
    return getOrMake(this.#wordings, tree, () => {
      const names = new Set<string>()
      const text = JSON.stringify(tree, (key, value: unknown) => {
        if (key === 'name' && typeof value === 'string') names.add(value)
        return key === 'place' || key === 'end' ? undefined : value
      })
      return { number: this.#texts.id(text), names: [...names] }
    })
  }
}
