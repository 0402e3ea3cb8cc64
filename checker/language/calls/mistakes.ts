/**
 * Detects mistakes that leave no sign in the result of a model function: reading the clock or random numbers, returning a failure
 * message to `every` or `some`, which treat it as true, and keeping facts about objects in a weak collection outside the state.
 */

import crypto from 'node:crypto'
import { performance } from 'node:perf_hooks'
import { CaveatLog, type Caveats } from '../../../core/caveats.ts'
import { uniqBy } from '../../../core/collections.ts'
import { badModel } from '../../../core/errors.ts'
import { createGap, formatGapName, type Gap, getGapKind } from '../../../core/gaps.ts'
import { isInPlainEffect } from '../choices.ts'
import { calls, errorWithCallers, rethrow } from './call.ts'
import { directModelLocation, modelCallSite } from './source-location.ts'
import { type BuiltIn, type WrappedFunction, Wrappers } from './wrappers.ts'

/** A string that the callback of `every` or `some` has returned. */
interface ReturnedString {
  /** The location of the call and the name of the quantifier, or `null` if a library made the call. */
  readonly site: { readonly prefix: string; readonly quantifier: string } | null
  /** Whether the string has spaces, or another element gave `true`. Otherwise it may also be data that the model has computed. */
  readonly looksLikeMessage: boolean
  /** Whether the string was an element of the list. */
  readonly isPassedOn: boolean
}

/** The findings of one check. */
export class DiagnosticLog {
  readonly checksPurity: boolean
  readonly caveats: CaveatLog = new CaveatLog()
  /** Whether a callback has returned an element that is `true`. Until then, lists hold data, and not the results of checks. */
  hasPassedOnTrue = false
  /** The strings that callbacks have returned, and that are failure messages unless a state holds them; see `reviewReturnedStrings`. */
  readonly strings: Map<string, ReturnedString> = new Map()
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

/** Returns the caveats of the running check. */
export function listMistakes(): Caveats {
  return log?.caveats.list() ?? {}
}

/**
 * Judges the strings that reached `every` or `some`, as in `.map(check).every(Boolean)`. Returns the gaps of a check, with one for each
 * place that has returned a string that is not data.
 * @param gaps includes those about the strings of other threads, and of the search before a checkpoint
 * @param stored the primitives of all states, which are data
 * @param isComplete whether the search has stored every state
 * @throws UserError `bad-model` if one is a failure message
 */
export function reviewReturnedStrings(gaps: readonly Gap[], stored: readonly unknown[], isComplete: boolean): readonly Gap[] {
  const isOfString = (gap: Gap): boolean => getGapKind(gap) === 'string-as-condition'
  const own = [...(log?.strings ?? [])].flatMap(([text, { site, looksLikeMessage, isPassedOn }]) => {
    if (site === null || stored.includes(text) || (isPassedOn && !looksLikeMessage && !log?.hasPassedOnTrue)) return []
    if (isComplete && looksLikeMessage) throw badModel(site.prefix + describeMessage(site.quantifier, text))
    return toStringGap(site, text)
  })
  const isData = ({ name }: Gap): boolean =>
    stored.some((one) => typeof one === 'string' && name === formatGapName('string-as-condition', one))
  const others = gaps.filter((gap) => isOfString(gap) && !isData(gap))
  return [...gaps.filter((gap) => !isOfString(gap)), ...uniqBy([...own, ...others], ({ cause }) => cause)]
}

function toStringGap({ prefix, quantifier }: NonNullable<ReturnedString['site']>, subject: string): Gap {
  const cause = `${prefix}the callback of \`${quantifier}\` returned a string, which counts as true and can hide a violation.`
  return createGap('string-as-condition', { subject, cause })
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
  log.caveats.addUntested(
    `${site.location}: a library calls ${expression}, and no other value than the real one was tried. The call ${advice}.`,
  )
}

function wrapWeakInsertion(original: BuiltIn): BuiltIn {
  return function insert(key, value) {
    const result = original.call(this, key, value)
    if (log?.checksPurity && isInPlainEffect() && this !== log.weakCollections) reportSideTable(log, this as object, insert)
    return result
  }
}

/** Reports a gap if the model's own code adds to a collection that outlives a call. Libraries use those as caches. */
function reportSideTable({ weakCollections, caveats }: DiagnosticLog, collection: object, wrapper: BuiltIn): void {
  const first = weakCollections.get(collection)
  if (first === -1 || first === calls.version) return
  weakCollections.set(collection, first === undefined ? calls.version : -1)
  if (first === undefined) return
  const error = new Error()
  Error.captureStackTrace(error, wrapper)
  const location = directModelLocation(error)
  const cause = `${location}: an effect adds to a WeakMap or WeakSet outside the state, but the next step gets new objects and will not find the entry.`
  if (location !== '') caveats.addGap(createGap('weak-collection', { cause }))
}

function wrapQuantifier(name: string, original: BuiltIn): BuiltIn {
  return function (test, self) {
    const isWatched = log !== null && (calls.current !== null || log.running !== null)
    return original.call(this, isWatched ? watchForMessages(name, test as Predicate, self) : test, self)
  }
}

type Predicate = (element: unknown, index: number, all: unknown) => unknown

/**
 * Wraps the callback of `every` or `some`, so that a failure message does not count as true. A message that the callback spells out is an
 * error at once. Any other string may be data, as in `nodes.some((node) => node.leader)`, and is judged after the search.
 */
export function watchForMessages(quantifier: string, test: Predicate, self: unknown): Predicate {
  if (typeof test !== 'function') return test
  let text = ''
  let isPassedOn = false
  let hasTrue = false
  return (element, index, all) => {
    // `Boolean` would hide the messages in `list.map(check).every(Boolean)`.
    const result = test === Boolean ? element : test.call(self, element, index, all)
    if (result === true && element === true && log !== null) log.hasPassedOnTrue = true
    if (result === true) hasTrue = true
    else if (typeof result === 'string' && result !== '') [text, isPassedOn] = [result, result === element]
    if (text !== '' && (result === true || result === text)) noteString(quantifier, String(test), text, isPassedOn, hasTrue)
    return Boolean(result)
  }
}

/** Matches the start of a string literal that is an alternative result, as in `ok || 'overdrawn'`. The group is its text up to any `${`. */
const resultLiteral = /(?:\|\||[?:]|=>|\breturn)\s*['"`]([^'"`$\\]*)/g
/** Matches source text that can produce a string instead of only looking one up: a literal, `||`, a conditional or a call. */
const producesString = /['"`]|\|\||\?[^.]|\bif\b|[\w$](?<!\.(?:get|at|trim))\(/

function noteString(quantifier: string, source: string, text: string, isPassedOn: boolean, hasTrue: boolean): void {
  if (log === null || !(isPassedOn || hasTrue || producesString.test(source))) return
  const known = log.strings.get(text)
  if (known?.site === null) return
  const looksLikeMessage = hasTrue || (text.includes(' ') && (!isPassedOn || log.hasPassedOnTrue))
  const isSpelledOut = [...source.matchAll(resultLiteral)].some(
    ([, start = '']) => start === text || (start !== '' && looksLikeMessage && text.startsWith(start)),
  )
  // A stack trace is slow, so each string is located once.
  if (!isSpelledOut && known !== undefined && (known.looksLikeMessage || !looksLikeMessage)) return
  const error = errorWithCallers('bad-model', describeMessage(quantifier, text))
  const caller = modelCallSite(error)
  const site = caller?.isThroughLibrary ? null : { prefix: caller === null ? '' : `${caller.location}: `, quantifier }
  if (isSpelledOut && site !== null) rethrow(error)
  log.strings.set(text, { site, looksLikeMessage, isPassedOn })
  if (site !== null && looksLikeMessage) log.caveats.addGap(toStringGap(site, text))
}

function describeMessage(quantifier: string, returned: string): string {
  const remedy = quantifier === 'every' ? 'use everyOf(elements, check)' : 'compare it with `=== true`, or use everyOf(elements, check)'
  return `the callback of \`${quantifier}\` returned ${JSON.stringify(returned)}, which counts as true and can hide a violation. If it is a failure message, ${remedy}; otherwise return a boolean.`
}
