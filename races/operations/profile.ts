/**
 * Learns how each operation behaves without concurrency, from sequential runs of every pair. The generator aims with this knowledge, and
 * the judge tells a wait from a hang and a timeout from a sleep. A replay learns the same.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { formatValue } from '../../core/text/format-value.ts'
import { isMarkedConflict } from '../oracle/refusal.ts'
import { ReplayStrategy } from '../search/replay-string.ts'
import type { Execution, ScenarioExecutor, SequentialStep } from './executor.ts'
import type { ResolvedOperation } from './options.ts'
import { createScenario, type ScenarioCall } from './scenario.ts'
import { type CallRecord, isRunningAt, type ScenarioRun } from './scenario-run.ts'

/** The sequential behaviour of one operation. */
export interface OperationTraits {
  /** Its distinct results, as JSON. */
  readonly results: Set<string>
  /** The most steps that one call has taken on the object itself. */
  steps: number
  /** Whether it changes the result of a later call. */
  mutates?: boolean
  /** Whether each of several calls in a row has another result, as with new IDs. */
  neverRepeats?: boolean
  /** Whether only the first of several calls in a row has steps, as with a cache. */
  isCached?: boolean
  /** Whether it has had an effect directly after an equal call, as a payment does and a cached read does not. */
  repeatsEffect?: boolean
  /** Whether it has steps, or waits, so that another call can overlap it. */
  takesTime?: boolean
  entersSection?: boolean
  advancesClock?: boolean
  /** Whether it has succeeded after a timer. */
  sleeps?: boolean
  /** Whether it has failed, or been refused, after a timer. */
  timesOut?: boolean
  /** An operation that has woken it when it was blocked. */
  waker?: ResolvedOperation | undefined
}

/** The number of calls of one operation that may be needed to wake a call, and the number of its arguments that are tried. */
const wakeUpAttempts = 3

export class ObjectProfile {
  readonly #operations: readonly ResolvedOperation[]
  readonly #executor: ScenarioExecutor
  readonly #traits: Map<string, OperationTraits> = new Map()
  /** Caches the result of `mayWait` for each operation's name. */
  readonly #mayWait: Map<string, boolean> = new Map()
  /** Caches the result of `isRefresh` for each operation's and function's name. */
  readonly #refreshes: Map<string, Promise<boolean>> = new Map()

  constructor(operations: readonly ResolvedOperation[], executor: ScenarioExecutor) {
    this.#operations = operations
    this.#executor = executor
  }

  /** Whether anything is checked after the last call: by `observe`, by `check`, or in the stored data. */
  get hasFinalState(): boolean {
    const { plan, usesServers = false } = this.#executor
    return (plan.observe ?? plan.check) !== undefined || usesServers
  }

  of({ name }: ResolvedOperation): OperationTraits {
    return getOrMake(this.#traits, name, () => ({ results: new Set(), steps: 0 }))
  }

  async learn(): Promise<void> {
    const formatResult = (record: CallRecord | undefined): string => JSON.stringify(record?.outcome?.result)
    for (const second of this.#operations) {
      await this.#measure(second)
      const alone = await this.#run([createCall(second, 2)])
      this.of(second).entersSection = alone.steps.hasSection
      for (const first of this.#operations) {
        const order = [first, second, first, first, second].map((operation, index) => createCall(operation, index + 1))
        const { calls, steps } = await this.#run(order)
        this.of(first).repeatsEffect ||= steps.invocations.some(({ isEffect, owner }) => isEffect && owner === calls[3]?.context)
        this.of(first).mutates ||= formatResult(calls[1]) !== formatResult(alone.calls[0])
        if (first !== second) continue
        const repeated = calls.filter(({ call }) => call.id > 0)
        this.of(first).neverRepeats = new Set(repeated.map(formatResult)).size === repeated.length
        this.of(first).isCached = repeated.every(({ steps }, index) => steps > 1 === (index === 0))
      }
    }
  }

  /**
   * Returns whether an operation that stays blocked in a sequential order waits for another operation, as `acquire` waits for `release`.
   * If none ever wakes it, it has lost its wake-up or its slot.
   */
  async mayWait(blocked: ScenarioCall, order: readonly SequentialStep[]): Promise<boolean> {
    const { operation } = blocked
    if (this.of(operation).waker !== undefined) return true
    if (!this.#mayWait.has(operation.name)) this.#mayWait.set(operation.name, await this.#tryWaking(operation, order))
    return this.#mayWait.get(operation.name) === true
  }

  /**
   * Returns whether an operation only reloads a value through a `fallible` function, so that it loses nothing if it ignores a failure. It
   * has no arguments, a second call in a row changes nothing, and the function returns data but is not given any that varies.
   */
  isRefresh(operation: ResolvedOperation, name: string): Promise<boolean> {
    return getOrMake(this.#refreshes, JSON.stringify([operation.name, name]), async () => {
      if (operation.domains.length > 0 || this.#executor.plan.createReference !== undefined) return false
      const results: unknown[] = []
      const watch = { token: 'watch', perform: (steps: ScenarioRun) => (steps.watched = { name, results }) }
      const runRepeated = (times: number): Promise<Execution> => {
        const order = [0, 1, 2].flatMap((round) => [
          ...Array.from({ length: times }, () => createCall(operation, 1000)),
          ...this.#operations.flatMap((other, index) => (other === operation ? [] : createCall(other, 1 + 100 * round + index, round))),
        ])
        return this.#executor.runOrder([watch, ...order.map((call) => ({ call, isHeld: false }))])
      }
      const [once, twice] = [await runRepeated(1), await runRepeated(2)]
      const invocations = twice.steps.invocations.filter((one) => one.name === name)
      const isLoader = invocations.every(({ isEffect, args }) => !isEffect && formatValue(args) === formatValue(invocations[0]?.args))
      const describe = ({ outcome }: Execution): string => JSON.stringify([outcome.results, outcome.state])
      return isLoader && results.some((result) => typeof result !== 'boolean' && result !== undefined) && describe(once) === describe(twice)
    })
  }

  /** Forgets the operations that seemed to hang, since they may only have needed more time. */
  forgetHangs(): void {
    for (const [name, mayWait] of this.#mayWait) if (!mayWait) this.#mayWait.delete(name)
  }

  async #tryWaking(blocked: ResolvedOperation, order: readonly SequentialStep[]): Promise<boolean> {
    for (const wakers of [...this.#operations.map((operation) => [operation]), this.#operations]) {
      const choices = Math.max(1, ...wakers.flatMap(({ domains }) => domains.map(({ values }) => values.length)))
      for (let choice = 0; choice < Math.min(choices, wakeUpAttempts); choice++) {
        const repeated = Array.from({ length: wakeUpAttempts }, () => wakers).flat()
        const added = repeated.map((operation, index) => ({ call: createCall(operation, 100 + index, choice), isHeld: false }))
        const { calls } = await this.#executor.runOrder([...order, ...added])
        if (calls.some((record) => record.call.operation === blocked && wasWoken(record))) return true
      }
    }
    return false
  }

  /** Measures an operation on the object itself, since a reference takes no time: as the first call, and after each other operation. */
  async #measure(operation: ResolvedOperation): Promise<void> {
    const prefix = [operation, ...this.#operations.flatMap((other) => [other, operation])].map((one) => createCall(one))
    const { calls } = await this.#executor.runScenario(createScenario({ prefix }), new ReplayStrategy(''))
    const own = calls.filter(({ call }) => call.operation === operation)
    const traits = this.of(operation)
    traits.steps = Math.max(0, ...own.map(({ steps }) => steps))
    traits.takesTime = traits.steps > 1 || own.some(({ returnedAt, quietAt }) => returnedAt > quietAt)
  }

  async #run(order: readonly ScenarioCall[]): Promise<Execution> {
    const execution = await this.#executor.runOrder(order.map((call) => ({ call, isHeld: false })))
    for (const record of execution.calls) {
      const { call, outcome, returnedAt, quietAt, advancesClock = false } = record
      const traits = this.of(call.operation)
      const hasTimer = returnedAt < quietAt && !advancesClock && execution.timers.some(({ at }) => isRunningAt(at, record))
      traits.results.add(JSON.stringify(outcome?.result))
      traits.advancesClock ||= advancesClock
      traits.sleeps ||= hasTimer && outcome?.isError === false
      traits.timesOut ||= hasTimer && (outcome?.isError === true || isMarkedConflict(outcome?.value, this.#executor.plan))
      if (wasWoken(record))
        traits.waker ??= execution.calls.findLast((other) => other.invokedAt < returnedAt && other.call.id > 0)?.call.operation
    }
    return execution
  }
}

/** Creates a call whose arguments are the values with this index, or else the last ones. */
export function createCall(operation: ResolvedOperation, id = 0, choice = 0): ScenarioCall {
  return { operation, id, args: operation.domains.map(({ values }) => [Math.min(choice, values.length - 1)]) }
}

function wasWoken({ outcome, returnedAt, quietAt }: CallRecord): boolean {
  return outcome?.isError === false && returnedAt > quietAt
}
