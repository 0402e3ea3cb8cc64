import type { Program } from '../../language/program.ts'

/** An action with one element of its `each`. */
export interface BoundAction {
  readonly action: number
  /** The acting process, or `null` for the environment. */
  readonly process: number | null
  /** Whether the action's arguments are the messages that a network can deliver. */
  readonly isDelivery: boolean
  /** Whether the messages that the action delivers stay in flight afterwards. */
  readonly redelivers: boolean
}

/** Lists the bound actions of a compiled model in the model's order, as a policy sees them. */
export function listBoundActions({ actions, shape }: Program): BoundAction[] {
  return actions.flatMap(({ each, process, receives }, action) => {
    const redelivers = shape.slots.some(
      ({ family, slot }) => family === `${receives}.inbox` && slot.kind === 'accumulator' && slot.type.name === 'inbox',
    )
    return each.map((element) => ({ action, process: process(element), isDelivery: receives !== undefined, redelivers }))
  })
}
