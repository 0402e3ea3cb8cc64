/** Builds the real objects that a model function receives from the terms of plain fields. */

import { stateRoot } from '../../core/value-tags.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import type { Anchor } from './paths.ts'

/** The state whose fields are being decoded. */
export interface FieldOwner {
  /** The state object. */
  readonly root: object | null
  /** Decodes a field with the same decoder, unless that has begun. */
  loadField(name: string): void
}

export class GraphDecoder {
  /** The objects created so far. */
  readonly objects: object[] = []
  /** The fields that refer to decoded objects of another field. May have duplicates. */
  readonly referrers: string[] = []
  readonly #forms: FormTable
  readonly #owner: FieldOwner
  #anchors: Map<string, object> | null = null

  constructor(forms: FormTable, owner: FieldOwner) {
    this.#forms = forms
    this.#owner = owner
  }

  decode(term: number): unknown {
    const forms = this.#forms
    if (term < 0) return forms.terms.primitives[~term]
    const form = forms.at(term)
    if (form.is === 'object') return this.#decodeObject(term, form)
    if (form.is === 'atom') return form.value === stateRoot ? this.#owner.root : form.value
    // An anchor precedes its references in the order of encoding, so this never waits for a field that is half decoded.
    if (!this.#anchors?.has(form.path)) this.#owner.loadField(form.field)
    return this.#anchors?.get(form.path)
  }

  #decodeObject(term: number, form: ObjectForm): object {
    const { shape, anchor } = form
    // The members of an object with an anchor may refer to it.
    const empty = anchor !== null && shape.type.codec === null ? shape.create() : null
    if (anchor !== null && empty !== null) this.#addAnchor(anchor, empty)
    const memberTerms: number[] = []
    const count = this.#forms.listMemberTerms(term, form, memberTerms, 0)
    const members = memberTerms.map((member) => this.decode(member))
    const object = empty === null ? shape.build(members, 0, count) : shape.fill(empty, members, 0, count)
    this.objects.push(object)
    if (anchor !== null && empty === null) this.#addAnchor(anchor, object)
    return object
  }

  #addAnchor(anchor: Anchor, object: object): void {
    this.#anchors ??= new Map()
    this.#anchors.set(anchor.path, object)
    this.referrers.push(...anchor.referrers)
  }
}
