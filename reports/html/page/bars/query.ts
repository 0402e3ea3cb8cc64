/** Matches the bars of a timeline against the text of the search field. */
import type { BarOrigin } from '../../document.ts'

export interface SearchedBar extends BarOrigin {
  readonly id: number
  readonly process: string
  /** The bar's operations, values, key and node. */
  readonly text: string
}

/**
 * Returns the IDs of the bars that match all terms of a query. A term is `line 405`, `process 3`, or a word. A word matches a part of the
 * text, the process or the written times, but never a part of a number. A number alone also matches a line, if no bar has that word.
 */
export function findBars(bars: readonly SearchedBar[], query: string): number[] {
  const terms = [...query.toLowerCase().matchAll(/(?:(line|process|client|transaction)[\s:=]+)?(\S+)/g)]
  const tests = terms.map(([, field, word = '']): ((bar: SearchedBar) => boolean) => {
    if (field === 'line') return (bar) => isOnLine(bar, Number(word))
    // A process that continues after a crash, or overlaps itself, has a suffix such as '2.
    if (field !== undefined) return ({ process }) => [process, process.split("'")[0]].some((name) => name?.toLowerCase() === word)
    const literal = word.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
    const pattern = new RegExp(`${/^\d/.test(word) ? '(?<!\\d)' : ''}${literal}${/\d$/.test(word) ? '(?!\\d)' : ''}`, 'i')
    return ({ text, process, sources }) =>
      [text, /^\d+$/.test(word) ? '' : process, sources?.call.time, sources?.return?.time].some((part) => pattern.test(part ?? ''))
  })
  const found = terms.length === 0 ? [] : bars.filter((bar) => tests.every((test) => test(bar)))
  return (found.length > 0 ? found : bars.filter((bar) => isOnLine(bar, Number(query)))).map(({ id }) => id)
}

/** Returns whether a line has the bar's call or return. */
function isOnLine({ sources }: SearchedBar, line: number): boolean {
  return sources?.call.line === line || sources?.return?.line === line
}
