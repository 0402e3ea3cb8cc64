/** Progress on standard error: one line redrawn on a terminal, a plain line now and then elsewhere. */
import type { Progress, Strategy } from '../../checker/index.ts'
import { counted } from '../../core/text/quantities.ts'
import { clip } from '../../core/text/text.ts'
import { clock, type Io, type Output } from '../io.ts'
import { elapsed, sized } from '../quantities.ts'

export interface ProgressLine {
  /** Shows where the search is, if it is time to. */
  report(progress: Progress): void
  /** Shows any other text in its place, if it is time to. */
  say(text: string): void
  /** Takes the line away, so that what follows begins on a clean one. */
  clear(): void
}

const redrawMs = 100
const plainMs = 10_000

/** @param now milliseconds of a clock that only rises */
export function progressLine(output: Output, strategy: Strategy, now: () => number): ProgressLine {
  const every = output.isTTY ? redrawMs : plainMs
  // A short search shows no progress at all.
  let last = now()
  let drawn = false
  const say = (text: string): void => {
    const time = now()
    if (time - last < every) return
    last = time
    drawn = output.isTTY
    output.write(output.isTTY ? `\r\x1b[2K${clip(text, output.columns - 1)}` : `${text}\n`)
  }
  return {
    report: (progress) => say(progressText(progress, strategy)),
    say,
    clear: () => {
      if (drawn) output.write('\r\x1b[2K')
      drawn = false
    },
  }
}

export function silentProgress(): ProgressLine {
  return { report: () => {}, say: () => {}, clear: () => {} }
}

/** For a command whose result may be a document: nobody reads progress beside that, unless at a terminal. */
export function progressBeside(json: boolean, io: Io, strategy: Strategy = 'bfs'): ProgressLine {
  return json && !io.stderr.isTTY ? silentProgress() : progressLine(io.stderr, strategy, clock(io))
}

export function progressText(progress: Progress, strategy: Strategy): string {
  const { distinct, generated, frontier, depth, seconds, memoryBytes, earlier = 0, expected, growing = [] } = progress
  const all = expected ? ` of ${expected.least > distinct ? rough(expected.least) : 'perhaps up'} to ${rough(expected.most)}` : ''
  const rate = seconds > 0 ? ` (${counted((distinct - earlier) / seconds)}/s)` : ''
  const grown = growing[0] === undefined ? '' : `, still growing: ${growing[0]}`
  const left = strategy === 'random' || strategy === 'pct' ? 'walks left' : 'frontier'
  return `${counted(distinct)}${all} states${rate}${grown}, ${counted(generated)} generated, ${left} ${counted(frontier)}, depth ${depth}, ${elapsed(seconds)}, ${sized(memoryBytes)}`
}

/** In two digits, as more would promise too much, and never fewer than there are. */
function rough(states: number): string {
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(states)) - 1)
  return counted(unit * Math.ceil(states / unit))
}
