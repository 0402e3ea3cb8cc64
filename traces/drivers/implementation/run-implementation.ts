/** Fuzzing and replay on an implementation in any language, through a driver. */
import type { Model } from '../../../checker/index.ts'
import type { AcceptOptions } from '../../../core/check-options.ts'
import { validateOptions } from '../../../core/options.ts'
import { adaptTrace } from '../../document/adapt-trace.ts'
import type { TraceDocument } from '../../document/format.ts'
import { concludeFuzz, type FuzzOptions, type FuzzResult, runWalks, walkOptionRules } from '../../fuzz/fuzz.ts'
import { addRefusalGaps, replayWalk, withMappingNote } from '../../fuzz/walked-target.ts'
import type { RealRun } from '../../replay/replayer.ts'
import { applyRunGaps } from '../../replay/run-gaps.ts'
import { scenarioOf } from '../../replay/target.ts'
import { type DriverCommand, type DriverProcess, withDriverProcess } from '../driver-process.ts'
import type { ComparedVariables } from './driver-adapter.ts'
import { DriverTarget } from './driver-target.ts'

type WalkOptions = Omit<FuzzOptions, 'level' | 'url' | 'breakAt'>

/** The options of `fuzzDriver`. */
export interface DriverFuzzOptions extends DriverCommand, WalkOptions {}

/** The result of `fuzzDriver`. */
export interface DriverFuzzResult extends FuzzResult {
  readonly variables: ComparedVariables
}

/** The options of `replayOnImplementation`. */
export interface ImplementationReplayOptions extends DriverCommand, AcceptOptions, Pick<FuzzOptions, 'signal'> {}

/** The result of `replayOnImplementation`. */
export interface ImplementationReplay extends RealRun {
  readonly variables: ComparedVariables
  readonly warnings: readonly string[]
}

const commandOptions = ['driver', 'cwd', 'driverTimeoutMs'] as const

/**
 * Like `fuzz`, for an implementation behind a driver.
 * @throws UserError `bad-driver` if the driver misbehaves
 * @example
 * const result = await fuzzDriver(loadTla('Queue.tla'), { driver: 'python3 driver.py', runs: 200 })
 * expect(result.verdict, showFuzz(result)).toBe('conforms')
 */
export async function fuzzDriver(model: Model, options: DriverFuzzOptions): Promise<DriverFuzzResult> {
  validateOptions('fuzzDriver', options, { driver: true, cwd: true, driverTimeoutMs: true, ...walkOptionRules })
  const { driver: _, cwd: __, driverTimeoutMs: ___, ...walkOptions } = options
  return withDriverProcess(options, (process) => fuzzProcess(model, process, walkOptions))
}

/**
 * Runs random walks of a model on a running implementation driver.
 * @param process remains the caller's to close
 */
export async function fuzzProcess(model: Model, process: DriverProcess, options: WalkOptions): Promise<DriverFuzzResult> {
  const target = new DriverTarget(process, model)
  const result = await runWalks(model, target, options)
  const { variables, untested } = target.conclude()
  return { ...concludeFuzz({ ...result, untested: [...result.untested, ...untested] }, options), variables }
}

/**
 * Executes a trace of a model on an implementation behind a driver, and compares the state after each step. A counterexample
 * that the edited model no longer has is a walk, to which the implementation conforms or from which it diverges.
 * @throws UserError `bad-driver` if the driver misbehaves, `bad-trace` if the trace does not fit the model
 * @example
 * const [{ trace }] = check(queue, { bugs: ['loses-job'] }).violations
 * const { verdict, reason } = await replayOnImplementation(queue, trace, { driver: 'python3 driver.py' })
 */
export async function replayOnImplementation(
  model: Model,
  trace: TraceDocument,
  options: ImplementationReplayOptions,
): Promise<ImplementationReplay> {
  validateOptions('replayOnImplementation', options, [...commandOptions, 'signal', 'accept'])
  const replayed = adaptTrace(model, trace)
  return withDriverProcess(options, async (process) => {
    const target = new DriverTarget(process, replayed.program.model)
    const { adapter } = await target.open({}, scenarioOf(target, replayed), replayed)
    const run = await replayWalk(target, { adapter, begin: () => adapter.setup() }, replayed, options.signal)
    const tested = await addRefusalGaps(target, adapter, replayed, withMappingNote(run), options.signal)
    const conclusion = target.conclude()
    return { ...tested, ...conclusion, ...applyRunGaps(tested, options.accept, conclusion) }
  })
}
