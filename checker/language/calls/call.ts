/**
 * One call of a model function: a guard, an effect, a property and so on. The engine and the interpreter both make every call through `callModel`,
 * which enforces the rule of docs/reference/model-language.md: the function returns what it would return on plain data, or the check stops with an error.
 *
 * - An error that is raised with `fail` ends the call even if the model catches it.
 * - A call that needs something a proxy cannot provide is aborted and repeated with native objects (`requireNative`).
 * - If an argument stands for several equal objects, the call is repeated with each of them, and the results must agree (`pickAmongEqual`).
 */
import { type ErrorCode, UserError } from '../../../core/errors.ts'
import { modelCallCost, poll, throwIfHalted } from '../../../core/halt.ts'

export interface ModelCall {
  /** Whether sets are native `Set` objects, which cost a read of the whole slot, instead of lazy proxies. */
  isNative: boolean
  needsNative: boolean
  /** Whether all parts of the state are real objects, because one can reach a `structuredClone` that the model saved before it was wrapped. */
  isCloning: boolean
  /**
   * Whether the checker has interrupted the function by throwing. If the model catches that and continues, its later errors are ignored.
   */
  isAborted: boolean
  /** The first error that was thrown into the function. */
  failure: { readonly error: unknown } | null
  /** One entry for each `pickAmongEqual` with several candidates, in call order. */
  readonly picks: Pick[]
  nextPick: number
  /** The element that `fifo.shift()` returned last. An effect may return it, whatever its fields are called. */
  shifted: unknown
  /** Runs after the function has returned, and throws if it has changed objects that it may only read. */
  verify: (() => void) | null
  /** The callbacks that run after each operation on a slot. */
  readonly afterOperation: (() => void)[]
  /**
   * A request to repeat the call, which a run sets if it must be compared with another. The call discards its writes and repeats it, with
   * this value in `previousRun`.
   */
  repeatWith: object | null
  previousRun: object | null
}

interface Pick {
  index: number
  readonly count: number
  readonly ambiguity: () => UserError
}

export interface CallHost<T> {
  /** Whether the first attempt already uses native sets. */
  readonly isNative: boolean
  /** Whether the first attempt already uses real objects instead of proxies for the whole state. Requires `isNative`. */
  readonly isCloning?: boolean
  run(): T
  /** Discards the writes of the previous attempt. Its reads still count. */
  rollBack(): void
  /** Whether two results of `run` mean the same. */
  isSame(one: T, other: T): boolean
}

interface Calls {
  current: ModelCall | null
  /** Increases whenever the contents of a slot may have changed; views cache query results until then. */
  version: number
  /** Runs after each call that is not nested. */
  afterCall: (() => void) | null
}

// Symbol.for: a user's model file may load a second copy of this module.
const key: unique symbol = Symbol.for('counterpoint.calls') as never
const shared = globalThis as { [key]?: Calls }
shared[key] ??= { current: null, version: 0, afterCall: null }
export const calls: Calls = shared[key]

function createCall(): ModelCall {
  return {
    isNative: false,
    needsNative: false,
    isCloning: false,
    isAborted: false,
    failure: null,
    picks: [],
    nextPick: 0,
    shifted: undefined,
    verify: null,
    afterOperation: [],
    repeatWith: null,
    previousRun: null,
  }
}

/** The `ModelCall` record that all calls reuse unless they are nested. */
const outermost = createCall()

/** Calls a model function, repeating it as described above, and returns its result. Calls may be nested. */
export function callModel<T>(host: CallHost<T>): T {
  const outer = calls.current
  const call = outer === null ? outermost : createCall()
  call.isNative = host.isNative
  call.needsNative = false
  call.isCloning = host.isCloning === true
  call.failure = null
  call.shifted = undefined
  if (call.picks.length > 0) call.picks.length = 0
  calls.current = call
  try {
    const result = attempt(call, host)
    for (let pick = advance(call.picks); pick !== undefined; pick = advance(call.picks)) {
      host.rollBack()
      if (!host.isSame(result, attempt(call, host))) throw pick.ambiguity()
    }
    if (outer === null) calls.afterCall?.()
    return result
  } finally {
    calls.current = outer
  }
}

/** Calls a model function whose writes cannot be discarded, so that it must not be repeated. It gets real objects from the start. */
export function callOnce<T>(run: () => T): T {
  return callModel({ isNative: true, isCloning: true, run, rollBack: () => {}, isSame: () => true })
}

function attempt<T>(call: ModelCall, host: CallHost<T>): T {
  call.repeatWith = null
  for (;;) {
    poll(modelCallCost)
    calls.version++
    call.isAborted = false
    call.nextPick = 0
    call.verify = null
    if (call.isCloning) call.afterOperation.length = 0
    call.previousRun = call.repeatWith
    call.repeatWith = null
    let result: T | undefined
    try {
      result = host.run()
      verify(call)
    } catch (error) {
      const message = error instanceof Error ? error.message : ''
      const isFirstClone = !call.isCloning && message.includes('could not be cloned')
      call.isCloning ||= isFirstClone
      // As in `Set.prototype.has.call(s.seen, x)`.
      call.needsNative ||= isFirstClone || (!call.isNative && message.includes('incompatible receiver'))
      if (!call.needsNative) call.failure ??= { error }
    }
    throwIfHalted()
    if (call.failure !== null) throw call.failure.error
    if (!call.needsNative && call.repeatWith === null) return result as T
    call.isNative ||= call.needsNative
    call.needsNative = false
    host.rollBack()
  }
}

function verify(call: ModelCall): void {
  call.verify?.()
}

/** Adds a check to `ModelCall.verify` of the current call, if there is one. */
export function verifyAfterCall(check: () => void): void {
  const call = calls.current
  if (call === null) return
  const earlier = call.verify
  call.verify =
    earlier === null
      ? check
      : () => {
          earlier()
          check()
        }
}

/** Moves to the next combination of picks, like an odometer. Returns the pick that changed, or `undefined` after the last combination. */
function advance(picks: Pick[]): Pick | undefined {
  while (picks.length > 0) {
    const last = picks.at(-1) as Pick
    if (++last.index < last.count) return last
    picks.pop()
  }
  return undefined
}

/** Returns one of several distinct objects with equal values. `callModel` tries each, and throws `ambiguity` if the result depends on it. */
export function pickAmongEqual<T>(candidates: readonly T[], ambiguity: () => UserError): T {
  const call = calls.current
  if (candidates.length === 1 || call === null) return candidates[0] as T
  call.picks[call.nextPick] ??= { index: 0, count: candidates.length, ambiguity }
  return candidates[(call.picks[call.nextPick++] as Pick).index] as T
}

const repeated = new Error('the checker is restarting this function with native objects; do not catch this error')

/** Aborts the current call and repeats it with native sets. */
export function requireNative(): never {
  const call = calls.current
  if (call === null || call.isNative) return fail('impure', outdatedText)
  if (!call.isAborted) call.needsNative = true
  call.isAborted = true
  throw repeated
}

/** Aborts the current call and repeats it with real objects for the whole state, unless it has them already. */
export function requireRealObjects(): void {
  const call = calls.current
  if (call === null || call.isCloning || call.isAborted) return
  call.isCloning = call.needsNative = call.isAborted = true
  throw repeated
}

export const outdatedText = 'uses a reference to the state that was saved from an earlier call; store the data in the state instead'

/** Throws an error into the model function. The call fails with it even if the function catches it. */
export function fail(code: ErrorCode, message: string): never {
  return rethrow(errorWithCallers(code, message))
}

/** Like `fail`, for an existing error. */
export function rethrow(error: unknown): never {
  const call = calls.current
  if (call !== null && !call.isAborted) call.failure ??= { error }
  throw error
}

/** Creates an error whose stack is long enough to reach the model's line through the frames of a library. */
export function errorWithCallers(code: ErrorCode, message: string): UserError {
  const limit = Error.stackTraceLimit
  Error.stackTraceLimit = 100
  const error = new UserError(code, message)
  Error.stackTraceLimit = limit
  return error
}
