/** The selection state of a report, stored in the URL's hash so that it can be linked to. */
import { useCallback, useLayoutEffect, useState } from 'preact/hooks'
import { currentHash, setHash } from './hash.ts'

export interface PageLocation {
  /** The table cell whose report is open, or null. */
  readonly cell: number | null
  /** The index of the selected tab. */
  readonly view: number
  /** The selected state (0 is the initial one), or null for the report's default. */
  readonly step: number | null
  /** The state to compare with, or null for the previous one. */
  readonly compared: number | null
  /** The ID of the selected operation or transaction, or null. */
  readonly operation: number | null
  /** The index of the selected dependency, or null. */
  readonly edge: number | null
}

/** Parses a hash such as `#view=1&step=3`. Missing or invalid parts get their defaults. */
export function parseLocation(hash: string): PageLocation {
  const given = new URLSearchParams(hash.replace(/^#/, ''))
  const maybe = (name: string): number | null => natural(given.get(name))
  return {
    cell: maybe('cell'),
    view: maybe('view') ?? 0,
    step: maybe('step'),
    compared: maybe('with'),
    operation: maybe('operation'),
    edge: maybe('edge'),
  }
}

export function formatLocation({ cell, view, step, compared, operation, edge }: PageLocation): string {
  const maybe = (name: string, value: number | null): string => (value === null ? '' : `&${name}=${value}`)
  return `#view=${view}${maybe('step', step)}${maybe('with', compared)}${maybe('operation', operation)}${maybe('edge', edge)}${maybe('cell', cell)}`
}

/** Returns the current location and a function that updates some of its fields. The browser's Back undoes a change of tab. */
export function usePageLocation(): readonly [PageLocation, (to: Partial<PageLocation>) => void] {
  const [place, setPlace] = useState(() => parseLocation(currentHash()))
  useLayoutEffect(() => {
    const follow = (): void => setPlace(parseLocation(currentHash()))
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  const go = useCallback((to: Partial<PageLocation>) => {
    const from = parseLocation(currentHash())
    const next = { ...from, ...to }
    setHash(formatLocation(next), next.view === from.view ? 'replaceState' : 'pushState')
    // Notify every component that uses this hook.
    dispatchEvent(new HashChangeEvent('hashchange'))
  }, [])
  return [place, go]
}

function natural(text: string | null): number | null {
  const value = Number(text === null || text === '' ? Number.NaN : text)
  return Number.isSafeInteger(value) && value >= 0 ? value : null
}
