/** A set of actions, by their indexes in the compiled model. It has the encoding of the bitset in the header of a successor list. */
export class ActionSet implements Iterable<number> {
  /** The bits of the set. Action `i` is bit `i % 32` of word `i >> 5`. */
  readonly words: Int32Array

  /** @param actions the number of actions in the compiled model */
  constructor(actions: number) {
    this.words = new Int32Array(Math.ceil(actions / 32))
  }

  has(action: number): boolean {
    return ((this.words[action >> 5] as number) & (1 << (action & 31))) !== 0
  }

  add(action: number): void {
    this.words[action >> 5] = (this.words[action >> 5] as number) | (1 << (action & 31))
  }

  *[Symbol.iterator](): Iterator<number> {
    for (let action = 0; action < 32 * this.words.length; action++) if (this.has(action)) yield action
  }
}
