/** The geometry of the diagram: lane spacing, row height and text position. */
import { laneTitle, laneWords, type WordRun } from '../../../../traces/drawing/lane-state.ts'
import { findDisplayedStatuses } from '../../../../traces/drawing/participants.ts'
import type { TraceView } from '../../document.ts'
import { fitWords } from './fit-text.ts'
import { formatStepNumber, type Row } from './rows.ts'
import { type StateRecord, statesOf } from './states.ts'

/** A trace view with the status runs of each lane. */
export interface DiagramData extends Omit<TraceView, 'exports'> {
  readonly words: readonly (readonly WordRun[])[]
}

export function toDiagramData(view: Omit<TraceView, 'exports'>, states: readonly StateRecord[] = statesOf(view)): DiagramData {
  return { ...view, words: view.displays ? findDisplayedStatuses(view.lanes.map(laneTitle), view.displays) : laneWords(view.lanes, states) }
}

export interface Scale {
  readonly width: number
  /** The distance between lanes. */
  readonly gap: number
  /** The width of the margin left of the first lane. */
  readonly left: number
  readonly textX: number
  readonly rowHeight: number
  /** The lines per row for a step's description, excluding its changes. A narrated step uses that line too. */
  readonly textLines: number
  /** True if the lanes are wide enough for status labels. */
  readonly hasWords: boolean
}

export const top = 36
/** The height of a line below the last row. */
export const endHeight = 26
/** The approximate width of a character of step text. */
export const letterWidth = 7
/** The approximate width of a character of a lane name. */
const nameLetterWidth = 7.4
const [textMin, narrowTextMin] = [330, 180]
/** The width in pixels below which step descriptions take two lines. */
const narrowMax = 480
/** Rows grow to fit the longest sentence, up to this many lines. */
const maxSentenceLines = 6

/** Chooses the geometry for an available width, which the result may exceed. */
export function scaleOf({ lanes, words, loop, steps }: Pick<DiagramData, 'lanes' | 'words' | 'loop' | 'steps'>, width: number): Scale {
  const count = Math.max(1, lanes.length)
  // Leave room for step numbers, the violation marker and a lasso's back arrow.
  const digits = steps.reduce((most, _, i) => Math.max(most, formatStepNumber({ steps }, i + 1).length), 1)
  const left = 32 + 8 * digits + (loop === null ? 0 : 22)
  const longest = Math.max(
    ...words.flat().map(({ word }) => wordWidth(word) + 12),
    ...lanes.map(({ name }) => name.length * nameLetterWidth + 12),
    64,
  )
  const scale = (gap: number, most: number, isNarrow: boolean): Scale => {
    const textX = left + count * gap + 16
    const size = { width: Math.max(width, textX + most), textX }
    const sentenceLines = steps.reduce(
      (lines, step) => (step.isNarrated ? Math.max(lines, fitWords(step.words, countLetters(size), maxSentenceLines).length) : lines),
      0,
    )
    const textLines = Math.max(isNarrow ? 2 : 1, sentenceLines - 1)
    return { ...size, gap, left, rowHeight: 26 + 18 * textLines, textLines, hasWords: gap >= longest }
  }
  const roomy = Math.min(longest, 140)
  // The width is 0 before the container is mounted.
  if (left + count * roomy + 16 + textMin <= (width || 800)) return scale(roomy, textMin, false)
  return width > 0 && width < narrowMax ? scale(28, narrowTextMin, true) : scale(38, textMin, false)
}

/** Returns the number of characters in a line of step text. */
export function countLetters({ width, textX }: Pick<Scale, 'width' | 'textX'>): number {
  return Math.floor((width - textX - 8) / letterWidth)
}

/** Returns the width of a status label. */
export function wordWidth(word: string): number {
  return word.length * 6.6 + 16
}

export function laneX(lane: number, { left, gap }: Scale): number {
  return left + lane * gap + gap / 2
}

/**
 * The most characters of a violation message in the diagram. Longer messages are replaced by a short one, since the header shows them in
 * full.
 */
const verdictMax = 90

/** Returns the lines below the last row, which describe the loop and the violation. */
export function endTexts({
  loop,
  steps,
  properties,
}: Pick<DiagramData, 'loop' | 'steps' | 'properties'>): readonly { readonly is: 'lasso' | 'verdict'; readonly text: string }[] {
  const last = steps.length
  const back = loop === 0 ? 'the initial state' : `the state after step ${loop}`
  const violated = properties.find(
    ({ kind, message, first }) => kind !== 'sometimes' && message !== '' && (first === null || first === last),
  )
  return [
    ...(loop === null
      ? []
      : [{ is: 'lasso', text: loop === last ? '⟲ stays in this state forever' : `⟲ back to ${back}, forever` } as const]),
    ...(violated === undefined
      ? []
      : [
          { is: 'verdict', text: `✗ ${violated.message.length > verdictMax ? `${violated.name} is violated` : violated.message}` } as const,
        ]),
  ]
}

/** Returns the height of a range of rows, including the closing lines if it contains the last row. */
export function heightOf(view: DiagramData, rows: readonly Row[], scale: Scale, from = 0, to: number = rows.length - 1): number {
  const isEnd = to >= rows.length - 1
  return (Math.min(to, rows.length - 1) - from + 1) * scale.rowHeight + (isEnd ? endTexts(view).length * endHeight + 10 : 0)
}
