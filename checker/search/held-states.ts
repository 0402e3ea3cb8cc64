/** The states of a search that has no journal, held in memory as a journal would hold them. */
import type { JournalStates, JournalStore } from './journal.ts'

export class HeldStates implements JournalStore {
  bytes = 0
  readonly #blocks: Pick<JournalStates, 'words' | 'parents'>[] = []

  add({ words, parents }: JournalStates): void {
    this.#blocks.push({ words, parents })
    this.bytes += words.byteLength + parents.byteLength
  }

  readWords(block: number, from: number, to: Int32Array): void {
    const { words, parents } = this.#blocks[block] as JournalStates
    const at = from * (words.length / parents.length)
    to.set(words.subarray(at, at + to.length))
  }

  readParents(block: number, from: number, to: Int32Array): void {
    to.set((this.#blocks[block] as JournalStates).parents.subarray(from, from + to.length))
  }
}
