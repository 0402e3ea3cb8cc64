/** Draws a message as an arrow. Lost and in-flight messages end between the lanes. */
import type { JSX } from 'preact'
import type { TraceMessage } from '../../document.ts'
import { laneX, type Scale } from './scale.ts'

interface Properties {
  readonly message: TraceMessage
  readonly scale: Scale
  readonly y: (step: number) => number
  /** The vertical offset of a call, or of the end of a message in flight. */
  readonly shift: number
  /** Returns the half-width of the marker on a lane at a step. */
  readonly reach: (lane: number, step: number) => number
  /** True if the sender's lane is the one that takes the sending step. */
  readonly isOwn: boolean
  readonly step: number
  /** The URL of the arrowhead marker. */
  readonly head: string
}

export function Arrow({ message, scale, y, shift, reach, isOwn, step, head }: Properties): JSX.Element {
  const { name, isCall, from, to, text, label = text, sent, ended, isLost, copyOf } = message
  const { gap } = scale
  const way = from === null ? 1 : Math.sign(to - from)
  const x1 = from === null ? laneX(to, scale) - gap / 2 : laneX(from, scale) + way * (isOwn ? reach(from, sent) : 0)
  const x2 = laneX(to, scale) - way * (ended === null || isLost ? 0 : reach(to, ended))
  const y1 = y(sent) + (isCall ? shift : 0)
  const y2 = y(ended ?? sent) + shift
  const isNow = sent === step || ended === step
  const kind = isLost ? 'lost' : ended === null ? 'waiting' : 'delivered'
  // A message to its own sender is drawn as a loop.
  const bow = gap * 0.4
  const path = way === 0 ? `M${x1},${y1} C${x1 + bow},${y1} ${x1 + bow},${y2} ${x2},${y2}` : `M${x1},${y1} L${x2},${y2}`
  const isWhole = kind === 'delivered'
  const [endX, endY] = isWhole ? [x2, y2] : way === 0 ? [x1 + bow, (y1 + y2) / 2] : stop(isLost)
  // An in-flight message ends just after its sender, and a lost one just before its receiver.
  function stop(isNear: boolean): [number, number] {
    const short = Math.min(0.5, Math.min(18, gap * 0.4) / Math.abs(x2 - x1))
    const part = isNear ? 1 - short : short
    return [x1 + (x2 - x1) * part, isNear ? y1 + (y2 - y1) * part : y2]
  }
  return (
    <g class={`message ${kind}${isNow ? ' now' : ''}`}>
      <path d={isWhole ? path : `M${x1},${y1} L${endX},${endY}`} {...(isWhole && { 'marker-end': head })} />
      {!isOwn && <circle class="source" cx={x1} cy={y1} r="3" />}
      {kind === 'waiting' && <circle class="waiting-end" cx={endX} cy={endY} r="3" />}
      {isLost && <path class="lost-end" d={`M${endX - 5},${endY - 5} l10,10 m0,-10 l-10,10`} />}
      <title>{`${isCall ? (text === '' ? 'a call' : 'synchronous') : name}${copyOf === null ? '' : `, a copy of ${copyOf}`}: ${label}${isLost ? ' (lost)' : ended === null ? ' (in flight)' : ''}`}</title>
    </g>
  )
}
