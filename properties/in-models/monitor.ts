/**
 * Types and helpers for monitors, which check the clients of a model during state-space exploration. A monitor's state holds only the
 * information that can affect future verdicts, in canonical form, so that paths that differ in irrelevant ways reach the same state.
 */
import { HistoryError } from '../../core/history-error.ts'
import { showValue, type Value } from '../../core/value.ts'
import type { Spec } from '../spec.ts'
import { specs } from '../specs/index.ts'

/** A JSON-like value, as stored in the state of a model. */
export type Plain = null | boolean | number | string | readonly Plain[] | { readonly [key: string]: Plain }

export type Process = number | string

/** A monitor's answer to a query: `true` if the property holds, and otherwise a sentence that describes the violation. */
export type Answer = true | string

/** An entry in a per-process list, such as a pending operation or a running transaction. */
export interface ProcessEntry {
  readonly process: Process
}

/** Returns a copy of the list with `entry` inserted. The list stays sorted by process, so that equivalent monitor states are equal. */
export function withEntry<T extends ProcessEntry>(open: readonly T[], entry: T): readonly T[] {
  const at = open.findIndex(({ process }) => comesBefore(entry.process, process))
  return at === -1 ? [...open, entry] : [...open.slice(0, at), entry, ...open.slice(at)]
}

export function withoutProcess<T extends ProcessEntry>(open: readonly T[], process: Process): readonly T[] {
  return open.filter((other) => other.process !== process)
}

export function findByProcess<T extends ProcessEntry>(open: readonly T[], process: Process): T | undefined {
  return open.find((other) => other.process === process)
}

/** An operation that an event has invoked or completed. */
export interface MonitoredOperation {
  readonly name: string
  readonly hasReturned: boolean
}

/** Returns the operation of an event, for the option of `monitor`. One that ends in `info` has not returned. */
export function findOperation(value: object, event: string, process: Process, f?: string): MonitoredOperation | undefined {
  const { open = [] } = value as { readonly open?: readonly (ProcessEntry & { readonly f: string })[] }
  const name = event === 'invoke' ? f : findByProcess(open, process)?.f
  // A monitor that has seen a violation tracks no operations.
  return name === undefined || !('open' in value) ? undefined : { name, hasReturned: event === 'ok' || event === 'fail' }
}

/**
 * Reports that the model's clients produced a malformed history.
 * @throws HistoryError `history-events`
 */
export function throwMalformed(process: Process, problem: string): never {
  throw new HistoryError('history-events', `process ${showValue(process)} ${problem}`)
}

/** Returns the option of `monitor` that names a specification of the user's. Monitors cache its results by value, so a check cannot compare them. */
export function describeUncheckedCode<S extends Value>({ name, operations }: Spec<S>): { readonly uncheckedCode?: string } {
  return specs.get(name)?.operations === (operations as unknown) ? {} : { uncheckedCode: `specification ${name}` }
}

function comesBefore(a: Process, b: Process): boolean {
  return typeof a === typeof b ? a < b : typeof a === 'number'
}

/** Casts a value to `Plain`, which is safe because model values contain no bigints. */
export function plainOf(value: Value): Plain {
  return value as Plain
}
