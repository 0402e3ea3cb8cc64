/** First, previous, next and last buttons, and their keyboard shortcuts. */
import type { ComponentChildren, JSX } from 'preact'

export interface StepCursor {
  /** The current 0-based position. */
  readonly at: number
  readonly last: number
  readonly goTo: (at: number) => void
}

interface Properties extends StepCursor {
  /** The accessible labels of the four buttons. */
  readonly names: readonly [first: string, back: string, on: string, last: string]
  /** Tooltips that name the shortcuts for previous and next. */
  readonly keys: readonly [back: string, on: string]
  /** Rendered between the previous and next buttons. */
  readonly children?: ComponentChildren
}

export function WalkButtons({ at, last, goTo, names, keys, children }: Properties): JSX.Element {
  const button = (i: 0 | 1 | 2 | 3, sign: string, key: string, to: number): JSX.Element => (
    <button type="button" aria-label={names[i]} title={key} disabled={i < 2 ? at === 0 : at >= last} onClick={() => goTo(to)}>
      {sign}
    </button>
  )
  return (
    <>
      {button(0, '|◀', 'Home', 0)}
      {button(1, '◀', keys[0], at - 1)}
      {children}
      {button(2, '▶', keys[1], at + 1)}
      {button(3, '▶|', 'End', last)}
    </>
  )
}

/** Returns the keyboard shortcuts for moving through the steps of a trace. */
export function stepKeys({ at, last, goTo }: StepCursor): Readonly<Record<string, () => void>> {
  const to = (next: number): void => {
    if (next >= 0 && next <= last && next !== at) goTo(next)
  }
  const [back, on] = [() => to(at - 1), () => to(at + 1)]
  return { ArrowDown: on, ArrowRight: on, j: on, ArrowUp: back, ArrowLeft: back, k: back, Home: () => to(0), End: () => to(last) }
}

export const stepButtons = {
  names: ['first state', 'step back', 'step forward', 'last state'],
  keys: ['k or ←', 'j or →'],
} as const
