/**
 * Tracks whether a model may ever keep one object in two places of its cells. As long as it stores only new objects, equal parts of cells are
 * certainly different objects, and a search by identity among them has a definite answer.
 */
import { View } from '../language/view.ts'

export class SharingDetector {
  /** Whether a search by identity that involved a part of a cell has ever found nothing. */
  isSearched = false
  readonly #stored: WeakSet<object> = new WeakSet()
  #isSharing = false
  /** The error of the first search that was answered on the assumption that nothing is shared. */
  #deferred: Error | null = null

  /**
   * Records values that enter cells, and returns whether any object in them may also be somewhere else.
   * @throws the error passed to `assumeUnshared`, if that assumption no longer holds
   */
  record(values: readonly unknown[]): boolean {
    if (!this.#addAll(values)) return false
    this.#isSharing = true
    if (this.#deferred !== null) throw this.#deferred
    return true
  }

  /** Returns whether nothing has been shared so far. The caller's result is cached, so `record` throws the error if that changes. */
  assumeUnshared(createError: () => Error): boolean {
    if (!this.#isSharing) this.#deferred ??= createError()
    return !this.#isSharing
  }

  noteSearch(): void {
    this.isSearched = true
  }

  #addAll(values: readonly unknown[]): boolean {
    let isShared = false
    const pending = [...values]
    for (const value of pending) {
      if (typeof value !== 'object' || value === null) continue
      if (View.of(value) !== undefined || this.#stored.has(value)) isShared = true
      else {
        this.#stored.add(value)
        for (const member of Object.values(value)) pending.push(member)
      }
    }
    return isShared
  }
}
