/** A scrollable region that can be focused with the keyboard. */
import type { ComponentChildren, JSX } from 'preact'

export function Scrolled({ label, children }: { readonly label: string; readonly children: ComponentChildren }): JSX.Element {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable (WCAG 2.1.1)
    <section class="scrolled" tabIndex={0} aria-label={label}>
      {children}
    </section>
  )
}
