/**
 * A beam search for a linearization of additive updates and reads. At each read's return, it enumerates the sets of available updates that
 * sum to the difference from the previous read, using as few crashed updates as possible. Every order is replayed through the
 * specification, so a result is always valid, but the search is incomplete. See sums.ts.
 *
 * A *crashed* update is indeterminate: it may take effect at any time after its call, or never.
 */
import type { Budget } from '../../../core/budget.ts'
import { sortBy } from '../../../core/collections.ts'
import type { Operation } from '../../spec.ts'
import { illegal, type SpecMachine } from '../machine.ts'

/** The limits of one search. */
export interface SumsEffort {
  /** How many crashed updates to try beyond the minimum that explains a read. */
  readonly spare: number
  /** The number of sets of updates to try for each read; `totalSteps` is the limit for all reads together. */
  readonly steps: number
  readonly totalSteps: number
  /** The beam width: the number of configurations retained after each read. */
  readonly width: number
}

export interface CounterUpdate {
  readonly operation: Operation
  readonly classId: number
  readonly amounts: readonly (readonly [column: number, amount: number])[]
  /** A key that is equal for updates with equal amounts. */
  readonly kind: string
}

export interface CounterRead {
  readonly operation: Operation
  readonly classId: number
  readonly numbers: readonly number[]
}

/** A call, or the return of a read. An update's return needs no event, because it only constrains operations called later. */
export interface SumsEvent {
  readonly at: number
  readonly update?: CounterUpdate
  readonly read?: CounterRead
  readonly isReturn?: boolean
}

interface Configuration {
  readonly state: number
  /** The result of the last linearized read, or the initial numbers; null if those are unknown. */
  readonly numbers: readonly number[] | null
  /** The updates that were called, will return, and are not linearized yet. */
  readonly pending: readonly CounterUpdate[]
  /** The number of crashed updates used, by kind. */
  readonly used: ReadonlyMap<string, number>
  /** The pending reads that are already linearized. */
  readonly placed: ReadonlySet<CounterRead>
  readonly path: Path | null
}

interface Path {
  readonly before: Path | null
  readonly operations: readonly Operation[]
}

/** The maximum number of steps spent on ordering the updates between two reads. */
const maxOrderingSteps = 1000
/** The number of steps between checks of the time limit. */
const stepsPerCheck = 1 << 12

export class SumsOrder {
  readonly #machine: SpecMachine
  readonly #effort: SumsEffort
  readonly #budget: Budget
  #configurations: readonly Configuration[]
  readonly #open = new Set<CounterRead>()
  /** The crashed updates by kind, in call order. */
  readonly #crashed = new Map<string, CounterUpdate[]>()
  #crashedCount = 0
  /** The updates called since the last return of a read. */
  #recent: CounterUpdate[] = []
  #stepsLeft = 0
  #totalStepsLeft: number

  constructor(machine: SpecMachine, start: Pick<Configuration, 'state' | 'numbers'>, effort: SumsEffort, budget: Budget) {
    this.#machine = machine
    this.#effort = effort
    this.#budget = budget
    this.#totalStepsLeft = effort.totalSteps
    this.#configurations = [{ ...start, pending: [], used: new Map(), placed: new Set(), path: null }]
  }

  /** Returns a linearization, or null if it finds none, which does not prove that none exists. */
  find(events: readonly SumsEvent[]): readonly Operation[] | null {
    for (const { update, read, isReturn = false } of events) {
      if (update) this.#call(update)
      else if (read && !isReturn) this.#open.add(read)
      else if (read && !this.#return(read)) return null
    }
    // Linearize the remaining updates after the last read.
    for (const { state, pending, path } of this.#configurations) {
      const last = this.#orderUpdates(state, [...pending, ...this.#recent])
      if (last) return [...flattenPath(path), ...last.operations]
    }
    return null
  }

  #call(update: CounterUpdate): void {
    if (update.operation.return !== Number.POSITIVE_INFINITY) {
      this.#recent.push(update)
      return
    }
    const group = this.#crashed.get(update.kind)
    if (group) group.push(update)
    else this.#crashed.set(update.kind, [update])
    this.#crashedCount++
  }

  /** Processes the return of a read. Returns whether any configuration explains it. */
  #return(read: CounterRead): boolean {
    const opened = this.#configurations.map((item) => this.#linearizeNoOps({ ...item, pending: [...item.pending, ...this.#recent] }))
    this.#recent = []
    const { spare, steps, width } = this.#effort
    this.#stepsLeft = Math.min(steps, this.#totalStepsLeft)
    this.#totalStepsLeft -= this.#stepsLeft
    let found = this.#explainRead(read, opened, 0)
    for (let crashed = 1, more = spare; crashed <= this.#crashedCount && this.#stepsLeft > 0; crashed++) {
      if (found.length > 0 && more-- === 0) break
      found = this.#explainRead(read, opened, crashed)
    }
    this.#totalStepsLeft += Math.max(0, this.#stepsLeft)
    this.#open.delete(read)
    this.#configurations = sortBy(found, ({ used }) => [...used.values()].reduce((sum, count) => sum + count, 0)).slice(0, width)
    return found.length > 0
  }

  /** Returns the configurations in which `read` is linearized, using at most `maxCrashed` crashed updates before each read. */
  #explainRead(read: CounterRead, opened: readonly Configuration[], maxCrashed: number): Configuration[] {
    const found = new ConfigurationAntichain()
    const seen = new ConfigurationAntichain()
    const queue = opened.filter((item) => seen.add(item))
    for (const item of queue) {
      if (this.#stepsLeft <= 0) break
      if (item.placed.has(read)) {
        found.add({ ...item, placed: new Set([...item.placed].filter((other) => other !== read)) })
        continue
      }
      for (const target of this.#open) {
        if (item.placed.has(target)) continue
        this.#expand(item, target, maxCrashed, (next) => {
          if (seen.add(next)) queue.push(next)
        })
      }
    }
    return found.all()
  }

  /** Calls `reached` with each configuration in which `target` is the next linearized read. */
  #expand(from: Configuration, target: CounterRead, maxCrashed: number, reached: (next: Configuration) => void): void {
    const { call } = target.operation
    const required = from.pending.filter(({ operation }) => operation.return < call)
    const free = from.pending.filter(({ operation }) => operation.return > call)
    const { numbers } = from
    const need = target.numbers.map((number, column) => (numbers === null ? 0 : number - (numbers[column] as number)))
    const add = (updates: readonly CounterUpdate[], sign: number): void => {
      if (numbers === null) return
      for (const { amounts } of updates) for (const [column, amount] of amounts) need[column] = (need[column] as number) - sign * amount
    }
    const chosen = new Set<CounterUpdate>()
    const tried = new Set<CounterUpdate>()
    const used = new Map(from.used)

    /** Adds `update` to the chosen set, together with the updates that precede it in real time. */
    const choose = (update: CounterUpdate, crashedLeft: number): void => {
      const before = free.filter((other) => !chosen.has(other) && other !== update && other.operation.return < update.operation.call)
      if (before.some((other) => tried.has(other))) return
      const all = [update, ...before]
      for (const item of all) chosen.add(item)
      add(all, 1)
      visit(crashedLeft)
      add(all, -1)
      for (const item of all) chosen.delete(item)
    }
    const visit = (crashedLeft: number): void => {
      if (--this.#stepsLeft < 0) return
      if (this.#stepsLeft % stepsPerCheck === 0) this.#budget.requireTime()
      const column = need.findIndex((number) => number !== 0)
      // The sum matches. Larger sets matter only if the start is unknown, or if these updates are illegal alone (as with an overdraft).
      if (column === -1 && this.#linearizeRead(from, target, [...required, ...chosen], used, reached) && numbers !== null) return
      const isCandidate = (update: CounterUpdate): boolean =>
        !chosen.has(update) &&
        !tried.has(update) &&
        (column === -1 || update.amounts.some(([amountColumn]) => amountColumn === column)) &&
        !free.some((other) => !chosen.has(other) && isBetter(other, update))
      const done: CounterUpdate[] = []
      for (const update of free.filter(isCandidate)) {
        choose(update, crashedLeft)
        tried.add(update)
        done.push(update)
      }
      for (const [kind, group] of crashedLeft > 0 ? this.#crashed : []) {
        const count = used.get(kind) ?? 0
        const update = group[count]
        if (update === undefined || !isCandidate(update)) continue
        used.set(kind, count + 1)
        choose(update, crashedLeft - 1)
        used.set(kind, count)
        tried.add(update)
        done.push(update)
      }
      for (const item of done) tried.delete(item)
    }
    add(required, 1)
    visit(maxCrashed)
  }

  /** Linearizes the updates and then the read, and passes the result to `reached`. Returns false if that is illegal. */
  #linearizeRead(
    from: Configuration,
    target: CounterRead,
    updates: readonly CounterUpdate[],
    used: ReadonlyMap<string, number>,
    reached: (next: Configuration) => void,
  ): boolean {
    const ordered = this.#orderUpdates(from.state, updates)
    const state = ordered ? this.#machine.step(ordered.state, target.classId) : illegal
    if (ordered === null || state < 0) return false
    reached(
      this.#linearizeNoOps({
        state,
        numbers: target.numbers,
        pending: from.pending.filter((update) => !updates.includes(update)),
        used: new Map([...used].filter(([, count]) => count > 0)),
        placed: new Set([...from.placed, target]),
        path: { before: from.path, operations: [...ordered.operations, target.operation] },
      }),
    )
    return true
  }

  /** Eagerly linearizes the operations that change nothing: pending reads of the current numbers, and updates that add zero. */
  #linearizeNoOps(item: Configuration): Configuration {
    const { numbers, pending, state } = item
    const changesNothing = ({ operation, classId }: CounterRead | CounterUpdate): boolean =>
      pending.every((other) => other.operation.return > operation.call) && this.#machine.step(state, classId) === state
    const reads = [...this.#open].filter(
      (read) =>
        !item.placed.has(read) && numbers !== null && read.numbers.every((number, i) => number === numbers[i]) && changesNothing(read),
    )
    const updates = pending.filter((update) => update.amounts.length === 0 && changesNothing(update))
    if (reads.length + updates.length === 0) return item
    const next = {
      ...item,
      pending: pending.filter((update) => !updates.includes(update)),
      placed: new Set([...item.placed, ...reads]),
      path: { before: item.path, operations: [...updates, ...reads].map(({ operation }) => operation) },
    }
    return updates.length === 0 ? next : this.#linearizeNoOps(next)
  }

  /** Finds a legal order of the updates that respects real time, and returns it with the resulting state. */
  #orderUpdates(
    start: number,
    updates: readonly CounterUpdate[],
  ): { readonly state: number; readonly operations: readonly Operation[] } | null {
    const left = new Set(sortBy(updates, ({ operation }) => operation.return))
    const operations: Operation[] = []
    let orders = 0
    const extend = (state: number): number => {
      if (left.size === 0) return state
      for (const update of left) {
        const next = this.#machine.step(state, update.classId)
        if (next < 0 || [...left].some(({ operation }) => operation.return < update.operation.call)) continue
        if (++orders > maxOrderingSteps) return illegal
        left.delete(update)
        operations.push(update.operation)
        const end = extend(next)
        if (end !== illegal) return end
        operations.pop()
        left.add(update)
      }
      return illegal
    }
    const state = extend(start)
    return state === illegal ? null : { state, operations }
  }
}

/** Whether `other` should be tried instead of the update: it adds the same amounts, was called earlier and returns no later. */
function isBetter(other: CounterUpdate, { kind, operation }: CounterUpdate): boolean {
  return other.kind === kind && other.operation.call < operation.call && other.operation.return <= operation.return
}

/** A set of configurations in which none subsumes another. */
class ConfigurationAntichain {
  readonly #groups = new Map<string, Configuration[]>()

  /** Adds the configuration unless it is subsumed, and returns whether it was added. */
  add(item: Configuration): boolean {
    const key = `${item.state} ${item.pending.map(({ operation }) => operation.id).join(' ')}`
    const group = this.#groups.get(key) ?? []
    if (group.some((other) => covers(other, item))) return false
    this.#groups.set(key, [...group.filter((other) => !covers(item, other)), item])
    return true
  }

  all(): Configuration[] {
    return [...this.#groups.values()].flat()
  }
}

/**
 * Whether `a` subsumes `b`, given equal states and pending updates: it has linearized all of b's reads and used no more crashed updates.
 */
function covers(a: Configuration, b: Configuration): boolean {
  return [...b.placed].every((read) => a.placed.has(read)) && [...a.used].every(([kind, count]) => count <= (b.used.get(kind) ?? 0))
}

function flattenPath(path: Path | null): Operation[] {
  const blocks: (readonly Operation[])[] = []
  for (let at = path; at !== null; at = at.before) blocks.push(at.operations)
  return blocks.reverse().flat()
}
