/**
 * Checks the final reads of sets and logs, element by element. An element's final state needs an origin, which is an update or the initial
 * state, that no acknowledged opposite update supersedes. Acknowledged appends get the first copies of a value, so the rule also counts.
 */

import { getOrMake } from '../../core/get-or-make.ts'
import { showValue } from '../../core/value.ts'
import type { Violated } from '../decision.ts'
import { nameActor } from '../operation-text.ts'
import type { Operation } from '../spec.ts'
import { createViolation, describeResult, explainThinAirRead } from './collection-guarantees.ts'
import { type Element, type ElementHistory, markListed, type Read, type Update } from './element-history.ts'
import { describePlace, formatCount } from './phrases.ts'
import { realTimeAssumption } from './write-order.ts'

/** Finds a final read that does not result from all acknowledged updates and some indeterminate ones. */
export function findWrongElement(history: ElementHistory, reads: readonly Operation[], objectsTo: 'losses' | 'all'): Violated | null {
  const firstSightings = new Map<Element, { readonly read: Read; readonly isPresent: boolean }>()
  for (const read of reads.flatMap((operation) => history.reads.get(operation) ?? [])) {
    markListed(read)
    const wrong = read.scope.filter((element) => !hasOrigin(history, read, element))
    const lost = wrong.filter(({ listedBy }) => listedBy !== read)
    if (lost[0] !== undefined) return explainElement(history, read, lost[0], lost.length > 1 ? ` (${lost.length - 1} more missing)` : '')
    if (objectsTo === 'losses') continue
    if (wrong[0] !== undefined) return explainElement(history, read, wrong[0])
    if (read.surplus !== undefined) {
      const { copies, additions } = read.surplus
      const reason = history.isLog ? `the appends explain only ${copies - 1}` : 'it is a set'
      const sentence = `duplicate element: at the end ${describeResult(read, read.surplus, true)}, although ${reason}`
      return createViolation(read, listOperations(additions), sentence)
    }
    // Either of two concurrent updates may win, but `read` and `contains` must show the same winner.
    for (const element of read.scope.filter(({ removals }) => removals.length > 0)) {
      const isPresent = element.listedBy === read
      const first = getOrMake(firstSightings, element, () => ({ read, isPresent }))
      if (first.isPresent === isPresent || ![...element.additions, ...element.removals].every(isAcknowledged)) continue
      const results = `${describeResult(first.read, element, !isPresent)}, but ${describeResult(read, element, isPresent)}`
      return createViolation(read, [first.read.operation], `divergent reads: at the end ${results}`)
    }
  }
  return null
}

function hasOrigin(history: ElementHistory, read: Read, element: Element): boolean {
  const isPresent = element.listedBy === read
  const opposites = listOpposites(element, isPresent)
  if (opposites.length === 0 && element.isInitial === isPresent) return true
  // The latest updates are the likeliest both to survive and to supersede.
  const survives = (origin: Update): boolean =>
    opposites.findLast((other) => origin.operation.call < other.operation.call && history.isOlder(origin, other)) === undefined
  return history.listOrigins(read, element, isPresent).findLast(survives) !== undefined
}

function explainElement(history: ElementHistory, read: Read, element: Element, others = ''): Violated {
  const isPresent = element.listedBy === read
  const origins = listOperations(history.listOrigins(read, element, isPresent))
  const copies = read.scope.filter(({ value }) => value === element.value)
  const opposites = listOperations(copies.flatMap((copy) => listOpposites(copy, isPresent)))
  const last = opposites.at(-1)
  if (last === undefined) return explainThinAirRead(read, element, isPresent)
  if (!isPresent && origins.length === 0) {
    const found = copies.filter(({ listedBy }) => listedBy === read).length
    const count = found === 0 ? '' : `, which lists it only ${formatCount(found, 'time')}`
    const sentence = `lost write: ${nameActor(last)} added ${showValue(element.value)}${describePlace('to', last)}, which was acknowledged, but it is missing from the final read by ${nameActor(read.operation)}${count}${others}`
    return createViolation(read, opposites, sentence)
  }
  const reason = isPresent ? 'an acknowledged removal follows every addition' : 'an acknowledged addition follows every removal'
  const assumption = history.usesTimes && origins.some(({ process }) => process !== last.process) ? realTimeAssumption : ''
  const sentence = `wrong final state: ${describeResult(read, element, isPresent)}, although ${reason} of it${others}${assumption}`
  return createViolation(read, [...origins, ...opposites], sentence)
}

/** Returns the acknowledged updates that contradict the presence, or the absence, of an element. */
function listOpposites({ additions, removals }: Element, isPresent: boolean): Update[] {
  return (isPresent ? removals : additions).filter(isAcknowledged)
}

function isAcknowledged({ operation }: Update): boolean {
  return operation.completion === 'ok'
}

function listOperations(updates: readonly Update[]): Operation[] {
  return updates.map(({ operation }) => operation)
}
