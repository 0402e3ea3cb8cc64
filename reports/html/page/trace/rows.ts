/** Computes the diagram's rows: one per step, with long runs of local steps collapsed. */
import { laneTitle } from '../../../../traces/drawing/lane-state.ts'
import type { DrawnStep, Lane, TraceMessage } from '../../document.ts'

export type Row =
  /** The initial state. */
  | { readonly kind: 'start' }
  | { readonly kind: 'step'; readonly step: number }
  /** Collapsed steps of one process that neither send nor receive. `last` is inclusive. */
  | { readonly kind: 'run'; readonly first: number; readonly last: number; readonly lane: number | null }

/** The minimum length of a collapsed run. */
const runMin = 4

/**
 * Returns the rows of the diagram, with long runs of local steps collapsed.
 * @param opened the first steps of the runs that the user has expanded
 * @param shown a step whose run is always expanded
 */
export function rowsOf(
  steps: readonly DrawnStep[],
  messages: readonly TraceMessage[],
  opened: ReadonlySet<number>,
  shown: number,
): readonly Row[] {
  const messageSteps = new Set(messages.flatMap(({ sent, ended }) => [sent, ended ?? sent]))
  // A narrated step is a part of the story, so it is never hidden.
  const isLocal = (step: number): boolean => !messageSteps.has(step) && steps[step - 1]?.mark === null && !steps[step - 1]?.isNarrated
  const rows: Row[] = [{ kind: 'start' }]
  for (let first = 1; first <= steps.length; ) {
    let last = first
    const lane = steps[first - 1]?.lane ?? null
    if (isLocal(first)) while (last < steps.length && isLocal(last + 1) && (steps[last]?.lane ?? null) === lane) last++
    const isOpen = opened.has(first) || (shown >= first && shown <= last)
    if (last - first + 1 >= runMin && !isOpen) rows.push({ kind: 'run', first, last, lane })
    else for (let step = first; step <= last; step++) rows.push({ kind: 'step', step })
    first = last + 1
  }
  return rows
}

/** Returns the rows with nothing collapsed, for printing and export. */
export function everyRow(steps: readonly DrawnStep[]): readonly Row[] {
  return [{ kind: 'start' }, ...steps.map((_, i): Row => ({ kind: 'step', step: i + 1 }))]
}

/** Returns the row index of each step. Step 0 is the initial state. */
export function rowIndex(rows: readonly Row[]): readonly number[] {
  const index: number[] = []
  for (const [i, row] of rows.entries()) {
    if (row.kind === 'start') index[0] = i
    else if (row.kind === 'step') index[row.step] = i
    else for (let step = row.first; step <= row.last; step++) index[step] = i
  }
  return index
}

/** Returns the title of the lane with this index, which is null for a message without a sender. */
export function nameLane({ lanes }: { readonly lanes: readonly Lane[] }, index: number | null): string {
  const lane = lanes[index ?? -1]
  return lane === undefined ? 'an unknown sender' : laneTitle(lane)
}

/** Returns the number to show for the step at a position. Position 0 is the initial state. */
export function formatStepNumber({ steps }: { readonly steps: readonly DrawnStep[] }, step: number): string {
  return steps[step - 1]?.number ?? String(step)
}
