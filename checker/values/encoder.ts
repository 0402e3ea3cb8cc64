/**
 * Encodes the values of plain fields as terms. Two states get the same terms exactly if their object graphs are isomorphic and refer to the
 * same constants: the graph is traversed in a fixed order, and each later occurrence of an object refers to the path of the first.
 *
 * An object that the decoder did not create is either new or a module constant, and nothing in it tells which. The caller therefore runs
 * the model function again, and passes the first run's encoder to the second. Objects that both runs store are constants.
 */
import { types } from 'node:util'
import { UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { arrayHole, type Integrity, isJsonPrimitive, stateRoot, tags } from '../../core/value-tags.ts'
import { isArrayIndex, listContents, listKeys, type ObjectClass, viewKey } from './classes.ts'
import type { GraphDecoder } from './decoder.ts'
import type { Anchor, FormTable, ObjectForm } from './forms.ts'
import { createCodecError, type SpecialProperty } from './registry.ts'
import { noTerm, type TermTable } from './terms.ts'

export interface FieldValue {
  readonly name: string
  readonly value: unknown
  /** A term that probably has parts in common with the value, or `noTerm`. */
  readonly term: number
}

interface SharedObject {
  readonly referrers: Set<string>
  /** The term of its references, once the second pass has reached it. */
  reference: number
}

/** Keeps the recursion of every consumer of states well within the stack. */
const depthMax = 500

export class GraphEncoder {
  /** The first reason why the result is incomplete. It is not thrown, because a second run may show the culprit to be a constant. */
  error: UserError | null = null
  /** Whether to ignore identity and integrity, as a copy does. */
  isByValue = false
  sortsKeys = false
  /** The decoder's objects, followed by the foreign objects, functions and symbols. */
  readonly #objects: unknown[]
  readonly #objectTerms: readonly number[]
  readonly #forms: FormTable
  readonly #terms: TermTable
  readonly #root: object | null
  readonly #previous: GraphEncoder | null
  /** By index in `#objects`, the field in which this pass has met the object. */
  #owners: (string | undefined)[] = []
  /** By index in `#objects`. A second run inherits them, since it builds the same graph, until a constant shifts the indexes. */
  #shapes: (ObjectForm | undefined)[]
  /** The index after that of the last decoded object that was met. Most objects are still in preorder. */
  #next = 0
  #shared: Map<number, SharedObject> | null = null
  #isSecondPass = false
  /** The results of codecs, which both passes must agree on, and whether each is being encoded. */
  #codecData: Map<object, { readonly contents: readonly unknown[]; isOpen: boolean }> | null = null
  readonly #path: (PropertyKey | { readonly index: number; readonly key: unknown })[] = []

  constructor(forms: FormTable, root: object | null, decoder: GraphDecoder | null, previous: GraphEncoder | null) {
    this.#forms = forms
    this.#terms = forms.terms
    this.#root = root
    this.#objects = decoder?.objects ?? []
    this.#objectTerms = decoder?.objectTerms ?? []
    this.#previous = previous
    this.#shapes = previous !== null && previous.#forms === forms ? previous.#shapes : []
  }

  /** Whether the fields hold anything that may be an unknown constant. */
  get hasForeignValues(): boolean {
    return this.#objects.length > this.#objectTerms.length
  }

  /** @param fields in the order of the state. They must include every field that shares an object with one of them. */
  encodeFields(fields: readonly FieldValue[]): number[] {
    const { stack } = this.#terms
    const { length } = stack
    try {
      const terms = fields.map(({ name, value, term }) => this.#encode(value, term, name, 0))
      if (this.#shared === null || this.#isSecondPass || this.error !== null) return terms
      // The first occurrences were encoded before they were known to need anchors.
      this.#isSecondPass = true
      this.#owners = []
      return this.encodeFields(fields)
    } finally {
      stack.length = length
    }
  }

  #encode(value: unknown, similar: number, key: PropertyKey, depth: number): number {
    if (similar < 0 && Object.is(this.#terms.primitives[~similar], value)) return similar
    if (isJsonPrimitive(value)) return this.#terms.ofPrimitive(value)
    if (value === undefined || typeof value === 'number' || typeof value === 'bigint') return this.#forms.encodeLiteral(value)
    this.#path[depth] = key
    return this.#encodeReference(value as object, similar, depth + 1)
  }

  #encodeReference(value: object, similar: number, depth: number): number {
    const forms = this.#forms
    const objects = this.#objects
    let index = this.isByValue ? objects.push(value) - 1 : objects[this.#next] === value ? this.#next : objects.indexOf(value)
    if (index < 0) {
      if (value === this.#root) return forms.encodeLiteral(stateRoot)
      if (this.#isConstant(value, depth)) return forms.encodeConstant(value)
      index = objects.push(value) - 1
    }
    if (this.#owners[index] !== undefined) return this.#encodeRepeated(index, depth)
    this.#owners[index] = this.#path[0] as string
    if (depth > depthMax)
      throw new UserError(
        'not-plain-data',
        `${this.#formatPath(1)} is nested more than ${depthMax} levels deep${this.isByValue ? ', or contains itself; keep cycles in a plain field' : ''}`,
      )
    const isDecoded = index < this.#objectTerms.length
    if (isDecoded) this.#next = index + 1
    const old = isDecoded ? (this.#objectTerms[index] as number) : similar
    const oldForm = old > 0 ? forms.at(old) : null
    const shape =
      this.#shapes[index] ?? (isDecoded && hasShape(value, oldForm as ObjectForm) ? (oldForm as ObjectForm) : this.#inspect(value, depth))
    if (shape === null) return noTerm
    if (isDecoded || shape.type.name === '') this.#shapes[index] = shape
    const anchor = this.#isSecondPass ? this.#placeAnchor(index, depth) : null
    const form = anchor === shape.anchor ? shape : forms.intern(shape, anchor)
    const comparable = form === oldForm ? old : noTerm
    return form === forms.list
      ? this.#encodeList(value as unknown[], comparable, depth)
      : this.#encodeObject(value, form, comparable, depth)
  }

  #isConstant(value: object | symbol, depth: number): boolean {
    const { registry } = this.#forms
    if (registry.constants.size > 0 && registry.constants.has(value)) return true
    if (this.#previous === null || !this.#previous.#objects.includes(value)) return false
    if (typeof value !== 'symbol' && (registry.elements.has(value) || registry.classes.classify(value).codec !== null)) return false
    this.#shapes = []
    registry.addConstant(value, this.#formatPath(depth))
    return true
  }

  #encodeRepeated(index: number, depth: number): number {
    if (this.#codecData?.get(this.#objects[index] as object)?.isOpen)
      throw new UserError(
        'not-plain-data',
        `${this.#formatPath(depth)} refers to the value that its codec encodes; leave it out of the data`,
      )
    this.#shared ??= new Map()
    const shared = getOrMake(this.#shared, index, () => ({ referrers: new Set<string>(), reference: noTerm }))
    if (this.#owners[index] !== this.#path[0]) shared.referrers.add(this.#path[0] as string)
    return shared.reference
  }

  #placeAnchor(index: number, depth: number): Anchor | null {
    const shared = this.#shared?.get(index)
    if (shared === undefined) return null
    const path = this.#formatPath(depth)
    shared.reference = this.#terms.ofSimilar({ [tags.reference]: [path, this.#path[0]] }, noTerm)
    return [path, ...shared.referrers]
  }

  /** Returns the form of a value without an anchor, or `null` after recording why it has none. */
  #inspect(value: object | symbol, depth: number): ObjectForm | null {
    const { registry, isInitial } = this.#forms
    if (typeof value === 'symbol') return this.#reject(depth, 'a new symbol')
    const base = registry.classes.classify(value)
    if (typeof value === 'function' && base.codec === null) return this.#reject(depth, 'a closure')
    if (base.hidden !== null) return this.#reject(depth, base.hidden, base.name)
    if (base.codec === null && !this.isByValue && types.isProxy(value) && Reflect.get(value, viewKey) === undefined)
      return this.#reject(depth, 'a Proxy', base.name)
    const isThawed = !Object.isExtensible(value) && (base.codec !== null || this.isByValue || registry.elements.has(value))
    const integrity = findIntegrity(value)
    const keys = this.sortsKeys ? sortKeys(listKeys(value, base.kind)) : listKeys(value, base.kind)
    const special: SpecialProperty[] = []
    for (const key of keys) {
      const { writable, enumerable = false, configurable = false } = Object.getOwnPropertyDescriptor(value, key) as PropertyDescriptor
      if (writable === undefined) return this.#reject(depth, `an object with its own getter or setter ${String(key)}`, base.name)
      const isOrdinary = integrity === 'frozen' || (writable && (configurable || integrity === 'sealed'))
      if (typeof key === 'symbol' || !enumerable || !isOrdinary) special.push({ key, writable, enumerable, configurable })
    }
    const known = registry.size
    const type = registry.internType(base, special)
    if (registry.size > known && this.#previous !== null && !isInitial)
      return this.#reject(depth, 'an object whose class or symbol key is recreated in each call', base.name)
    return this.#forms.intern({ type, integrity: isThawed ? 'extensible' : integrity, keys }, null)
  }

  #encodeObject(object: object, form: ObjectForm, similar: number, depth: number): number {
    const { stack, words } = this.#terms
    const { template, keys, offsets, contentsOffset } = form
    const from = stack.length
    for (let i = 0; i < template.length; i++) stack.push(template[i] as number)
    if (contentsOffset >= 0) {
      const term = this.#encodeContents(object, form.type, similar && (words[similar + 1 + contentsOffset] as number), depth)
      stack.array[from + contentsOffset] = term
    }
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i] as string
      const offset = offsets[i] as number
      const term = this.#encode((object as Record<string, unknown>)[key], similar && (words[similar + 1 + offset] as number), key, depth)
      stack.array[from + offset] = term
    }
    const term = this.#finish(from, 0, similar)
    if (term !== similar) this.#forms.assign(term, form.id)
    return term
  }

  #encodeContents(object: object, type: ObjectClass, similar: number, depth: number): number {
    if (type.kind === 'codec') {
      this.#codecData ??= new Map()
      const data = getOrMake(this.#codecData, object, () => ({ contents: listContents(object, type), isOpen: false }))
      data.isOpen = true
      const term = this.#encode(data.contents[0], similar, 'data', depth)
      data.isOpen = false
      return term
    }
    const contents = listContents(object, type)
    if (type.kind === 'date') return this.#terms.ofPrimitive(contents[0])
    if (type.kind !== 'map') return this.#encodeList(contents, similar, depth)
    const { stack } = this.#terms
    const from = stack.length
    for (let i = 0; 2 * i < contents.length; i++) {
      this.#path[depth] = { index: i, key: contents[2 * i] }
      stack.push(this.#encodeList([contents[2 * i], contents[2 * i + 1]], this.#findElement(similar, i), depth + 1))
    }
    return this.#finish(from, 1, similar)
  }

  #encodeList(list: readonly unknown[], similar: number, depth: number): number {
    const { stack } = this.#terms
    const from = stack.length
    for (let i = 0; i < list.length; i++) {
      const element = list[i]
      const isHole = element === undefined && !(i in list)
      stack.push(isHole ? this.#forms.encodeLiteral(arrayHole) : this.#encode(element, this.#findElement(similar, i), i, depth))
    }
    return this.#finish(from, 1, similar)
  }

  #findElement(list: number, index: number): number {
    return index < this.#terms.length(list) ? (this.#terms.words[list + 1 + index] as number) : noTerm
  }

  /** Pops the words from offset `from` of the stack and returns their term. They are hashed only if they differ from those of `similar`. */
  #finish(from: number, isList: number, similar: number): number {
    const { stack, words } = this.#terms
    const { array, length } = stack
    let isSame = similar !== noTerm && words[similar] === 2 * (length - from) + isList
    for (let at = from; isSame && at < length; at++) isSame = array[at] === words[similar + 1 + at - from]
    const isDiscarded = this.error !== null || (this.#shared !== null && !this.#isSecondPass)
    if (!isSame && !isDiscarded) return this.#terms.internTop(from, isList)
    stack.length = from
    return similar
  }

  #reject(depth: number, what: string, className: string = ''): null {
    this.error ??= createCodecError(`${this.#formatPath(depth)} is ${what}`, className)
    return null
  }

  #formatPath(depth: number): string {
    let path = String(this.#path[0])
    for (let at = 1; at < depth; at++) {
      const key = this.#path[at]
      if (typeof key === 'object') {
        // An entry of a map, followed by 0 for its key or 1 for its value.
        const side = this.#path[++at] === 0 ? 'keys' : 'values'
        path += isJsonPrimitive(key.key) ? `.get(${JSON.stringify(key.key)})` : `.${side}()[${key.index}]`
      } else if (typeof key !== 'string') path += `[${String(key)}]`
      else path += /^[\w$]+$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`
    }
    return path
  }
}

/** Sorts the names among the keys of an object. Array indexes stay before them and symbols after them. */
function sortKeys(keys: readonly (string | symbol)[]): (string | symbol)[] {
  const names = keys.filter((key) => typeof key === 'string' && !isArrayIndex(key))
  return [...keys.filter(isArrayIndex), ...names.sort(), ...keys.filter((key) => typeof key === 'symbol')]
}

function findIntegrity(object: object): Integrity {
  if (Object.isExtensible(object)) return 'extensible'
  if (Object.isFrozen(object)) return 'frozen'
  return Object.isSealed(object) ? 'sealed' : 'non-extensible'
}

/** Whether an object certainly still has the shape that it was decoded with. */
function hasShape(object: object, { type, integrity, keys }: ObjectForm): boolean {
  if (integrity === 'frozen') return true
  if (type.special.length > 0 || !Object.isExtensible(object) || Object.getPrototypeOf(object) !== type.prototype) return false
  if (Array.isArray(object)) return keys.length === 0 && listKeys(object, 'array').length === 0
  const names = listKeys(object, 'record')
  if (names.length !== keys.length) return false
  for (let i = 0; i < names.length; i++) {
    const descriptor = names[i] === keys[i] ? Object.getOwnPropertyDescriptor(object, keys[i] as string) : undefined
    if (!(descriptor?.writable && descriptor.enumerable && descriptor.configurable)) return false
  }
  return true
}
