/** Decodes the cells after a step. They share the objects that the step left in place or moved, as `copyAcrossStep` defines on values. */

import { noTerm, setMember, type TermTable } from '../values/terms.ts'
import type { TermCopier } from './term-copier.ts'

type Members = Record<string | number, unknown>

export class StepCopier {
  readonly #terms: TermTable
  readonly #copier: TermCopier
  /** The terms of the objects whose place has another value after the step. `noTerm` once the object has a new place. */
  #displacedTerms: number[] = []
  #displaced: unknown[] = []

  constructor(terms: TermTable, copier: TermCopier) {
    this.#terms = terms
    this.#copier = copier
  }

  /** Starts a step. Call `displace` for each changed cell, and then `copy` for each. */
  begin(): void {
    this.#displacedTerms = []
    this.#displaced = []
  }

  /** Collects the objects in `value`, the decoded term `before`, that are not in place in the term `after`. */
  displace(value: unknown, before: number, after: number): void {
    if (before < 0 || before === after) return
    this.#displacedTerms.push(before)
    this.#displaced.push(value)
    const { words, primitives } = this.#terms
    const isList = this.#terms.isList(before)
    const step = isList ? 1 : 2
    for (let at = step; at <= (words[before] as number) >> 1; at += step) {
      const member = words[before + at] as number
      if (member < 0) continue
      const key = isList ? at - 1 : (primitives[~(words[before + at - 1] as number)] as string)
      this.displace((value as Members)[key], member, this.#twinOf(before, at, after))
    }
  }

  /** Decodes the term `after`, given the term `before` at the same place and its `value`. */
  copy(value: unknown, before: number, after: number): unknown {
    const { words, primitives } = this.#terms
    if (after < 0) return primitives[~after]
    if (after === before) return value
    const moved = this.#displacedTerms.indexOf(after)
    if (moved >= 0) {
      this.#displacedTerms[moved] = noTerm
      return this.#displaced[moved]
    }
    const isList = this.#terms.isList(after)
    const made: unknown[] | Record<string, unknown> = isList ? [] : {}
    const step = isList ? 1 : 2
    for (let at = step; at <= (words[after] as number) >> 1; at += step) {
      const key = isList ? at - 1 : (primitives[~(words[after + at - 1] as number)] as string)
      const term = words[after + at] as number
      const twin = term < 0 ? noTerm : this.#twinOf(after, at, before)
      const member = this.copy(twin > 0 ? (value as Members)[key] : undefined, twin, term)
      if (Array.isArray(made)) made.push(member)
      else setMember(made, key as string, member)
    }
    this.#copier.created.push(made)
    return made
  }

  /** Returns the member of `other` with the same key as the member at word offset `at` of `term`. */
  #twinOf(term: number, at: number, other: number): number {
    const terms = this.#terms
    const { words } = terms
    if (other <= 0) return noTerm
    const isList = terms.isList(term)
    if (isList !== terms.isList(other))
      return terms.member(other, terms.key(isList ? String(at - 1) : (terms.primitives[~(words[term + at - 1] as number)] as string)))
    return terms.member(other, { name: words[term + at - 1] as number, index: at - 1 })
  }
}
