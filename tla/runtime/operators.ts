/** The operators of the modules TLC, TLCExt and _Possible that are not functions of their arguments' values. */
import { isUserError } from '../../core/errors.ts'
import { launcher } from '../../core/launcher.ts'
import { isEagerDomain } from '../semantics/binders.ts'
import { combineDependencies, noLocals, withLocation } from '../semantics/code.ts'
import type { Binding, Callable, Code, Mode, Native } from '../semantics/scope.ts'
import { placeText } from '../syntax/tokens.ts'
import type { Expression, SourcePlace } from '../syntax/tree.ts'
import { equal, isTrue, materialize } from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import {
  FunctionValue,
  functionOf,
  isLazy,
  LazyFunction,
  ListedSet,
  type Operand,
  sequence,
  TlaEvaluationError,
  type TlaValue,
  textOf,
} from '../values/value.ts'
import { type Registers, type SearchPosition, TlcRuntime, unavailableError } from './runtime.ts'

/** The register that maps each name under `_POSSIBLE` to the number of times that it was true. */
export const possibleRegister = 's:_possible'

/** The side effects of a call. `writes` is invisible to the behaviour unless something `reads`. */
export type RuntimeEffect = 'none' | 'writes' | 'reads'

interface CallSite {
  readonly runtime: TlcRuntime
  readonly order: ValueOrder
  readonly place: SourcePlace
  readonly mode: Mode
  /** The highest level of the arguments. */
  readonly level: Code['level']
}

/** An argument that is evaluated on demand. An operator argument takes its own arguments. */
type Thunk = Callable

interface Definition {
  readonly arities: readonly number[]
  readonly effect: (args: readonly Expression[]) => RuntimeEffect
  /** True if the value depends on the current state. */
  readonly readsState?: (args: readonly Expression[]) => boolean
  /** True if TLC draws a new random value in each call. */
  readonly isRandom?: boolean
  readonly evaluate: (site: CallSite, ...args: never[]) => Operand
}

const definitions = new Map<Binding, Definition>()

export function effectOf(binding: Binding, args: readonly Expression[]): RuntimeEffect {
  return definitions.get(binding)?.effect(args) ?? 'none'
}

export function readsLevel(binding: Binding, args: readonly Expression[]): boolean {
  return binding === tlcRuntimeOperators['TLCGet'] && literalKey(args) === 'level'
}

export function isRandom(binding: Binding): boolean {
  return definitions.get(binding)?.isRandom === true
}

export function defineImpure(definition: Definition, run: Native['run'] = rejectAsArgument): Native {
  const native: Native = {
    kind: 'native',
    arities: definition.arities,
    takesTests: false,
    ...(definition.isRandom && { isAsymmetric: true }),
    run,
    compile: ({ machine, order, place, mode, args, codes, thunks }) => {
      const runtime = TlcRuntime.of(machine)
      const { level, from } = combineDependencies(codes)
      const site: CallSite = { runtime, order, place, mode, level }
      const ownLevel = definition.readsState?.(args) ? (mode === 'next' ? 2 : 1) : 0
      const varies = definition.effect(args) !== 'none' || (definition.isRandom === true && runtime.host.drawPlaces.has(placeText(place)))
      return {
        run: withLocation(place, () => definition.evaluate(site, ...(thunks as never[]))),
        level: Math.max(level, ownLevel) as Code['level'],
        from: Math.min(from, varies ? runtime.slot : noLocals),
      }
    },
  }
  definitions.set(native, definition)
  return native
}

function rejectAsArgument(): never {
  throw new TlaEvaluationError('an operator that depends on the search cannot be passed by name; wrap it in a LAMBDA')
}

const none = (): RuntimeEffect => 'none'
const reads = (): RuntimeEffect => 'reads'

/** Returns the key of a TLCGet or TLCSet call, or `null` if it is not a literal. */
function literalKey([key]: readonly Expression[]): TlaValue | null {
  return key?.kind === 'literal' ? key.value : null
}

function isRegister(key: Operand): key is number | `s:${string}` {
  return typeof key === 'number' ? key >= 0 : typeof key === 'string' && key.startsWith('s:')
}

function isJavaProperty(key: Operand | null): key is `-D${string}` {
  return typeof key === 'string' && key.startsWith('-D')
}

function registersOf(runtime: TlcRuntime): Registers {
  const registers = runtime.context?.registers
  if (registers === undefined)
    throw new TlaEvaluationError('a liveness property, a fairness condition or an ALIAS cannot read a register; use a variable')
  return registers
}

const statisticNames: readonly Operand[] = ['distinct', 'generated', 'queue', 'diameter', 'duration']

function get({ runtime, mode }: CallSite, key: Operand): Operand {
  const call = `TLCGet(${textOf(key)})`
  if (isRegister(key)) {
    const value = registersOf(runtime).values.get(key)
    if (value !== undefined) return value
    throw new TlaEvaluationError(`${call} reads a register that has no value; set it first, as in ASSUME TLCSet(${textOf(key)}, 0)`)
  }
  // TLC returns the key itself for a Java property that is not set. Action composition is always available here.
  if (isJavaProperty(key)) return key === '-Dtlc2.tool.impl.Tool.cdot' ? 'true' : key
  if (key === 'config') {
    runtime.assumesBfs = true
    return functionOf(Object.entries({ mode: 'bfs', worker: 1, deadlock: runtime.host.checksDeadlock }))
  }
  if (key === 'level') {
    const level = runtime.level(call)
    return level === null ? 0 : level + (mode === 'next' ? 1 : 0)
  }
  if (key === 'all' || key === 'all:named') {
    const wanted = [...registersOf(runtime).values].filter(([name]) => (typeof name === 'number') === (key === 'all'))
    // TLC lists one value per worker.
    return functionOf(wanted.map(([name, value]) => [name, sequence([value])]))
  }
  if (key === 'stats' || statisticNames.includes(key)) {
    const statistics: Readonly<Record<string, number>> | undefined = runtime.current(call).statistics?.()
    if (statistics !== undefined && key === 'stats') return functionOf(Object.entries({ ...statistics, worker: 0 }))
    const value = statistics?.[key as string]
    if (value === undefined) throw unavailableError(call)
    return value
  }
  throw new TlaEvaluationError(
    `${call} is not supported; use a register (a natural number or "s:name"), "level", "stats", ${statisticNames.map(textOf).join(', ')}, "config", "all" or "all:named"`,
  )
}

function set({ runtime, place }: CallSite, key: Operand, value: Thunk): true {
  if (isJavaProperty(key)) {
    runtime.host.diagnostics.warn(place, `TLCSet(${textOf(key)}, ...) has no effect, because it sets a Java property of TLC`)
    return true
  }
  if (!isRegister(key) && key !== 'exit')
    throw new TlaEvaluationError(`TLCSet(${textOf(key)}, ...) is not supported; use a register (a natural number or "s:name") or "exit"`)
  const registers = runtime.context?.registers
  // The engine may repeat or skip this evaluation, so only the sequential search writes.
  if (registers === undefined) return true
  if (key === 'exit') registers.isExiting = value() === true || registers.isExiting
  else registers.values.set(key, materialize(value()))
  return true
}

function getOrDefault({ runtime }: CallSite, key: Operand, fallback: Thunk): Operand {
  if (!isRegister(key)) throw new TlaEvaluationError(`${textOf(key)} is not a register; use a natural number or "s:name"`)
  return registersOf(runtime).values.get(key) ?? fallback()
}

function traceTo(runtime: TlcRuntime, last: SearchPosition): TlaValue {
  const states: TlaValue[] = []
  for (let at: SearchPosition | null = last; at !== null; at = at.parent) states.push(runtime.host.recordOf(at.cells))
  return sequence(states.reverse())
}

function toTrace(counterexample: Operand): TlaValue {
  const states = counterexample instanceof FunctionValue ? counterexample.values[counterexample.indexOf('state')] : undefined
  if (!(states instanceof ListedSet && states.elements.every((pair) => pair instanceof FunctionValue && pair.values.length === 2)))
    throw new TlaEvaluationError(`ToTrace expects the value of CounterExample, not ${textOf(counterexample)}`)
  return functionOf(states.elements.map((pair) => (pair as FunctionValue).values as [TlaValue, TlaValue]))
}

function possibleCounts({ runtime }: CallSite): Operand {
  return registersOf(runtime).values.get(possibleRegister) ?? sequence([])
}

export const tlcRuntimeOperators: Readonly<Record<string, Native>> = {
  Print: defineImpure({
    arities: [0, 0],
    effect: none,
    evaluate: ({ runtime }, output: Thunk, result: Thunk) => {
      const [text, value] = [runtime.host.textOf(output()), result()]
      runtime.print(`${text}  ${runtime.host.textOf(value)}`)
      return value
    },
  }),
  PrintT: defineImpure({
    arities: [0],
    effect: none,
    evaluate: ({ runtime }, output: Thunk) => {
      runtime.print(runtime.host.textOf(output()))
      return true
    },
  }),
  TLCGet: defineImpure({
    arities: [0],
    effect: (args) => (literalKey(args) === 'config' || isJavaProperty(literalKey(args)) ? 'none' : 'reads'),
    readsState: (args) => literalKey(args) === 'level',
    evaluate: (site, key: Thunk) => get(site, key()),
  }),
  TLCSet: defineImpure({
    arities: [0, 0],
    effect: (args) => (literalKey(args) === 'exit' ? 'reads' : 'writes'),
    evaluate: (site, key: Thunk, value: Thunk) => set(site, key(), value),
  }),
}

export const tlcExtRuntimeOperators: Readonly<Record<string, Native>> = {
  TLCGetOrDefault: defineImpure({
    arities: [0, 0],
    effect: reads,
    evaluate: (site, key: Thunk, fallback: Thunk) => getOrDefault(site, key(), fallback),
  }),
  TLCGetAndSet: defineImpure({
    arities: [0, 2, 0, 0],
    effect: reads,
    evaluate: (site, key: Thunk, combine: Callable, value: Thunk, fallback: Thunk) => {
      const register = key()
      const old = getOrDefault(site, register, fallback)
      set(site, register, () => combine(old, value()))
      return old
    },
  }),
  Trace: defineImpure({
    arities: [],
    effect: reads,
    readsState: () => true,
    evaluate: ({ runtime, mode }) => {
      const { position } = runtime.current('Trace')
      if (position === undefined || mode === 'next')
        throw new TlaEvaluationError('Trace needs a complete state; use it unprimed in an action, an invariant, a constraint or an ALIAS')
      return traceTo(runtime, position)
    },
  }),
  CounterExample: defineImpure({
    arities: [],
    effect: reads,
    evaluate: ({ runtime }) => {
      const counterexample = runtime.context?.counterexample
      if (counterexample === undefined) throw new TlaEvaluationError('CounterExample has no value here; use it in a POSTCONDITION')
      return counterexample()
    },
  }),
  ToTrace: defineImpure({ arities: [0], effect: none, evaluate: (_, counterexample: Thunk) => toTrace(counterexample()) }, toTrace),
  AssertEq: defineImpure({
    arities: [0, 0],
    effect: none,
    evaluate: ({ runtime, place }, left: Thunk, right: Thunk) => {
      const [a, b] = [left(), right()]
      if (equal(a, b)) return true
      runtime.print(`${placeText(place)}: AssertEq failed: ${textOf(a)} differs from ${textOf(b)}`)
      return false
    },
  }),
  AssertError: defineImpure({
    arities: [0, 0],
    effect: none,
    evaluate: ({ runtime, place }, _: Thunk, expression: Thunk) => {
      try {
        const value = expression()
        // A function or filter defers the errors of its elements until they are used.
        if (isLazy(value) && isEagerDomain(value instanceof LazyFunction ? value.domain : value)) materialize(value)
        return false
      } catch (error) {
        if (!isUserError(error) && !(error instanceof TlaEvaluationError)) throw error
        runtime.host.diagnostics.limitScope(place, "AssertError accepts any error, because the messages differ from TLC's")
        return true
      }
    },
  }),
  // A breadth-first search in TLC does not evaluate the argument either.
  TLCDefer: defineImpure({ arities: [0], effect: none, evaluate: () => true }),
  PickSuccessor: defineImpure({
    arities: [0],
    effect: none,
    evaluate: (_, condition: Thunk) => {
      if (isTrue(condition())) return true
      throw new TlaEvaluationError(
        `PickSuccessor cannot ask which successor to take; remove it, and choose steps with ${launcher()} explore`,
      )
    },
  }),
  TLCCache: defineImpure({
    arities: [0, 0],
    effect: none,
    evaluate: ({ runtime, place, level }, expression: Thunk, closure: Thunk) => {
      const cached = runtime.context?.registers?.cached
      if (cached === undefined || level > 0) return expression()
      const key = `${placeText(place)} ${textOf(materialize(closure()))}`
      const value = cached.get(key) ?? expression()
      cached.set(key, value)
      return value
    },
  }),
  TLCEvalDefinition: defineImpure({
    arities: [0],
    // The definition is known only at run time, so it may depend on anything.
    effect: reads,
    readsState: () => true,
    evaluate: ({ runtime, mode }, argument: Thunk) => {
      const name = argument()
      if (typeof name !== 'string') throw new TlaEvaluationError(`TLCEvalDefinition expects the name of a definition, not ${textOf(name)}`)
      return runtime.host.evaluate(name, mode)
    },
  }),
}

export const possibleOperators: Readonly<Record<string, Native>> = {
  _Counts: defineImpure({ arities: [], effect: reads, evaluate: possibleCounts }),
  _PrintCounts: defineImpure({
    arities: [],
    effect: reads,
    evaluate: (site) => {
      site.runtime.print(textOf(possibleCounts(site)))
      return true
    },
  }),
}
