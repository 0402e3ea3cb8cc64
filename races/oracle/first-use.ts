/**
 * Judges the first run of a search. It is concurrent, because it is the only one in which state that `setup` cannot reset, such as a client
 * in a module variable, is initialized. It cannot be repeated, and may differ from every later run without any race, so only clear signs of
 * one count.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import type { RaceExecution } from '../executor.ts'
import type { RaceLogEntry } from '../scheduler/types.ts'
import { type ComparisonRules, compareExecution, type SerialReference, type SerialViolation } from './comparison.ts'
import { isEffectName } from './effects.ts'
import { elementsOf, type RaceOutcome } from './outcome.ts'
import { isFailure, isRejection } from './refusal.ts'

/** The outcome and the log of a run. */
type RunDigest = { readonly outcome: RaceOutcome; readonly log: readonly RaceLogEntry[] }

/** Work that the first run has done more often than any serial run. */
export interface FirstUseWork {
  /** The kind of work, such as `effect POST /token`. */
  readonly name: string
  /** Whether it has done the same thing twice. Work that later runs skip is no race if it is done once, or once for each user. */
  readonly isRepeated: boolean
}

/** Lists the kinds of effect and insertion of which the first run has more than later ones. */
export function listFirstUseWork(first: RunDigest, serial: readonly RunDigest[]): FirstUseWork[] {
  const usual = serial.map(groupWork)
  return [...groupWork(first)].flatMap(([name, contents]) => {
    const surplus = contents.length - Math.max(...usual.map((work) => work.get(name)?.length ?? 0))
    return surplus > 0 ? [{ name, isRepeated: surplus > 1 && new Set(contents).size < contents.length }] : []
  })
}

/** Lists the contents of a run's effects and insertions by their kind, without the long words that may be generated. */
function groupWork({ outcome, log }: RunDigest): Map<string, string[]> {
  const groups = new Map<string, string[]>()
  const add = (kind: string, content: unknown): unknown =>
    getOrMake(groups, kind, () => []).push(maskWords(JSON.stringify(content), /[\w:.-]{8,}/g))
  for (const [name, payloads] of Object.entries(outcome.state).filter(([one]) => isEffectName(one)))
    for (const payload of elementsOf(payloads) ?? []) add(maskWords(name, /(?<=\/)(?!v\d+\b)[^/]+/g), [name, payload])
  for (const { text, request, error, isEmpty, rowCount } of log)
    if (request?.kind === 'table' && request.isInsert && error === undefined && !isEmpty && rowCount !== 0)
      add(`an insertion into ${request.writes}`, text)
  return groups
}

/** Replaces the words that may be generated, which are those that have a digit or are long. */
function maskWords(text: string, words: RegExp): string {
  return text.replace(words, (word) => (word.length >= 20 || /\d/.test(word) ? '*' : word))
}

/** Returns how the first run is wrong, or `null`. */
export function findFirstUseViolation(
  first: RaceExecution,
  work: readonly FirstUseWork[],
  serial: readonly SerialReference[],
  rules: ComparisonRules,
): SerialViolation | null {
  const { run, outcome, conflicts } = first
  const patterns = serial.flatMap((reference) => reference.patterns)
  const resultOf = ({ results }: RaceOutcome, name: string): unknown => results[name] ?? null
  const isUnsuccessful = (other: RaceOutcome, name: string): boolean => resultOf(other, name) === null || isRejection(other.results[name])
  // A call may find nothing because no run has preceded it. That does not explain why another call gets the result that it should have.
  const isTurnedAway = (name: string): boolean =>
    isUnsuccessful(outcome, name) &&
    !conflicts.includes(name) &&
    patterns.every((pattern) => !isUnsuccessful(pattern.outcome, name)) &&
    rules.calls.some((other) =>
      patterns.some((pattern) => {
        const results = { ...outcome.results, [name]: outcome.results[other] ?? null }
        return !pattern.compare({ ...outcome, results }).results.includes(name)
      }),
    )
  // The rules for a test with `check` leave the data and the successful results alone.
  const withoutEffects = { ...first, outcome: { ...outcome, state: {} } }
  const { violation } = compareExecution(withoutEffects, serial, { ...rules, hasCheck: true })
  if (violation?.kind === 'threw') {
    if (isFailure(violation.cause, outcome.results[violation.call], run.serverErrors) || isTurnedAway(violation.call)) return violation
  } else if (violation !== null && violation.kind !== 'outcome') return violation
  const repeated = work.find(({ isRepeated }) => isRepeated)
  if (repeated !== undefined) return { kind: 'repeated', name: repeated.name }
  return !rules.hasCheck && rules.calls.some(isTurnedAway) ? { kind: 'outcome' } : null
}

/**
 * Returns how the first run is wrong, if that is also why the serial run after it has failed. That is so if the call that begins the serial
 * run got further in the first one before it was stuck, or if the first run has repeated an operation that the serial run lacks.
 */
export function findLastingViolation(first: RaceExecution, serial: RaceExecution): SerialViolation | null {
  const listOperations = ({ run }: RaceExecution, name?: string): string[] =>
    run.log.flatMap(({ call, text, request }) => (request === undefined || call !== (name ?? call) ? [] : maskWords(text, /\w+/g)))
  const leader = serial.run.log[0]?.call
  if (first.stuck.length > 0) {
    const isEarlier = serial.stuck.includes(leader ?? '') && listOperations(serial, leader).length < listOperations(first, leader).length
    return isEarlier ? { kind: 'stuck', calls: first.stuck } : null
  }
  const later = new Set(listOperations(serial))
  const own = listOperations(first).filter((text) => !later.has(text))
  return first.checkFailure !== null && new Set(own).size < own.length ? { kind: 'check', ...first.checkFailure } : null
}
