/**
 * Rearranges encoded fields that contain shared objects. The encoding keeps such an object at its first occurrence and names it by that
 * path, so moving a member can change both. Detaching the shared objects leaves trees that can be edited freely, and attaching them again
 * gives the encoding that `GraphEncoder` would produce for the edited objects.
 *
 * An anchor marks the first occurrence of a shared object, and later occurrences are references to it.
 */
import type { Json } from '../../core/json.ts'
import { findTag, tags } from '../../core/value-tags.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import type { Anchor, ValuePath } from './paths.ts'
import { noTerm } from './terms.ts'

/** Encoded values without anchors, in which every occurrence of a shared object is a reference. */
export interface DetachedFields {
  /** The encoded value of each field, in the order of the state. */
  readonly fields: ReadonlyMap<string, Json>
  /** The shared objects, by the label that `findLabel` reads from their references. */
  readonly objects: ReadonlyMap<string, Json>
}

/** Returns the label of the shared object that a value refers to, or `undefined` if the value is not a reference. */
export function findLabel(value: Json): string | undefined {
  return (findTag(value, tags.reference) as readonly string[] | null | undefined)?.[0]
}

/** Whether the value of a field shares an object with another field. */
export function isLinked(field: string, value: Json): boolean {
  if (typeof value !== 'object' || value === null) return false
  // Both tags hold a path, followed by the names of fields.
  const link = (findTag(value, tags.anchor) ?? findTag(value, tags.reference)) as readonly string[] | null | undefined
  return link?.slice(1).some((other) => other !== field) === true || Object.values(value).some((member: Json) => isLinked(field, member))
}

/**
 * Separates the shared objects from the encoded fields that contain them.
 * @param fields must include every field that shares an object with one of them
 */
export function detachSharedObjects(fields: ReadonlyMap<string, Json>): DetachedFields {
  const objects = new Map<string, Json>()
  const detach = (value: Json): Json => {
    if (typeof value !== 'object' || value === null) return value
    if (Array.isArray(value)) return value.map(detach)
    const members = Object.entries(value).flatMap(([name, member]: [string, Json]) =>
      name === tags.anchor ? [] : [[name, detach(member)]],
    )
    const object: Json = Object.fromEntries(members)
    const [label] = (findTag(value, tags.anchor) ?? []) as readonly string[]
    if (label === undefined) return object
    // An ordinary array was a record only to carry its anchor.
    objects.set(label, (members.length === 1 ? findTag(object, tags.array) : undefined) ?? object)
    return { [tags.reference]: [label, ''] }
  }
  return { fields: new Map([...fields].map(([name, value]) => [name, detach(value)])), objects }
}

/** Puts each shared object at its first occurrence, and returns the encoded fields by name. */
export function attachSharedObjects({ fields, objects }: DetachedFields, forms: FormTable): Record<string, Json> {
  const { terms } = forms
  const constantKey = terms.key(tags.constant)
  /** The path of the first occurrence of each label seen so far. */
  const paths = new Map<string, ValuePath>()
  const anchors = new Map<string, Anchor>()

  const attach = (term: number, path: ValuePath): number => {
    // A renamed constant has no form until a step has stored it.
    if (term < 0 || terms.member(term, constantKey) !== noTerm) return term
    const form = forms.at(term)
    if (form.is !== 'reference') return form.is === 'atom' ? term : attachMembers(term, path, null)
    const label = form.path
    const first = paths.get(label)
    if (first === undefined) {
      paths.set(label, path)
      return attachMembers(terms.of(objects.get(label)), path, anchors.get(label) ?? null)
    }
    anchors.set(label, first.addReferrer(anchors.get(label) ?? null, path.field))
    return forms.encodeReference(first)
  }
  const attachMembers = (term: number, path: ValuePath, anchor: Anchor | null): number => {
    const form = forms.at(term) as ObjectForm
    const members: number[] = []
    const count = forms.listMemberTerms(term, form, members, 0)
    const attached = members.map((member, position) => {
      const mapKey = terms.primitives[~(members[position & ~1] as number)]
      return member < 0 ? member : attach(member, path.member(form.shape, form.shape.findPosition(position, count), mapKey))
    })
    const from = terms.stack.length
    for (const member of attached) terms.stack.push(member)
    return forms.internMembers(forms.withAnchor(form, anchor), from)
  }
  const attachFields = (): (readonly [name: string, term: number])[] => {
    paths.clear()
    return [...fields].map(([name, value]) => [name, attach(terms.of(value), forms.paths.findField(name))])
  }

  // An anchor lists the fields of the later occurrences, so the first pass only completes the anchors.
  attachFields()
  return Object.fromEntries(attachFields().map(([name, term]) => [name, terms.value(term)]))
}
