/** A slider over the states of a trace, coloured by the value of its property. */

import type { JSX, TargetedPointerEvent } from 'preact'
import type { PropertyStrip, TraceView } from '../../document.ts'
import { formatStepNumber } from './rows.ts'
import { stripRuns } from './strip-runs.ts'

interface Properties {
  readonly view: Pick<TraceView, 'steps' | 'loop' | 'properties'>
  readonly step: number
  /** The accessible name of the selected state. */
  readonly name: string
  readonly onStep: (step: number) => void
}

/** The most states for which each gets a cell. Only whole numbers fit into one. */
const numberedMax = 60
/** The most states whose numbers fit on a phone. */
const narrowMax = 12

/** The slider follows the pointer. Its keys are those of the page. */
export function Scrubber({ view, step, name, onStep }: Properties): JSX.Element {
  const states = view.steps.length + 1
  const holds = holdsOf(view, states)
  const isNumbered = states <= numberedMax
  const cells = isNumbered ? holds.map((one, i) => ({ from: i, to: i, holds: one })) : stripRuns(holds)
  const follow = (event: TargetedPointerEvent<HTMLElement>): void => {
    const bar = event.currentTarget
    if (event.type === 'pointerdown' && event.button === 0) bar.setPointerCapture(event.pointerId)
    if (bar.hasPointerCapture(event.pointerId)) onStep(findStateAt(event, states))
  }
  return (
    <div
      class={`scrubber${states > narrowMax ? ' many' : ''}`}
      style={{ '--states': states, '--step': step }}
      role="slider"
      tabIndex={0}
      aria-label="step"
      aria-valuemin={0}
      aria-valuemax={states - 1}
      aria-valuenow={step}
      aria-valuetext={name}
      onPointerDown={follow}
      onPointerMove={follow}
    >
      <span class="here" />
      {cells.map((cell) => (
        <span key={cell.from} class={`cell ${toneOf(cell.holds)}`} style={{ flexGrow: cell.to - cell.from + 1 }}>
          {isNumbered ? formatStepNumber(view, cell.from).replace(/.*\..*/, '') : ''}
        </span>
      ))}
    </div>
  )
}

/** Returns the state under the pointer, in an element whose width is divided equally among the states. */
export function findStateAt(
  { clientX, currentTarget }: { readonly clientX: number; readonly currentTarget: Element },
  states: number,
): number {
  const { left, width } = currentTarget.getBoundingClientRect()
  return Math.min(states - 1, Math.max(0, Math.floor(((clientX - left) / width) * states)))
}

/** Returns the first property's value in each state. A liveness violation is shown across the loop. */
function holdsOf({ properties, loop }: Properties['view'], states: number): readonly (boolean | null)[] {
  const own: PropertyStrip | undefined = properties[0]
  const holds = own?.holds ?? []
  const isLasso = own !== undefined && own.first === null && own.message !== '' && loop !== null
  const start = isLasso ? Math.min(loop + 1, states - 1) : states
  // A state that is not a witness is neutral, not a violation.
  const isWitness = own?.kind === 'sometimes'
  return Array.from({ length: states }, (_, i) => (i >= start ? false : isWitness && holds[i] === false ? null : (holds[i] ?? null)))
}

function toneOf(holds: boolean | null): string {
  return holds === null ? '' : holds ? 'held' : 'violated'
}
