/** Interned paths and anchors, with which encoding a shared object formats and compares no text. */
import { getOrMake } from '../../core/get-or-make.ts'
import { isJsonPrimitive } from '../../core/value-tags.ts'
import type { ObjectShape } from './shapes.ts'
import { noTerm } from './terms.ts'

/** The place of an object in a state, such as `queue[0].job`. */
export class ValuePath {
  readonly field: string
  readonly text: string
  /** The anchor of an object here to which no other field refers. */
  readonly #anchor: Anchor
  /** The term that refers to the object at this path, or `noTerm` until one is needed. */
  reference: number = noTerm
  readonly #table: PathTable
  readonly #elements: (ValuePath | undefined)[] = []
  readonly #members: Map<PropertyKey, ValuePath> = new Map()
  readonly #entries: Map<unknown, ValuePath> = new Map()

  constructor(table: PathTable, field: string, text: string) {
    this.#table = table
    this.field = field
    this.text = text
    this.#anchor = table.findAnchor([text])
  }

  /**
   * Returns the path of a member of the object at this path.
   * @param position see `ObjectShape.findPosition`
   * @param mapKey if the object is a map, the key of the entry that the member belongs to
   */
  member({ type, keys }: ObjectShape, position: number, mapKey: unknown): ValuePath {
    if (position >= 0 && type.kind === 'map') return this.#findEntry(mapKey, position)
    if (position >= 0 && type.kind !== 'codec') {
      this.#elements[position] ??= new ValuePath(this.#table, this.field, this.text + formatMember(position))
      return this.#elements[position]
    }
    const key = position < 0 ? (keys[~position] as PropertyKey) : 'data'
    return this.#members.get(key) ?? this.#add(this.#members, key, formatMember(key))
  }

  /** Returns the anchor of the object here, given its anchor so far and a field that refers to it. */
  addReferrer(anchor: Anchor | null, field: string): Anchor {
    return field === this.field ? (anchor ?? this.#anchor) : (anchor ?? this.#anchor).withReferrer(field)
  }

  #findEntry(key: unknown, position: number): ValuePath {
    if (isJsonPrimitive(key)) return this.#entries.get(key) ?? this.#add(this.#entries, key, `.get(${JSON.stringify(key)})`)
    const side = position % 2 === 0 ? 'keys' : 'values'
    return this.#members.get(position) ?? this.#add(this.#members, position, `.${side}()[${position >> 1}]`)
  }

  #add<Key>(paths: Map<Key, ValuePath>, key: Key, suffix: string): ValuePath {
    const path = new ValuePath(this.#table, this.field, this.text + suffix)
    paths.set(key, path)
    return path
  }
}

function formatMember(key: PropertyKey): string {
  if (typeof key !== 'string') return `[${String(key)}]`
  return /^[\w$]+$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`
}

/** The object that a `WorkingCopy` has last decoded at a path. An anchor precedes its references, so they find the object of their own copy. */
export interface AnchorTarget {
  object: object | null
}

/** The mark on the first occurrence of a shared object; see `tags.anchor`. */
export class Anchor {
  readonly path: string
  /** The other fields that refer to the object, in the order of the state. */
  readonly referrers: readonly string[]
  /** Holds the decoded object to which references to this anchor resolve. All anchors with the same path share it. */
  readonly target: AnchorTarget
  readonly #extensions: Map<string, Anchor> = new Map()

  constructor(path: string, referrers: readonly string[], target: AnchorTarget) {
    this.path = path
    this.target = target
    this.referrers = referrers
  }

  withReferrer(field: string): Anchor {
    return this.#extensions.get(field) ?? this.#extend(field)
  }

  #extend(field: string): Anchor {
    const anchor = this.referrers.includes(field) ? this : new Anchor(this.path, [...this.referrers, field], this.target)
    this.#extensions.set(field, anchor)
    return anchor
  }
}

/** Interns the paths and anchors of a model, so that they can be compared by identity. */
export class PathTable {
  readonly #fields: Map<string, ValuePath> = new Map()
  readonly #anchors: Map<string, Anchor> = new Map()

  findField(field: string): ValuePath {
    return getOrMake(this.#fields, field, () => new ValuePath(this, field, field))
  }

  /** Returns the anchor for a value of `tags.anchor`. */
  findAnchor([path, ...referrers]: readonly [string, ...string[]]): Anchor {
    const first = getOrMake(this.#anchors, path, () => new Anchor(path, [], { object: null }))
    return referrers.reduce((anchor, field) => anchor.withReferrer(field), first)
  }
}
