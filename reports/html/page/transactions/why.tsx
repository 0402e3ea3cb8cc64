/** The proof as text. Clicking the reason for a dependency selects its edge in the picture. */
import type { JSX } from 'preact'
import type { TransactionsView } from '../../document.ts'
import { Folded } from '../folded.tsx'
import { edgeName, type NumberedEdge, sideOf } from './proof-picture.ts'

interface Properties {
  readonly view: TransactionsView
  readonly edges: readonly NumberedEdge[]
  /** The index of the selected edge. */
  readonly edge: number | null
  readonly onEdge: (edge: number) => void
}

export function ProofText({ view: { explanation, transactions }, edges, edge, onEdge }: Properties): JSX.Element {
  const names = new Map(transactions.map(({ id, name }) => [id, name ?? String(id)]))
  const others = edges.filter(({ line }) => line === null)
  const kinds = Object.entries(kindTexts).filter(([kind]) => edges.some((one) => one.kind === kind && one.line !== null))
  const button = (one: NumberedEdge, end = ''): JSX.Element => (
    <button type="button" aria-pressed={one.index === edge} onClick={() => onEdge(one.index)}>
      <span class={`badge ${sideOf(one.number)}`}>{one.number}</span>
      <span>
        <strong>{`${names.get(one.from)} before ${names.get(one.to)}`}</strong>{' '}
        <code class="faint">
          <bdi>{edgeName(one)}</bdi>
        </code>
        <br />
        <bdi>{one.reason}</bdi>
        {end}
      </span>
    </button>
  )
  return (
    <section class="beside why" aria-label="proof">
      <h2>Why</h2>
      <ol class="proof">
        {explanation.map((line, i) => {
          const own = edges.find((one) => one.line === i)
          return (
            <li key={`${i} ${line}`} class={`depth-${Math.min(4, Math.floor((line.length - line.trimStart().length) / 2))}`}>
              {own === undefined ? <bdi>{line.trim()}</bdi> : button(own, line.slice(line.indexOf(own.reason) + own.reason.length))}
            </li>
          )
        })}
      </ol>
      {kinds.length > 0 && <p class="faint kinds">{kinds.map(([kind, text]) => `${kind}: ${text}`).join('; ')}</p>}
      {others.length > 0 && (
        <Folded summary={`${others.length} other ${others.length === 1 ? 'dependency' : 'dependencies'}`}>
          <ol class="proof">
            {others.map((one) => (
              <li key={one.index}>{button(one)}</li>
            ))}
          </ol>
        </Folded>
      )}
    </section>
  )
}

const kindTexts: Readonly<Record<string, string>> = {
  ww: 'the second overwrote what the first wrote',
  wr: 'the second read what the first wrote',
  rw: 'the second overwrote what the first read',
}
