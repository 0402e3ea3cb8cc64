/** A brute-force reference for register histories: it sorts events by time, pairs calls with completions, and tries every order. */
import sortBy from 'lodash/sortBy.js'
import type { Fields } from './damaged-records.ts'
import { type Action, hasLinearization } from './try-all-orders.ts'

export interface ReferenceVerdict {
  /** `unknown` if no informative operation completed, or the verdict depends on an unspecified initial value. */
  readonly verdict: 'holds' | 'violated' | 'unknown'
  /** The number of writes that may have happened, plus reads that returned a result. */
  readonly operations: number
}

/**
 * Checks the events for linearizability. Returns `unclear` if they are malformed or lack a field that the verdict needs.
 * @param initial the initial value; null if it is unspecified
 */
export function checkByBruteForce(lines: readonly Fields[], initial: string | null, nilIsValue: boolean): ReferenceVerdict | 'unclear' {
  const times = lines.flatMap(({ time }) => (typeof time === 'number' ? [time] : []))
  const isOrdered = times.every((time, i) => i === 0 || time > (times[i - 1] as number))
  if (!isOrdered && times.length < lines.length) return 'unclear'
  const events = isOrdered ? lines : sortBy(lines, 'time')
  const open = new Map<unknown, { readonly call: Fields; readonly at: number }>()
  const ended: { readonly call: Fields; readonly at: number; readonly end?: Fields; readonly until: number }[] = []
  for (const [at, event] of events.entries()) {
    const { process, type } = event
    const called = open.get(process)
    if (process === undefined || type === undefined || (type === 'invoke') === (called !== undefined)) return 'unclear'
    if (called === undefined) open.set(process, { call: event, at })
    else if (event['f'] !== undefined && event['f'] !== called.call['f']) return 'unclear'
    else {
      ended.push({ ...called, end: event, until: type === 'info' ? Number.POSITIVE_INFINITY : at })
      // A crashed process cannot invoke anything else.
      if (type === 'info') open.set(process, { call: { type: 'crashed' }, at: -1 })
      else open.delete(process)
    }
  }
  for (const { call, at } of open.values()) if (at >= 0) ended.push({ call, at, until: Number.POSITIVE_INFINITY })
  const actions: Action[] = []
  /** Maps each value to the time at which its first read returned. `failed` has the time at which its first failed write was called. */
  const found = new Map<string, number>()
  const failed = new Map<string, number>()
  const noteFirst = (firsts: Map<string, number>, value: string, at: number): unknown =>
    firsts.set(value, Math.min(at, firsts.get(value) ?? at))
  const keys = new Set(ended.map(({ call }) => call['key']))
  if (keys.size > 1) return 'unclear'
  for (const { call, at, end, until } of ended) {
    const type = end?.['type'] ?? 'info'
    if (end?.['key'] !== undefined && end['key'] !== call['key']) return 'unclear'
    if (call['f'] === undefined) return 'unclear'
    if (type === 'fail') noteFirst(failed, JSON.stringify(call['value'] ?? null), at)
    if (type === 'fail') continue
    const isRead = call['f'] === 'read' || call['f'] === 'get'
    if (isRead && type === 'info') continue
    const value = isRead ? end?.['value'] : argumentOf(call['value'], end?.['value'], nilIsValue)
    if (value === undefined) return 'unclear'
    if (isRead && value === null && !nilIsValue) continue
    const shown = JSON.stringify(value)
    if (isRead) noteFirst(found, shown, until)
    actions.push({ call: at, return: until, apply: (state) => (!isRead ? shown : state === shown ? state : undefined) })
  }
  if (actions.every((action) => action.return === Number.POSITIVE_INFINITY)) return { verdict: 'unknown', operations: actions.length }
  const holdsFrom = (start: string): boolean => hasLinearization(actions, start)
  const hasExplainingInitial =
    initial === null && [...found].some(([start, read]) => read < (failed.get(start) ?? Number.POSITIVE_INFINITY) && holdsFrom(start))
  return {
    verdict: holdsFrom(JSON.stringify(initial)) ? 'holds' : hasExplainingInitial ? 'unknown' : 'violated',
    operations: actions.length,
  }
}

/** Returns the argument of a write. If nil means unknown, the completion may be the only event that carries it. */
function argumentOf(
  called: Fields[string] | undefined,
  repeated: Fields[string] | undefined,
  nilIsValue: boolean,
): Fields[string] | undefined {
  return nilIsValue ? called : (called ?? repeated ?? called)
}
