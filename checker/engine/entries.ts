/** Builds the entries of successor lists. Such a list holds the steps that some actions can take from a state, with one entry per step. */
import { PairMap } from '../../core/pair-map.ts'
import type { RecordedEffect } from '../memo/recorded-effect.ts'
import { ActionPropertyChecker } from './action-properties.ts'
import type { ActionInstance, ActionTable, Runtime } from './action-table.ts'
import type { SuccessorEntry } from './lists.ts'
import { changeDependsOn } from './operations.ts'
import { StepPropertyChecker } from './step-checks.ts'

/** One outcome of an enabled action instance. */
export interface EnabledOutcome {
  readonly instance: number
  readonly done: RecordedEffect
  /** The outcome ID assigned by `Independence`. */
  readonly number: number
  /** Whether the option `reduce` skips the step, so that its entry changes nothing. See `IdleSteps`. */
  readonly isSkipped: boolean
}

interface EntryOptions {
  /** Whether the list is cached by the parts of slots that were read, instead of by whole slots. */
  readonly goesByParts: boolean
  /** Whether to check step properties and record their violations. */
  readonly checksProperties: boolean
}

/** The slots that a successor list depends on. */
interface ListDependencies extends Pick<EntryOptions, 'checksProperties'> {
  /** Slots for which the list records whether a step changes them. */
  readonly compared: ReadonlySet<number>
  /** Slots that were read whole, and so have the same value in every state that shares the list. */
  readonly whole: ReadonlySet<number>
}

/** The writes and operations to store in an entry. `changes` holds the new values of the compared slots that change. */
interface EntryEffect extends Pick<SuccessorEntry, 'writes' | 'operations'> {
  readonly changes: RecordedEffect['writes']
}

/**
 * Builds the entries of a successor list: each step's writes and operations, and the step properties that it violates. The list is reused
 * for all states that agree on its read set, so anything read here must be added to that set.
 */
export class EntryBuilder {
  readonly steps: StepPropertyChecker
  readonly actionProperties: ActionPropertyChecker
  readonly hasStepProperties: boolean
  readonly #runtime: Runtime
  readonly #actions: ActionTable
  /** Caches of the projections that test whether a slot changes, by slot and value and by slot and operation. */
  readonly #valueProjections: PairMap = new PairMap()
  readonly #operationProjections: PairMap = new PairMap()

  constructor(runtime: Runtime, actions: ActionTable) {
    this.#runtime = runtime
    this.#actions = actions
    const { program, memo, values } = runtime
    this.steps = new StepPropertyChecker(program, memo, values)
    this.actionProperties = new ActionPropertyChecker(program, memo, values, runtime.evaluator)
    this.hasStepProperties = [...program.properties.values()].some(({ kind }) => kind === 'step')
  }

  /**
   * Returns one entry per enabled outcome.
   * @param reads the read set of the guards and effects; receives the further projections that the entries depend on
   */
  build(
    enabled: readonly EnabledOutcome[],
    state: Int32Array,
    reads: number[],
    { goesByParts, checksProperties }: EntryOptions,
  ): SuccessorEntry[] {
    if (enabled.length === 0) return []
    const { projections } = this.#runtime.memo
    const compared = new Set(projections.slotsOf(reads))
    for (const { done } of enabled) this.#addChangeProjections(done, compared, reads, { goesByParts, checksProperties })
    const whole = goesByParts ? new Set(reads.filter((projection) => projections.isWhole(projection))) : compared
    return enabled.map((step) => this.#entry(step, state, reads, { compared, whole, checksProperties }))
  }

  /** Returns whether to skip a step as idle, and adds the projections to `reads` on which that depends. See `IdleSteps`. */
  skipIfIdle(instance: number, done: RecordedEffect, state: Int32Array, reads: number[]): boolean {
    const { idleSteps } = this.#runtime
    const { action } = this.#actions.instances[instance] as ActionInstance
    if (idleSteps === null || !idleSteps.mayBeIdle(action)) return false
    if (idleSteps.isDrop(action)) return idleSteps.skipIfIdle(action, [], state)
    const changes = this.#actions.changesOf(instance, done, state)
    // The first operation of a delivery takes its message. One change to any other slot shows that it is not idle, so the slots that need
    // no projection come first. The order must not depend on values that have not been read.
    const inbox = done.operations[0]?.[0]
    const others = new Set([...done.writes, ...done.operations].flatMap(([slot]) => (slot === inbox ? [] : [slot])))
    const tests = [...others].map((slot) => ({ slot, projections: this.#listChangeProjections(done, slot) }))
    for (const { slot, projections } of tests.sort((one, other) => one.projections.length - other.projections.length)) {
      reads.push(...projections)
      if (changes.some(([changed]) => changed === slot)) break
    }
    return idleSteps.skipIfIdle(action, changes, state)
  }

  /** Returns the projections that determine whether an effect changes a slot. */
  #listChangeProjections({ writes, operations, altered }: RecordedEffect, slot: number): number[] {
    if (altered.includes(slot)) return []
    const written = writes.find(([at]) => at === slot)
    if (written !== undefined) return [this.#equalityProjection(slot, written[1])]
    const own = operations.filter(([at]) => at === slot)
    return own.flatMap(([, operation]) => this.#changeProjection(slot, operation, own.length === 1) ?? [])
  }

  /** Adds projections to `reads` so that all states sharing the list agree on whether the step changes each compared slot. */
  #addChangeProjections(
    { writes, operations, altered }: RecordedEffect,
    compared: Set<number>,
    reads: number[],
    { goesByParts, checksProperties }: EntryOptions,
  ): void {
    const hasProperties = checksProperties && this.actionProperties.hasProperties
    const isWhole = hasProperties || !goesByParts
    for (const [slot, value] of writes) {
      if (hasProperties || this.steps.watches(slot)) compared.add(slot)
      if (compared.has(slot)) reads.push(isWhole ? slot : this.#equalityProjection(slot, value))
    }
    for (const [slot, operation] of operations) {
      if (hasProperties) compared.add(slot)
      if (!compared.has(slot) || (!isWhole && altered.includes(slot))) continue
      const isAlone = operations.every((other) => other[0] !== slot || other[1] === operation)
      const projection = isWhole ? slot : this.#changeProjection(slot, operation, isAlone)
      if (projection !== null) reads.push(projection)
    }
  }

  /** Returns the projection that tests whether a slot equals `value`. */
  #equalityProjection(slot: number, value: number): number {
    const cached = this.#valueProjections.get(slot, value)
    if (cached >= 0) return cached
    const projection = this.#runtime.memo.projections.of(slot, { kind: 'is', value })
    this.#valueProjections.set(slot, value, projection)
    return projection
  }

  /** Returns the projection that determines whether an operation changes a slot, or `null` if that does not depend on the slot's value. */
  #changeProjection(slot: number, operation: number, isAlone: boolean): number | null {
    const cached = this.#operationProjections.get(2 * slot + Number(isAlone), operation)
    if (cached >= -1) return cached < 0 ? null : cached
    const part = changeDependsOn(this.#runtime.values.operationAt(operation), isAlone)
    const projection = part === 'nothing' ? -1 : part === 'all' ? slot : this.#runtime.memo.projections.of(slot, part)
    this.#operationProjections.set(2 * slot + Number(isAlone), operation, projection)
    return projection < 0 ? null : projection
  }

  #entry(
    { instance, done, number, isSkipped }: EnabledOutcome,
    state: Int32Array,
    reads: number[],
    { compared, whole, checksProperties }: ListDependencies,
  ): SuccessorEntry {
    const { changes, writes, operations } =
      done.operations.length === 0 ? effectOfWrites(done, state, compared) : this.#effectOf(instance, done, state, compared, whole)
    const { action } = this.#actions.instances[instance] as ActionInstance
    const violated =
      checksProperties && this.actionProperties.hasProperties && changes.length > 0
        ? this.actionProperties.check(state, changes, reads)
        : []
    const failed = checksProperties ? this.steps.check(changes, state, violated, reads) : -1
    if (isSkipped) return { instance, outcome: number, action, failed, writes: [], operations: [] }
    return { instance, outcome: number, action, failed, writes, operations }
  }

  #effectOf(
    instance: number,
    done: RecordedEffect,
    state: Int32Array,
    compared: ReadonlySet<number>,
    whole: ReadonlySet<number>,
  ): EntryEffect {
    const after = new Map<number, number>()
    for (const [slot, value] of done.writes) if (compared.has(slot)) after.set(slot, value)
    for (const [slot, operation] of done.operations) {
      if (compared.has(slot))
        after.set(slot, this.#actions.apply(slot, operation, after.get(slot) ?? (state[slot] as number), instance, state))
    }
    const changes = [...after].filter(([slot, value]) => state[slot] !== value)
    const isUnchanged = (slot: number): boolean => after.get(slot) === state[slot]
    const written = new Set(done.writes.map(([slot]) => slot))
    // If a slot was read whole, its new value is a constant, so its operations become a plain write.
    const writes = [
      ...done.writes.filter(([slot]) => !isUnchanged(slot)),
      ...changes.filter(([slot]) => whole.has(slot) && !written.has(slot)),
    ]
    const operations = done.operations.filter(([slot]) => !isUnchanged(slot) && !(whole.has(slot) && after.has(slot)))
    return { changes, writes, operations }
  }
}

/** Fast path of `#effectOf` for a step without operations, which writes each slot at most once. */
function effectOfWrites({ writes, operations }: RecordedEffect, state: Int32Array, compared: ReadonlySet<number>): EntryEffect {
  const needed = writes.filter((write) => state[write[0]] !== write[1] || !compared.has(write[0]))
  return { changes: needed.filter((write) => compared.has(write[0])), writes: needed, operations }
}
