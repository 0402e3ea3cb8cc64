/** Lays out transaction boxes on a circle or in a column without overlap, and curves parallel edges apart. */

export interface Box {
  /** The centre. */
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
}

/** A quadratic Bézier curve between the borders of two boxes. */
export interface Arrow {
  readonly from: Point
  readonly bend: Point
  readonly to: Point
  /** The position of the label. */
  readonly middle: Point
}

export interface Point {
  readonly x: number
  readonly y: number
}

/** Boxes must be `gapX` apart horizontally or `gapY` vertically, to leave room for labels. */
const gapX = 110
const gapY = 80
/** The most boxes that are laid out on a circle. With more, the circle is compressed to an ellipse. */
const circleMax = 3
/** The distance between parallel edges. */
const edgeSpacing = 46
/** The vertical distance between stacked labels. */
const labelHeight = 26

interface Size {
  readonly width: number
  readonly height: number
}

/** Places boxes clockwise on a circle, starting at the top, or at the left if there are two. */
export function layOutOnCircle(sizes: readonly Size[]): readonly Box[] {
  const diagonal = Math.max(0, ...sizes.map(({ width, height }) => Math.hypot(width, height))) + Math.hypot(gapX, gapY)
  const count = sizes.length
  const radius = count < 2 ? 0 : diagonal / (2 * Math.sin(Math.PI / count))
  const turn = count === 2 ? Math.PI : -Math.PI / 2
  const round = sizes.map(({ width, height }, i) => {
    const angle = turn + (2 * Math.PI * i) / count
    return { x: radius * Math.cos(angle), y: radius * Math.sin(angle), width, height }
  })
  return count <= circleMax ? round : compressCircle(round)
}

/** The room at the right of a column for the edges that pass other boxes, and for their labels. */
export const detourWidth = 84

/** Places boxes below each other, with the same width, so that they and their edges are at most `room` pixels wide. */
export function layOutInColumn(sizes: readonly Size[], room: number): readonly Box[] {
  const width = Math.min(room - detourWidth, Math.max(...sizes.map((size) => size.width)))
  let top = 0
  return sizes.map(({ height }) => {
    top += height + gapY
    return { x: 0, y: top - gapY - height / 2, width, height }
  })
}

/** Like `routeArrows`, for a column. An edge between boxes that are not neighbours passes the others on the right. */
export function routeInColumn(boxes: readonly Box[], edges: readonly { readonly from: number; readonly to: number }[]): readonly Arrow[] {
  return routeArrows(boxes, edges).map((arrow, i) => {
    const { from = 0, to = 0 } = edges[i] ?? {}
    if (Math.abs(from - to) === 1) return arrow
    const [start, end] = [boxes[from], boxes[to]].map((box) => ({ x: (box?.width ?? 0) / 2, y: box?.y ?? 0 })) as [Point, Point]
    const bend = { x: start.x + detourWidth, y: (start.y + end.y) / 2 }
    return { from: start, bend, to: end, middle: onCurve(start, bend, end, from < to ? 0.4 : 0.5) }
  })
}

/** Scales the circle down to the smallest ellipse in which the boxes stay apart. */
function compressCircle(boxes: readonly Box[]): readonly Box[] {
  const shares = Array.from({ length: 15 }, (_, i) => (i + 1) / 15)
  const tries = shares.flatMap((byX) => shares.map((byY) => ({ byX, byY }))).sort((a, b) => a.byX * a.byY - b.byX * b.byY || a.byY - b.byY)
  for (const { byX, byY } of tries) {
    const tried = boxes.map((box) => ({ ...box, x: box.x * byX, y: box.y * byY }))
    if (tried.every((box, i) => tried.slice(i + 1).every((other) => isApart(box, other)))) return tried
  }
  return boxes
}

/** Whether two boxes are separated by at least `gapX` horizontally or `gapY` vertically. */
function isApart(a: Box, b: Box): boolean {
  return Math.abs(a.x - b.x) >= (a.width + b.width) / 2 + gapX || Math.abs(a.y - b.y) >= (a.height + b.height) / 2 + gapY
}

/** Returns a curve for each edge. Self-loops are not supported. */
export function routeArrows(boxes: readonly Box[], edges: readonly { readonly from: number; readonly to: number }[]): readonly Arrow[] {
  return edges.map(({ from, to }, i) => {
    const [a, b] = [boxes[from], boxes[to]]
    if (a === undefined || b === undefined) throw new RangeError('an edge refers to a box that does not exist')
    const same = edges.flatMap((edge, j) => (isBetween(edge, from, to) ? [j] : []))
    const place = same.indexOf(i) - (same.length - 1) / 2
    const bend = controlPoint(a, b, place * edgeSpacing * 2)
    const [start, end] = [borderTowards(a, bend), borderTowards(b, bend)]
    return { from: start, bend, to: end, middle: onCurve(start, bend, end, isBelow(a, b) ? labelShare(end.y - start.y, place) : 0.5) }
  })
}

/** Returns the curve parameter of a label, staggered so that labels of parallel edges do not overlap. */
function labelShare(down: number, place: number): number {
  return 0.5 + Math.max(-0.4, Math.min(0.4, (place * labelHeight) / (down || 1)))
}

function onCurve(start: Point, bend: Point, end: Point, share: number): Point {
  const [before, by, after] = [(1 - share) ** 2, 2 * share * (1 - share), share ** 2]
  return { x: before * start.x + by * bend.x + after * end.x, y: before * start.y + by * bend.y + after * end.y }
}

/** Returns true if the vertical gap between two boxes is at least the horizontal one. */
function isBelow(a: Box, b: Box): boolean {
  return Math.abs(a.y - b.y) - (a.height + b.height) / 2 >= Math.abs(a.x - b.x) - (a.width + b.width) / 2
}

/** Returns a control point in the gap between two boxes, offset sideways by `aside`. */
function controlPoint(a: Box, b: Box, aside: number): Point {
  const [x, y] = [(a.x + b.x) / 2, (a.y + b.y) / 2]
  const [left, right] = a.x <= b.x ? [a, b] : [b, a]
  const [upper, lower] = a.y <= b.y ? [a, b] : [b, a]
  const gapsX = { from: left.x + left.width / 2, to: right.x - right.width / 2 }
  const gapsY = { from: upper.y + upper.height / 2, to: lower.y - lower.height / 2 }
  if (isBelow(a, b)) return { x: x + aside, y: (gapsY.from + gapsY.to) / 2 }
  return { x: (gapsX.from + gapsX.to) / 2, y: y + aside }
}

/** Returns the point where the line from a box's centre to `to` crosses its border. */
export function borderTowards({ x, y, width, height }: Box, to: Point): Point {
  const [dx, dy] = [to.x - x, to.y - y]
  const scale = Math.min(width / 2 / (Math.abs(dx) || 1e-9), height / 2 / (Math.abs(dy) || 1e-9))
  return { x: x + dx * Math.min(1, scale), y: y + dy * Math.min(1, scale) }
}

function isBetween(edge: { readonly from: number; readonly to: number }, a: number, b: number): boolean {
  return (edge.from === a && edge.to === b) || (edge.from === b && edge.to === a)
}
