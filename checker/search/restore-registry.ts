import { simulation } from '../interpreter/simulation.ts'
import type { Program } from '../language/program.ts'
import type { Checkpoint } from './checkpoint.ts'

/**
 * Lets a compiled model learn the classes and constants that the states of a checkpoint or of another thread refer to, in their order.
 * No other effect may teach the compiled model a name before this call.
 */
export function restoreRegistry(program: Program, { registeringSteps = [] }: Pick<Checkpoint, 'registeringSteps'>): void {
  for (const step of registeringSteps) {
    simulation(program).take(
      program.shape.slots.map(({ name }) => step.state[name] ?? null),
      step,
    )
    program.registry.steps.push(step)
  }
}
