/** Verdicts by trying every order: slow, and for tests of small histories only. */

export interface Action {
  /** Positions in the history; `Infinity` for one that has not returned, which need not have happened. */
  readonly call: number
  readonly return: number
  /** The state after it; `undefined` where it cannot have returned what it did. */
  readonly apply: (state: string) => string | undefined
}

/** Whether the actions can be put into an order that keeps that of their intervals, each from the state that the one before has left. */
export function hasOrder(actions: readonly Action[], state: string): boolean {
  if (actions.every(({ return: end }) => end === Number.POSITIVE_INFINITY)) return true
  return actions.some((action) => {
    if (actions.some((other) => other.return < action.call)) return false
    const after = action.apply(state)
    const rest = actions.filter((other) => other !== action)
    return after !== undefined && hasOrder(rest, after)
  })
}
