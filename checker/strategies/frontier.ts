/** The queue of a breadth-first search. IDs follow discovery order, so the queue is the range from `head` to the size of the visited set. */
import type { Space } from '../engine/space.ts'
import type { Checkpoint } from '../search/checkpoint.ts'
import { estimateStateCount } from './size-estimate.ts'

type SavedFrontier = Pick<Checkpoint, 'levels' | 'unexpanded'>

export class Frontier {
  /** The sizes of the levels whose expansion has begun. */
  readonly levels: number[]
  /** The number of states that were restored from a checkpoint. */
  readonly earlier: number
  /** The next state to expand. */
  head: number
  /** The first state of the next level. */
  levelEnd: number
  readonly #space: Space

  constructor(space: Space, { levels, unexpanded = 0 }: SavedFrontier = { levels: [] }) {
    this.#space = space
    // `startLevel` counts the last saved level again.
    this.levels = levels.slice(0, -1)
    this.levelEnd = this.levels.reduce((sum, states) => sum + states, 0)
    this.earlier = this.levelEnd + (levels.at(-1) ?? 0)
    this.head = this.levelEnd - unexpanded
  }

  /** The number of states that await expansion. */
  get length(): number {
    return this.#space.table.size - this.head
  }

  /** Whether no state of the current level has been expanded. */
  get isAtLevelStart(): boolean {
    return this.levelEnd - this.head === this.levels.at(-1)
  }

  /** Makes the states that the current level has discovered the next level, if there are any. */
  startLevel(): void {
    const { size } = this.#space.table
    if (size > this.levelEnd) this.levels.push(size - this.levelEnd)
    this.levelEnd = size
  }

  estimateStateCount(): ReturnType<typeof estimateStateCount> {
    const { levels, levelEnd, head } = this
    const { size } = this.#space.table
    return estimateStateCount({ levels, share: 1 - (levelEnd - head) / (levels.at(-1) ?? 1), next: size - levelEnd, found: size })
  }

  /** Returns the position for a checkpoint, whose last level is the first one whose expansion has not begun. */
  save(): SavedFrontier {
    const { levels, levelEnd, head } = this
    if (this.isAtLevelStart) return { levels: [...levels] }
    return { levels: [...levels, this.#space.table.size - levelEnd], ...(head < levelEnd && { unexpanded: levelEnd - head }) }
  }
}
