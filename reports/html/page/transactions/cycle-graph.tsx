/** Draws a dependency cycle, with a box per transaction and an arrow per dependency. If the circle is too wide, it is a column. */
import type { JSX } from 'preact'
import { useMemo, useRef } from 'preact/hooks'
import type { TransactionBar } from '../../document.ts'
import { fitToWidth, textPixels } from '../bars/text.ts'
import { useViewport } from '../bars/viewport.ts'
import { SavePicture } from '../picture/save-picture.tsx'
import { type Arrow, type Box, detourWidth, layOutInColumn, layOutOnCircle, routeArrows, routeInColumn } from './graph-layout.ts'
import { edgeClass, edgeName, headOf, type NumberedEdge, type ProofProperties } from './proof-picture.ts'

const line = 18
const widthMax = 300
/** The prefix of an operation that causes a dependency. */
const mark = '▸ '
const margin = 60

type PictureProperties = Omit<ProofProperties, 'name' | 'title'>

export function CycleGraph({ name, title, ...properties }: ProofProperties): JSX.Element {
  const { transactions, edges, actor } = properties
  const box = useRef<HTMLDivElement>(null)
  const { width: room } = useViewport(box)
  const circle = useMemo(() => graphOf(transactions, edges, actor, null), [transactions, edges, actor])
  const { width, height } = circle.frame
  const graph = width <= room ? circle : graphOf(transactions, edges, actor, room)
  const drawing = { width, height, part: null, draw: () => <Cycle {...properties} graph={circle} /> }
  return (
    <div ref={box}>
      <Cycle {...properties} graph={graph} />
      <SavePicture name={`${name} cycle`} title={title} style="cycle" drawings={[drawing]} />
    </div>
  )
}

interface Graph {
  readonly boxes: readonly Box[]
  readonly curves: readonly Arrow[]
  readonly frame: Box
  /** The widest text of an edge's label, in pixels. */
  readonly labelMax: number
}

/** @param room the width of a column of transactions, or null for a circle */
function graphOf(transactions: readonly TransactionBar[], edges: readonly NumberedEdge[], actor: string, room: number | null): Graph {
  const sizes = transactions.map((transaction) => sizeOf(transaction, actor))
  const index = new Map(transactions.map(({ id }, i) => [id, i]))
  const ends = edges.map(({ from, to }) => ({ from: index.get(from) ?? 0, to: index.get(to) ?? 0 }))
  if (room === null) {
    const boxes = layOutOnCircle(sizes)
    const curves = routeArrows(boxes, ends)
    return { boxes, curves, frame: frameOf(boxes, curves), labelMax: 200 }
  }
  const boxes = layOutInColumn(sizes, room - 4)
  const { y = 0, width = 0, height = 0 } = boxes.at(-1) ?? {}
  const frame = { x: -width / 2 - 2, y: -2, width: width + detourWidth + 4, height: y + height / 2 + 4 }
  return { boxes, curves: routeInColumn(boxes, ends), frame, labelMax: detourWidth - 14 }
}

function Cycle({ actor, transactions, edges, edge, onEdge, graph }: PictureProperties & { readonly graph: Graph }): JSX.Element {
  const { boxes, curves, frame, labelMax } = graph
  const chosen = edges.find(({ index }) => index === edge)
  const marked = ({ id }: TransactionBar): ReadonlySet<number | null> =>
    new Set(
      edges.flatMap(({ from, to, fromOperation, toOperation }) => [
        ...(from === id ? [fromOperation] : []),
        ...(to === id ? [toOperation] : []),
      ]),
    )
  return (
    <svg
      class="cycle"
      width={frame.width}
      height={frame.height}
      viewBox={`${frame.x} ${frame.y} ${frame.width} ${frame.height}`}
      role="img"
      aria-label={`${transactions.length} transactions, ${edges.length} dependencies; the list of dependencies has the same information`}
    >
      {edges.map((one, i) => (
        <EdgePicture key={one.index} edge={one} curve={curves[i]} isChosen={one === chosen} onChoose={() => onEdge(one.index)} />
      ))}
      {transactions.map((transaction, i) => (
        <BoxPicture
          key={transaction.id}
          transaction={transaction}
          head={headOf(transaction, actor)}
          box={boxes[i]}
          marked={marked(transaction)}
          isChosen={chosen !== undefined && (chosen.from === transaction.id || chosen.to === transaction.id)}
        />
      ))}
      {edges.map((one, i) => (
        <EdgeLabel
          key={one.index}
          labelMax={labelMax}
          edge={one}
          curve={curves[i]}
          isChosen={one === chosen}
          onChoose={() => onEdge(one.index)}
        />
      ))}
    </svg>
  )
}

function sizeOf(transaction: TransactionBar, actor: string): { readonly width: number; readonly height: number } {
  const widest = Math.max(...[headOf(transaction, actor), ...transaction.operations.map((operation) => mark + operation)].map(textPixels))
  return { width: Math.min(widthMax, widest + 24), height: line * (transaction.operations.length + 1) + 12 }
}

interface BoxProperties {
  readonly transaction: TransactionBar
  readonly head: string
  readonly box: Box | undefined
  /** The indices of the operations to highlight. */
  readonly marked: ReadonlySet<number | null>
  readonly isChosen: boolean
}

function BoxPicture({ transaction, head, box, marked, isChosen }: BoxProperties): JSX.Element | null {
  if (box === undefined) return null
  const [left, top] = [box.x - box.width / 2, box.y - box.height / 2]
  return (
    <g class={`transaction${isChosen ? ' chosen' : ''}`}>
      <rect class="frame" x={left} y={top} width={box.width} height={box.height} rx="5" />
      <text class="head" x={left + 12} y={top + 18}>
        {fitToWidth(head, box.width - 20)}
        <title>{head}</title>
      </text>
      {transaction.operations.map((operation, i) => (
        <g key={`${i} ${operation}`} class={marked.has(i) ? 'marked' : ''}>
          {marked.has(i) && <rect x={left + 4} y={top + line * (i + 1) + 5} width={box.width - 8} height={line} rx="3" />}
          <text x={left + 12} y={top + line * (i + 2)}>
            {fitToWidth(`${marked.has(i) ? mark : ''}${operation}`, box.width - 20)}
            <title>{operation}</title>
          </text>
        </g>
      ))}
    </g>
  )
}

interface EdgeProperties {
  readonly edge: NumberedEdge
  readonly curve: Arrow | undefined
  readonly isChosen: boolean
  readonly onChoose: () => void
}

function EdgePicture({ edge, curve, isChosen, onChoose }: EdgeProperties): JSX.Element | null {
  if (curve === undefined) return null
  const { from, bend, to } = curve
  const angle = Math.atan2(to.y - bend.y, to.x - bend.x)
  const size = edge.isProof ? 15 : 10
  const corner = (by: number): string => `${to.x - size * Math.cos(angle + by)},${to.y - size * Math.sin(angle + by)}`
  const path = `M${from.x},${from.y} Q${bend.x},${bend.y} ${to.x - (size - 3) * Math.cos(angle)},${to.y - (size - 3) * Math.sin(angle)}`
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the list of dependencies does the same
    <g class={edgeClass(edge, isChosen)} onClick={onChoose}>
      <path class="wide-target" d={path} />
      <path class="line" d={path} />
      <path class="head" d={`M${to.x},${to.y} L${corner(0.42)} L${corner(-0.42)} z`} />
    </g>
  )
}

function EdgeLabel({ edge, curve, isChosen, onChoose, labelMax }: EdgeProperties & Pick<Graph, 'labelMax'>): JSX.Element | null {
  if (curve === undefined) return null
  const label = fitToWidth(`${edge.number} ${edgeName(edge)}`, labelMax)
  const width = textPixels(label) + 12
  const { x, y } = curve.middle
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the list of dependencies does the same
    <g class={`${edgeClass(edge, isChosen)} edge-label`} onClick={onChoose}>
      <rect x={x - width / 2} y={y - 11} width={width} height="22" rx="4" />
      <text x={x} y={y + 5} text-anchor="middle">
        {label}
        <title>{edge.reason}</title>
      </text>
    </g>
  )
}

function frameOf(boxes: readonly Box[], curves: readonly Arrow[]): Box {
  const xs = [...boxes.flatMap(({ x, width }) => [x - width / 2, x + width / 2]), ...curves.map(({ middle }) => middle.x)]
  const ys = [...boxes.flatMap(({ y, height }) => [y - height / 2, y + height / 2]), ...curves.map(({ middle }) => middle.y)]
  const [left, top] = [Math.min(0, ...xs) - margin, Math.min(0, ...ys) - margin / 2]
  return { x: left, y: top, width: Math.max(0, ...xs) + margin - left, height: Math.max(0, ...ys) + margin / 2 - top }
}
