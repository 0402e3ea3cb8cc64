/**
 * Estimates from a few runs how many schedules a complete search needs.
 *
 * Steps that run application code all conflict, so each of their orders needs a schedule of its own. For every order at the servers that a
 * run has shown, the estimate counts the orders of those steps that fit it. That is a lower bound, unless reordering the calls' code
 * changes their requests.
 */
import { conflicts, sharedMemory } from '../scheduler/footprint.ts'
import type { StepChoice } from '../scheduler/types.ts'

/** An estimate, from the traces run so far, of the number of schedules in an exhaustive search. */
export class SearchSizeEstimate {
  /** The estimated number of schedules. Counting stops once it exceeds the limit. */
  schedules = 0
  readonly #limit: number
  /** The orders at the servers that have been counted; see `identifyServerOrder`. */
  readonly #serverOrders: Set<string> = new Set()

  constructor(limit: number) {
    this.#limit = limit
  }

  add(trace: readonly StepChoice[]): void {
    if (this.schedules > this.#limit) return
    const serverOrder = identifyServerOrder(trace)
    if (this.#serverOrders.has(serverOrder)) return
    this.#serverOrders.add(serverOrder)
    this.schedules += countCodeOrders(trace, this.#limit)
  }
}

/** Whether a step only runs application code. A timer does not count, because the clock orders it. */
function isCodeStep({ kind, writes }: StepChoice): boolean {
  return kind !== 'timer' && writes.length === 1 && writes[0] === sharedMemory.writes[0]
}

/** Whether two steps keep their order when only the application's code is reordered. */
function keepOrder(a: StepChoice, b: StepChoice): boolean {
  return conflicts(a, b) && !(isCodeStep(a) && isCodeStep(b))
}

/** Returns a text that is equal for traces that differ only in the order of code steps and of commuting steps. */
function identifyServerOrder(trace: readonly StepChoice[]): string {
  const ranks = trace.map((step, index) => `${step.id}:${trace.slice(0, index).filter((earlier) => keepOrder(earlier, step)).length}`)
  return ranks.sort().join()
}

/** Returns, for each step, the steps that must precede it, as a bit set of their indexes. */
function findPredecessors(trace: readonly StepChoice[]): bigint[] {
  const causes = trace.map((step) => [...step.causes])
  for (const step of trace) {
    // The requests of one connection are sent in the order of the code that has queued them.
    const [creator = -1, previous = -1] = step.causes
    const previousCreator = trace[previous]?.causes[0] ?? creator
    if (previousCreator < creator) causes[creator]?.push(previousCreator)
  }
  const predecessors: bigint[] = []
  for (const [index, step] of trace.entries()) {
    let mine = 0n
    for (const [earlier, theirs] of predecessors.entries())
      if (causes[index]?.includes(earlier) || keepOrder(trace[earlier] as StepChoice, step)) mine |= theirs | toBit(earlier)
    predecessors.push(mine)
  }
  return predecessors
}

/** Counts the orders of a trace's code steps that respect their predecessors. Counting stops once it exceeds `limit`. */
function countCodeOrders(trace: readonly StepChoice[], limit: number): number {
  const predecessors = findPredecessors(trace)
  const steps = trace.flatMap((step, index) => (isCodeStep(step) ? [{ bit: toBit(index), before: predecessors[index] as bigint }] : []))
  let count = 0
  const pending = [steps.reduce((all, { bit }) => all | bit, 0n)]
  for (let remaining = pending.pop(); remaining !== undefined && count <= limit; remaining = pending.pop()) {
    if (remaining === 0n) count++
    for (const { bit, before } of steps) if ((remaining & bit) !== 0n && (remaining & before) === 0n) pending.push(remaining ^ bit)
  }
  return count
}

function toBit(index: number): bigint {
  return 1n << BigInt(index)
}
