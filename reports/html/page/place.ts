/** Where a reader is: kept in the hash of the URL, so that a link leads there and the browser's buttons go back and forth. */
import { useCallback, useLayoutEffect, useState } from 'preact/hooks'
import { currentHash, setHash } from './hash.ts'

export interface PageLocation {
  /** Of a table: the cell whose report is looked at; null: the table itself, or a report on its own. */
  readonly cell: number | null
  /** Which tab. */
  readonly view: number
  /** The state that is looked at: 0 is the initial one; null: the one that the page opens at. */
  readonly step: number | null
  /** The state that it is compared with; null: the one before. */
  readonly compared: number | null
  /** The id of the operation, or of the transaction, that is looked at; null: none is chosen. */
  readonly operation: number | null
  /** Which dependency; null: none is chosen. */
  readonly edge: number | null
}

/** `#view=1&step=3`; what is missing or makes no sense is left as at first. */
export function readPlace(hash: string): PageLocation {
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

export function writePlace({ cell, view, step, compared, operation, edge }: PageLocation): string {
  const maybe = (name: string, value: number | null): string => (value === null ? '' : `&${name}=${value}`)
  return `#view=${view}${maybe('step', step)}${maybe('with', compared)}${maybe('operation', operation)}${maybe('edge', edge)}${maybe('cell', cell)}`
}

/** The place, and how to go to another one; what is not said stays. */
export function usePlace(): readonly [PageLocation, (to: Partial<PageLocation>) => void] {
  const [place, setPlace] = useState(() => readPlace(currentHash()))
  useLayoutEffect(() => {
    const follow = (): void => setPlace(readPlace(currentHash()))
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  const go = useCallback((to: Partial<PageLocation>) => {
    const next = { ...readPlace(currentHash()), ...to }
    setHash(writePlace(next), 'replaceState')
    // Every component that asks for the place hears of it.
    dispatchEvent(new HashChangeEvent('hashchange'))
  }, [])
  return [place, go]
}

function natural(text: string | null): number | null {
  const value = Number(text === null || text === '' ? Number.NaN : text)
  return Number.isSafeInteger(value) && value >= 0 ? value : null
}
