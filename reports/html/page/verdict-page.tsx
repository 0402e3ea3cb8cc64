/** The frame of a history or transactions tab: the verdict, unless the header already shows it, then the content and notes. */
import type { ComponentChildren, JSX } from 'preact'
import type { HistoryView, ReportHeader } from '../document.ts'
import { toneSigns } from '../tone-signs.ts'

interface Properties {
  readonly of: 'history' | 'transactions'
  readonly view: Pick<HistoryView, 'tone' | 'verdict' | 'sentence' | 'notes'>
  readonly header: ReportHeader
  readonly children: ComponentChildren
}

export function VerdictPage({ of, view: { tone, verdict, sentence, notes }, header: { opening }, children }: Properties): JSX.Element {
  const isInHeader = [opening?.headline, opening?.rule?.text].includes(sentence)
  return (
    <div class={of}>
      {!isInHeader && (
        <p class={`oracle ${tone}`}>
          <span class="sign" role="img" aria-label={toneSigns[tone].word}>
            {toneSigns[tone].sign}
          </span>{' '}
          <strong>{verdict}:</strong> <bdi>{sentence}</bdi>
        </p>
      )}
      {children}
      {notes.map((note) => (
        <p key={note} class="faint">
          <bdi>{note}</bdi>
        </p>
      ))}
    </div>
  )
}
