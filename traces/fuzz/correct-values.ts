/** Predicts what an implementation would show at each step of a counterexample if it did not have the bug. */
import type { Json, Model } from '../../checker/index.ts'
import { isWalk } from '../document/adapt-trace.ts'
import { findDecisiveSlots, type Replay } from '../document/replay.ts'
import { findCorrectDesigns, listCorrectSteps, listModelSteps, type ModelStep } from '../replay/correct-model.ts'
import type { Scenario } from '../replay/scenario.ts'
import { toPlainJson } from './call-adapter.ts'
import { assessMatchingRun } from './matching-run.ts'

/** The way in which a kind of target derives its expected values from a model. */
export interface ValuePredictor {
  /** Returns the value for step `index` of the trace, if the model takes it as `step`. It may throw for a step of another design. */
  readonly predict: (step: ModelStep, index: number) => Json
  /** Returns whether a system that shows `value` would match the trace at step `index`. */
  readonly matchesTrace: (value: Json, index: number) => boolean
  /** The user's `see.model`, if there is one. */
  readonly see: ((state: never) => unknown) | undefined
}

export interface CorrectValues {
  /** For each step, the values that show that the system does not have the trace's bug. */
  readonly refusals: readonly (readonly Json[])[]
  /** Judges a run that has matched every step. */
  readonly judge: Scenario['judge']
}

export function predictCorrectValues(model: Model, replayed: Replay, { predict, matchesTrace, see }: ValuePredictor): CorrectValues {
  const { trace, transitions } = replayed
  // A system without the bugs may prevent a witness too.
  const isPreventable = trace.kind === 'sometimes' || !isWalk(replayed)
  const correct = isPreventable && trace.bugs.length > 0 ? listCorrectSteps(model, replayed) : []
  const designs = isPreventable ? findCorrectDesigns(model, replayed).map(listModelSteps) : []
  /** The correct designs that the observations cannot tell from the trace. */
  const lookalikes = new Set(designs)
  let differs = false
  const refusals = transitions.map((_, i) => {
    // The user's functions need not be defined for steps that the model never takes.
    const tryPredict = (step: ModelStep): Json[] => {
      try {
        return [predict(step, i)]
      } catch {
        return []
      }
    }
    const values = (correct[i] ?? []).flatMap(tryPredict)
    differs ||= values.some((value) => !matchesTrace(value, i))
    for (const design of lookalikes) {
      const [value] = tryPredict(design[i] as ModelStep)
      if (value !== undefined && matchesTrace(value, i)) continue
      lookalikes.delete(design)
      if (value !== undefined) values.push(value)
    }
    return values
  })
  const isShown = (): boolean => {
    if (trace.bugs.length > 0) return differs
    return designs.length > 0 ? lookalikes.size === 0 : seesViolation(see, replayed)
  }
  return { refusals, judge: isWalk(replayed) ? null : () => assessMatchingRun(trace, isShown(), 'expose more state in "see"') }
}

/** Tests whether `see` reads any of the state that decides the violation. */
function seesViolation(see: ValuePredictor['see'], replayed: Replay): boolean {
  if (see === undefined) return false
  const { reads } = replayed.simulation.observe(replayed.states.at(-1) ?? [], 'see.model', (s) => toPlainJson(see(s as never), 'see.model'))
  return findDecisiveSlots(replayed).some((slot) => reads.includes(slot))
}
