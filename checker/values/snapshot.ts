import { canonicalKey } from '../../core/json.ts'
import { type Classifier, listContents, type ObjectClass } from './classes.ts'
import { summarize } from './summary.ts'

/**
 * Detects writes to the contents and enumerable properties of objects. Freezing them would not do: it does not protect a `Map`, and a write
 * to a frozen object goes unnoticed in sloppy mode and inside `try`.
 */
export class ObjectSnapshot {
  readonly #classes: Classifier
  readonly #objects: readonly object[]
  readonly #types: readonly ObjectClass[]
  /** A flat record of all objects. Each contributes the number of its contents, those contents, its keys and values, and `null`. */
  readonly #members: unknown[] = []

  constructor(objects: readonly object[], classes: Classifier) {
    this.#classes = classes
    this.#objects = objects
    this.#types = objects.map((object) => classes.classify(object))
    const members = this.#members
    for (let index = 0; index < objects.length; index++) {
      const object = objects[index] as Record<string, unknown>
      const type = this.#types[index] as ObjectClass
      if (type.kind !== 'record') {
        const contents = this.#readContents(object, type)
        members.push(contents.length)
        for (let i = 0; i < contents.length; i++) members.push(contents[i])
      }
      if (type.kind === 'array' || type.kind === 'codec') continue
      for (const key in object) members.push(key, object[key])
      members.push(null)
    }
  }

  get isIntact(): boolean {
    const members = this.#members
    const objects = this.#objects
    let at = 0
    for (let index = 0; index < objects.length; index++) {
      const object = objects[index] as Record<string, unknown>
      const type = this.#types[index] as ObjectClass
      if (type.kind !== 'record') {
        const contents = this.#readContents(object, type)
        if (contents.length !== members[at++]) return false
        for (let i = 0; i < contents.length; i++) if (!isSame(contents[i], members[at++])) return false
      }
      if (type.kind === 'array' || type.kind === 'codec') continue
      for (const key in object) if (key !== members[at++] || !(isSame(object[key], members[at++]) || hasGetter(object, key))) return false
      if (members[at++] !== null) return false
    }
    return true
  }

  #readContents(object: object, type: ObjectClass): readonly unknown[] {
    // A codec returns new objects on each call.
    return type.kind === 'codec' ? [canonicalKey(summarize(object, this.#classes))] : listContents(object, type)
  }
}

function isSame(one: unknown, other: unknown): boolean {
  return one === other || Object.is(one, other)
}

function hasGetter(object: object, key: string): boolean {
  return Object.getOwnPropertyDescriptor(object, key)?.get !== undefined
}
