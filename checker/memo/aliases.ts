/**
 * A dynamic, unification-based alias analysis of slots. Two places are in one class once an object has moved or been copied by reference from
 * one to the other. Equal objects in a state may be one object in JavaScript only if their places are in one class, and their value has been
 * seen shared in it. Values are identified by canonical keys, so the facts are valid for every machine of a program.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { indexOfKey } from '../language/view.ts'

/** Beyond this number of shared values in a class, all of its values count as shared. */
const valuesMax = 4096

/** A change that a function makes to an object. */
interface InPlaceChange {
  readonly where: string
  readonly location: string
  /** A named member that it replaces, or '' if there is none. The change cannot apply to values without that member. */
  readonly field: string
}

/** A path into the values of a slot or family. All indexes count as one. */
export class Place {
  readonly path: readonly string[]
  readonly parent: Place | null
  aliasClass: AliasClass
  /** Whether existing objects are stored here, so that one object may occur at several indexes. */
  isTarget = false
  readonly changes: InPlaceChange[] = []
  readonly children: Map<string, Place> = new Map()

  constructor(parent: Place | null, path: readonly string[]) {
    this.parent = parent
    this.path = path
    this.aliasClass = new AliasClass(this)
  }

  child(name: string = '*'): Place {
    const known = this.children.get(name)
    if (known !== undefined) return known
    return indexOfKey(name) >= 0 ? this.child() : getOrMake(this.children, name, () => new Place(this, [...this.path, name]))
  }
}

export class AliasClass {
  readonly places: Place[]
  /** The values that have been in two places at once. */
  readonly shared: Set<string> = new Set()
  /** The values of the constants that effects have stored. */
  readonly stored: Set<string> = new Set()
  /** By value, the objects from outside the state that have been in it, also initially. */
  readonly constants: Map<string, object> = new Map()

  constructor(place: Place) {
    this.places = [place]
  }

  get hasAliases(): boolean {
    return this.shared.size + this.stored.size + this.constants.size > 0
  }

  /** Whether there are too many shared values to list. */
  get isFull(): boolean {
    return this.shared.size >= valuesMax
  }

  isShared(key: string): boolean {
    return this.isFull || this.shared.has(key)
  }
}

/** An `AliasClass` in a checkpoint. Its constants cannot be saved. */
export interface SavedAliasClass {
  readonly places: readonly {
    readonly path: readonly string[]
    readonly isTarget: boolean
    readonly changes: readonly InPlaceChange[]
  }[]
  readonly shared: readonly string[]
  readonly stored: readonly string[]
}

export class Aliases {
  /** Increases with every new fact. */
  version = 0
  /** Its children are the families. */
  readonly root: Place = new Place(null, [])
  /** Objects that outlive a call of a model function. */
  readonly constants: WeakSet<object> = new WeakSet()

  get classes(): AliasClass[] {
    const places = [...this.root.children.values()]
    for (const place of places) for (const child of place.children.values()) places.push(child)
    return [...new Set(places.map(({ aliasClass }) => aliasClass))]
  }

  join(one: Place, other: Place): void {
    const [kept, merged] = [one.aliasClass, other.aliasClass]
    if (kept === merged) return
    this.version++
    for (const place of merged.places) {
      place.aliasClass = kept
      kept.places.push(place)
    }
    for (const kind of ['shared', 'stored'] as const) for (const key of merged[kind]) kept[kind].add(key)
    for (const [key, constant] of merged.constants) kept.constants.set(key, constant)
  }

  /** Adds a value to a place's class, and returns whether it is new there. */
  addValue({ aliasClass }: Place, kind: 'shared' | 'stored', key: string): boolean {
    if (aliasClass[kind].size >= valuesMax || aliasClass[kind].has(key)) return false
    aliasClass[kind].add(key)
    this.version++
    return true
  }

  /** Adds a constant to a place's class, and returns whether its value is new there. */
  addConstant({ aliasClass: { constants } }: Place, key: string, constant: object): boolean {
    if (constants.size >= valuesMax || constants.has(key)) return false
    constants.set(key, constant)
    this.version++
    return true
  }

  save(): SavedAliasClass[] {
    return this.classes.map(({ places, shared, stored }) => ({
      places: places.map(({ path, isTarget, changes }) => ({ path, isTarget, changes: [...changes] })),
      shared: [...shared],
      stored: [...stored],
    }))
  }

  restore(saved: SavedAliasClass): void {
    let first: Place | undefined
    for (const { path, isTarget, changes } of saved.places) {
      const place = path.reduce((parent, name) => parent.child(name), this.root)
      place.isTarget ||= isTarget
      place.changes.push(...changes)
      first ??= place
      this.join(first, place)
    }
    if (first === undefined) return
    for (const kind of ['shared', 'stored'] as const) for (const key of saved[kind]) this.addValue(first, kind, key)
  }
}
