import { type CellPath, locateParts } from '../language/calls/arguments.ts'

/**
 * The value of a cell for functions that must not change it. Its objects are not frozen, because a write to a frozen object goes unnoticed
 * in sloppy mode and inside `try`. They are compared with a snapshot instead.
 */
export class ReadOnlyCopy {
  readonly slot: number
  readonly value: object
  readonly #objects: readonly object[]
  /**
   * A flat record of the copy's contents, used to detect changes. A list contributes its length and elements. A record contributes its
   * names and members, followed by `null`.
   */
  readonly #snapshot: unknown[] = []
  #paths: Map<unknown, CellPath> | null = null

  /** @param objects the objects in `value` to watch */
  constructor(slot: number, value: object, objects: readonly object[]) {
    this.slot = slot
    this.value = value
    this.#objects = objects
    const snapshot = this.#snapshot
    for (const object of objects) {
      if (Array.isArray(object)) {
        snapshot.push(object.length)
        for (let i = 0; i < object.length; i++) snapshot.push(object[i])
      } else {
        for (const name in object) snapshot.push(name, (object as Record<string, unknown>)[name])
        snapshot.push(null)
      }
    }
  }

  get isIntact(): boolean {
    const snapshot = this.#snapshot
    const objects = this.#objects
    let at = 0
    for (let index = 0; index < objects.length; index++) {
      const object = objects[index] as Record<string, unknown> | unknown[]
      if (Array.isArray(object)) {
        if (object.length !== snapshot[at++]) return false
        for (let i = 0; i < object.length; i++) if (object[i] !== snapshot[at++]) return false
      } else {
        for (const name in object) if (name !== snapshot[at++] || object[name] !== snapshot[at++]) return false
        if (snapshot[at++] !== null) return false
      }
    }
    return true
  }

  /** Returns the position of an object in the value, or `undefined` if it is not a part of it. */
  locate(object: object): CellPath | undefined {
    this.#paths ??= locateParts(this.slot, this.value)
    return this.#paths.get(object)
  }
}
