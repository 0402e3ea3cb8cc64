/**
 * Notices when state that outlasts `setup`, such as a rate limiter's, begins to refuse a call. The remaining runs would test nothing, and
 * the refused serial runs would count as correct outcomes.
 */
import { thrownText, UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Json } from '../../core/json.ts'
import { isRefusalValue } from '../../core/refusal.ts'
import { clip, visible } from '../../core/text/text.ts'
import type { RaceExecution } from '../executor.ts'
import type { RaceLogEntry } from '../scheduler/types.ts'
import { isRejection, listStatuses } from './refusal.ts'

/** The further runs of an order that must refuse a call, if that call still succeeds when it comes first. */
const maxRepetitions = 10

/** Ends a search in which a call no longer succeeds without concurrency. */
export class LastingRefusalError extends UserError {
  readonly #refusal: string

  constructor(call: string, order: readonly string[], refusal: string) {
    super(
      'bad-option',
      `checkRaces: ${call} succeeded at first, but is now refused with ${refusal} even without concurrency (${order.join(', then ')}), so the search has stopped testing it; turn off any rate limiter, or make setup reset it and all other state`,
    )
    this.#refusal = refusal
  }

  /** Returns whether a call of another run was refused in the same way, so that the run shows no race. */
  affects(execution: RaceExecution): boolean {
    return execution.run.calls.some(({ name }) => describeRefusal(execution, name) === this.#refusal)
  }
}

/** Returns a noun phrase for the way in which a call was refused or has failed, or `undefined` if it has succeeded. */
export function describeRefusal({ run, outcome, conflicts }: RaceExecution, name: string): string | undefined {
  const { isError = false, value } = run.calls.find((call) => call.name === name)?.outcome ?? {}
  const log = run.log.filter(({ call }) => call === name)
  return describeRefusedResult({ isError, value, result: outcome.results[name] }, conflicts.includes(name), log)
}

/**
 * Like `describeRefusal`, for the outcome of any call.
 * @param log the steps of the call
 */
export function describeRefusedResult(
  { isError, value, result }: { readonly isError: boolean; readonly value: unknown; readonly result: Json | undefined },
  isConflict: boolean,
  log: readonly RaceLogEntry[] = [],
): string | undefined {
  const status = listStatuses(value).find((code) => code >= 400)
  if (status !== undefined) return `status ${status}`
  // A call may discard its response.
  if (log.some((entry) => entry.status === 429)) return 'status 429'
  // The digits of a message may count down.
  if (isError) return `the error "${visible(clip(thrownText(value), 120)).replace(/\d{4,}|\d+(?= ?(ms|s|sec|min))/g, '…')}"`
  if (isConflict) return 'a busy reply'
  return value === false || isRefusalValue(value) || isRejection(result) ? 'an unsuccessful result' : undefined
}

/** The record of which calls succeed in which serial orders. */
export class SerialSuccesses {
  /** For each call, the number of runs of each order, as JSON, in which it has succeeded. It is 0 if any of them has refused the call. */
  readonly #counts: Map<string, Map<string, number>> = new Map()

  /** Returns an order in which a call has always succeeded, if there is one. */
  findOrder(call: string): string[] | undefined {
    const [order] = [...(this.#counts.get(call) ?? [])].find(([, count]) => count > 0) ?? []
    return order === undefined ? undefined : JSON.parse(order)
  }

  /**
   * Records a run of a serial order, and returns it, or its repetition if a call was refused by chance.
   * @param repeat runs the order again with the same settings
   * @param runPlainly runs an order with the default settings. Skipped IDs or a slower clock may be the only cause of a refusal.
   * @throws LastingRefusalError if a call that has always succeeded in this order no longer does
   */
  async add<Run extends { readonly execution: RaceExecution }>(
    order: readonly string[],
    first: Run,
    repeat: () => Promise<Run>,
    runPlainly: (order: readonly string[]) => Promise<Run>,
  ): Promise<Run> {
    const key = JSON.stringify(order)
    const countsOf = (call: string): Map<string, number> => getOrMake(this.#counts, call, () => new Map())
    let run = first
    for (const call of order) {
      const count = countsOf(call).get(key) ?? 0
      if (count === 0 || describeRefusal(run.execution, call) === undefined) continue
      run = await repeat()
      const refusal = describeRefusal(run.execution, call)
      const isRefusedIn = async (calls: readonly string[]): Promise<boolean> =>
        describeRefusal((await runPlainly(calls)).execution, call) !== undefined
      if (refusal === undefined || !(await isRefusedIn(order))) continue
      if (await isRefusedIn([call, ...order.filter((other) => other !== call)])) throw new LastingRefusalError(call, order, refusal)
      // After another call, chance may decide, as when both pick a random seat or a window ends between them.
      for (let i = 1; count > 1 && (await isRefusedIn(order)); i++)
        if (i === maxRepetitions) throw new LastingRefusalError(call, order, refusal)
    }
    for (const call of order) {
      const count = countsOf(call).get(key)
      countsOf(call).set(key, count === 0 || describeRefusal(run.execution, call) !== undefined ? 0 : (count ?? 0) + 1)
    }
    return run
  }
}
