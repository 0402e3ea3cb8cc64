/** Infers the kinds of a network's messages from their values, since models do not declare them. */
import type { Json } from '../../core/json.ts'
import { tags, unescapeKey } from '../../core/value-tags.ts'

/**
 * The parts of a message that could name its kind. It has the fields of a record, with `null` for the values that cannot. A string is
 * outlined as the field `itself`, and a tuple by its first element.
 */
export type MessageOutline = Readonly<Record<string, string | number | null>>

export interface MessageKind {
  /** Completes "a message ...", as in `of kind "vote"`. */
  readonly description: string
  /** The strings, class names or field names by which a guard would recognize the kind. */
  readonly names: readonly string[]
}

const itself = ''
/** Fields that name the kind of any message that has them, in order of precedence. Their values may also be members of a numeric enum. */
const conventionalFields: readonly string[] = [itself, 'kind', 'type', 'tag', '_tag']
/** Fields that are preferred to others as the discriminant, provided that they have several values. */
const preferredFields: readonly string[] = [tags.type, '0', 'op']

/**
 * Reduces a message to its field names and the values that could name its kind.
 * @param message as a network stores it, so a class instance is a record with `tags.type`
 */
export function outlineMessage(message: Json): MessageOutline {
  if (typeof message === 'string') return { [itself]: message }
  if (typeof message !== 'object' || message === null) return {}
  if (Array.isArray(message)) return typeof message[0] === 'string' ? { 0: message[0] } : {}
  const fields = Object.entries(message).filter(([field]) => field === tags.type || unescapeKey(field) !== null)
  return Object.fromEntries(
    fields.map(([field, value]) => {
      const isName = typeof value === 'string' || (typeof value === 'number' && conventionalFields.includes(field))
      return [field, isName ? value : null]
    }),
  )
}

/** Returns the kinds that occur among the `sent` messages but not among the `accepted` ones, sorted by description. */
export function findUnacceptedKinds(sent: readonly MessageOutline[], accepted: readonly MessageOutline[]): MessageKind[] {
  const unlabelled = [...sent, ...accepted].filter((outline) => findConventionalField(outline) === undefined && hasFields(outline))
  for (const discriminant of listDiscriminants(unlabelled)) {
    const classify = (outline: MessageOutline): MessageKind[] =>
      hasFields(outline) ? [describeKind(outline, findConventionalField(outline) ?? discriminant)] : []
    const kinds = new Map(sent.flatMap(classify).map((kind) => [kind.description, kind]))
    for (const { description } of accepted.flatMap(classify)) kinds.delete(description)
    if (kinds.size > 0) return [...kinds.keys()].sort().map((description) => kinds.get(description) as MessageKind)
  }
  return []
}

function hasFields(outline: MessageOutline): boolean {
  return Object.keys(outline).length > 0
}

function findConventionalField(outline: MessageOutline): string | undefined {
  return conventionalFields.find((field) => (outline[field] ?? null) !== null)
}

/**
 * Lists the fields that could tell the kinds of these messages apart: those that hold a string in every message, and not always the same.
 * If there is none, returns `null` alone, which stands for the set of fields, as in `{ write: 1 }` and `{ ack: 1 }`.
 */
function listDiscriminants(outlines: readonly MessageOutline[]): readonly (string | null)[] {
  const common = Object.keys(outlines[0] ?? {})
    .filter((field) => outlines.every((outline) => typeof outline[field] === 'string'))
    .sort()
  const varying = common.filter((field) => outlines.some((outline) => outline[field] !== outlines[0]?.[field]))
  const preferred = preferredFields.find((field) => varying.includes(field))
  if (preferred !== undefined) return [preferred]
  return varying.length > 0 ? varying : [null]
}

function describeKind(outline: MessageOutline, discriminant: string | null): MessageKind {
  const field = discriminant ?? [tags.type, '0'].find((name) => typeof outline[name] === 'string')
  if (field === undefined) {
    const names = Object.keys(outline).sort()
    return { description: `with the fields { ${names.join(', ')} }`, names }
  }
  const names = [String(outline[field])]
  const value = JSON.stringify(outline[field])
  if (field === tags.type) return { description: `of class ${outline[field]}`, names }
  if (field === '0') return { description: `[${value}, ...]`, names }
  return { description: field === itself ? value : `with ${field} ${value}`, names }
}
