/** Reconstructs the states of a trace from each step's writes. */
import type { StateRecord } from '../../../../traces/drawing/lane-state.ts'
import type { TraceView } from '../../document.ts'

export type { StateRecord }

/** Returns the initial state and the state after each step. Unchanged values are shared between states. */
export function statesOf({ initial, steps }: Pick<TraceView, 'initial' | 'steps'>): readonly StateRecord[] {
  const states: StateRecord[] = [initial]
  for (const { writes } of steps)
    states.push(Object.keys(writes).length === 0 ? (states.at(-1) as StateRecord) : { ...states.at(-1), ...writes })
  return states
}
