/**
 * Symmetry declarations. A model lists the processes that differ only in their IDs, and annotates where its state holds those IDs. States
 * that differ by a permutation of the IDs are then equivalent, and the search explores one of them.
 *
 * Source: Ip & Dill, Better Verification through Symmetry, Formal Methods in System Design 9, 1996.
 */
import { badModel, badOption, UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { type Json, sameJson } from '../../core/json.ts'
import { nearest, suggest } from '../../core/names.ts'
import { validateOptions } from '../../core/options.ts'
import { containsTag, findTag, tags, unescapeKey } from '../../core/value-tags.ts'
import { ScratchForms } from '../values/forms.ts'
import { attachSharedObjects, detachSharedObjects, findLabel, isLinked } from '../values/shared-objects.ts'
import { kindOf } from './actions.ts'
import { FieldJoiner, joinedTag } from './plain/joined-fields.ts'
import type { PlainFields } from './plain/plain-heap.ts'
import type { FlatSlot, Layout, StateShape } from './state.ts'
import type { ValueSymmetry } from './value-symmetry.ts'

/** A permutation of process IDs. It maps any other number to itself. */
export type Renaming = (number: number) => number

/**
 * An annotation of where a value holds process IDs.
 *
 * - `'id'`: an ID, or an array or `Set` of IDs whose order is kept.
 * - `'ids'`: an array or `Set` of IDs in ascending order.
 * - `perId(...)`: one member per process.
 * - A record: annotations for some fields, applied to each element if the value is an array or `Set`. Other fields hold no IDs.
 * - `{ keys, values }`: annotations for the two sides of a `Map`. Any other annotation but `perId` describes the values of a `Map`.
 * - A function: applies a permutation to the value, which it receives in its JSON encoding.
 */
export type Names = 'id' | 'ids' | PerId | { readonly [field: string]: Names } | ((value: Json, to: Renaming) => Json)

/** The annotation for a family, list, record or `Map` with one member per process. */
export interface PerId {
  readonly '~perId': Names
  /** The ID of the process that the first member belongs to. */
  readonly first: number
  /** The number of processes, if there is one member per pair of processes. The members are then in row-major order. */
  readonly side?: number
}

/** Declares which processes are interchangeable, and where the state holds their IDs. */
export interface SymmetrySpec<L extends object> {
  /** The interchangeable processes, or several lists of them if processes are interchangeable only within a list. */
  readonly ids: readonly number[] | readonly (readonly number[])[]
  /** Annotations by slot. For a collection, the annotation describes its elements; for a network, its messages. */
  readonly in: { readonly [K in keyof L]?: Names }
}

/**
 * The action of permutations on states, in the form that the engine uses.
 * @opaque
 */
export interface Symmetry {
  /** The groups of symmetric process IDs. Any two processes in one list are interchangeable. */
  readonly ids: readonly (readonly number[])[]
  /** Returns the name of a process for messages. */
  nameOf(id: number): string
  /** The advice in the error for a model that is not symmetric. */
  readonly remedy: string
  /** Whether symmetry is already established, so that the engine need not verify it. */
  readonly isCertain?: boolean
  /** The permutations, if they are defined on values. That form allows views, asymmetric layouts and a weaker verification. */
  readonly ofValues?: ValueSymmetry
  /** Converts the model's plain fields, if it has any, to the form that `value` needs. */
  readonly joiner?: FieldJoiner | undefined
  /** Returns the slot to which a permutation moves this slot's value. Slots of one family move to one family. */
  slot(slot: number, to: Renaming): number
  /** Applies a permutation to a slot's value. For collections, the engine calls `element` instead. */
  value(slot: number, value: Json, to: Renaming): Json
  element(slot: number, element: Json, to: Renaming): Json
  /** Returns whether the order of a collection's elements matters, or `null` if the slot is not a collection. */
  collection(slot: number): 'ordered' | 'unordered' | null
  /** One sentence for each annotation that has not applied to any of the values renamed so far. */
  findUnusedAnnotations?(): readonly string[]
  /** A variant of this symmetry that also permutes the nodes of every network not listed in `in`. Absent if all networks are listed. */
  readonly withNetworks?: Symmetry
}

/** The interface of composite slots that supply the symmetry annotations of their own parts. */
export interface NamedParts {
  names(message: Names): Readonly<Record<string, Names>>
}

/**
 * Returns an annotation for `symmetry` that marks a family, list, record or `Map` as having one member per process. A `Map` keeps the order
 * of its entries.
 *
 * @param names where each member holds process IDs
 * @param first the ID of the process that the first member belongs to
 * @example
 * symmetry: (c) => ({ ids: ids(c.servers), in: { server: perId({ votedFor: 'id' }) } })
 */
export function perId(names: Names = {}, first: number = 0): PerId {
  return { '~perId': names, first }
}

/**
 * Builds the symmetry that a model declares.
 * @throws UserError `bad-model` for an invalid declaration
 */
export function symmetryOf(model: string, layout: Layout, shape: StateShape, spec: SymmetrySpec<Layout> | Symmetry): Symmetry {
  if ('slot' in spec) return spec
  const where = `symmetry of model ${model}`
  validateOptions(where, spec, ['ids', 'in'], badModel)
  const given = spec.in ?? {}
  const unlisted = Object.keys(layout).filter((name) => given[name] === undefined && 'names' in (layout[name] as object))
  const ids = idsOf(where, spec.ids)
  const declared = declaredSymmetry(where, shape, ids, namesByFamily(where, layout, given))
  if (unlisted.length === 0) return declared
  const networks = Object.fromEntries(unlisted.map((name) => [name, {}]))
  return {
    ...declared,
    remedy: `add ${unlisted.map((name) => `${name}: {}`).join(', ')} to \`in\` if the processes are network nodes, ${declared.remedy}`,
    withNetworks: declaredSymmetry(where, shape, ids, namesByFamily(where, layout, { ...given, ...networks })),
  }
}

function declaredSymmetry(
  where: string,
  { slots, fields }: StateShape,
  ids: Symmetry['ids'],
  byFamily: ReadonlyMap<string, Names>,
): Symmetry {
  const members = new Map(slots.map(({ family, index }, slot) => [`${family} ${index}`, slot]))
  const annotations = new Map<string, Annotation>()
  const named = slots.map(({ family, index, slot, name }) => {
    const names = byFamily.get(family) ?? {}
    // On a family, perId describes the slots. On any other slot, it describes the value or each element.
    const perId = index !== null && isPerId(names) ? names : null
    const kind = slot.kind === 'accumulator' ? slot.type.name : null
    if (byFamily.has(family) && kind !== null && collectionOrders[kind] === undefined)
      throw badModel(`${where}: slot ${name} is a ${kind}, which does not support permuting process ids; remove it from \`in\``)
    return {
      perId,
      kind,
      annotation: getOrMake(annotations, family, () => new Annotation(perId?.['~perId'] ?? names, where, family, ids.flat())),
    }
  })
  const findUnmovedFamilies = (): string[] =>
    [...byFamily].flatMap(([family, names]) => {
      // The families inside a network are annotated by the network, not by the model.
      if (!isPerId(names) || family.includes('.') || !members.has(`${family} 0`)) return []
      const isUnmoved = ids.flat().length > 0 && !ids.flat().some((id) => members.has(`${family} ${id - names.first}`))
      return isUnmoved ? [describeUnmoved(where, family)] : []
    })
  const renamer = fields && new FieldRenamer(where, fields, annotations)
  const of: Symmetry['value'] = (slot, value, to) => {
    const field = fields?.names[slot]
    if (renamer !== undefined && field !== undefined) return renamer.rename(field, value, to)
    return (named[slot] as (typeof named)[number]).annotation.rename(value, to)
  }
  return {
    ids,
    nameOf: String,
    joiner: fields && new FieldJoiner(fields, (field) => annotations.get(field)?.isEmpty === false),
    remedy:
      "put them in separate groups in `ids`, declare in `in` every place that holds their ids ('id' and perId keep the order of a Set or Map; 'ids' and { keys: 'ids' } sort it), or check without symmetry",
    slot: (slot, to) => {
      const { perId } = named[slot] as (typeof named)[number]
      const { family, index } = slots[slot] as FlatSlot
      if (perId === null || index === null) return slot
      const moved = members.get(`${family} ${movedIndex(index, perId, to)}`)
      if (moved !== undefined) return moved
      throw badModel(
        `${where}: ${family} does not have a member for every process in \`ids\`; use perId(..., first) to set the id of its first member`,
      )
    },
    value: of,
    element: of,
    collection: (slot) => collectionOrders[named[slot]?.kind ?? ''] ?? null,
    findUnusedAnnotations: () => [...findUnmovedFamilies(), ...[...annotations.values()].flatMap((annotation) => annotation.findUnused())],
  }
}

export const collectionOrders: Readonly<Record<string, 'ordered' | 'unordered'>> = {
  bag: 'unordered',
  fifo: 'ordered',
  set: 'unordered',
  inbox: 'unordered',
}

function idsOf(where: string, given: unknown): readonly (readonly number[])[] {
  if (!Array.isArray(given)) throw badModel(`${where}: ids is ${kindOf(given)}; it must be a list, such as ids(c.servers)`)
  const lists = (given.some(Array.isArray) ? given : [given]) as readonly (readonly number[])[]
  const all = lists.flat()
  const wrong = all.find((id, i) => !Number.isInteger(id) || id < 0 || all.indexOf(id) !== i)
  if (wrong === undefined) return lists
  throw badModel(`${where}: ids contains ${JSON.stringify(wrong)}; ids must be distinct non-negative integers`)
}

function namesByFamily(where: string, layout: Layout, given: Readonly<Record<string, Names | undefined>>): ReadonlyMap<string, Names> {
  const found = new Map<string, Names>()
  for (const [name, names] of Object.entries(given)) {
    if (!Object.hasOwn(layout, name))
      throw new UserError('bad-model', `${where}: unknown slot "${name}"${suggest(name, Object.keys(layout))}`)
    if (names === undefined) continue
    requireNames(`${where}: ${name}`, names)
    const parts = (layout[name] as Partial<NamedParts>).names?.(names)
    if (parts === undefined) found.set(name, names)
    for (const [part, inner] of Object.entries(parts ?? {})) found.set(`${name}.${part}`, inner)
  }
  return found
}

function requireNames(where: string, names: Names): void {
  if (names === 'id' || names === 'ids' || typeof names === 'function') return
  if (typeof names !== 'object' || names === null || Array.isArray(names))
    throw badModel(`${where} is ${JSON.stringify(names)}; expected 'id', 'ids', perId(...) or { field: ... }`)
  if (isPerId(names)) requireNames(where, names['~perId'])
  else for (const [field, inner] of Object.entries(names)) requireNames(`${where}.${field}`, inner)
}

function isPerId(names: Names): names is PerId {
  return typeof names === 'object' && Object.hasOwn(names, '~perId')
}

function movedIndex(index: number, { first, side }: PerId, to: Renaming): number {
  if (side === undefined) return to(index + first) - first
  return to(Math.floor(index / side)) * side + to(index % side)
}

/** Returns the message for a `perId` at `path` that permutes nothing, because none of its members belongs to a symmetric ID. */
function describeUnmoved(where: string, path: string): string {
  return `In the ${where}, perId permutes no member of ${path}, because none belongs to one of the ids. If its first member belongs to process n, write perId(..., n).`
}

type JsonRecord = Readonly<Record<string, Json>>
type MapEntries = readonly (readonly [key: Json, value: Json])[]
/** Receives the label of a shared object (see `DetachedFields`), and an annotation that describes it. */
type SharedObjectVisitor = (label: string, annotation: Annotation) => void

/** The tags whose contents an annotation describes as if they stood in the place of the tagged value. */
const wrapperTags: readonly string[] = [tags.array, tags.codec, tags.constant]
const contentTags: readonly string[] = [...wrapperTags, tags.set, tags.map]

/** Applies a `Names` at one position in a slot, and records whether it has ever matched a value. */
export class Annotation {
  /** The position, such as `node[i].votes`. */
  readonly path: string
  /** Whether the annotation says that a value holds no IDs. */
  readonly isEmpty: boolean
  readonly #names: Names
  readonly #where: string
  /** The nested annotations, keyed by field name. The annotation for the members of a `perId` has the empty name. */
  readonly #inner: ReadonlyMap<string, Annotation>
  readonly #ids: readonly number[]
  /** Whether this `perId` annotation has met a value with a member for one of the symmetric process IDs. */
  #hasMoved = false
  #hasFit = false
  /** The first value of a shape that the annotation cannot describe. */
  #misfit: Json | undefined
  readonly #seenFields: Set<string> = new Set()

  constructor(names: Names, where: string, path: string, ids: readonly number[]) {
    this.#ids = ids
    this.#names = names
    this.#where = where
    this.path = path
    const inner = typeof names !== 'object' ? [] : isPerId(names) ? [['', names['~perId']] as const] : Object.entries(names)
    this.isEmpty = typeof names === 'object' && inner.length === 0
    this.#inner = new Map(
      inner.map(([field, one]) => [field, new Annotation(one, where, field === '' ? `${path}[i]` : `${path}.${field}`, ids)]),
    )
  }

  /** Applies a permutation to a value in its encoding (see `tags`). References stay as they are, and are reported to `onShared`. */
  rename(value: Json, to: Renaming, onShared?: SharedObjectVisitor): Json {
    const names = this.#names
    if (this.isEmpty) return value
    const label = findLabel(value)
    if (label !== undefined) {
      onShared?.(label, this)
      return value
    }
    const cell = findTag(value, tags.cell)
    if (cell !== undefined) return { [tags.cell]: this.rename(cell, to, onShared) }
    if (typeof names === 'function') return names(value, to)
    if (value === null || findTag(value, tags.literal) !== undefined || this.#isConstantListOfAll(value)) return value
    const tag = (isPerId(names) ? wrapperTags : contentTags).find((one) => findTag(value, one) !== undefined)
    if (tag !== undefined) return this.#renameTagged(value as JsonRecord, tag, to, onShared)
    if (isPerId(names)) return this.#move(value, names, to, onShared)
    if (Array.isArray(value)) {
      const elements = value.map((element: Json) => this.rename(element, to, onShared))
      return names === 'ids' && elements.every((element) => typeof element === 'number') ? elements.sort((a, b) => a - b) : elements
    }
    if (typeof names === 'string') return this.#note(typeof value === 'number', value) ? to(value as number) : value
    return this.#note(typeof value === 'object', value) ? this.#renameFields(value as JsonRecord, to, onShared) : value
  }

  findUnused(): string[] {
    const names = this.#names
    const found = [...this.#inner.values()].flatMap((inner) => inner.findUnused())
    if (!this.#hasFit && this.#misfit !== undefined) {
      const [what, needs] =
        typeof names === 'string'
          ? [`'${names}'`, 'a number or a list of numbers']
          : isPerId(names)
            ? ['perId', 'a family, an array, or a record or Map whose keys are ids']
            : ['a record of fields', 'a record']
      found.push(
        `In the ${this.#where}, ${what} does not apply to ${this.path}: it needs ${needs}, but found ${JSON.stringify(this.#misfit)}.`,
      )
    }
    if (isPerId(names) && this.#hasFit && !this.#hasMoved) found.push(describeUnmoved(this.#where, this.path))
    // A field that no value has may exist with other constants, so only likely typos are reported.
    const others = [...this.#seenFields].filter((field) => !this.#inner.has(field))
    for (const field of this.#inner.keys()) {
      const meant = field.length < 3 || this.#seenFields.has(field) ? null : nearest(field, others)
      if (meant !== null)
        found.push(`In the ${this.#where}, ${this.path}.${field} has no effect: no value has that field. Did you mean "${meant}"?`)
    }
    return found
  }

  #note(fits: boolean, value: Json): boolean {
    this.#hasFit ||= fits
    if (!fits) this.#misfit ??= value
    return fits
  }

  /** Whether a value is a module constant such as `ids(3)`. It is its own image, because the module has no reordered copy of it. */
  #isConstantListOfAll(value: Json): boolean {
    const list = findTag(value, tags.constant)
    return Array.isArray(list) && this.#ids.every((id) => list.includes(id))
  }

  /** Renames the contents under a tag, and the fields that a subclass of a collection has beside them. */
  #renameTagged(value: JsonRecord, tag: string, to: Renaming, onShared?: SharedObjectVisitor): Json {
    const contents =
      tag === tags.map ? this.#renameEntries(value[tag] as MapEntries, to, onShared) : this.rename(value[tag] as Json, to, onShared)
    return { ...this.#renameFields(value, to, onShared), [tag]: contents }
  }

  #renameFields(record: JsonRecord, to: Renaming, onShared?: SharedObjectVisitor): JsonRecord {
    const renamed = { ...record }
    for (const [field, member] of Object.entries(record)) {
      if (unescapeKey(field) !== null) this.#seenFields.add(field)
      const inner = this.#inner.get(field)
      if (inner !== undefined) renamed[field] = inner.rename(member, to, onShared)
    }
    return renamed
  }

  /** Renames the entries of a `Map`. They keep their order, unless the keys are declared as `'ids'`. */
  #renameEntries(entries: MapEntries, to: Renaming, onShared?: SharedObjectVisitor): MapEntries {
    const keys = this.#inner.get('keys')
    const values = this.#inner.get('values') ?? (keys === undefined ? this : undefined)
    const renamed = entries.map(
      ([key, value]) => [keys ? keys.rename(key, to, onShared) : key, values ? values.rename(value, to, onShared) : value] as const,
    )
    const isAscending = keys !== undefined && keys.#names === 'ids' && renamed.every(([key]) => typeof key === 'number')
    return isAscending ? renamed.sort(([a], [b]) => (a as number) - (b as number)) : renamed
  }

  /** Moves each member to the new index or key of its process. */
  #move(value: Json, names: PerId, to: Renaming, onShared?: SharedObjectVisitor): Json {
    const member = this.#inner.get('') as Annotation
    if (Array.isArray(value) && value.length > 0) return this.#moveElements(value, member, names, to, onShared)
    const map = findTag(value, tags.map)
    const entries = (map ?? (typeof value === 'object' ? Object.entries(value as object) : [])) as MapEntries
    const isEmpty = typeof value === 'object' && entries.every(([key]) => key === tags.type || key === tags.integrity)
    if (isEmpty) return value
    const isIndex = (key: Json): boolean => typeof key !== 'object' && /^\d+$/.test(String(key))
    const isIndexed = entries.some(([key]) => isIndex(key))
    if (!this.#note(isIndexed, value)) return member.rename(value, to, onShared)
    this.#hasMoved ||= entries.some(([key]) => isIndex(key) && this.#ids.includes(Number(key) + names.first))
    const moved = entries.map(([key, inner]) => {
      if (!isIndex(key)) return [key, inner]
      const index = movedIndex(Number(key), names, to)
      return [typeof key === 'number' ? index : String(index), member.rename(inner, to, onShared)]
    })
    return map === undefined ? Object.fromEntries(moved) : { ...(value as JsonRecord), [tags.map]: moved }
  }

  #moveElements(value: readonly Json[], member: Annotation, names: PerId, to: Renaming, onShared?: SharedObjectVisitor): Json {
    this.#hasFit = true
    this.#hasMoved ||= this.#ids.some((id) => id - names.first in value)
    const targets = value.map((_, index) => movedIndex(index, names, to))
    if (targets.every((target) => target in value))
      return value.map((_, index) => member.rename(value[targets.indexOf(index)] as Json, to, onShared))
    throw badModel(
      `${this.#where}: slot ${this.path} is declared with perId, but holds a list of length ${value.length} that does not have a member for every process in \`ids\``,
    )
  }
}

/** Applies annotations to plain fields, whose objects may be shared. */
class FieldRenamer {
  readonly #where: string
  readonly #fields: PlainFields
  readonly #annotations: ReadonlyMap<string, Annotation>
  readonly #scratch: ScratchForms

  /** @param annotations by field */
  constructor(where: string, fields: PlainFields, annotations: ReadonlyMap<string, Annotation>) {
    this.#where = where
    this.#fields = fields
    this.#annotations = annotations
    this.#scratch = new ScratchForms(fields.registry)
  }

  /**
   * Returns a field's value with its process IDs renamed.
   * @param value of the field's slot, after `FieldJoiner.join`
   */
  rename(field: string, value: Json, to: Renaming): Json {
    const joined = findTag(value, joinedTag)
    if (joined !== undefined) return typeof joined === 'string' ? value : { [joinedTag]: this.#renameTogether(joined as JsonRecord, to) }
    const annotation = this.#annotations.get(field) as Annotation
    if (annotation.isEmpty || !containsTag(value, [tags.anchor, tags.reference])) return annotation.rename(value, to)
    if (isLinked(field, value))
      throw badOption('symmetry cannot resume a search that ran without it, because fields share objects; start a new search')
    return this.#renameTogether({ [field]: value }, to)[field] as Json
  }

  /** Renames fields that share objects only among themselves. Each object is renamed once, however many annotations describe it. */
  #renameTogether(values: JsonRecord, to: Renaming): JsonRecord {
    const names = [...this.#fields.slotsByName.keys()].filter((name) => Object.hasOwn(values, name))
    const { fields, objects } = detachSharedObjects(new Map(names.map((name) => [name, values[name] as Json])))
    const visitors = new Map<string, Set<Annotation>>()
    const images = new Map<string, { readonly annotation: Annotation; readonly image: Json }>()
    const visit: SharedObjectVisitor = (label, annotation) => {
      const earlier = getOrMake(visitors, label, () => new Set())
      if (earlier.has(annotation)) return
      earlier.add(annotation)
      const image = annotation.rename(objects.get(label) as Json, to, visit)
      const other = getOrMake(images, label, () => ({ annotation, image }))
      if (sameJson(other.image, image)) return
      throw badModel(
        `${this.#where}: ${other.annotation.path} and ${annotation.path} hold the same object, but declare different ids in it; give both the same shape, or declare it in only one`,
      )
    }
    const renamed = [...fields].map(
      ([name, value]) => [name, (this.#annotations.get(name) as Annotation).rename(value, to, visit)] as const,
    )
    const renamedObjects = [...objects].map(([label, object]) => [label, images.get(label)?.image ?? object] as const)
    return attachSharedObjects({ fields: new Map(renamed), objects: new Map(renamedObjects) }, this.#scratch.get())
  }
}

/** Returns the ID of a process after the processes `one` and `other` have been swapped. */
export function transpose({ one, other }: { readonly one: number; readonly other: number }, id: number): number {
  return id === one ? other : id === other ? one : id
}
