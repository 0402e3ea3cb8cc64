/** Records which calls of a run had returned before others started. A serial order that reverses such a pair contradicts real time. */
import { getOrMake } from '../../core/get-or-make.ts'
import { currentContext } from '../scheduler/context.ts'
import type { Run } from '../scheduler/run.ts'

/** The names of a call that has returned, and of one that started afterwards. */
export type CallPrecedence = readonly [earlier: string, later: string]

const precedencesByRun = new WeakMap<Run, CallPrecedence[]>()

/** Records the calls that precede the current one. Call it when that starts. */
export function recordCallStart(): void {
  const call = currentContext()?.call
  if (call === undefined) return
  for (const { name, outcome } of call.run.calls)
    if (outcome !== undefined) getOrMake(precedencesByRun, call.run, () => []).push([name, call.name])
}

export function listPrecedences(run: Run): readonly CallPrecedence[] {
  return precedencesByRun.get(run) ?? []
}

/** Returns whether an order reverses none of the pairs. It may omit calls. */
export function respectsPrecedences(order: readonly string[], precedences: readonly CallPrecedence[]): boolean {
  return precedences.every(([earlier, later]) => !order.includes(later) || order.indexOf(earlier) < order.indexOf(later))
}

/** Returns a clause that states the order of some pairs of calls. */
export function describePrecedences(precedences: readonly CallPrecedence[]): string {
  return precedences.map(([earlier, later]) => `${later} started after ${earlier} had returned`).join(' and ')
}
