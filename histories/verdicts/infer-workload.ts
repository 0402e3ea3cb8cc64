/** Infers the Jepsen workload of a history from its operation names and the results of its reads. */
import { HistoryError } from '../../core/history-error.ts'
import { isList, isRecord } from '../../core/value.ts'
import type { HistoryEvent, Value, WorkloadName } from '../../properties/index.ts'
import { isTransaction } from '../reading/history-kind.ts'

/** The error for a broadcast history that was to be checked against a specification. That workload has only an invariant. */
export class BroadcastHistoryError extends HistoryError {}

/** Returns the workload that the events belong to, or null if they do not identify one. */
export function inferWorkload(events: readonly HistoryEvent<Value>[]): WorkloadName | null {
  const names = new Set(events.map(({ f }) => f))
  if (names.has('transfer')) return 'bank'
  if (names.has('broadcast')) return 'broadcast'
  if (names.has('send')) return 'kafka'
  if (names.has('increment') || names.has('decrement')) return 'counter'
  const adds = names.has('add')
  if (!adds && events.some(({ value }) => isTransaction(value))) return 'long-fork'
  const read = events.find(({ f, type, value }) => f === 'read' && type === 'ok' && value !== null)?.value ?? null
  if (isRecord(read)) return adds ? null : 'bank'
  if (isList(read)) return adds ? 'set' : null
  return typeof read === 'number' || typeof read === 'bigint' ? 'counter' : null
}
