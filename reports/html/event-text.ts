/** Names an event of a history as its reader knows it: by its step in a trace or its line in a file, and otherwise by its index. */
import type { BarOrigin, FileLocation } from './document.ts'

export function nameEvent(bar: BarOrigin, end: 'call' | 'return'): string {
  const source = bar.sources?.[end]
  return source ? formatFileLocation(source) : bar.steps ? `step ${bar.steps[end]}` : `event ${bar[end]}`
}

export function formatFileLocation({ file, line, column }: FileLocation): string {
  return `line ${line}${column === undefined ? '' : `, column ${column}`}${file === undefined ? '' : ` of ${file}`}`
}
