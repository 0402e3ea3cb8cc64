/** The changes to a cell, compiled into a tree that is applied directly to terms. */
import { getOrMake } from '../../core/get-or-make.ts'
import { noTerm, type TermKey, type TermTable } from '../values/terms.ts'
import type { DraftChange } from './drafts.ts'

export class TermPatch {
  readonly #terms: TermTable
  readonly #keys: TermKey[] = []
  /** The change to the member at each key: its new term, `noTerm` to remove it, or a patch for its contents. */
  readonly #members: (number | TermPatch)[] = []
  /** The new length of a list, or -1 to keep it. */
  #length = -1

  /** @param depth the length of the path prefix, common to all changes, that leads to the part being patched */
  constructor(terms: TermTable, changes: readonly DraftChange[], depth = 0) {
    this.#terms = terms
    const inside = new Map<string, DraftChange[]>()
    for (const change of changes) {
      const name = change.path[depth]
      if (name !== undefined) getOrMake(inside, name, () => []).push(change)
      else if ('length' in change) this.#length = change.length
    }
    for (const [name, all] of inside) {
      const first = all[0] as DraftChange
      this.#keys.push(terms.key(name))
      if ('length' in first || first.path.length > depth + 1) this.#members.push(new TermPatch(terms, all, depth + 1))
      else this.#members.push('set' in first ? first.set : noTerm)
    }
  }

  apply(term: number): number {
    const terms = this.#terms
    const keys = this.#keys
    const members = this.#members.map((member, i) =>
      typeof member === 'number' ? member : member.apply(terms.member(term, keys[i] as TermKey)),
    )
    return terms.with(term, keys, members, this.#length)
  }

  /** Whether applying the patch would leave a term unchanged. */
  keeps(term: number): boolean {
    const terms = this.#terms
    if (this.#length >= 0 && !(terms.isList(term) && terms.length(term) === this.#length)) return false
    for (let i = 0; i < this.#keys.length; i++) {
      const member = this.#members[i] as number | TermPatch
      const there = terms.member(term, this.#keys[i] as TermKey)
      if (typeof member === 'number' ? member !== there : !member.keeps(there)) return false
    }
    return true
  }
}
