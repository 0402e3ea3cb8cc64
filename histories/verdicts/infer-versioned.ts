/** Recognizes a store with versions, whose operations have the same names as those of a plain map. */
import { HistoryError } from '../../core/history-error.ts'
import { isRecord, keyOf, type Value } from '../../core/value.ts'
import type { HistoryEvent } from '../../properties/history.ts'
import { isReadName } from '../../properties/outcome-fields.ts'
import type { Spec } from '../../properties/spec.ts'
import { specs } from '../../properties/specs/index.ts'
import { classifyVersionField, isZeroValue, parseVersioned, parseVersionedResult } from '../../properties/specs/versioned-values.ts'
import type { ReadNotes } from '../formats/read-notes.ts'

/**
 * Chooses the specification of a store with versions that the events call for. Returns null if the events fit a plain map, whose values may
 * be pairs or have a version field too.
 * @throws HistoryError `option` if the puts are conditional, but the events do not show how versions are assigned
 */
export function inferVersionedSpec(events: readonly HistoryEvent<Value>[], file: string, notes: ReadNotes): Spec | null {
  const isPut = ({ f }: HistoryEvent<Value>): boolean => f === 'put' || f === 'write'
  if (!events.every((event) => isPut(event) || isReadName(event.f) || event.f === 'delete' || event.f === 'create')) return null
  const inputs = events.filter((event) => isPut(event) && event.type === 'invoke').map(({ value }) => value)
  const puts = inputs.map(parseVersioned).filter((pair) => pair !== null)
  if (puts.length === 0 || puts.length < inputs.length) return null
  const completed = events.filter(({ type }) => type === 'ok')
  const reads = completed
    .filter(({ f }) => isReadName(f))
    .map(({ value }) => parseVersioned(value))
    .filter((pair) => pair !== null)
  const written = new Set(puts.map((pair) => keyOf(pair)))
  const updated = reads.filter(([, version]) => !isZeroValue(version))
  const unchanged = updated.filter((pair) => written.has(keyOf(pair))).length
  const incremented = updated.filter(([value, version]) => typeof version === 'number' && written.has(keyOf([value, version - 1]))).length
  const fields = new Set(inputs.flatMap((input) => (isRecord(input) ? Object.keys(input).map(classifyVersionField) : [])))
  const isRefusal = (output: Value): boolean => parseVersionedResult({ input: null, output, completion: 'ok' })?.kind === 'refused'
  const isConditional =
    fields.has('expected') || (fields.has('tag') && unchanged === 0) || completed.some((event) => isPut(event) && isRefusal(event.value))
  const hasTags = puts.some(([, version]) => typeof version === 'string')
  const createsIfMissing = inputs.some((input) => isRecord(input) && Object.keys(input).some((name) => /^if.?none.?match$/i.test(name)))
  if (!isConditional && !createsIfMissing && incremented <= unchanged) return null
  const choose = (name: string): Spec => {
    notes.warn('versions', () => `Each put was read as a value and the version that it expects (--model ${name}).`)
    return specs.get(name) as Spec
  }
  if (fields.has('tag') || hasTags) return choose('tagged-key-value')
  const startsMissing = reads.every(([value, version]) => version !== 0 || isZeroValue(value)) && !events.some(({ f }) => f === 'create')
  // These statuses belong to the labs of MIT 6.5840, in which a version that skips is a violation.
  const isLab = completed.some(({ value }) => value === 'ErrVersion' || value === 'ErrMaybe')
  const counts = isLab || 2 * incremented >= updated.length
  if (startsMissing && counts && (isConditional || unchanged === 0)) return choose('versioned-key-value')
  throw new HistoryError(
    'option',
    `${file}: its puts seem to name the version that they expect; add --model versioned-key-value if a missing key has version 0 and ` +
      'each put adds 1, --model zookeeper if create sets version 0, --model tagged-key-value if the store chooses versions freely, or ' +
      '--model key-value if versions are part of the values',
  )
}
