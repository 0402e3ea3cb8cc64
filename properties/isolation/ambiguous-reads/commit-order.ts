/**
 * Guesses the order in which transactions took effect, by running them one at a time in an order that real time allows and that explains
 * their reads. For a store that is strictly serializable, the first assignment of versions is then usually right.
 *
 * This is a depth-first search with bounded backtracking. If it cannot place a transaction, it excuses that transaction's reads and goes on.
 */
import { sortBy } from '../../../core/collections.ts'
import {
  aborted,
  committed,
  initialVersion,
  readStep,
  type TransactionTable,
  unknownVersion,
  writeStep,
} from '../table/transaction-table.ts'

/** The number of transactions that the search takes back in a row before it excuses the one that it cannot place. */
const maxBacktrackDepth = 64
/** The number of moves without progress after which the search excuses a transaction. */
const maxIdleMoves = 2000
/** The number of moves per transaction after which the search gives up. The history is then far from strictly serializable. */
const maxMovesPerTransaction = 100

/** A point of the search, after some transactions have run. */
interface Frame {
  /** The transactions that have begun but not run, sorted by their end times. */
  readonly pending: readonly number[]
  /** The number of transactions that have begun. */
  readonly begun: number
  /** The pending transactions that may run next, and have not been tried. */
  readonly choices: number[]
  /** The transaction that led here, and the versions that it overwrote, by key. */
  readonly ran: number
  readonly overwritten: ReadonlyMap<number, number>
}

/** Returns the committed transactions, and some indeterminate ones, in their likely order; `undefined` if the search gives up. */
export function guessCommitOrder(table: TransactionTable): number[] | undefined {
  return new CommitOrderSearch(table).run()
}

/** A backtracking search for a serial order that respects real time and explains the reads. */
class CommitOrderSearch {
  readonly #table: TransactionTable
  readonly #byStart: readonly number[]
  /** The version of each key after the transactions on the stack have run. */
  readonly #current: Int32Array
  readonly #stack: Frame[] = []
  readonly #excused = new Set<number>()
  /** The sets of transactions after which the search has failed. Their order rarely matters, so no other is tried. */
  readonly #deadEnds = new Set<string>()

  constructor(table: TransactionTable) {
    this.#table = table
    this.#byStart = sortBy(
      [...table.status.keys()].filter((t) => table.status[t] !== aborted),
      (t) => table.began[t] as number,
    )
    this.#current = new Int32Array(table.keys.length).fill(initialVersion)
  }

  run(): number[] | undefined {
    const stack = this.#stack
    this.#push({ pending: [], begun: 0, ran: -1, overwritten: new Map() })
    /** The latest transaction that has had to run next, and when the search first reached it. */
    let furthest = { blocker: -1, depth: 0, move: 0 }
    for (let move = 0; move < maxIdleMoves + maxMovesPerTransaction * this.#byStart.length; move++) {
      const frame = stack.at(-1) as Frame
      const [blocker] = frame.pending
      if (blocker === undefined || this.#table.status[blocker] !== committed) return stack.slice(1).map(({ ran }) => ran)
      if (furthest.blocker === -1 || this.#endOf(blocker) > this.#endOf(furthest.blocker)) furthest = { blocker, depth: stack.length, move }
      const floor = Math.max(1, furthest.depth - maxBacktrackDepth)
      const next = frame.choices.shift()
      if (move - furthest.move > maxIdleMoves || (next === undefined && stack.length <= floor)) {
        this.#excused.add(furthest.blocker)
        this.#restartAt(floor)
        furthest = { blocker: -1, depth: 0, move }
      } else if (next === undefined) this.#backtrack()
      else this.#runTransaction(frame, next)
    }
    return undefined
  }

  #runTransaction({ pending, begun }: Frame, transaction: number): void {
    const { stepsFrom, kind, key, version } = this.#table
    const overwritten = new Map<number, number>()
    for (let step = stepsFrom[transaction] as number; step < (stepsFrom[transaction + 1] as number); step++) {
      if (kind[step] !== writeStep) continue
      const k = key[step] as number
      if (!overwritten.has(k)) overwritten.set(k, this.#current[k] as number)
      this.#current[k] = version[step] as number
    }
    this.#push({ pending: pending.filter((other) => other !== transaction), begun, ran: transaction, overwritten })
  }

  /** Adds a frame, in which every transaction has begun that overlaps the first pending one. */
  #push(start: Omit<Frame, 'choices'>): void {
    const pending = [...start.pending]
    let { begun } = start
    for (let next = this.#byStart[begun]; next !== undefined; next = this.#byStart[++begun]) {
      if (pending[0] !== undefined && this.#endOf(pending[0]) < (this.#table.began[next] as number)) break
      const end = this.#endOf(next)
      pending.splice(pending.findLastIndex((other) => this.#endOf(other) <= end) + 1, 0, next)
    }
    const ready = this.#deadEnds.has(`${begun} ${pending}`) ? [] : pending.filter((t) => this.#excused.has(t) || this.#explainsReads(t))
    // A transaction that only reads can gain nothing by waiting.
    const reader = ready.find((t) => !this.#excused.has(t) && this.#isReadOnly(t))
    this.#stack.push({ ...start, pending, begun, choices: reader === undefined ? ready : [reader] })
  }

  #backtrack(): void {
    const { pending, begun, overwritten } = this.#stack.pop() as Frame
    this.#deadEnds.add(`${begun} ${pending}`)
    for (const [key, version] of overwritten) this.#current[key] = version
  }

  #restartAt(depth: number): void {
    while (this.#stack.length > depth) this.#backtrack()
    this.#deadEnds.clear()
    this.#push(this.#stack.pop() as Frame)
  }

  /** Returns whether the current versions are those that a transaction read from others. */
  #explainsReads(transaction: number): boolean {
    const { stepsFrom, kind, key, version, versions, ambiguousReads } = this.#table
    for (let step = stepsFrom[transaction] as number; step < (stepsFrom[transaction + 1] as number); step++) {
      const seen = version[step] as number
      if (kind[step] !== readStep || seen === unknownVersion) continue
      const current = this.#current[key[step] as number] as number
      const sources = ambiguousReads?.get(step)
      if (sources === undefined ? seen === current || versions.transaction[seen] === transaction : sources.has(current)) continue
      // In a partial history, a key may start with a version whose write was not recorded.
      if (current !== initialVersion || ![...(sources ?? [seen])].some((source) => versions.writer[source] === -1)) return false
    }
    return true
  }

  #isReadOnly(transaction: number): boolean {
    const { kind, stepsFrom } = this.#table
    return !kind.subarray(stepsFrom[transaction], stepsFrom[transaction + 1]).includes(writeStep)
  }

  #endOf(transaction: number): number {
    const end = this.#table.ended[transaction] as number
    return end === -1 ? Number.POSITIVE_INFINITY : end
  }
}
