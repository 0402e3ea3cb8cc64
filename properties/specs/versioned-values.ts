/** Parses the arguments and results of stores whose updates name the version that they expect. */
import { equal, isList, isRecord, type Value } from '../../core/value.ts'
import { classifyField, classifyText, memoizeByText, splitWords } from '../outcome-fields.ts'
import { isDone } from '../signature.ts'
import type { Operation } from '../spec.ts'

export type VersionedValue = readonly [value: Value, version: Value]

/**
 * What a field name says about a version:
 * - `version`: nothing more; it may be part of the stored data.
 * - `expected`: it is the condition of an update.
 * - `tag`: it does not count updates, as with an ETag or a Consul index.
 */
export const classifyVersionField: (name: string) => 'version' | 'expected' | 'tag' | null = memoizeByText((name) => {
  const joined = splitWords(name).replaceAll(' ', '')
  if (/^(?:new)?(?:version|ver|revision|rev)$/.test(joined)) return 'version'
  if (/^(?:expect(?:ed)?|if|prev)(?:version|ver|revision|rev)$/.test(joined)) return 'expected'
  return /^(?:(?:expected)?etag|ifmatch|modifyindex)$/.test(joined) ? 'tag' : null
})

export const isValueField: (name: string) => boolean = memoizeByText((name) => /^(?:value|val|data|body)$/i.test(name))

/** Parses `[value version]` or `{value, version}`, which may also report a success. Returns null for anything else. */
export function parseVersioned(found: Value): VersionedValue | null {
  if (isList(found)) return found.length === 2 ? (found as unknown as VersionedValue) : null
  if (!isRecord(found)) return null
  const names = Object.keys(found).filter((name) => !/^(?:success|present)$/.test(classifyField(name, found[name] ?? null) ?? ''))
  const value = names.find(isValueField)
  // HTTP's condition that the key is missing.
  if (value !== undefined && names.length === 2 && names.some((name) => /^if.?none.?match$/i.test(name) && found[name] === '*'))
    return [found[value] ?? null, '']
  const version = names.find((name) => classifyVersionField(name) !== null)
  if (names.length !== Number(value !== undefined) + Number(version !== undefined) || names.length === 0) return null
  return [value === undefined ? null : (found[value] ?? null), version === undefined ? null : (found[version] ?? null)]
}

/** Whether a read found no key. */
export function isMissingResult(output: Value): boolean {
  if (isRecord(output)) {
    const signals = Object.entries(output).map(([name, value]) => classifyField(name, value) ?? (isZeroValue(value) ? 'success' : 'error'))
    return signals.includes('missing') && signals.every((signal) => signal === 'missing' || signal === 'success')
  }
  return output === null || (typeof output === 'string' && (output === '' || classifyText(output) === 'missing'))
}

/** Whether a value is one that clients record for a missing key, such as Go's zero values. */
export function isZeroValue(value: Value): boolean {
  return value === null || value === '' || value === 0
}

/**
 * The outcome of a conditional update.
 * - `applied`: the update took effect; `version` is the new version, or null if it was not recorded.
 * - `refused`: its condition did not hold.
 * - `missing`: there was no key.
 * - `either`: it was applied or refused before it returned, and the client does not know which.
 */
export type VersionedResult = { readonly kind: 'applied'; readonly version: Value } | { readonly kind: 'refused' | 'missing' | 'either' }

const applied: VersionedResult = { kind: 'applied', version: null }
const refused: VersionedResult = { kind: 'refused' }
const missing: VersionedResult = { kind: 'missing' }
const either: VersionedResult = { kind: 'either' }

/** Interprets a status text. Returns null if it is not an answer of the store, as with a timeout. */
export const parseVersionedStatus: (text: string) => VersionedResult | null = memoizeByText((text) => {
  const words = splitWords(text)
  // In the labs of MIT 6.5840, a retransmission was refused, so the first attempt cannot take effect later.
  if (words === 'err maybe') return either
  if (/\b(?:(?:bad|wrong|stale) ?version|node ?exists)\b/.test(words)) return refused
  const signal = classifyText(text)
  return signal === 'success' ? applied : signal === 'conflict' ? refused : signal === 'missing' ? missing : null
})

/** Interprets the result of a conditional update. Returns null if the result has no known meaning. */
export function parseVersionedResult({
  input,
  output,
  completion,
}: Pick<Operation, 'input' | 'output' | 'completion'>): VersionedResult | null {
  if (completion === 'fail' || output === false) return refused
  if (output === undefined) return either
  if (typeof output === 'number') return { kind: 'applied', version: output }
  if (isDone(output, input)) return applied
  if (typeof output === 'string') return parseVersionedStatus(output)
  if (!isRecord(output)) return null
  let version: Value = null
  let result = applied
  for (const [name, value] of Object.entries(output)) {
    const signal = classifyField(name, value)
    if (classifyVersionField(name) !== null) version = isZeroValue(value) ? null : value
    else if (signal === 'negative') result = result === applied ? refused : result
    else if (signal === null) {
      if (!isValueField(name) || !(isZeroValue(value) || equal(value, parseVersioned(input)?.[0] ?? null))) return null
    } else if (signal !== 'success' && signal !== 'present') {
      const status = parseVersionedStatus(String(value))
      if (status === null) return null
      result = status
    }
  }
  return result === applied ? { kind: 'applied', version } : result
}
