/** The sentences of a report that explain a refused call, or show the option that accepts an outcome. */
import { inspect } from 'node:util'
import type { RaceExecution } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import { hasStatus } from './refusal.ts'

/** The fields by which a refusal can be recognized, the most specific first. The `code` of axios covers all 4xx statuses. */
const markerPaths = 'response.status code cause.code original.code errorCode status statusCode reason error message ok success'.split(' ')

export function suggestIgnoringResults({ results }: AnyRaceOptions): string {
  const line = results === undefined ? 'results: { ignore: true }' : 'ignore: true to the option results'
  return `Such results can be a bug, as when two callers get one seat. To accept any successful results and still compare the data and effects, add ${line}`
}

export function suggestConflict(name: string, result: unknown): string {
  return `If this result of ${name} means "busy, try again", mark it as a conflict: results: { conflict: ${formatPredicate(result)} }`
}

/** Returns the likely reasons why the retries after a fault did not complete the work. */
export function explainRetries({ run, hasExhaustedRetries }: RaceExecution, isResultNew: boolean): string[] {
  const { fault } = run
  if (fault?.kind !== 'crash' && fault?.kind !== 'lostReply') return []
  const result = fault.call.outcome?.value
  const notes: string[] = []
  if (hasExhaustedRetries) notes.push(`${fault.call.name} still fails after 59 minutes. If it waits for a longer lease, raise maxPause.`)
  else if (isResultNew && !hasStatus(result, 200)) notes.push(suggestConflict(fault.call.name, result))
  return notes
}

/** Returns source code for `results.conflict` that recognizes a result. */
function formatPredicate(result: unknown): string {
  if (typeof result !== 'object' || result === null) return `(result) => result === ${inspect(result)}`
  const className = result instanceof Error ? result.constructor.name : 'Error'
  const flags = Object.entries(result).flatMap(([key, value]) => (/^[a-z]\w*$/i.test(key) && typeof value === 'boolean' ? [key] : []))
  for (const path of [...markerPaths, ...flags]) {
    if (path === 'message' && className !== 'Error') return className
    const value = path.split('.').reduce<unknown>((parent, key) => Object(parent)[key], result)
    if (value != null && typeof value !== 'object')
      return `(result) => result?.${path.replaceAll('.', '?.')} === ${inspect(value, { breakLength: Number.POSITIVE_INFINITY })}`
  }
  return '(result) => ...'
}
