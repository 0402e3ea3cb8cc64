/** Where everything in a diagram is: how far lanes are apart, how high rows are, and where the text begins. */
import { laneWords, type WordRun } from '../../../../traces/drawing/lane-state.ts'
import type { TraceView } from '../../document.ts'
import type { Row } from './rows.ts'
import { type StateRecord, statesOf } from './states.ts'

/** A path with what its lanes are, from state to state. */
export interface Pictured extends Omit<TraceView, 'exports'> {
  readonly words: readonly (readonly WordRun[])[]
}

export function pictured(view: Omit<TraceView, 'exports'>, states: readonly StateRecord[] = statesOf(view)): Pictured {
  return { ...view, words: laneWords(view.lanes, states) }
}

export interface Scale {
  readonly width: number
  /** Between two lanes. */
  readonly gap: number
  /** Where the first lane has its room. */
  readonly left: number
  readonly textX: number
  readonly rowHeight: number
  /** Lines of a row for what a step is, besides that for what it changes. */
  readonly textLines: number
  /** Whether lanes say in words what they become. */
  readonly hasWords: boolean
}

export const top = 36
/** Of a line below the last row. */
export const endHeight = 26
/** Of a letter of the text, about. */
export const letterWidth = 7
/** Of a letter of a lane's name. */
const nameLetterWidth = 7.4
const [textMin, narrowTextMin] = [330, 180]
/** In a narrower place, steps have two lines. */
const narrowMax = 480

/** In so much width; a diagram may take more. */
export function scaleOf({ lanes, words, loop, steps }: Pick<Pictured, 'lanes' | 'words' | 'loop' | 'steps'>, width: number): Scale {
  const count = Math.max(1, lanes.length)
  // The numbers of steps, the sign of a violation, and the arrow back of a loop.
  const left = 32 + 8 * String(steps.length).length + (loop === null ? 0 : 22)
  const longest = Math.max(
    ...words.flat().map(({ word }) => wordWidth(word) + 12),
    ...lanes.map(({ name }) => name.length * nameLetterWidth + 12),
    64,
  )
  const scale = (gap: number, most: number, isNarrow: boolean): Scale => {
    const textX = left + count * gap + 16
    return {
      width: Math.max(width, textX + most),
      gap,
      left,
      textX,
      rowHeight: isNarrow ? 62 : 44,
      textLines: isNarrow ? 2 : 1,
      hasWords: gap >= longest,
    }
  }
  const roomy = Math.min(longest, 140)
  // Before it is there, a place has no width.
  if (left + count * roomy + 16 + textMin <= (width || 800)) return scale(roomy, textMin, false)
  return width > 0 && width < narrowMax ? scale(28, narrowTextMin, true) : scale(38, textMin, false)
}

/** Of the sign that says what a lane becomes. */
export function wordWidth(word: string): number {
  return word.length * 6.6 + 16
}

export function laneX(lane: number, { left, gap }: Scale): number {
  return left + lane * gap + gap / 2
}

/** A longer one is above the diagram. */
const verdictMax = 90

/** What is said below the last row: that it goes on forever, and what is violated. */
export function endTexts({
  loop,
  steps,
  properties,
}: Pick<Pictured, 'loop' | 'steps' | 'properties'>): readonly { readonly is: 'lasso' | 'verdict'; readonly text: string }[] {
  const last = steps.length
  const back = loop === 0 ? 'the initial state' : `the state after step ${loop}`
  const violated = properties.find(
    ({ kind, message, first }) => kind !== 'sometimes' && message !== '' && (first === null || first === last),
  )
  return [
    ...(loop === null
      ? []
      : [{ is: 'lasso', text: loop === last ? '⟲ and then nothing, forever' : `⟲ back to ${back}, forever` } as const]),
    ...(violated === undefined
      ? []
      : [
          { is: 'verdict', text: `✗ ${violated.message.length > verdictMax ? `${violated.name} is violated` : violated.message}` } as const,
        ]),
  ]
}

/** How high rows are together, with what is below the last one. */
export function heightOf(view: Pictured, rows: readonly Row[], scale: Scale, from = 0, to: number = rows.length - 1): number {
  const isEnd = to >= rows.length - 1
  return (Math.min(to, rows.length - 1) - from + 1) * scale.rowHeight + (isEnd ? endTexts(view).length * endHeight + 10 : 0)
}
