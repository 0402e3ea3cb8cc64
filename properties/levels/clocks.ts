/**
 * Vector clocks for the operations of a register history, computed for one block of `width` chains at a time. If sessions are short, most
 * operations follow either none of a block's operations (`empty`) or all that are visible outside their chains (`complete`). Only the
 * remaining (`partial`) operations need their row of counters to be filled in.
 */
import type { Budget } from '../../core/budget.ts'
import type { RegisterHistory } from './register-history.ts'

/** The size of one vector clock entry. */
export const bytesPerClockEntry = 4

const empty = 0
const partial = 1
const complete = 2

export class OperationClocks {
  private readonly chain: Int32Array
  private readonly position: Int32Array
  private readonly width: number
  private readonly budget: Budget
  /** The length of the prefix of each chain that can precede operations of other chains. */
  private readonly visibleLength: Int32Array
  private readonly state: Uint8Array
  private readonly rows: Int32Array
  private low = 0

  constructor({ before, chain, position, problem }: RegisterHistory, width: number, known: Int32Array) {
    this.chain = chain
    this.position = position
    this.width = width
    this.budget = problem.budget
    this.budget.requireBytes(bytesPerClockEntry * before.length * width)
    this.visibleLength = known
    this.state = new Uint8Array(before.length)
    this.rows = new Int32Array(before.length * width)
  }

  /** Computes the clocks for the block that starts at chain `low`. `order` must be a topological order. */
  fill(low: number, order: readonly number[], eachSuccessor: (i: number, visit: (to: number) => void) => void): void {
    this.low = low
    this.state.fill(empty)
    for (const i of order) {
      if (this.isInBlock(i)) {
        this.initializeRow(i)
        this.rows[i * this.width + (this.chain[i] as number) - low] = (this.position[i] as number) + 1
      } else if (this.state[i] === partial && this.isComplete(i)) this.state[i] = complete
      if (this.state[i] !== empty) eachSuccessor(i, (to) => this.merge(i, to))
    }
  }

  /** Returns how many operations of `chain` precede or equal operation `i`. The chain must be in the current block. */
  count(i: number, chain: number): number {
    const state = this.state[i]
    if (state === empty) return 0
    return (state === complete ? this.visibleLength[chain] : this.rows[i * this.width + chain - this.low]) as number
  }

  isEmpty(i: number): boolean {
    return this.state[i] === empty
  }

  private merge(from: number, to: number): void {
    const { rows, width, visibleLength, low } = this
    if (this.state[to] === complete) return
    if (this.state[from] === complete && !this.isInBlock(to)) {
      this.state[to] = complete
      return
    }
    this.budget.spend(width)
    const isComplete = this.state[from] === complete
    this.initializeRow(to)
    const [source, target] = [from * width, to * width]
    for (let c = 0; c < width; c++) {
      const count = (isComplete ? (visibleLength[low + c] ?? 0) : rows[source + c]) as number
      if (count > (rows[target + c] as number)) rows[target + c] = count
    }
  }

  private initializeRow(i: number): void {
    if (this.state[i] !== empty) return
    this.state[i] = partial
    this.rows.fill(0, i * this.width, (i + 1) * this.width)
  }

  private isComplete(i: number): boolean {
    const end = Math.min(this.width, this.visibleLength.length - this.low)
    for (let c = 0; c < end; c++) if ((this.rows[i * this.width + c] as number) < (this.visibleLength[this.low + c] as number)) return false
    return true
  }

  private isInBlock(i: number): boolean {
    // A barrier belongs to no chain.
    const column = (this.chain[i] ?? -1) - this.low
    return column >= 0 && column < this.width
  }
}
