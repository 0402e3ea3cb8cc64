/** Replays a trace in the unmemoized simulation, independently of the engine that found it. */
import { canonicalKey } from '../../core/json.ts'
import { type Finding, type Simulation, type State, simulation } from '../interpreter/simulation.ts'
import type { Program } from '../language/program.ts'
import type { Trace } from '../language/trace.ts'
import { appliesToExits } from './reference.ts'

export interface ReplayedTrace {
  readonly states: readonly State[]
  /** The findings for the trace's property in the last state, or in the last step for a `step` property. */
  readonly findings: readonly Finding[]
}

/** @throws Error naming the first step that is not enabled, leaves the boundary, or is attributed to the wrong process */
export function replay(program: Program, trace: Trace): ReplayedTrace {
  const model = simulation(program)
  const states = [initialState(model, trace)]
  for (const [i, step] of trace.steps.entries()) {
    const taken = model.take(states[i] as State, step)
    if ('refused' in taken) throw new Error(`step ${i + 1} of the trace does not replay: ${taken.refused}`)
    const mayLeave = i === trace.steps.length - 1 && appliesToExits(program, trace.property)
    if (!mayLeave && !model.inside(taken.after)) throw new Error(`step ${i + 1} of the trace leaves the boundary`)
    if (taken.process !== step.process)
      throw new Error(`step ${i + 1} of the trace is by ${step.process}, in the model by ${taken.process}`)
    states.push(taken.after)
  }
  const last = states.at(-1) as State
  const findings = trace.kind === 'step' ? model.checkStep(states.at(-2) ?? last, last) : model.checkState(last)
  return { states, findings: findings.filter(({ property }) => property === trace.property) }
}

function initialState(model: Simulation, trace: Trace): State {
  const wanted = canonicalKey(trace.initial)
  const found = model.initialStates().find((state) => model.inside(state) && canonicalKey(model.record(state)) === wanted)
  if (found === undefined) throw new Error('the trace does not begin in an initial state')
  return found
}
