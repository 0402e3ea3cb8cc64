/** Diagnoses the first unexplained event: lists the steps that the model allows at that point and how the event differs from them. */

import type { TraceStep } from '../../checker/index.ts'
import type { Space } from '../../checker/internal.ts'
import { sortBy } from '../../core/collections.ts'
import { canonicalKey } from '../../core/json.ts'
import type { Constraint } from './constraints.ts'
import type { LogEvent } from './log.ts'
import type { Mismatch } from './pattern.ts'
import type { ExplanationSearch } from './search.ts'

/** The first event of a log that the model cannot explain. */
export interface Failure {
  readonly event: LogEvent
  /** The event's line number, or null if it was not read from a file. */
  readonly line: number | null
  /** The number of states that the model may be in before the event, including those reached by hidden steps. */
  readonly states: number
  /** True if the event's action, with its process and static argument, is disabled in all inspected states. */
  readonly isNeverEnabled: boolean
  /** Steps enabled in some of these states. Those that the event could refer to come first, then other instances of its action. */
  readonly allowed: readonly TraceStep[]
  /** The number of enabled steps omitted from `allowed`. */
  readonly more: number
  /** The mismatches between the event and the candidate steps, closest first. */
  readonly differences: readonly Difference[]
}

export interface Difference extends Mismatch {
  /** The candidate step, or null if the event only observes the state. */
  readonly step: TraceStep | null
  /** The part of the step that differs from the event: its `arguments`, or the resulting `state` if the arguments match. */
  readonly of: 'arguments' | 'state'
}

const statesMax = 1_000
const allowedMax = 20
const differencesMax = 10

export function failureAt(search: ExplanationSearch, space: Space, constraint: Constraint, event: LogEvent): Failure {
  const { machine } = space
  const { states, total } = search.statesAtEnd(statesMax)
  const instances = new Set<number>()
  const differences = new Map<string, Difference>()
  const add = (difference: Difference): void => {
    differences.set(canonicalKey({ ...difference }), difference)
  }
  const stepOf = (instance: number): TraceStep => {
    const { action, args, process } = machine.actions.instances[instance] as (typeof machine.actions.instances)[number]
    return { action: machine.program.actions[action]?.name as string, args, process }
  }
  const addStateMismatch = (state: number, step: TraceStep | null): void => {
    const values = space.peek(state)
    for (const check of constraint.checks) {
      const found = search.findStateMismatch(check, values)
      if (found !== null) add({ step, of: 'state', ...found })
    }
  }
  let isNeverEnabled = constraint.action >= 0
  for (const state of states) {
    if (constraint.action < 0) addStateMismatch(state, null)
    const before = search.createStateReader(state)
    for (const { position, instance } of search.candidates(state)) {
      instances.add(instance)
      const step = stepOf(instance)
      if (machine.actions.instances[instance]?.action !== constraint.action || constraint.isOtherInstance(step)) continue
      isNeverEnabled = false
      const found = constraint.argumentMismatch(step, before)
      if (found !== null) add({ step, of: 'arguments', ...found })
      else addStateMismatch(space.fire(position), step)
    }
  }
  // List the steps that the event could refer to first, then other instances of its action.
  const inOrder = sortBy([...instances].map(stepOf), (step) =>
    step.action !== event.action ? 2 : constraint.isOtherInstance(step) ? 1 : 0,
  )
  // A state mismatch is closer than an argument mismatch.
  const nearest = [...differences.values()].sort((a, b) => Number(a.of === 'arguments') - Number(b.of === 'arguments'))
  return {
    event,
    line: event.line ?? null,
    states: total,
    isNeverEnabled,
    allowed: inOrder.slice(0, allowedMax),
    more: Math.max(0, inOrder.length - allowedMax),
    differences: nearest.slice(0, differencesMax),
  }
}
