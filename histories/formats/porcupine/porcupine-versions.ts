/** Interprets the Porcupine operations of a store whose puts name the version that they expect, as in the labs of MIT 6.5840. */
import { isRecord, showValue, type Value } from '../../../core/value.ts'
import { findOutcomeFields, isReadName, type OutcomeField, selectDecisive } from '../../../properties/outcome-fields.ts'
import { classifyVersionField, isValueField, isZeroValue, parseVersionedStatus } from '../../../properties/specs/versioned-values.ts'
import type { ReadNotes } from '../read-notes.ts'
import type { PorcupineCall } from './etcd-request.ts'

/** A request with its operation name resolved, and its response. */
export interface VersionedExchange {
  readonly f: string
  readonly code: number | null
  readonly key: Value | undefined
  readonly argument: Value
  readonly output: Value
  readonly outcomeFields: readonly OutcomeField[]
  readonly place: string
  readonly refuse: (message: string) => never
}

function findField(record: Value, matches: (name: string) => boolean): readonly [string, Value] | undefined {
  return isRecord(record) ? Object.entries(record).find(([name]) => matches(name)) : undefined
}

function findVersion(record: Value): readonly [string, Value] | undefined {
  return findField(record, (name) => classifyVersionField(name) !== null)
}

function findStatus({ f, output, outcomeFields }: VersionedExchange): OutcomeField | null {
  const fields = [...outcomeFields, ...(isRecord(output) ? findOutcomeFields(output) : [])]
  // Go writes an unused `found` flag for updates too.
  return selectDecisive(fields.filter(({ signal, value }) => isReadName(f) || signal !== 'missing' || typeof value !== 'boolean'))
}

function isRefusal(status: OutcomeField | null): boolean {
  return status !== null && (status.signal === 'negative' || parseVersionedStatus(String(status.value))?.kind === 'refused')
}

/** Whether the exchange shows that its version is a condition, and not a part of the stored value. */
export function showsExpectedVersion(exchange: VersionedExchange): boolean {
  const { f, code, argument, output } = exchange
  const [name] = findVersion(argument) ?? []
  if (name === undefined || !/^(?:get|read|put|write|delete|create)$/.test(f)) return false
  if (code !== null || isReadName(f) || classifyVersionField(name) === 'expected') return true
  const status = findStatus(exchange)
  return output === false || (status?.signal !== 'negative' && isRefusal(status))
}

export function readVersionedCall(exchange: VersionedExchange, notes: ReadNotes): PorcupineCall {
  const { f, key, argument, output, place, refuse } = exchange
  for (const name of isRecord(argument) ? Object.keys(argument) : [])
    if (!isValueField(name) && classifyVersionField(name) === null)
      refuse(`found the Input field ${name}, expected only the operation, key, value and version; remove it`)
  for (const [name, value] of isRecord(output) ? Object.entries(output) : [])
    if (!isValueField(name) && classifyVersionField(name) === null && findOutcomeFields({ [name]: value }).length === 0)
      notes.ignoreField(name)
  const [name = 'version', expected = null] = findVersion(argument) ?? []
  const value = isRecord(argument) ? (findField(argument, isValueField)?.[1] ?? null) : argument
  const condition = classifyVersionField(name) === 'tag' ? 'ifMatch' : 'expectedVersion'
  const input = isReadName(f) ? null : f === 'create' ? value : f === 'delete' ? expected : { value, [condition]: expected }
  const call: PorcupineCall = { f, key, input, output, isUnknown: false }
  const status = findStatus(exchange)
  const version = findVersion(output)?.[1] ?? null
  if (status === null || status.signal === 'success' || status.signal === 'present') {
    if (!isRecord(output)) return call
    if (isReadName(f)) return { ...call, output: { value: findField(output, isValueField)?.[1] ?? null, version: version ?? 0 } }
    return { ...call, output: isZeroValue(version) ? true : { version } }
  }
  const shown = `${status.name}: ${showValue(status.value, 40)}`
  if (isReadName(f) && (status.signal === 'missing' || status.signal === 'negative')) {
    const question = `whether ${shown} means that ${f} failed or that there was no value`
    const remedy = 'use "found" or "error" instead'
    if (status.signal === 'missing' || notes.raise(`negative ${f}`, () => ({ place, question, remedy, threatens: 'holds' })))
      return { ...call, output: null, observed: true }
  } else if (!isReadName(f)) {
    if (status.signal === 'negative') return { ...call, output: false }
    if (parseVersionedStatus(String(status.value)) !== null) return { ...call, output: String(status.value) }
  }
  notes.limitScope(`failed ${status.name}`, () => describeIndeterminate(shown, place))
  return { ...call, output: null, isUnknown: true }
}

export function describeIndeterminate(field: string, place: string): string {
  return `Operations that ended with an error, such as ${field} at ${place}, may or may not have taken effect; their results were not checked.`
}
