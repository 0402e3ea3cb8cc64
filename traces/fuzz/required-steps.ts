/** Decides which steps an implementation may not refuse. A database may refuse a transaction, but a node may not omit a message. */
import type { Model } from '../../checker/index.ts'
import { memoize } from '../../core/collections.ts'
import type { AdaptedTransition } from '../document/adapt-trace.ts'
import type { Replay } from '../document/replay.ts'
import { findAvoidableSteps } from '../replay/correct-model.ts'
import type { PlannedStep } from '../replay/scenario.ts'

/**
 * Returns, for each step of a trace, the meaning of its refusal if that is a divergence. An adapter refuses to deliver or drop a message that
 * the code never sent. That prevents a counterexample only if a correct design would not have sent the message either.
 */
export function findRequiredSteps(model: Model, replayed: Replay): readonly Pick<PlannedStep, 'refusalMeaning'>[] {
  const { trace, program, transitions } = replayed
  const messageActions = program.actions.filter(({ receives, drops }) => (receives ?? drops) !== undefined).map(({ name }) => name)
  const listAvoidable = memoize(() => (trace.kind === 'path' ? [] : findAvoidableSteps(model, replayed)))
  return transitions.map(({ action, disabled, isRequired }: AdaptedTransition, i) => {
    if (messageActions.includes(action) && (isRequired ?? (disabled === undefined && !listAvoidable().includes(i))))
      return { refusalMeaning: 'the model sent this message, but the code did not send it' }
    return isRequired ? { refusalMeaning: 'the model requires this step, but it was refused' } : {}
  })
}
