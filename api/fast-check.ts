/**
 * `counterpoint/fast-check`: arbitraries. `walks(model)` generates random paths of a model, which shrink to shorter ones:
 * test cases for an implementation that is to do what the model does. `linearizable(spec, ...)` is the property of an
 * implementation that concurrent clients cannot tell it from its specification, however their steps interleave.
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
import { type OptionNames, optionsIn, requireOptions } from '../core/history-options.ts'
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
import { type ConsistencyLevel, type ConsistencyOptions, consistency, consistencyOptionNames } from '../histories/verdicts/consistency.ts'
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

/** A step of a walk, with the state that it leads to: slot name to value. */
export interface WalkStep extends TraceStep {
  readonly after: Readonly<Record<string, unknown>>
}

export interface WalkOptions extends ProgramOptions {
  /** Steps at most; 30 by default. */
  readonly maxLength?: number
}

/** Random paths from an initial state, within the boundary, ending early where no action is enabled. */
export function walks(model: Model, options: WalkOptions = {}): fc.Arbitrary<readonly WalkStep[]> {
  requireOptions('walks', options, { maxLength: true, constants: true, bugs: true, properties: true, fairness: true })
  const { maxLength = 30, ...instance } = options
  const run = simulation(program(model, instance))
  return new PathArbitrary(run, { maxLength }).map(({ transitions }) =>
    transitions.map(({ action, args, process, after }) => ({ action, args, process, after: run.record(after) })),
  )
}

/** The operations that clients may call, each with its inputs; those that come first are the simplest, and failures shrink to them. */
export type Commands = Readonly<Record<string, fc.Arbitrary<Value>>>

export interface ProgramShape {
  /** Clients at most; 3 by default. */
  readonly clients?: number
  /** Operations of one client at most; 3 by default. */
  readonly operations?: number
  /** The objects that the operations are about, in histories of several independent ones. */
  readonly keys?: readonly Value[]
}

const shapeNames: OptionNames<ProgramShape> = { clients: true, operations: true, keys: true }

/** Programs of concurrent clients. They shrink to fewer operations, then to fewer concurrent ones, then to simpler ones. */
export function programs(commands: Commands, shape: ProgramShape = {}): fc.Arbitrary<ConcurrentProgram> {
  requireOptions('programs', shape, shapeNames)
  return new ProgramArbitrary(commands, shape)
}

/** What a system has for each of the commands: a function, or a method. */
export type SystemOf<C extends Commands> = {
  readonly [F in keyof C]: (input: C[F] extends fc.Arbitrary<infer I> ? I : never, key: never) => unknown
}

export interface ConcurrentOptions<C extends Commands> extends ProgramShape, ConsistencyOptions, RunOptions {
  readonly commands: C
  /** Makes a new system, once for every interleaving. What it waits for must come from dependencies wrapped by `schedule`. */
  readonly system: (schedule: ClientSchedule) => SystemOf<C> | Promise<SystemOf<C>>
  /** Interleavings of each program that are tried at most, those with few delays first; by default up to 100, of 300 steps in all. */
  readonly interleavings?: number
  /** Operations may wait forever, as takers of an empty queue do; otherwise one that does is a failure. */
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

/** What a property has tried so far. */
export interface Tried {
  readonly programs: number
  /** Of how many of these all interleavings were tried. */
  readonly whole: number
  readonly interleavings: number
}

/** A property that says what it has tried: what passes was right in these interleavings, and no others. */
export type ConcurrentProperty = fc.IAsyncPropertyWithHooks<[ConcurrentProgram]> & { readonly tried: Tried }

/** The work that is done for a program by default, so that a test takes about as long whatever its system does. */
const [interleavingsMax, stepsMax] = [100, 300]
/** Some programs may wait forever, but not this many in a row from the first. */
const silentMax = 20

/**
 * The property that every history of concurrent clients is linearizable. Each program runs in many interleavings; a failure
 * shrinks to a smallest program, and shows the interleaving with the fewest delays that breaks it.
 */
export function linearizable<S extends Value, C extends Commands>(spec: Spec<S>, options: ConcurrentOptions<C>): ConcurrentProperty {
  return consistent('linearizable', spec, options)
}

/** The same for another level of consistency. */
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
  const holding = new Set<string>()
  const tried = { programs: 0, whole: 0, interleavings: 0 }
  let hasAnswered = false
  const reads: ReadTally = { hasSucceeded: false, failure: null }
  const property = fc.asyncProperty(programs(commands, optionsIn(options, shapeNames)), async (program) => {
    let [runs, steps] = [0, 0]
    const isSpent = (): boolean => isLimited && steps >= stepsMax
    const failure = await byDelays(
      async (choose) => {
        const choices: number[] = []
        const remembered: Choose = (candidates) => {
          choices.push(choose(candidates))
          return choices.at(-1) ?? 0
        }
        const repeated: Choose = () => choices.shift() ?? 0
        const run = await attemptProgram(program, steered(remembered), system, options)
        runs++
        steps += run.steps.length
        hasAnswered ||= run.history.some(({ type }) => type !== 'invoke')
        const problem = problemIn(run, level, spec, options, holding, reads)
        if (problem === null) return null
        const again = await attemptProgram(program, steered(repeated), system, options)
        return new Error(`${problem}\n${interleavingText(run, program, isSame(run, again))}`, { cause: run.failures[0] })
      },
      interleavings,
      isSpent,
    )
    tried.programs++
    tried.interleavings += runs
    if (failure === null && runs < interleavings && !isSpent()) tried.whole++
    if (failure !== null) throw failure
    if (!hasAnswered && tried.programs >= silentMax)
      throw new Error(`nothing was checked: in ${tried.programs} programs, no operation has ended; does the system ever answer?`)
    if (reads.failure !== null && !reads.hasSucceeded && tried.programs >= silentMax)
      throw new Error(`nothing was checked: in ${tried.programs} programs, ${reads.failure}`)
  })
  return Object.assign(property, { tried })
}

/** One program may have no successful read, but a property in which no read ever succeeds checks nothing. */
interface ReadTally {
  hasSucceeded: boolean
  failure: string | null
}

type Attempt = Awaited<ReturnType<typeof attemptProgram>>

/** What is wrong with a run, in words. */
function problemIn<S extends Value>(
  { history, failures }: Attempt,
  level: ConsistencyLevel,
  spec: Spec<S>,
  options: ConcurrentOptions<Commands>,
  holding: Set<string>,
  reads: ReadTally,
): string | null {
  if (failures.length > 0) return `✗ an operation throws: ${String(failures[0])}\n`
  const stuck = options.mayBlock ? undefined : operations(history).find(({ completion }) => completion === null)?.invocation
  if (stuck !== undefined)
    return (
      `✗ ${stuck.f} by process ${stuck.process} never ends: it waits for another operation that never comes, or for something not wrapped by schedule, ` +
      'such as a timer\n  if operations may wait forever, set mayBlock: true\n'
    )
  // Most interleavings of a program look the same to its clients.
  const seen = spec.timed || level !== 'linearizable' ? null : precedenceIn(history)
  if (seen !== null && holding.has(seen)) return null
  const { verdict, isEmpty, hasRead, vacuity, text, save } = consistency(history, level, spec, optionsIn(options, consistencyOptionNames))
  reads.hasSucceeded ||= hasRead
  reads.failure ??= vacuity
  // Programs may be so small that nothing completes.
  if (verdict !== 'holds' && !isEmpty) return `${text()}${save()}`
  if (seen !== null) holding.add(seen)
  return null
}

/** The operations, and which of them ended before which others began: neither calls nor returns that follow each other have an order. */
function precedenceIn(history: History): string {
  const runs: string[][] = []
  let isCall = false
  for (const { process, type, f, value, key = null } of history) {
    if (runs.length === 0 || isCall !== (type === 'invoke')) runs.push([])
    isCall = type === 'invoke'
    runs.at(-1)?.push(keyOf([process, type, f, value as Value, key as Value]))
  }
  return runs.map((run) => run.sort().join('\n')).join('\n\n')
}

function interleavingText({ steps }: ProgramRun, { clients }: ConcurrentProgram, isDeterministic: boolean): string {
  const warning =
    'Not reproducible: the same interleaving ran differently the second time, so the scheduler does not control everything that the system does.\n'
  return `${isDeterministic ? '' : `${warning}\n`}the interleaving, ${steps.length} step${steps.length === 1 ? '' : 's'}:\n\n${stepsText(steps, clients.length)}`
}

/** A scheduler of fast-check that releases what it is told to, instead of what is random: so that interleavings are tried in order. */
function steered(choose: Choose): RunSteps {
  // The scheduler looks into the list at each step for what comes next; tasks count from 1.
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
      // Whoever has gone on last goes on; then the next clients, and at the end what goes on in the background.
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

/** An operation of a program, with what fast-check knows of its input. */
interface Draft {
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
    if (this.#commands.length === 0) throw new RangeError('clients need commands')
  }

  override generate(random: fc.Random, bias: number | undefined): fc.Value<ConcurrentProgram> {
    const { clients = 3, operations: most = 3, keys = [null] } = this.#shape
    const draft = (): Draft => {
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
    const clients = drafts as readonly (readonly Draft[])[]
    return fc.stream(this.#smaller(clients)).map((shrunk) => this.#valueOf(shrunk))
  }

  *#smaller(clients: readonly (readonly Draft[])[]): Generator<readonly (readonly Draft[])[], void, undefined> {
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

  #valueOf(drafts: readonly (readonly Draft[])[]): fc.Value<ConcurrentProgram> {
    const { keys } = this.#shape
    const call = ({ f, input, key }: Draft): ClientCall => ({
      f,
      input: input.value,
      ...(keys === undefined ? {} : { key: keys[key] as Value }),
    })
    return new fc.Value(new ConcurrentProgram(drafts.map((calls) => calls.map(call))), drafts)
  }
}

function isSame(one: ProgramRun, other: ProgramRun): boolean {
  return keyOf(one.history) === keyOf(other.history) && keyOf(one.steps) === keyOf(other.steps)
}
