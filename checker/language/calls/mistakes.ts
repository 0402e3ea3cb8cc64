/**
 * Detects mistakes that leave no sign in the result of a model function: reading the clock or random numbers, returning a failure
 * message to `every` or `some`, which treat it as true, and keeping facts about objects in a weak collection outside the state.
 */
import crypto from 'node:crypto'
import { performance } from 'node:perf_hooks'
import { isInPlainEffect } from '../choices.ts'
import { calls, errorWithCallers, rethrow } from './call.ts'
import { directModelLocation, modelCallSite } from './source-location.ts'
import { type BuiltIn, type WrappedFunction, Wrappers } from './wrappers.ts'

/** The findings of one check. */
export class DiagnosticLog {
  readonly checksPurity: boolean
  readonly warnings: Set<string> = new Set()
  /** The source texts of the callbacks that have returned a message. Each is located once, because a stack trace is slow. */
  readonly callbacks: Set<string> = new Set()
  /** The warning for each single word that a callback has passed on. The word may be data; see `listPassedMessages`. */
  readonly words: Map<string, readonly string[]> = new Map()
  /**
   * Maps each `WeakMap` or `WeakSet` to the `calls.version` at which an effect first added to it. The entry becomes -1 once the code that
   * adds to it has been located.
   */
  readonly weakCollections: WeakMap<object, number> = new WeakMap()
  /** The innermost call of `runModelCode`. */
  running: { failure: Error | null; readonly needsLocation: boolean } | null = null

  constructor(checksPurity: boolean) {
    this.checksPurity = checksPurity
  }
}

let log: DiagnosticLog | null = null

/** Records the mistakes of `compute` in a log, or ignores them if it is `null`. The caller must install `mistakeWrappers`. */
export function logMistakes<T>(to: DiagnosticLog | null, compute: () => T): T {
  const outer = log
  log = to
  try {
    return compute()
  } finally {
    log = outer
  }
}

/** Returns the warnings of the running check. */
export function listMistakes(): readonly string[] {
  return [...(log?.warnings ?? [])]
}

/** Returns the warnings for words that reached `every` or `some`, as in `.map(check).every(Boolean)`, and that no state has held. */
export function listPassedMessages(stored: readonly unknown[]): readonly string[] {
  return [...(log?.words ?? [])].flatMap(([word, warnings]) => (stored.includes(word) ? [] : warnings))
}

/** Runs model code that does not go through `callModel`, such as `state`. Throws if it is impure, even if it catches the error. */
export function runModelCode<T>(run: () => T, needsLocation = false): T {
  if (log === null) return run()
  const outer = log.running
  const running: DiagnosticLog['running'] = { failure: null, needsLocation }
  log.running = running
  try {
    const result = run()
    if (running.failure !== null) throw running.failure
    return result
  } finally {
    log.running = outer
  }
}

const clock = 'reads the clock; keep the time in the state, and advance it in an action'
const random = 'is random; list the possible values with `each` or `choose`, or take IDs from a counter in the state'

export const mistakeWrappers: Wrappers = new Wrappers(() => [
  [Array.prototype, 'every', (original) => wrapQuantifier('every', original)],
  [Array.prototype, 'some', (original) => wrapQuantifier('some', original)],
  [WeakMap.prototype, 'set', wrapWeakInsertion],
  [WeakSet.prototype, 'add', wrapWeakInsertion],
  ...forbid(Date, 'Date', ['now'], clock),
  [globalThis, 'Date', wrapDate],
  // Keeps `date.constructor === Date` true.
  [Date.prototype, 'constructor', wrapDate],
  ...forbid(Object.getPrototypeOf(performance), 'performance', ['now'], clock),
  ...forbid(process.hrtime, 'process.hrtime', ['bigint'], clock),
  ...forbid(process, 'process', ['hrtime'], clock),
  ...forbid(Math, 'Math', ['random'], random),
  ...forbid(crypto, 'crypto', ['randomUUID', 'randomBytes', 'randomInt', 'randomFillSync'], random),
  ...forbid(Object.getPrototypeOf(crypto.webcrypto), 'crypto', ['randomUUID', 'getRandomValues'], random),
])

function forbid(owner: object, ownerName: string, names: readonly string[], advice: string): WrappedFunction[] {
  return names.map((name) => [owner, name, (original) => new Proxy(original, trapCalls(`${ownerName}.${name}()`, advice))])
}

function trapCalls(expression: string, advice: string): ProxyHandler<BuiltIn> {
  return {
    apply: (target, self, args) => {
      reportImpurity(expression, advice)
      return Reflect.apply(target, self, args)
    },
  }
}

function wrapDate(original: BuiltIn): BuiltIn {
  const wrapper: BuiltIn = new Proxy(original, {
    ...trapCalls('Date()', clock),
    construct: (target, args, newTarget) => {
      if (args.length === 0) reportImpurity('new Date()', clock)
      return Reflect.construct(target, args, newTarget === wrapper ? target : newTarget)
    },
  })
  return wrapper
}

function reportImpurity(expression: string, advice: string): void {
  if (log === null || !log.checksPurity || (calls.current === null && log.running === null)) return
  const error = errorWithCallers('impure', `it is impure, because ${expression} ${advice}`)
  const site = modelCallSite(error)
  if (site === null) return
  if (!site.isThroughLibrary) {
    // The engine applies the events of monitors after the effect has returned, and reports their errors without a location.
    if (log.running?.needsLocation) error.message = `${site.location}: ${error.message}`
    if (log.running !== null) log.running.failure ??= error
    rethrow(error)
  }
  // A library may need the value only for a log or a cache, and the model's author cannot change it.
  log.warnings.add(`${site.location}: a library calls ${expression}. If the model depends on the value, it is impure: the call ${advice}.`)
}

function wrapWeakInsertion(original: BuiltIn): BuiltIn {
  return function insert(key, value) {
    const result = original.call(this, key, value)
    if (log?.checksPurity && isInPlainEffect() && this !== log.weakCollections) reportSideTable(log, this as object, insert)
    return result
  }
}

/** Warns if the model's own code adds to a collection that outlives a call. Libraries use those as caches. */
function reportSideTable({ weakCollections, warnings }: DiagnosticLog, collection: object, wrapper: BuiltIn): void {
  const first = weakCollections.get(collection)
  if (first === -1 || first === calls.version) return
  weakCollections.set(collection, first === undefined ? calls.version : -1)
  if (first === undefined) return
  const error = new Error()
  Error.captureStackTrace(error, wrapper)
  const location = directModelLocation(error)
  if (location !== '')
    warnings.add(
      `${location}: an effect adds to a WeakMap or WeakSet outside the state, but the next step gets new objects and will not find the entry. ` +
        'Unless it is only a cache, use a Map or Set in the state.',
    )
}

function wrapQuantifier(name: string, original: BuiltIn): BuiltIn {
  return function (test, self) {
    const isWatched = log !== null && (calls.current !== null || log.running !== null)
    return original.call(this, isWatched ? watchForMessages(name, test as Predicate, self) : test, self)
  }
}

type Predicate = (element: unknown, index: number, all: unknown) => unknown

/** Wraps the callback of `every` or `some`, so that it warns if it returns a failure message. */
export function watchForMessages(quantifier: string, test: Predicate, self: unknown): Predicate {
  if (typeof test !== 'function') return test
  let text = ''
  let hasTrue = false
  return (element, index, all) => {
    // `Boolean` would hide the messages in `list.map(check).every(Boolean)`.
    const result = test === Boolean ? element : test.call(self, element, index, all)
    if (result === true) hasTrue = true
    else if (typeof result === 'string') text = result
    if (text !== '' && isMessage(text, test, hasTrue)) reportMessage(quantifier, String(test))
    else if (text !== '' && element === text && log?.words.has(text) === false) log.words.set(text, describeMessage(quantifier))
    return Boolean(result)
  }
}

/** Matches source text that can produce a string instead of only reading one: a literal, `||`, a conditional or a call. */
const producesString = /['"`]|\|\||\?[^.]|\bif\b|[\w$]\(/

/**
 * Returns whether a string that a predicate returned is a failure message. A single word that is only read is data, as in
 * `nodes.some((node) => node.leader)`, unless another element gave `true`.
 */
function isMessage(text: string, test: Predicate, hasTrue: boolean): boolean {
  return hasTrue || text.includes(' ') || (test !== Boolean && producesString.test(String(test)))
}

function reportMessage(quantifier: string, source: string): void {
  if (log === null || log.callbacks.has(source)) return
  log.callbacks.add(source)
  for (const warning of describeMessage(quantifier)) log.warnings.add(warning)
}

/** Returns the warning for the current call of `every` or `some`, or none if a library made it. */
function describeMessage(quantifier: string): string[] {
  const site = modelCallSite(errorWithCallers('bad-model', ''))
  if (site?.isThroughLibrary) return []
  const remedy = quantifier === 'every' ? 'use everyOf(elements, check)' : 'compare it with `=== true`, or use everyOf(elements, check)'
  return [
    `${site === null ? '' : `${site.location}: `}the callback of \`${quantifier}\` returned a string, which counts as true, so a ` +
      `violation may have been missed. If it is a failure message, ${remedy}; otherwise return a boolean.`,
  ]
}
