/** Converts packed states from one layout to another. Slots with the same source word, target word and shift move in one operation. */
import type { StateLayout } from './layout.ts'

export class Repacker {
  /** Each move takes the bits `mask` of word `from`, and shifts them left by `up` (right if negative) into word `to`. */
  readonly #moves: readonly { readonly from: number; mask: number; readonly to: number; readonly up: number }[]
  readonly #words: readonly [from: number, to: number]

  constructor(before: StateLayout, after: StateLayout) {
    const moves = new Map<string, { from: number; mask: number; to: number; up: number }>()
    for (const [slot, from] of before.wordOf.entries()) {
      const shift = before.shiftOf[slot] as number
      const [to, up] = [after.wordOf[slot] as number, (after.shiftOf[slot] as number) - shift]
      const key = `${from} ${to} ${up}`
      const move = moves.get(key) ?? { from, mask: 0, to, up }
      move.mask |= (before.maskOf[slot] as number) << shift
      moves.set(key, move)
    }
    this.#moves = [...moves.values()]
    this.#words = [before.words, after.words]
  }

  /** Converts all states in `states`, and writes them to `to`. */
  repack(states: Int32Array, to: Int32Array): void {
    const [before, after] = this.#words
    to.fill(0, 0, (states.length / before) * after)
    for (const { from, mask, to: word, up } of this.#moves) {
      for (let at = from, next = word; at < states.length; at += before, next += after) {
        const bits = (states[at] as number) & mask
        to[next] = (to[next] as number) | (up < 0 ? bits >>> -up : bits << up)
      }
    }
  }
}
