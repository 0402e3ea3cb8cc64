/** The functions with which a test of `operations` gives the search further choices: failing callbacks, guarded tasks and passing time. */
import { isAsyncFunction } from 'node:util/types'
import { badArgument, badOption } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { countRule } from '../../core/options.ts'
import { type ControlledOptions, controlled, validateCallback } from '../adapters/controlled.ts'
import { currentCall } from '../scheduler/context.ts'
import { findScenarioRun, listSignals } from './scenario-run.ts'

/**
 * Like `controlled`, but a search of `operations` may also make an invocation fail, without running the function. It then rejects, or, if
 * the function is not declared `async`, may also throw at once. Use it for the loaders, factories and tasks that an object calls.
 * @param name the function's name in reports
 * @param options as for `controlled`. With `effect`, a duplicate load is a finding; a failed invocation is no effect
 * @example
 * const load = fallible(async (key: string) => rows.get(key), 'load', { effect: true })
 */
export function fallible<This, Args extends unknown[], Result>(
  callback: (this: This, ...args: Args) => Result,
  name: string = callback?.name || 'callback',
  options: ControlledOptions<NoInfer<Args>> = {},
): (this: This, ...args: Args) => Promise<Awaited<Result>> {
  validateCallback('fallible', callback, options)
  const fail = (..._args: Args): never => {
    throw new Error(`injected failure of ${name}`)
  }
  const [succeed, reject] = [controlled(callback, name, options), controlled(fail, name)]
  return function (this: This, ...args: Args): Promise<Awaited<Result>> {
    const run = findScenarioRun()
    if (run === undefined) currentCall()?.run.addAssumption(`${name} never failed, because only a search of operations injects failures.`)
    const failure = run?.findFailure(name, !isAsyncFunction(callback))
    if (failure !== undefined) return failure.isImmediate ? fail(...args) : reject(...args)
    const result = succeed.apply(this, args)
    const watched = run?.watched
    if (watched?.name === name) result.then((value) => watched.results.push(value)).catch(() => {})
    return result
  }
}

/**
 * Creates a task for a lock, a pool or a limiter to guard. The task takes a while, may fail as a `fallible` function does, and resolves to
 * `'done'`. If more than `limit` invocations overlap, the search reports that. Outside a search of `operations`, the last of them rejects.
 * An invocation that gets an `AbortSignal`, as an argument or as the `signal` of one, no longer counts once that is aborted.
 * @example
 * const work = criticalSection()
 * await checkRaces({ setup: () => new Mutex(), operations: { run: (mutex) => mutex.runExclusive(work) } })
 */
export function criticalSection(limit = 1, name = 'task'): (...args: unknown[]) => Promise<'done'> {
  if (!countRule.fits(limit)) throw badArgument(`criticalSection: the limit must be ${countRule.expected}, not ${limit}`, RangeError)
  const work = fallible(async () => {}, name)
  /** The signals of each running invocation in each run. A run may end while some are still waiting. */
  const invocations = new WeakMap<object, Set<readonly AbortSignal[]>>()
  return async (...args) => {
    const running = getOrMake(invocations, currentCall()?.run ?? work, () => new Set())
    const signals = listSignals(args)
    const count = [...running.add(signals)].filter((all) => !all.some(({ aborted }) => aborted)).length
    const run = findScenarioRun()
    const excess = count > limit ? `${name} exceeds its limit of ${limit} at a time` : undefined
    try {
      run?.enterSection(excess)
      if (excess !== undefined && run === undefined) throw new Error(excess)
      await work()
      return 'done'
    } finally {
      running.delete(signals)
    }
  }
}

/**
 * Moves the virtual clock, and fires the timers that become due. An operation that returns it makes the passing of time a part of the
 * scenarios. Unlike sleeps, two that overlap add up, as they do in a sequential order.
 * @throws UserError outside an operation
 * @example
 * const operations = { expire: () => advanceClock(61_000) }
 */
export function advanceClock(ms: number): Promise<void> {
  if (!countRule.fits(ms)) throw badArgument(`advanceClock: the milliseconds must be ${countRule.expected}, not ${ms}`, RangeError)
  const run = findScenarioRun()
  if (run === undefined) throw badOption('advanceClock works only within the operations of checkRaces')
  return run.advanceClock(ms)
}
