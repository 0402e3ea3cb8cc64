/**
 * Finds the properties that hold vacuously. "At most one leader" is true of a cluster that never elects one, and the sign of that is that
 * nothing the property reads ever changes.
 */
import { snapshotValue } from './engine/values.ts'

export class PropertyProbe {
  /** By property that is not known to be exercised, the first value of each member that it has read. */
  readonly #unexercised: Map<string, Map<string, string>>

  constructor(properties: readonly string[]) {
    this.#unexercised = new Map(properties.map((name) => [name, new Map()]))
  }

  isWatching(property: string): boolean {
    return this.#unexercised.has(property)
  }

  markExercised(property: string): void {
    this.#unexercised.delete(property)
  }

  /** @param member identifies what was read, such as `leads` of node 1 */
  observe(property: string, member: string, value: unknown): void {
    const values = this.#unexercised.get(property)
    if (values === undefined) return
    const text = JSON.stringify(snapshotValue(value, 2))
    if ((values.get(member) ?? text) === text) values.set(member, text)
    else this.markExercised(property)
  }

  /** A property that reads neither nodes nor history depends on something that cannot be observed, so it is not listed. */
  listUntested(): string[] {
    return [...this.#unexercised].flatMap(([name, values]) => (values.size > 0 ? [name] : []))
  }
}
