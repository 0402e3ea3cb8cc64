/** Decides linearizability by trying every order. Suitable only for tests of small histories. */

export interface Action {
  /** Positions in the history. `return` is `Infinity` for an action that never returned, which need not have happened. */
  readonly call: number
  readonly return: number
  /** Returns the next state, or `undefined` if the action's result is impossible in this state. */
  readonly apply: (state: string) => string | undefined
}

/** Whether some order of the actions respects their intervals and is legal from `state`. */
export function hasLinearization(actions: readonly Action[], state: string): boolean {
  if (actions.every(({ return: end }) => end === Number.POSITIVE_INFINITY)) return true
  return actions.some((action) => {
    if (actions.some((other) => other.return < action.call)) return false
    const after = action.apply(state)
    const rest = actions.filter((other) => other !== action)
    return after !== undefined && hasLinearization(rest, after)
  })
}
