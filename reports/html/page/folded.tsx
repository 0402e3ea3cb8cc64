/** A collapsible section that is expanded when printed. */
import type { ComponentChildren, JSX } from 'preact'
import { usePrinting } from './use-printing.ts'

export function Folded({ summary, children }: { readonly summary: string; readonly children: ComponentChildren }): JSX.Element {
  const isPrinting = usePrinting()
  return (
    <details {...(isPrinting && { open: true })}>
      <summary>{summary}</summary>
      {children}
    </details>
  )
}
