/**
 * `counterpoint/fast-check`: arbitraries and properties for fast-check. `walks(model)` generates random paths of a model as test cases for
 * an implementation. `linearizable(spec, ...)` tests an implementation against its specification under many interleavings of concurrent
 * clients.
 *
 * @example
 * fc.assert(fc.property(walks(lock), (steps) => run(new RealLock(), steps)))
 *
 * @example
 * const system = (schedule) => new Counter(schedule(new MemoryStore()))
 * await fc.assert(linearizable(counter, { commands: { increment: fc.constant(null), read: fc.constant(null) }, system }))
 */
import fc from 'fast-check'
import { type Model, type ProgramOptions, program, simulation, type TraceStep } from '../checker/index.ts'
import { sortBy } from '../core/collections.ts'
import { type OptionNames, pickOptions, requireOptions } from '../core/history-options.ts'
import { byDelays, type Choose } from '../histories/concurrent/concurrent-delays.ts'
import { type ClientCall, ConcurrentProgram, replaced, smaller } from '../histories/concurrent/concurrent-program.ts'
import {
  type Actor,
  attemptProgram,
  type ClientSchedule,
  type ProgramRun,
  type RunOptions,
  type RunSteps,
} from '../histories/concurrent/concurrent-run.ts'
import { stepsText } from '../histories/concurrent/concurrent-text.ts'
import {
  type CallSummary,
  type ConsistencyLevel,
  type ConsistencyOptions,
  checkRecordedConsistency,
  consistencyOptionNames,
} from '../histories/verdicts/consistency.ts'
import { type History, HistoryError, keyOf, operations, type Spec, type Value } from '../properties/index.ts'
import { PathArbitrary } from '../traces/fast-check-paths.ts'

export {
  type ClientCall,
  ConcurrentProgram,
  /** @deprecated use `ConcurrentProgram` */
  ConcurrentProgram as Program,
} from '../histories/concurrent/concurrent-program.ts'
export {
  type ClientSchedule,
  type ProgramRun,
  type RunOptions,
  type RunStep,
  runProgram,
  type Schedule,
  type Scheduled,
} from '../histories/concurrent/concurrent-run.ts'

/** A step of a walk. `after` maps each slot name to its value in the resulting state. */
export interface WalkStep extends TraceStep {
  readonly after: Readonly<Record<string, unknown>>
}

export interface WalkOptions extends ProgramOptions {
  /** The maximum number of steps; 30 by default. */
  readonly maxLength?: number
}

/** Generates random paths that start in an initial state and stay within the boundary. A path ends early if no action is enabled. */
export function walks(model: Model, options: WalkOptions = {}): fc.Arbitrary<readonly WalkStep[]> {
  requireOptions('walks', options, { maxLength: true, constants: true, bugs: true, properties: true, fairness: true })
  const { maxLength = 30, ...instance } = options
  const run = simulation(program(model, instance))
  return new PathArbitrary(run, { maxLength }).map(({ transitions }) =>
    transitions.map(({ action, args, process, after }) => ({ action, args, process, after: run.record(after) })),
  )
}

/** Maps each operation that clients may call to an arbitrary for its input. List the simplest operations first. */
export type Commands = Readonly<Record<string, fc.Arbitrary<Value>>>

export interface ProgramShape {
  /** The maximum number of clients; 3 by default. */
  readonly clients?: number
  /** The maximum number of operations per client; 3 by default. */
  readonly operations?: number
  /** The keys that operations choose from, if the system holds several independent objects. */
  readonly keys?: readonly Value[]
}

const shapeNames: OptionNames<ProgramShape> = { clients: true, operations: true, keys: true }

/** Generates programs of concurrent clients. They shrink to fewer operations, then to less concurrency, then to simpler keys and inputs. */
export function programs(commands: Commands, shape: ProgramShape = {}): fc.Arbitrary<ConcurrentProgram> {
  requireOptions('programs', shape, shapeNames)
  return new ProgramArbitrary(commands, shape)
}

/** The system under test: an object with one function or method per command. */
export type SystemOf<C extends Commands> = {
  readonly [F in keyof C]: (input: C[F] extends fc.Arbitrary<infer I> ? I : never, key: never) => unknown
}

export interface ConcurrentOptions<C extends Commands> extends ProgramShape, ConsistencyOptions, RunOptions {
  readonly commands: C
  /** Creates a fresh system for each interleaving. Every asynchronous dependency must be wrapped by `schedule`. */
  readonly system: (schedule: ClientSchedule) => SystemOf<C> | Promise<SystemOf<C>>
  /** The maximum number of interleavings per program, tried in order of increasing delays. By default up to 100, or 300 steps in total. */
  readonly interleavings?: number
  /** Allows operations to block forever, such as a take from an empty queue. By default that fails the test. */
  readonly mayBlock?: boolean
}

const concurrentNames: OptionNames<ConcurrentOptions<Commands>> = {
  ...shapeNames,
  ...consistencyOptionNames,
  commands: true,
  system: true,
  interleavings: true,
  mayBlock: true,
  errors: true,
}

/** The number of programs and interleavings that a property has run so far. */
export interface Tried {
  readonly programs: number
  /** The number of programs whose interleavings were explored exhaustively. */
  readonly whole: number
  readonly interleavings: number
}

/** A fast-check property that reports its coverage. A pass applies only to the interleavings that were tried. */
export type ConcurrentProperty = fc.IAsyncPropertyWithHooks<[ConcurrentProgram]> & { readonly tried: Tried }

/** The default budget per program. The step limit keeps the test's duration roughly independent of the system. */
const [interleavingsMax, stepsMax] = [100, 300]
/** The property fails if no operation completes, or no read succeeds, in this many programs from the start. */
const maxProgramsWithoutResult = 20

/**
 * Creates the property that every history of concurrent clients is linearizable. Each program runs in many interleavings. A failure shrinks
 * to a minimal program, and shows the failing interleaving with the fewest delays.
 *
 * @example
 * const commands = { write: fc.nat(), read: fc.constant(null) }
 * await fc.assert(linearizable(register, { commands, system: (schedule) => new Register(schedule(new MemoryStore())) }))
 */
export function linearizable<S extends Value, C extends Commands>(spec: Spec<S>, options: ConcurrentOptions<C>): ConcurrentProperty {
  return consistent('linearizable', spec, options)
}

/**
 * Like `linearizable`, for any consistency level.
 *
 * @example
 * await fc.assert(consistent('sequential', register, { commands, system }))
 */
export function consistent<S extends Value, C extends Commands>(
  level: ConsistencyLevel,
  spec: Spec<S>,
  options: ConcurrentOptions<C>,
): ConcurrentProperty {
  requireOptions<ConcurrentOptions<C>>(level, options, concurrentNames)
  const { commands, system, interleavings = interleavingsMax } = options
  const isLimited = options.interleavings === undefined
  const unknown = Object.keys(commands).find((f) => !Object.hasOwn(spec.operations, f))
  if (unknown !== undefined)
    throw new HistoryError(
      'option',
      `commands: ${spec.name}: unknown operation "${unknown}"; expected one of ${Object.keys(spec.operations).join(', ')}`,
    )
  const passed = new Set<string>()
  const tried = { programs: 0, whole: 0, interleavings: 0 }
  let hasAnswered = false
  const tally: CallTally = { reads: { hasSucceeded: false, failure: null }, updates: { hasSucceeded: false, failure: null } }
  const property = fc.asyncProperty(programs(commands, pickOptions(options, shapeNames)), async (program) => {
    let [runs, steps] = [0, 0]
    const isBudgetSpent = (): boolean => isLimited && steps >= stepsMax
    const failure = await byDelays(
      async (choose) => {
        const choices: number[] = []
        const recordChoice: Choose = (candidates) => {
          choices.push(choose(candidates))
          return choices.at(-1) ?? 0
        }
        const replayChoice: Choose = () => choices.shift() ?? 0
        const run = await attemptProgram(program, createSteeredScheduler(recordChoice), system, options)
        runs++
        steps += run.steps.length
        hasAnswered ||= run.history.some(({ type }) => type !== 'invoke')
        const problem = describeFailure(run, level, spec, options, passed, tally)
        if (problem === null) return null
        const again = await attemptProgram(program, createSteeredScheduler(replayChoice), system, options)
        return new Error(`${problem}\n${describeInterleaving(run, program, isSameRun(run, again))}`, { cause: run.failures[0] })
      },
      interleavings,
      isBudgetSpent,
    )
    tried.programs++
    tried.interleavings += runs
    if (failure === null && runs < interleavings && !isBudgetSpent()) tried.whole++
    if (failure !== null) throw failure
    if (!hasAnswered && tried.programs >= maxProgramsWithoutResult)
      throw new Error(`nothing was checked: no operation completed in ${tried.programs} programs; check that the system responds`)
    for (const { failure: reason, hasSucceeded } of [tally.reads, tally.updates])
      if (reason !== null && !hasSucceeded && tried.programs >= maxProgramsWithoutResult)
        throw new Error(`nothing was checked: in ${tried.programs} programs, ${reason}`)
  })
  return Object.assign(property, { tried })
}

/**
 * Whether any read, and any update, has succeeded in the programs run so far. In one program all reads or all updates may fail, but a
 * property in which they always do checks nothing.
 */
type CallTally = Readonly<Record<'reads' | 'updates', CallSummary>>

type Attempt = Awaited<ReturnType<typeof attemptProgram>>

/**
 * Describes why a run fails the test, or returns null if it passes.
 * @param passed the precedence keys of the histories that have passed already; this function adds to it
 */
function describeFailure<S extends Value>(
  { history, failures }: Attempt,
  level: ConsistencyLevel,
  spec: Spec<S>,
  options: ConcurrentOptions<Commands>,
  passed: Set<string>,
  tally: CallTally,
): string | null {
  if (failures.length > 0) return `✗ an operation threw: ${String(failures[0])}\n`
  const stuck = options.mayBlock ? undefined : operations(history).find(({ completion }) => completion === null)?.invocation
  if (stuck !== undefined)
    return (
      `✗ ${stuck.f} by process ${stuck.process} did not finish: it is blocked on another operation, or on something that the scheduler does not control, ` +
      'such as a timer or real I/O\n  if operations may block forever, set mayBlock: true\n'
    )
  // Most interleavings of a program produce equivalent histories, so each is checked only once.
  const seen = spec.timed || level !== 'linearizable' ? null : precedenceKey(history)
  if (seen !== null && passed.has(seen)) return null
  const { verdict, isEmpty, text, save, ...outcomes } = checkRecordedConsistency(
    history,
    level,
    spec,
    pickOptions(options, consistencyOptionNames),
  )
  for (const kind of ['reads', 'updates'] as const) {
    tally[kind].hasSucceeded ||= outcomes[kind].hasSucceeded
    tally[kind].failure ??= outcomes[kind].failure
  }
  // A program may be so small that no operation completes, which is not a failure.
  if (verdict !== 'holds' && !isEmpty) return `${text()}${save()}`
  if (seen !== null) passed.add(seen)
  return null
}

/**
 * Returns a key that identifies the operations and their real-time order. Adjacent calls, and adjacent returns, are sorted because their
 * order does not matter.
 */
function precedenceKey(history: History): string {
  const runs: string[][] = []
  let isCall = false
  for (const { process, type, f, value, key = null } of history) {
    if (runs.length === 0 || isCall !== (type === 'invoke')) runs.push([])
    isCall = type === 'invoke'
    runs.at(-1)?.push(keyOf([process, type, f, value as Value, key as Value]))
  }
  return runs.map((run) => run.sort().join('\n')).join('\n\n')
}

function describeInterleaving({ steps }: ProgramRun, { clients }: ConcurrentProgram, isDeterministic: boolean): string {
  const warning =
    'Not reproducible: the same interleaving behaved differently when replayed, so the system has nondeterminism that the scheduler does not control.\n'
  return `${isDeterministic ? '' : `${warning}\n`}the interleaving, ${steps.length} step${steps.length === 1 ? '' : 's'}:\n\n${stepsText(steps, clients.length)}`
}

/** Wraps a fast-check scheduler so that `choose` picks each task, which lets interleavings be enumerated instead of sampled. */
function createSteeredScheduler(choose: Choose): RunSteps {
  // The scheduler reads this array at each step, so it can be filled lazily. Task IDs start at 1.
  const order: number[] = []
  const scheduler = fc.schedulerFor<Actor>(order)
  const waiting: { readonly task: number; readonly actor: Actor }[] = []
  let scheduled = 0
  let last = 0
  return {
    schedule: (task, label, actor) => {
      waiting.push({ task: ++scheduled, actor })
      return scheduler.schedule(task, label, actor)
    },
    count: () => scheduler.count(),
    waitOne: () => {
      // Round-robin order: the client that ran last, then the following clients, then background tasks.
      const turns = sortBy(
        sortBy(waiting, ({ actor }) => actor.client),
        ({ actor }) => (actor.isDone ? 2 : 0) + (actor.client < last ? 1 : 0),
      )
      const next = turns[Math.min(choose(turns.length), turns.length - 1)] as (typeof waiting)[number]
      waiting.splice(waiting.indexOf(next), 1)
      if (!next.actor.isDone) last = next.actor.client
      order.push(next.task)
      return scheduler.waitOne()
    },
  }
}

/** A generated operation with its shrinking context. `key` indexes the keys, and `rank` the commands. */
interface GeneratedCall {
  readonly f: string
  readonly input: fc.Value<Value>
  readonly key: number
  readonly rank: number
}

class ProgramArbitrary extends fc.Arbitrary<ConcurrentProgram> {
  readonly #commands: readonly (readonly [string, fc.Arbitrary<Value>])[]
  readonly #shape: ProgramShape

  constructor(commands: Commands, shape: ProgramShape) {
    super()
    this.#commands = Object.entries(commands)
    this.#shape = shape
    if (this.#commands.length === 0) throw new RangeError('commands is empty; define at least one command')
  }

  override generate(random: fc.Random, bias: number | undefined): fc.Value<ConcurrentProgram> {
    const { clients = 3, operations: most = 3, keys = [null] } = this.#shape
    const draft = (): GeneratedCall => {
      const rank = random.nextInt(0, this.#commands.length - 1)
      const [f, inputs] = this.#commands[rank] as readonly [string, fc.Arbitrary<Value>]
      return { f, rank, key: random.nextInt(0, keys.length - 1), input: inputs.generate(random, bias) }
    }
    const some = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make)
    return this.#valueOf(some(random.nextInt(Math.min(2, clients), clients), () => some(random.nextInt(1, most), draft)))
  }

  override canShrinkWithoutContext(_value: unknown): _value is ConcurrentProgram {
    return false
  }

  override shrink(_value: ConcurrentProgram, drafts: unknown): fc.Stream<fc.Value<ConcurrentProgram>> {
    const clients = drafts as readonly (readonly GeneratedCall[])[]
    return fc.stream(this.#shrinkCandidates(clients)).map((shrunk) => this.#valueOf(shrunk))
  }

  *#shrinkCandidates(clients: readonly (readonly GeneratedCall[])[]): Generator<readonly (readonly GeneratedCall[])[], void, undefined> {
    yield* smaller(clients)
    for (const [i, calls] of clients.entries())
      for (const [j, draft] of calls.entries()) {
        for (let key = 0; key < draft.key; key++) yield replaced(clients, i, j, { ...draft, key })
        const inputs = this.#commands[draft.rank]?.[1].shrink(draft.input.value, draft.input.context) ?? fc.Stream.nil<fc.Value<Value>>()
        for (const input of inputs) yield replaced(clients, i, j, { ...draft, input })
      }
    const greatest = Math.max(...clients.flat().map(({ key }) => key))
    if (greatest > 0) yield clients.map((calls) => calls.map((draft) => ({ ...draft, key: Math.min(draft.key, greatest - 1) })))
  }

  #valueOf(drafts: readonly (readonly GeneratedCall[])[]): fc.Value<ConcurrentProgram> {
    const { keys } = this.#shape
    const call = ({ f, input, key }: GeneratedCall): ClientCall => ({
      f,
      input: input.value,
      ...(keys === undefined ? {} : { key: keys[key] as Value }),
    })
    return new fc.Value(new ConcurrentProgram(drafts.map((calls) => calls.map(call))), drafts)
  }
}

/** Returns whether two runs have equal histories and equal steps. A replay that differs shows that the system is nondeterministic. */
function isSameRun(one: ProgramRun, other: ProgramRun): boolean {
  return keyOf(one.history) === keyOf(other.history) && keyOf(one.steps) === keyOf(other.steps)
}
