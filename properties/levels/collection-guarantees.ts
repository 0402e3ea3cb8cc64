/**
 * The session guarantees for sets and logs. They treat each element as a register that is present or absent, with two differences: a read
 * that lists an update must itself reflect the update's dependencies, and a log must list those first. The results of updates are not reads.
 */

import { showValue } from '../../core/value.ts'
import type { Decision, Violated } from '../decision.ts'
import { checkLinearizable } from '../linearizability/linearizable.ts'
import { nameActor } from '../operation-text.ts'
import type { Operation } from '../spec.ts'
import { type Element, ElementHistory, isRead, type Read, type Update } from './element-history.ts'
import { type Conflict, ElementScan, hasDependencies, type Preference, type Requirement } from './element-scan.ts'
import type { SessionLevel } from './names.ts'
import { describeCall, describePlace } from './phrases.ts'
import { inapplicable, keyName, type LevelOptions, type Problem } from './problem.ts'
import { countParallelCalls } from './session-order.ts'
import { realTimeAssumption } from './write-order.ts'

const algorithm = 'elements of each read'
/** The number of parallel reads of one client from which linearizability is tried first, since the scan tracks dependencies for each. */
const wideBatch = 256

const anomalies: Readonly<Record<SessionLevel, string>> = {
  'read-your-writes': 'stale read',
  'monotonic-reads': 'non-monotonic read',
  'monotonic-writes': 'reordered writes',
  'writes-follow-reads': 'causality violation',
}

/**
 * The rankings with which a scan guesses the update that a read observed. The update that began first constrains later reads least, and the
 * one that ended first leaves the most updates to explain them.
 */
const preferences: readonly Preference[] = [({ operation }) => operation.call, ({ confirmation }) => confirmation.return]

export function checkCollectionGuarantee(problem: Problem, options: LevelOptions, level: SessionLevel): Decision {
  const { spec, operations, initial, budget } = problem
  if (!operations.some(({ f }) => f === 'read' || f === 'contains')) return inapplicable(algorithm, 'no read returned a list of elements')
  const history = new ElementHistory(problem, options)
  const impossible = explainImpossibleRead(history)
  if (impossible !== undefined) return impossible
  // Linearizability implies every guarantee, unless equal timestamps let calls overlap that their session orders.
  const isLinearizable = (share: number): boolean => {
    if (operations.some((one) => one.completion !== 'info' && (one.sessionReturn ?? one.return) < one.return)) return false
    const parts = operations.map((operation) => ({ ...operation, objectName: history.partOf(operation) }))
    return checkLinearizable(parts, spec, initial, budget.part(share), { evidence: 'any' }).decision.verdict === 'holds'
  }
  const holds: Decision = { verdict: 'holds', algorithm, witness: null }
  if (hasDependencies(level) && countParallelCalls([...history.reads.keys()]) >= wideBatch && isLinearizable(0.25)) return holds
  const conflict = new ElementScan(history, level).findConflict()
  if (conflict !== undefined) return explainConflict(history, level, conflict)
  const doubt = operations.some(({ f }) => f === 'get')
    ? 'a get does not show which other entries the log had; read the whole log instead'
    : findDoubt(history, options, level)
  if (doubt === undefined || isLinearizable(1)) return holds
  return { verdict: 'unknown', algorithm, limit: 'ambiguous', reached: doubt }
}

/** Returns why a history without a certain conflict may still violate the guarantee, or undefined if it holds. */
function findDoubt(history: ElementHistory, options: LevelOptions, level: SessionLevel): string | undefined {
  const { problem, isAmbiguous, isLog } = history
  const onlyGrows = !problem.operations.some(({ f }) => f === 'remove')
  // In these cases it does not matter which update a read observed.
  if (!isAmbiguous || level === 'read-your-writes' || (level === 'monotonic-reads' && onlyGrows)) return undefined
  const assigned = isLog ? new ElementHistory(problem, options, 'call') : history
  const isPossible = assigned.cycle === undefined && assigned.impossible === undefined
  if (isPossible && preferences.some((preference) => new ElementScan(assigned, level, preference).findConflict() === undefined))
    return undefined
  return 'the verdict depends on which of several updates of an element a read observed; add each element only once, and remove none'
}

/** Explains a read that no updates can have preceded, which violates every guarantee. */
function explainImpossibleRead({ impossible, cycle }: ElementHistory): Violated | undefined {
  if (impossible !== undefined) return explainThinAirRead(impossible.read, impossible.element, impossible.isPresent)
  if (cycle === undefined) return undefined
  const read = cycle.find((step, i) => isRead(step) && step.sources.includes(cycle[(i + 1) % cycle.length] as Update)) as Read
  const sentence = `causal cycle: ${nameActor(read.operation)}'s ${describeCall(read.operation)} reflects an update that depends on that read`
  return createViolation(
    read,
    cycle.map(({ operation }) => operation),
    sentence,
  )
}

export function explainThinAirRead(read: Read, element: Element, isPresent: boolean): Violated {
  const reason = isPresent ? 'nothing had added it' : 'it was there initially and nothing had removed it'
  return createViolation(read, [], `thin-air read: ${describeResult(read, element, isPresent)}, although ${reason}`)
}

function explainConflict(history: ElementHistory, level: SessionLevel, conflict: Conflict): Violated {
  const { read, element, isPresent, floor, isMisplaced } = conflict
  const decisive = floor[0] as Requirement
  const update = (decisive.updates[0] as Update).operation
  const older = isMisplaced ? [] : history.listOrigins(read, element, isPresent)
  const evidence = [
    ...(older.length === 0 ? [decisive] : floor).flatMap(listEvidence),
    ...older.flatMap(({ operation, confirmation }) => [operation, confirmation]),
  ]
  const assumesRealTime = history.usesTimes && older.some(({ operation }) => operation.process !== update.process)
  const result = isMisplaced
    ? `${nameActor(read.operation)} found ${showValue(element.value)} after ${showValue(decisive.dependent?.element.value ?? null)}${describePlace('in', read.operation)}`
    : describeResult(read, element, isPresent)
  const reason = describeRequirement(level, decisive, conflict)
  return createViolation(read, evidence, `${anomalies[level]}: ${result}, ${reason}${assumesRealTime ? realTimeAssumption : ''}`)
}

function describeRequirement(level: SessionLevel, { updates, dependent }: Requirement, { read, isPresent, isMisplaced }: Conflict): string {
  const update = (updates[0] as Update).operation
  const describe = (operation: Operation): string => describeUpdate(operation, read.operation)
  if (level === 'read-your-writes') return `after it had ${describe(update)}`
  if (dependent === undefined) return `after an earlier read of its own had shown it ${isPresent ? 'gone' : 'there'}`
  const author = nameActor(dependent.operation)
  const cause = level === 'monotonic-writes' ? describe(update) : `observed that ${nameActor(update)} ${describe(update)}`
  const effect = describe(dependent.operation)
  return isMisplaced
    ? `but ${author} ${cause}, and then ${effect}`
    : `although it saw that ${author} ${effect}, and ${author} had first ${cause}`
}

/** Describes an update, such as `added 1`, and names its key if that differs from the read's. */
function describeUpdate(update: Operation, read: Operation): string {
  const [verb, preposition] = update.f === 'remove' ? ['removed', 'from'] : [update.f === 'append' ? 'appended' : 'added', 'to']
  return `${verb} ${showValue(update.input)}${keyName(update) === keyName(read) ? '' : describePlace(preposition, update)}`
}

export function describeResult({ operation }: Read, { value, copies }: Element, isPresent: boolean): string {
  const what = copies === 1 ? showValue(value) : `${copies} copies of ${showValue(value)}`
  return `${nameActor(operation)} ${isPresent ? 'found' : 'did not find'} ${what}${describePlace('in', operation)}`
}

function listEvidence({ updates, trail }: Requirement): Operation[] {
  const operations = updates.map(({ operation }) => operation)
  for (let link = trail; link !== undefined; link = link.rest) operations.push(link.operation)
  return operations
}

export function createViolation({ operation }: Read, evidence: readonly Operation[], sentence: string): Violated {
  const core = [...new Set([operation, ...evidence])].sort((a, b) => a.call - b.call)
  return { verdict: 'violated', algorithm, sentence, failing: operation, core }
}
