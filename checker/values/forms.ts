/**
 * A form describes how a record term stands for a JavaScript value. Like a hidden class, one form serves all objects with the same type and
 * keys, so tags are parsed and sorted once per form and not once per object.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { extended } from '../../core/growing-array.ts'
import { canonicalKey, type Json, sameJson } from '../../core/json.ts'
import {
  arrayHole,
  escapeKey,
  formatLiteral,
  hiddenPrefix,
  type Integrity,
  isJsonPrimitive,
  parseLiteral,
  stateRoot,
  tags,
  unescapeKey,
} from '../../core/value-tags.ts'
import { isArrayIndex, isReference } from './classes.ts'
import { type Anchor, type AnchorTarget, PathTable, type ValuePath } from './paths.ts'
import type { ObjectType, SpecialProperty, ValueRegistry } from './registry.ts'
import { ObjectShape } from './shapes.ts'
import { noTerm, TermTable } from './terms.ts'

/** An object's shape and anchor, with the layout of the terms that encode such objects. */
export interface ObjectForm {
  readonly is: 'object'
  readonly id: number
  readonly shape: ObjectShape
  readonly anchor: Anchor | null
  /** The words of a term after its header, with `noTerm` in place of properties and contents. */
  readonly template: readonly number[]
  /** The index in `template` of each key's value. */
  readonly offsets: readonly number[]
  /** The index in `template` of the contents, or -1. */
  readonly contentsOffset: number
  /** The forms of the same shape, by anchor. */
  readonly variants: Map<Anchor | null, ObjectForm>
}

export type Form =
  | ObjectForm
  | { readonly is: 'atom'; readonly value: unknown }
  | { readonly is: 'reference'; readonly path: string; readonly field: string; readonly target: AnchorTarget }

/** A node in a trie of object forms. */
interface FormNode {
  readonly next: Map<unknown, FormNode>
  /** The edge that was followed last, which saves most lookups in `next`. */
  lastEdge: unknown
  last: FormNode | null
  form: ObjectForm | null
}

const kindsWithContents = ['array', 'map', 'set', 'date', 'codec'] as const

/** The forms of the terms in one table. */
export class FormTable {
  readonly terms: TermTable
  readonly registry: ValueRegistry
  readonly paths: PathTable = new PathTable()
  /** The form of an ordinary array, whose term is a list. */
  readonly list: ObjectForm
  /** Whether the initial state is being encoded. The key orders of that state need no tag. */
  isInitial = false
  readonly #forms: Form[] = []
  /** Caches the ID of each term's form, indexed by term. An entry is 0, which is also the ID of `list`, until the form is known. */
  #formIds: Int32Array = new Int32Array(1024)
  /** The forms without an anchor. The edges are the type, the integrity and then the keys. */
  readonly #trie: FormNode = createNode()
  /** The term of each constant or literal. */
  readonly #atoms: Map<unknown, number> = new Map()

  constructor(terms: TermTable, registry: ValueRegistry) {
    this.terms = terms
    this.registry = registry
    this.list = this.intern(registry.findType('', 'array'), 'extensible', [])
  }

  /** Returns the form of a list or record. */
  at(term: number): Form {
    return this.#forms[this.findFormId(term)] as Form
  }

  /** Returns a small number that identifies the form of a list or record. */
  findFormId(term: number): number {
    if (this.terms.isList(term)) return 0
    if (term >= this.#formIds.length || this.#formIds[term] === 0) this.#assign(term, this.#parse(term))
    return this.#formIds[term] as number
  }

  /** Writes the terms of an object's members (see `ObjectShape`) to `to` from index `start` on, and returns their number. */
  listMemberTerms(term: number, form: ObjectForm, to: number[], start: number): number {
    const { words } = this.terms
    const { offsets, contentsOffset } = form
    let end = start
    if (contentsOffset >= 0) {
      const { kind } = form.shape.type
      const contents = form === this.list ? term : (words[term + 1 + contentsOffset] as number)
      if (kind === 'date' || kind === 'codec') to[end++] = contents
      else
        for (let i = 1; i <= (words[contents] as number) >> 1; i++) {
          const element = words[contents + i] as number
          to[end++] = kind === 'map' ? (words[element + 1] as number) : element
          if (kind === 'map') to[end++] = words[element + 2] as number
        }
    }
    for (let i = 0; i < offsets.length; i++) to[end++] = words[term + 1 + (offsets[i] as number)] as number
    return end - start
  }

  /** Pops the terms of an object's members from offset `from` of the stack, and returns the object's term. */
  internMembers(form: ObjectForm, from: number): number {
    const { terms } = this
    if (form === this.list) return terms.internTop(from, 1)
    const { stack } = terms
    const { template, offsets, contentsOffset } = form
    const record = stack.length
    const properties = record - offsets.length
    const contents = contentsOffset < 0 ? noTerm : this.#internContents(form, from, properties)
    for (let i = 0; i < template.length; i++) stack.push(template[i] as number)
    const { array } = stack
    if (contentsOffset >= 0) array[record + contentsOffset] = contents
    for (let i = 0; i < offsets.length; i++) array[record + (offsets[i] as number)] = array[properties + i] as number
    const term = this.internWords(form, record)
    stack.length = from
    return term
  }

  /** Pops a completed `template` from offset `from` of the stack, and returns its term. */
  internWords(form: ObjectForm, from: number): number {
    const term = this.terms.internTop(from, 0)
    this.#assign(term, form.id)
    return term
  }

  /** Returns the term of the contents between two offsets of the stack, and leaves them there. */
  #internContents(form: ObjectForm, from: number, to: number): number {
    const { stack } = this.terms
    const { kind } = form.shape.type
    if (kind === 'date' || kind === 'codec') return stack.array[from] as number
    const list = stack.length
    for (let at = from; at < to; at++) {
      stack.push(stack.array[at] as number)
      if (kind === 'map' && (at - from) % 2 === 1) stack.push(this.terms.internTop(stack.length - 2, 1))
    }
    return this.terms.internTop(list, 1)
  }

  #assign(term: number, formId: number): void {
    if (term >= this.#formIds.length) this.#formIds = extended(this.#formIds, 2 * term)
    this.#formIds[term] = formId
  }

  /** Returns a form without an anchor. */
  intern(type: ObjectType, integrity: Integrity, keys: ObjectShape['keys']): ObjectForm {
    const node = this.#findNode(type, integrity, keys)
    node.form ??= this.#create(new ObjectShape(type, integrity, keys), null, new Map())
    return node.form
  }

  /** Like `intern`, but returns `null` for a new form. */
  find(type: ObjectType, integrity: Integrity, keys: ObjectShape['keys']): ObjectForm | null {
    return this.#findNode(type, integrity, keys).form
  }

  withAnchor(form: ObjectForm, anchor: Anchor | null): ObjectForm {
    return form.anchor === anchor ? form : (form.variants.get(anchor) ?? this.#create(form.shape, anchor, form.variants))
  }

  /** Returns the term of a primitive, a known constant, `arrayHole` or `stateRoot`, and `noTerm` for any other value. */
  encodeAtom(value: unknown): number {
    if (isJsonPrimitive(value)) return this.terms.ofPrimitive(value)
    const isLiteral = typeof value === 'symbol' ? value === arrayHole || value === stateRoot : !isReference(value)
    if (isLiteral) return this.#atoms.get(value) ?? this.#addAtom(value, { [tags.literal]: formatLiteral(value) })
    const { constants } = this.registry
    if (constants.size === 0 || !constants.has(value)) return noTerm
    return this.#atoms.get(value) ?? this.#addAtom(value, constants.get(value))
  }

  encodeReference(path: ValuePath): number {
    if (path.reference === noTerm) path.reference = this.terms.of({ [tags.reference]: [path.text, path.field] })
    return path.reference
  }

  #findNode(type: ObjectType, integrity: Integrity, keys: ObjectShape['keys']): FormNode {
    let node = follow(follow(this.#trie, type), integrity)
    for (let i = 0; i < keys.length; i++) node = follow(node, keys[i])
    return node
  }

  #addAtom(value: unknown, data: unknown): number {
    const term = this.terms.of(data)
    this.#atoms.set(value, term)
    return term
  }

  #create(shape: ObjectShape, anchor: Anchor | null, variants: ObjectForm['variants']): ObjectForm {
    const { type, integrity, keys } = shape
    const names = keys.map((key) => {
      const index = type.special.findIndex((special) => special.key === key && isHidden(special, type))
      return index < 0 ? escapeKey(key as string) : hiddenPrefix + index
    })
    const members = new Map<string, Json | undefined>(names.map((name) => [name, undefined]))
    const order = keys.filter((key): key is string => typeof key === 'string' && !isArrayIndex(key))
    if (!sameJson(order, this.#findDefaultOrder(order))) members.set(tags.keys, order)
    if (type.name !== '') members.set(tags.type, type.name)
    if (integrity !== 'extensible') members.set(tags.integrity, integrity)
    if (anchor !== null) members.set(tags.anchor, [anchor.path, ...anchor.referrers])
    const contents = type.kind === 'record' || type.kind === 'error' ? null : tags[type.kind]
    if (contents !== null) members.set(contents, undefined)
    const sorted = [...members.keys()].sort()
    const encode = (data: Json | undefined): number => (data === undefined ? noTerm : this.terms.of(data))
    const locate = (name: string): number => 2 * sorted.indexOf(name) + 1
    const form: ObjectForm = {
      is: 'object',
      id: this.#forms.length,
      shape,
      anchor,
      template: sorted.flatMap((name) => [encode(name), encode(members.get(name))]),
      offsets: names.map(locate),
      contentsOffset: contents === null ? -1 : locate(contents),
      variants,
    }
    this.#forms.push(form)
    variants.set(anchor, form)
    return form
  }

  #findDefaultOrder(keys: readonly string[]): readonly string[] {
    const sorted = keys.toSorted()
    const { initialOrders } = this.registry
    return this.isInitial ? getOrMake(initialOrders, canonicalKey(sorted), () => keys) : (initialOrders.get(canonicalKey(sorted)) ?? sorted)
  }

  /** Returns the form ID of a term that the encoder did not create, such as one from a checkpoint. */
  #parse(term: number): number {
    const data = this.terms.value(term) as Readonly<Record<string, Json>>
    if (tags.literal in data) return this.#forms.push({ is: 'atom', value: parseLiteral(data[tags.literal] as string) }) - 1
    if (tags.constant in data) return this.#forms.push({ is: 'atom', value: this.registry.findConstant(data) }) - 1
    if (tags.reference in data) {
      const [path, field] = data[tags.reference] as [string, string]
      return this.#forms.push({ is: 'reference', path, field, target: this.paths.findAnchor([path]).target }) - 1
    }
    const kind = kindsWithContents.find((one) => tags[one] in data) ?? 'record'
    const type = this.registry.findType((data[tags.type] ?? '') as string, kind)
    const hidden = type.special.filter((special) => isHidden(special, type)).map(({ key }) => key)
    const strings = [...Object.keys(data).flatMap((name) => unescapeKey(name) ?? []), ...hidden.filter((key) => typeof key === 'string')]
    const keys = [
      ...strings.filter(isArrayIndex),
      ...((data[tags.keys] as string[] | undefined) ?? this.#findDefaultOrder(strings.filter((key) => !isArrayIndex(key)))),
      ...hidden.filter((key) => typeof key === 'symbol'),
    ]
    const integrity = (data[tags.integrity] ?? 'extensible') as Integrity
    const anchor = tags.anchor in data ? this.paths.findAnchor(data[tags.anchor] as [string]) : null
    return this.withAnchor(this.intern(type, integrity, keys), anchor).id
  }
}

const scratchBytesMax = 2 ** 22

/** A table for values that are stored as JSON, and are terms only during a conversion. It is replaced when it has grown large. */
export class ScratchForms {
  readonly #registry: ValueRegistry
  #forms: FormTable | null = null

  constructor(registry: ValueRegistry) {
    this.#registry = registry
  }

  get(): FormTable {
    if (this.#forms === null || this.#forms.terms.bytes > scratchBytesMax) this.#forms = new FormTable(new TermTable(), this.#registry)
    return this.#forms
  }
}

/** Whether a property is bookkeeping, which is encoded by its index and left out of drawings. */
function isHidden({ key, enumerable }: SpecialProperty, { kind }: ObjectType): boolean {
  return typeof key === 'symbol' || (!enumerable && kind !== 'error' && !isArrayIndex(key))
}

function createNode(): FormNode {
  return { next: new Map(), lastEdge: null, last: null, form: null }
}

function follow(node: FormNode, edge: unknown): FormNode {
  if (node.lastEdge !== edge) {
    node.lastEdge = edge
    node.last = getOrMake(node.next, edge, createNode)
  }
  return node.last as FormNode
}
