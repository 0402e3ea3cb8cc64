/**
 * Encodes the values of plain fields as terms. Two states get the same terms exactly if their object graphs are isomorphic and refer to the
 * same constants: the graph is traversed in a fixed order, and each later occurrence of an object refers to the path of the first, which
 * carries an anchor.
 *
 * An object that the decoder did not create is foreign. It is either new or a module constant, and nothing in it tells which. The caller
 * therefore runs the model function again. Objects that both runs store are constants.
 */

import { UserError } from '../../core/errors.ts'
import { arrayHole, stateRoot } from '../../core/value-tags.ts'
import { isReference } from './classes.ts'
import type { GraphDecoder } from './decoder.ts'
import { depthMax } from './depth.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import { inspectValue, reject } from './inspection.ts'
import type { Anchor, ValuePath } from './paths.ts'
import { createCodecError } from './registry.ts'
import { noTerm } from './terms.ts'

export interface FieldValue {
  readonly name: string
  readonly value: unknown
}

/** The first occurrence of an object. */
interface Occurrence {
  /** The occurrence of the object that contains this one; `null` for the value of a field. */
  readonly holder: Occurrence | null
  readonly field: string
  /** The index among the holder's members. */
  readonly position: number
  readonly form: ObjectForm
  readonly values: readonly unknown[]
  /** The members visited so far, each as its term or as its own first occurrence. */
  readonly members: (number | Occurrence)[]
  anchor: Anchor | null
}

export class GraphEncoder {
  /** The first reason why the result is incomplete. It is not thrown, because a second run may show the culprit to be a constant. */
  error: UserError | null = null
  /** Whether to ignore identity and integrity, as a copy does. */
  isByValue = false
  sortsKeys = false
  isQuick = false
  /** The decoder's objects, followed by the foreign objects, functions and symbols. */
  readonly #objects: unknown[]
  readonly #decodedCount: number
  /** The first occurrence of each object, by its index in `#objects`. */
  readonly #occurrences: (Occurrence | undefined)[] = []
  readonly #forms: FormTable
  readonly #root: object | null
  readonly #previous: GraphEncoder | null
  /** The name of the field that is being traversed. */
  #field = ''

  /** @param previous the encoder of an earlier run on the same state */
  constructor(forms: FormTable, root: object | null, decoder: GraphDecoder | null, previous: GraphEncoder | null) {
    this.#forms = forms
    this.#root = root
    this.#objects = decoder?.objects ?? []
    this.#decodedCount = this.#objects.length
    this.#previous = previous
  }

  /** Whether the fields hold anything that may be an unknown constant. */
  get hasForeignValues(): boolean {
    return this.#objects.length > this.#decodedCount
  }

  /**
   * Encodes plain fields, and returns the term of each.
   * @param fields in the order of the state. They must include every field that shares an object with one of them.
   */
  encodeFields(fields: readonly FieldValue[]): number[] {
    const visited = fields.map(({ name, value }) => {
      this.#field = name
      return this.#visit(value, null, 1)
    })
    // Only now is it known which objects need anchors.
    return visited.map((value) => (this.error === null ? this.#intern(value) : noTerm))
  }

  /** Traverses the next member of `holder`. */
  #visit(value: unknown, holder: Occurrence | null, depth: number): number | Occurrence {
    const forms = this.#forms
    if (!isReference(value) && (typeof value !== 'symbol' || value === arrayHole)) return forms.encodeAtom(value)
    let index = this.isByValue ? this.#objects.push(value) - 1 : this.#objects.indexOf(value)
    if (index < 0) {
      if (value === this.#root) return forms.encodeAtom(stateRoot)
      if (this.#isConstant(value, holder)) return forms.encodeAtom(value)
      index = this.#objects.push(value) - 1
    }
    const first = this.#occurrences[index]
    if (first !== undefined) return this.#encodeRepeated(first, holder)
    if (depth > depthMax) {
      const cycle = this.isByValue ? ', or contains itself; keep cycles in a plain field' : ''
      throw new UserError('not-plain-data', `${this.#field} is nested more than ${depthMax} levels deep${cycle}`)
    }
    const form = this.#findForm(value, holder)
    if (form === null) return noTerm
    const values = form.shape.read(value as object)
    const position = holder?.members.length ?? 0
    const occurrence: Occurrence = { holder, field: this.#field, position, form, values, members: [], anchor: null }
    this.#occurrences[index] = occurrence
    for (let i = 0; i < values.length; i++) occurrence.members.push(this.#visit(values[i], occurrence, depth + 1))
    return occurrence
  }

  #isConstant(value: object | symbol, holder: Occurrence | null): boolean {
    const { registry } = this.#forms
    if (registry.constants.size > 0 && registry.constants.has(value)) return true
    if (this.#previous === null || !this.#previous.#objects.includes(value)) return false
    if (typeof value !== 'symbol' && (registry.elements.has(value) || registry.classes.classify(value).codec !== null)) return false
    registry.addConstant(value, this.#formatNextPath(holder))
    return true
  }

  #encodeRepeated(first: Occurrence, holder: Occurrence | null): number {
    if (first.form.shape.type.codec !== null && first.members.length === 0)
      throw new UserError(
        'not-plain-data',
        `${this.#formatNextPath(holder)} refers to the value that its codec encodes; leave it out of the data`,
      )
    const path = this.#findPath(first)
    first.anchor = path.addReferrer(first.anchor, this.#field)
    return this.#forms.encodeReference(path)
  }

  /** Returns the form of the next member of `holder`, or `null` after recording why it has none. */
  #findForm(value: object | symbol, holder: Occurrence | null): ObjectForm | null {
    const { registry, isInitial } = this.#forms
    const known = registry.size
    let form = inspectValue(this.#forms, value, this)
    if (registry.size > known && this.#previous !== null && !isInitial)
      form = reject('an object whose class or symbol key is recreated in each call', registry.classes.classify(value as object).name)
    if (form.is === 'object') return form
    this.error ??= createCodecError(`${this.#formatNextPath(holder)} is ${form.what}`, form.className)
    return null
  }

  #intern(value: number | Occurrence): number {
    if (typeof value === 'number') return value
    const { stack } = this.#forms.terms
    const from = stack.length
    for (const member of value.members) stack.push(this.#intern(member))
    return this.#forms.internMembers(this.#forms.withAnchor(value.form, value.anchor), from)
  }

  #formatNextPath(holder: Occurrence | null): string {
    return this.#findPath({ holder, field: this.#field, position: holder?.members.length ?? 0 }).text
  }

  #findPath({ holder, field, position }: Pick<Occurrence, 'holder' | 'field' | 'position'>): ValuePath {
    if (holder === null) return this.#forms.paths.findField(field)
    const { shape } = holder.form
    return this.#findPath(holder).member(shape, shape.findPosition(position, holder.values.length), holder.values[position & ~1])
  }
}
