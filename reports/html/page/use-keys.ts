/** Page-wide keyboard shortcuts. They are ignored while a form control has the focus. */
import { useLayoutEffect } from 'preact/hooks'

export function useKeys(keys: Readonly<Record<string, () => unknown>>): void {
  // Use a layout effect, so that a key pressed before the next paint does not run a stale handler.
  useLayoutEffect(() => {
    const press = (event: KeyboardEvent): void => {
      const act = keys[event.key]
      if (act === undefined || event.ctrlKey || event.altKey || event.metaKey || event.defaultPrevented) return
      const { target } = event
      if (target instanceof Element && target.matches('input, select, textarea')) return
      event.preventDefault()
      act()
    }
    addEventListener('keydown', press)
    return () => removeEventListener('keydown', press)
  })
}
