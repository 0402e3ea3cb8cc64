/** Draws the terminal sequence diagram: one vertical line per party, with arrows between them. */
import { type Span, type Style, type StyledText, span } from '../../core/text/text.ts'

export type ArrowKind = 'sent' | 'arrived' | 'lost'

export interface LaneArrow {
  readonly kind: ArrowKind
  readonly from: number
  readonly to: readonly number[]
}

export interface RowOptions {
  /** The node that acts in this row. */
  readonly acting?: number | null
  /** The symbol for the acting node. Defaults to a dot. */
  readonly sign?: string
  readonly arrow?: LaneArrow
  /** Marks the row in which a network partition begins or ends. */
  readonly cut?: 'begins' | 'ends'
}

/** A lane's short name, such as `c` and `0` for client 0. Either part may be empty. */
export interface LaneName {
  readonly role: string
  readonly number: string
}

/** Line characters by status rank (see `WordRun.rank`): 0, 1, and 2 or more. */
export const laneLines: readonly [string, string, string] = ['│', '┇', '┃']

/** Draws diagram rows of equal width, tracking each node's status and whether it is partitioned. */
export class Lanes {
  readonly #nodes: readonly number[]
  readonly #gap: number
  #partitioned: ReadonlySet<number> = new Set()
  readonly #ranks = new Map<number, number>()

  /** @param gap The distance between lanes in columns, at least 2. */
  constructor(nodes: readonly number[], gap: number) {
    this.#nodes = nodes
    this.#gap = gap
  }

  get width(): number {
    return this.#nodes.length * this.#gap
  }

  has(node: number): boolean {
    return this.#nodes.includes(node)
  }

  /** Sets the partitioned nodes, which are drawn with double lines from the next row on. */
  setPartitioned(nodes: readonly number[]): void {
    this.#partitioned = new Set(nodes)
  }

  /** Sets a node's status rank (see `WordRun.rank`) from the next row on. */
  setRank(node: number, rank: number): void {
    this.#ranks.set(node, rank)
  }

  /** Returns one line of names, or separate lines for roles and numbers if the names do not fit between the lanes. */
  header(name: (node: number) => LaneName): StyledText[] {
    const names = this.#nodes.map(name)
    const isRoomy = names.every(({ role, number }) => role === '' || role.length + number.length < this.#gap)
    const lines = isRoomy
      ? [names.map(({ role, number }) => role + number)]
      : [names.map(({ role, number }) => role || number), names.map(({ role, number }) => (role === '' ? '' : number))]
    return lines.map((line) => [
      span(line.map((text, i) => (i === line.length - 1 ? text : text.slice(0, this.#gap - 1).padEnd(this.#gap))).join(''), 'bold'),
    ])
  }

  /** Returns a line for each lane, in which the lane begins with its full name. */
  staggeredHeader(name: (node: number) => string): StyledText[] {
    return this.#nodes.map((node, i) => [span(laneLines[0].padEnd(this.#gap).repeat(i), 'dim'), span(name(node), 'bold')])
  }

  row({ acting = null, sign = '●', arrow, cut }: RowOptions = {}): StyledText {
    const cells = Array.from({ length: this.width }, (): Span => span(' '))
    for (const [i, node] of this.#nodes.entries())
      cells[i * this.#gap] = span(this.#lane(node, cut), (this.#ranks.get(node) ?? 0) > 0 ? 'cyan' : 'dim')
    if (arrow !== undefined) this.#draw(cells, arrow)
    if (acting !== null && this.has(acting)) cells[this.#column(acting)] = span(sign, ['bold', 'cyan'])
    return mergeSpans(cells)
  }

  #lane(node: number, cut: RowOptions['cut']): string {
    if (!this.#partitioned.has(node)) return laneLines[Math.min(this.#ranks.get(node) ?? 0, 2)] ?? ''
    return cut === 'begins' ? '╥' : cut === 'ends' ? '╨' : '║'
  }

  #draw(cells: Span[], { kind, from, to }: LaneArrow): void {
    const start = this.#column(from)
    const stops = to.filter((node) => this.has(node) && node !== from).map((node) => this.#column(node))
    if (start < 0 || stops.length === 0) return
    const [first, last] = [Math.min(start, ...stops), Math.max(start, ...stops)]
    const { line, style } = arrowStyle[kind]
    for (let at = first; at <= last; at++) {
      const node = at % this.#gap === 0 ? this.#nodes[at / this.#gap] : undefined
      if (at === start) cells[at] = span(corner(at > first, at < last, this.#partitioned.has(from)), style)
      else if (node === undefined) cells[at] = span(line, style)
      else if (!stops.includes(at)) cells[at] = span(this.#partitioned.has(node) ? '╫' : '┼', style)
    }
    for (const stop of stops) {
      const [before, head] = stop > start ? [stop - 1, kind === 'lost' ? '╳' : '►'] : [stop + 1, kind === 'lost' ? '╳' : '◄']
      cells[before] = span(head, kind === 'lost' ? 'red' : style)
    }
  }

  #column(node: number): number {
    return this.#nodes.indexOf(node) * this.#gap
  }
}

const arrowStyle: Readonly<Record<ArrowKind, { readonly line: string; readonly style: Style }>> = {
  sent: { line: '╌', style: 'cyan' },
  arrived: { line: '─', style: ['bold', 'cyan'] },
  lost: { line: '╌', style: 'red' },
}

function corner(left: boolean, right: boolean, doubled: boolean): string {
  if (left && right) return doubled ? '╫' : '┼'
  return left ? (doubled ? '╢' : '┤') : doubled ? '╟' : '├'
}

/** Merges adjacent spans that have the same style. */
function mergeSpans(cells: readonly Span[]): StyledText {
  const spans: Span[] = []
  for (const cell of cells) {
    const last = spans.at(-1)
    if (last !== undefined && last.style === cell.style) spans[spans.length - 1] = span(last.text + cell.text, last.style)
    else spans.push(cell)
  }
  return spans
}
