/** Phrases that the properties and the narration of several models share. */
import { joinWithAnd } from '../../core/text/quantities.ts'
import type { Content } from './clients.ts'

export { linearizability } from '../../properties/levels/names.ts'

/** Names the numbered things of one kind, such as `server 1`, `servers 1 and 2` or `no server`. */
export function formatNumbered(noun: string, numbers: readonly number[]): string {
  return numbers.length === 0 ? `no ${noun}` : `${noun}${numbers.length > 1 ? 's' : ''} ${joinWithAnd(numbers.map(String))}`
}

export function formatContent(content: Content): string {
  return content === null ? 'no value' : `value ${content}`
}

/** Joins the clauses that apply with semicolons. */
export function joinClauses(...clauses: readonly (string | false | null | undefined)[]): string {
  return clauses.filter(Boolean).join('; ')
}
