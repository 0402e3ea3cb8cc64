/**
 * Translates a trace of the `consumer-offsets` model into queue operations. Consumers acknowledge each record before, after or atomically
 * with processing it.
 */
import { UserError } from '../../../checker/index.ts'
import type { Replay } from '../../document/replay.ts'
import { stopAtRefusalOrNull } from '../continuation.ts'
import type { PlannedStep, Scenario } from '../scenario.ts'
import { checkQueue, consumerStep, effectsFact, historyOfQueue, sendStep } from './check-queue.ts'

interface ModelState {
  readonly log: readonly number[]
  readonly written: number
  readonly next: number
  readonly isHalf: boolean
  readonly effects: readonly number[]
  readonly zombie: number | null
}

/**
 * Builds the scenario for a `consumer-offsets` trace.
 *
 * @throws UserError `bad-option` if the bug `zombie-not-fenced` is enabled without `commits=together`
 */
export function consumerPlan({ trace, states, simulation: sim }: Replay): Scenario {
  const { constants, bugs, property, model } = trace
  const isNumbered = constants['producer'] === 'idempotent' && !bugs.includes('sequence-forgotten')
  const isTogether = constants['commits'] === 'together'
  if (bugs.includes('zombie-not-fenced') && !isTogether)
    throw new UserError('bad-option', 'traces of zombie-not-fenced can be replayed only with commits=together')
  const stateAt = (at: number): ModelState => sim.record(states[at] ?? []) as unknown as ModelState
  const old = 'consumer 0'
  let consumer = old

  const planStep = (action: string, at: number): readonly Omit<PlannedStep, 'of'>[] => {
    const { written, log, next, isHalf, zombie } = stateAt(at)
    const record = log[next] ?? null
    const received = isHalf ? [] : [consumerStep(consumer, 'receive', record)]
    switch (action) {
      case 'send':
        return [sendStep(written + 1, isNumbered)]
      case 'resend':
        return [sendStep(written, isNumbered, true)]
      case 'work':
        return [...received, consumerStep(consumer, isTogether ? 'finish' : 'work', record)]
      case 'commit':
        return [...received, consumerStep(consumer, 'acknowledge', record)]
      case 'replace':
        consumer = 'consumer 1'
        return [...received, { step: { kind: 'expire', what: old }, text: `${old}: presumed dead`, allowed: [{ kind: 'ok' }] }]
      case 'finishLate':
        return [consumerStep(old, 'finish', zombie)]
      default:
        return [{ step: { kind: 'crash', node: consumer }, text: `${consumer}: crashes`, allowed: [{ kind: 'ok' }] }]
    }
  }
  const steps = trace.steps.flatMap(({ action }, at): PlannedStep[] =>
    planStep(action, at).map((one, i, all) => ({
      ...one,
      of: at + 1,
      ...(i === all.length - 1 && { facts: { [effectsFact]: { allowed: [stateAt(at + 1).effects] } } }),
    })),
  )
  return {
    name: `${property} of ${model}`,
    steps: property === 'all' ? [...steps, { ...consumerStep(consumer, 'receive', null), of: trace.steps.length }] : steps,
    history: historyOfQueue,
    judge: (history) => checkQueue(history, property === 'all' ? 'all' : 'once'),
    // A message that seems lost may just be pending, unless the run follows the trace.
    ...(property !== 'all' && { continuation: { next: stopAtRefusalOrNull, check: (history) => checkQueue(history, 'once') } }),
  }
}
