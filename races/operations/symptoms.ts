/**
 * Describes what is wrong with a run in words that do not depend on its particular keys, values and IDs. The words become the name of a
 * finding, which users list in `accept`, so changing them breaks their tests.
 */

import { thrownText } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { redact } from '../../core/redact.ts'
import { clip } from '../../core/text/text.ts'
import { findEffect } from '../oracle/effects.ts'
import { elementsOf, errorOf, isJsonObject } from '../oracle/outcome.ts'
import { isWithinPath } from '../oracle/outcome-pattern.ts'
import { type Execution, nameResult } from './executor.ts'
import type { Mismatch } from './object-spec.ts'
import { listArguments } from './scenario.ts'
import type { CallRecord } from './scenario-run.ts'

/** One thing that is wrong with a run. */
export interface Symptom {
  /** The description, such as `get returns the value of set`. */
  readonly text: string
  /** A coarser description, which leaves out the way in which a result is wrong. */
  readonly subject: string
  /** The ordinary description, if the symptom is only that an interrupted effect is repeated; see invocations.ts. */
  readonly plainText?: string
  /** The name of the function, if the symptom is that its effects differ. */
  readonly effect?: string | undefined
  /** Whether only the first run in a process can have the symptom; see first-use.ts. */
  readonly isFirstUse?: boolean
  readonly culprit?: CallRecord | undefined
  /** The closest sequential order, if the symptom is a difference from it. */
  readonly mismatch?: Mismatch
  /** A sentence with the particular values. */
  readonly explanation?: string | undefined
  /** The error that the symptom is about. */
  readonly cause?: unknown
}

const maxQuotedLength = 80

export function createSymptom(text: string, details: Partial<Symptom> = {}): Symptom {
  return { text, subject: text, ...details }
}

/** Lists the symptoms that no sequential order can excuse. */
export function listDirectSymptoms(execution: Execution): Symptom[] {
  const { steps, uncaught, calls, checkFailure } = execution
  const quoteError = (error: unknown): string => quote(thrownText(error), execution)
  const failedAssertions = calls.filter(({ outcome }) => outcome?.isError && isAssertionError(outcome.value))
  return [
    ...[...steps.excesses].map((text) => createSymptom(text)),
    ...uncaught.map((cause) => createSymptom(`nothing catches ${quoteError(cause)}`, { cause })),
    ...failedAssertions.flatMap((culprit) => describeCall(culprit, undefined, execution)),
    ...(checkFailure === undefined ? [] : [createSymptom(`check fails with ${quoteError(checkFailure)}`, { explanation: checkFailure })]),
  ]
}

/** Describes each difference between a run and a sequential order. */
export function describeMismatch(mismatch: Mismatch, execution: Execution): Symptom[] {
  const { node, culprit, expected } = mismatch
  const { outcome } = execution
  const listPaths = (): string[] => node.run.pattern.listDifferingPaths(outcome)
  if (culprit === undefined) {
    const stored = listPaths().filter((path) => !Object.keys(outcome.results).some((name) => isWithinPath(path, name)))
    if (stored.length === 0) return [createSymptom('generated values are shared or swapped', { mismatch })]
    const paths = stored.map((path) => generalize(path.replace(/^file .*[\\/]/, 'file '), execution))
    return paths.map((path) => createSymptom(`${path} differs at the end`, { mismatch, effect: findEffect(path) }))
  }
  const { name } = culprit.call.operation
  if (mismatch.isStuck) return [{ ...describeHang(culprit), mismatch }]
  if (expected === undefined && culprit.outcome?.isError === false)
    return [createSymptom(`${name} returns although it must wait`, { culprit, mismatch })]
  const root = nameResult(culprit.call)
  const [actual, right] = [culprit.outcome?.result, expected?.outcome?.result]
  const hasFields = [actual, right].every((result) => typeof result === 'object' && result !== null && errorOf(result) === undefined)
  const fields = (hasFields ? listPaths() : []).flatMap((path) =>
    path.startsWith(`${root}.`) ? generalize(path.slice(root.length + 1), execution) : [],
  )
  // `observe` often returns a tuple of unrelated counters.
  if (fields.length === 0 && culprit.call.id === 0 && Array.isArray(actual) && Array.isArray(right) && actual.length === right.length)
    for (const [index, element] of actual.entries())
      if (JSON.stringify(element) !== JSON.stringify(right[index])) fields.push(`element ${index}`)
  if (fields.length > 0) return fields.map((field) => createSymptom(`${name} returns a wrong ${field}`, { culprit, mismatch }))
  return [{ ...describeCall(culprit, right, execution), mismatch }]
}

/** Describes the outcome of a call that should have had another. */
export function describeCall(culprit: CallRecord, expected: Json | undefined, execution: Execution): Symptom {
  const { call, outcome } = culprit
  const { name } = call.operation
  if (outcome === undefined) return describeHang(culprit)
  if (outcome.isError)
    return createSymptom(`${name} throws ${quote(thrownText(outcome.value), execution)}`, { culprit, cause: outcome.value })
  const text =
    errorOf(expected) === undefined ? `returns ${describeResult(culprit, expected, execution)}` : 'returns although it must throw'
  return createSymptom(`${name} ${text}`, { culprit, subject: `${name} returns` })
}

export function describeHang(culprit: CallRecord): Symptom {
  return createSymptom(`${culprit.call.operation.name} never finishes`, { culprit })
}

function describeResult({ call, outcome }: CallRecord, expected: Json | undefined, execution: Execution): string {
  const result = outcome?.result ?? null
  if (result === null) return 'nothing'
  if (typeof result === 'boolean') return String(result)
  const findWriter = (value: Json | undefined): CallRecord | undefined =>
    execution.calls.find(
      (other) => other.call.id === value && other.call.operation.domains.some(({ supplies }) => supplies === 'uniqueNumber'),
    )
  const writer = typeof expected !== 'number' || findWriter(expected) !== undefined ? findWriter(result)?.call : undefined
  if (writer !== undefined) {
    const hasKeys = [call, writer].every(({ operation: { domains } }) => domains.length > 0 && domains[0]?.supplies === undefined)
    return hasKeys && listArguments(call)[0] !== listArguments(writer)[0] ? 'the value of another key' : 'the value of the wrong call'
  }
  if (typeof result === 'number') return typeof expected === 'number' ? `too ${result < expected ? 'little' : 'much'}` : 'a number'
  if (typeof result === 'string') return quote(result, execution)
  const [count, expectedCount] = [result, expected].map(
    (value) => (elementsOf(value) ?? Object.keys(isJsonObject(value) ? value : {})).length,
  )
  return count === expectedCount ? 'wrong elements' : `too ${(count as number) < (expectedCount as number) ? 'few' : 'many'} elements`
}

function quote(text: string, execution: Execution): string {
  // The name of a finding must not depend on whether a token is known to be a secret.
  const redacted = redact(text)
  const safe = redacted === text ? text : redacted.replace(/<\w+>/g, '*')
  return `"${clip(generalize(safe.trim().split('\n')[0] as string, execution), maxQuotedLength)}"`
}

/** Replaces the paths, numbers, tokens and arguments in a text with `*`. */
function generalize(text: string, { calls, plan }: Execution): string {
  const values = plan.operations.flatMap(({ domains }) => domains.flatMap((domain) => domain.values))
  const words = new Set(values.flatMap((value) => value.text.match(/(?<=')\w+(?=')/g) ?? []))
  if (calls.some(({ call }) => text !== '' && listArguments(call).includes(text))) return '*'
  return text
    .replace(/[^\s'"`]*[\\/][^\s'"`]*|-?[\w-]*\d[\w-]*(\.\d+)?|[\w-]{20,}/g, '*')
    .replace(/\w+/g, (word) => (words.has(word) ? '*' : word))
    .replace(/\B'|'\B|["`]/g, '')
}

/** Returns whether an error comes from `node:assert`, Chai, Vitest or Jest. */
function isAssertionError(error: unknown): boolean {
  return Object(error).name === 'AssertionError' || 'matcherResult' in Object(error)
}
