/** Makes the client calls of one run, records their history, and checks it against a specification. */
import { badOption, thrownText } from '../core/errors.ts'
import { isRefusalValue } from '../core/refusal.ts'
import { showValue, type Value } from '../core/value.ts'
import { showConsistency } from '../histories/drawing/show-history.ts'
import type { Completion } from '../properties/history.ts'
import { type CaveatSet, noCaveats, toWarnings } from '../properties/review/caveat.ts'
import { prescribesResult } from '../properties/review/returned-refusals.ts'
import { acknowledgement, noArgument } from '../properties/signature.ts'
import type { Spec } from '../properties/spec.ts'
import { reviewHistory, verify } from '../properties/verify.ts'
import type { PlannedCall } from './engine/plan.ts'
import type { ClusterSimulator, Incarnation } from './engine/simulator.ts'
import { copyValue, snapshotValue } from './engine/values.ts'
import { RequestError } from './node-host.ts'
import type { AnyClusterOptions, CallEvent, ClusterCall } from './options.ts'
import { failNode } from './sandbox/sandbox.ts'

export interface CallRecord {
  readonly name: string
  /** The call with its arguments, such as `write(3)`. */
  readonly text: string
  outcome: Completion
  /** How the call ended, for reports. Absent while it is pending. */
  describeEnd?: () => string
  error?: unknown
  /** Whether the call returned a refusal, such as `{ error }`. Its outcome is `ok` nevertheless. */
  isRefused?: boolean
}

/** Deciding linearizability is exponential in the number of updates whose outcome is unknown. */
const maxIndeterminateUpdates = 8
/** The limit of that search. Unlike a time limit, it gives the same verdict on every machine. */
const memoryBytes = 16 * 2 ** 20

export class CallHistory {
  readonly events: CallEvent[] = []
  readonly records: Map<PlannedCall, CallRecord> = new Map()
  /** The caveats of the last verdict. */
  review: CaveatSet = noCaveats
  readonly #options: AnyClusterOptions
  readonly #simulator: ClusterSimulator
  readonly #doubtsRefusals: boolean

  constructor(options: AnyClusterOptions, simulator: ClusterSimulator, doubtsRefusals = false) {
    this.#doubtsRefusals = doubtsRefusals
    this.#options = options
    this.#simulator = simulator
  }

  /** The warnings for the report of a failed run. The search tests returned refusals itself, for every property. */
  get warnings(): string[] {
    return toWarnings(this.review.caveats.filter(({ kind }) => kind !== 'returned-refusal'))
  }

  /** Whether the history can take this call and still be checked quickly. */
  accepts({ name }: PlannedCall): boolean {
    const spec = this.#options.linearizable
    const isUpdate = (f: string): boolean => spec !== undefined && Object.hasOwn(spec.operations, f) && !spec.observers.has(f)
    if (!isUpdate(name)) return true
    return [...this.records.values()].filter((call) => call.outcome === 'info' && isUpdate(call.name)).length < maxIndeterminateUpdates
  }

  /** Resolves when the call has ended. Rejects only if an option is at fault. */
  async call(node: Incarnation, instance: unknown, planned: PlannedCall): Promise<void> {
    const { name, value: unique } = planned
    const { calls, linearizable, errors } = this.#options
    const given = calls?.[name] as ClusterCall<unknown> | ClusterCall<unknown>['run']
    const call: ClusterCall<unknown> = typeof given === 'function' ? { run: given } : given
    const { argument = call.value === undefined ? unique : call.value(unique) } = planned
    const key = call.key?.(unique)
    const ignoresArgument = name === 'read' || linearizable?.signatures?.[name]?.takes === noArgument
    const input = call.value === undefined && ignoresArgument ? null : copyValue(argument)
    const shown = [key ?? null, input].flatMap((value) => (value === null ? [] : [showValue(value)]))
    const record: CallRecord = { name, text: `${name}(${shown.join(', ')})`, outcome: 'info' }
    const keyed = key === undefined ? {} : { key }
    const append = (type: CallEvent['type'], value: unknown): void => {
      const time = Math.round(1e6 * this.#simulator.nowMs)
      this.events.push({ index: this.events.length, process: unique, type, f: name, value, node: node.id, time, ...keyed })
    }
    const complete = (outcome: Completion, value: unknown, describeEnd: () => string): void => {
      Object.assign(record, { outcome, describeEnd })
      append(record.isRefused && this.#doubtsRefusals ? 'info' : outcome, value)
      if (this.#simulator.log !== null) this.#simulator.logOutput('result', `${record.text} ${describeEnd()}`)
    }

    this.records.set(planned, record)
    const enter = this.#simulator.beginHandler(node.id, `call ${record.text}`, { isLandmark: true })
    append('invoke', input)
    node.onStop(() => {
      const end = this.#simulator.violation === null ? 'never returns' : 'has not returned'
      if (record.describeEnd === undefined) complete('info', null, () => end)
    })
    try {
      const returned = await enter(() => call.run(instance, argument, key))
      const result = copyResult(returned)
      if (!node.beginEffect()) return
      record.isRefused = isRefusalValue(returned) && !this.#expectsRefusalValues(name, input as Value, key as Value)
      complete('ok', result, () => (result === undefined ? 'returns' : `returns ${showValue(snapshotValue(result))}`))
    } catch (error) {
      if (!node.isAlive) return
      if (errors === undefined && isAssertionError(error)) failNode(node, error)
      const outcome = errors?.(error, { f: name, input, ...keyed }) ?? (error instanceof RequestError ? error.outcome : 'info')
      if (outcome !== 'fail' && outcome !== 'info')
        throw badOption(`checkCluster: errors returned ${String(outcome)}; return "fail" or "info"`)
      record.error = error
      complete(outcome, null, () => `${outcome === 'fail' ? 'fails without effect' : 'throws'}: ${thrownText(error).split('\n')[0]}`)
    }
  }

  /** Returns whether a result that looks like a refusal may be stored data, or a result that the specification prescribes. */
  #expectsRefusalValues(f: string, input: Value, key: Value): boolean {
    const spec = this.#options.linearizable
    if (spec !== undefined && prescribesResult(spec, { f, input, key })) return true
    return this.events.some(({ type, value }) => type === 'invoke' && [value].flat().some(isRefusalValue))
  }

  /** Reports a violation to the simulator. Returns `untested` if no result could have revealed one. */
  checkLinearizability(spec: Spec): 'holds' | 'violated' | 'untested' | { readonly undecided: string } {
    // The results are those that the calls returned, so none is an echo of its argument.
    const events = this.events
      .filter(({ f }) => Object.hasOwn(spec.operations, f))
      .map(({ node: _, ...event }, index) => ({
        ...event,
        index,
        value: (event.value ?? null) as Value,
        ...(event.type === 'ok' && { observed: true }),
      }))
    if (!events.some(({ type, f }) => type === 'ok' && spec.signatures?.[f]?.returns !== acknowledgement)) return 'untested'
    const review = reviewHistory(events, spec, { evidence: 'any', memoryBytes, reading: { fail: 'did-not-happen' } })
    const { decision } = review.result
    this.review = review
    if (decision.verdict === 'holds') return 'holds'
    if (decision.verdict !== 'violated') return { undecided: decision.verdict === 'unknown' ? decision.reached : decision.reason }
    this.#simulator.fail({ property: 'linearizable', message: '', evidence: () => showConsistency(verify(events, spec)) })
    return 'violated'
  }
}

/** Recognizes the errors of `node:assert`, Chai, Vitest and Jest. */
export function isAssertionError(error: unknown): boolean {
  const { name, matcherResult } = Object(error)
  return name === 'AssertionError' || matcherResult !== undefined
}

/** A result that cannot be copied, such as the node itself, is kept as it is. */
function copyResult(result: unknown): unknown {
  try {
    return copyValue(result)
  } catch {
    return result
  }
}
