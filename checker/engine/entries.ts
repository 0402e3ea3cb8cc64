/**
 * The entries of a successor list: what its steps change, and which properties of steps they violate. The list holds for all states that agree on
 * what was read, so whatever is looked at here is added to that.
 */
import { PairMap } from '../../core/pair-map.ts'
import type { Recorded } from '../memo/tracking.ts'
import { WholeSteps } from './action-properties.ts'
import type { ActionInstance, ActionTable, Runtime } from './action-table.ts'
import type { SuccessorEntry } from './lists.ts'
import { changeDependsOn } from './operations.ts'
import { StepChecks } from './step-checks.ts'

/** What an instance does in a state. */
export interface Enabled {
  readonly instance: number
  readonly done: Recorded
  /** See `Independence`. */
  readonly number: number
}

interface EntryOptions {
  /** Whether they must hold for all states that agree on the parts that were read, not only on whole slots. */
  readonly goesByParts: boolean
  /** Whether they tell which properties the steps violate. */
  readonly isJudged: boolean
}

/** What a list depends on. */
interface Dependence extends Pick<EntryOptions, 'isJudged'> {
  /** Slots of which it matters whether a step changes them. */
  readonly compared: ReadonlySet<number>
  /** Slots that have the same value wherever the list holds. */
  readonly whole: ReadonlySet<number>
}

/** What an entry does, and the new values of those slots that are compared. */
interface EntryEffect extends Pick<SuccessorEntry, 'writes' | 'operations'> {
  readonly changes: Recorded['writes']
}

export class Entries {
  readonly steps: StepChecks
  readonly wholeSteps: WholeSteps
  /** Actions that have changed something, or may have: blind changes are not compared with what was there. */
  readonly effective: Set<number> = new Set()
  readonly #runtime: Runtime
  readonly #actions: ActionTable
  /** Probes that tell whether slots change, by slot and value, and by slot and operation. */
  readonly #ofValues: PairMap = new PairMap()
  readonly #ofOperations: PairMap = new PairMap()

  constructor(runtime: Runtime, actions: ActionTable) {
    this.#runtime = runtime
    this.#actions = actions
    const { program, memo, values } = runtime
    this.steps = new StepChecks(program, memo, values)
    this.wholeSteps = new WholeSteps(program, memo, values)
  }

  /**
   * @param reads what it depends on that these steps are enabled and do what they do; gets what else the entries depend on
   */
  of(enabled: readonly Enabled[], state: Int32Array, reads: number[], { goesByParts, isJudged }: EntryOptions): SuccessorEntry[] {
    if (enabled.length === 0) return []
    const { probes } = this.#runtime.memo
    const compared = new Set(probes.slotsOf(reads))
    for (const { done } of enabled) this.#compare(done, compared, reads, goesByParts)
    const whole = goesByParts ? new Set(reads.filter((probe) => probes.isWhole(probe))) : compared
    return enabled.map((step) => this.#entry(step, state, reads, { compared, whole, isJudged }))
  }

  /** Makes the list depend on whether a step changes the slots that matter. */
  #compare({ writes, operations, altered }: Recorded, compared: Set<number>, reads: number[], goesByParts: boolean): void {
    const { areAsked } = this.wholeSteps
    const isWhole = areAsked || !goesByParts
    for (const [slot, value] of writes) {
      if (areAsked || this.steps.watches(slot)) compared.add(slot)
      if (compared.has(slot)) reads.push(isWhole ? slot : this.#isProbe(slot, value))
    }
    for (const [slot, operation] of operations) {
      if (areAsked) compared.add(slot)
      if (!compared.has(slot) || (!isWhole && altered.includes(slot))) continue
      const isAlone = operations.every((other) => other[0] !== slot || other[1] === operation)
      const probe = isWhole ? slot : this.#changeProbe(slot, operation, isAlone)
      if (probe !== null) reads.push(probe)
    }
  }

  /** Tells whether a slot has this value. */
  #isProbe(slot: number, value: number): number {
    const known = this.#ofValues.get(slot, value)
    if (known >= 0) return known
    const probe = this.#runtime.memo.probes.of(slot, { kind: 'is', value })
    this.#ofValues.set(slot, value, probe)
    return probe
  }

  /** Tells whether an operation changes a slot; `null` where that is clear. */
  #changeProbe(slot: number, operation: number, isAlone: boolean): number | null {
    const known = this.#ofOperations.get(2 * slot + Number(isAlone), operation)
    if (known >= -1) return known < 0 ? null : known
    const part = changeDependsOn(this.#runtime.values.operationAt(operation), isAlone)
    const probe = part === 'nothing' ? -1 : part === 'all' ? slot : this.#runtime.memo.probes.of(slot, part)
    this.#ofOperations.set(2 * slot + Number(isAlone), operation, probe)
    return probe < 0 ? null : probe
  }

  #entry(
    { instance, done, number }: Enabled,
    state: Int32Array,
    reads: number[],
    { compared, whole, isJudged }: Dependence,
  ): SuccessorEntry {
    const { changes, writes, operations } =
      done.operations.length === 0 ? effectOfWrites(done, state, compared) : this.#effectOf(instance, done, state, compared, whole)
    const { action } = this.#actions.instances[instance] as ActionInstance
    if (writes.length + operations.length > 0) this.effective.add(action)
    const violated = isJudged && this.wholeSteps.areAsked && changes.length > 0 ? this.wholeSteps.judge(state, changes, reads) : []
    const failed = isJudged ? this.steps.judge(changes, state, violated, reads) : -1
    return { instance, outcome: number, action, failed, writes, operations }
  }

  #effectOf(instance: number, done: Recorded, state: Int32Array, compared: ReadonlySet<number>, whole: ReadonlySet<number>): EntryEffect {
    const after = new Map<number, number>()
    for (const [slot, value] of done.writes) if (compared.has(slot)) after.set(slot, value)
    for (const [slot, operation] of done.operations) {
      if (compared.has(slot)) after.set(slot, this.#actions.apply(slot, operation, after.get(slot) ?? (state[slot] as number), instance))
    }
    const changes = [...after].filter(([slot, value]) => state[slot] !== value)
    const isKept = (slot: number): boolean => after.get(slot) === state[slot]
    const written = new Set(done.writes.map(([slot]) => slot))
    // Where the value before is the same everywhere, the value after is, too.
    const writes = [...done.writes.filter(([slot]) => !isKept(slot)), ...changes.filter(([slot]) => whole.has(slot) && !written.has(slot))]
    const operations = done.operations.filter(([slot]) => !isKept(slot) && !(whole.has(slot) && after.has(slot)))
    return { changes, writes, operations }
  }
}

/** What `#effectOf` gives for a step without operations, which writes each slot once at most. */
function effectOfWrites({ writes, operations }: Recorded, state: Int32Array, compared: ReadonlySet<number>): EntryEffect {
  const needed = writes.filter((write) => state[write[0]] !== write[1] || !compared.has(write[0]))
  return { changes: needed.filter((write) => compared.has(write[0])), writes: needed, operations }
}
