/**
 * A key-value store whose versions are opaque tags that the store chooses, such as HTTP ETags or Consul's modify indexes. A tag identifies
 * one value of its key: it may recur only with that value, as a hash of the content does.
 */
import { equal, isList, isRecord, keyOf, type Value } from '../../core/value.ts'
import { noArgument } from '../signature.ts'
import { type Apply, defineSpec, type Operation, type Outcome, type Signature, type Spec } from '../spec.ts'
import {
  isMissingResult,
  isZeroValue,
  parseVersioned,
  parseVersionedResult,
  type VersionedResult,
  type VersionedValue,
} from './versioned-values.ts'

type TaggedEntry = {
  readonly exists: boolean
  readonly value: Value
  /** The entry's current tag, or null until a result reveals it. */
  readonly tag: Value
  /** The tags that refusals have ruled out while `tag` is null. */
  readonly excluded: readonly Value[]
  /** Every tag revealed so far, with its value. */
  readonly issued: readonly VersionedValue[]
}

function isEntry(state: Value): state is TaggedEntry {
  return isRecord(state) && Object.keys(missingEntry).every((name) => name in state)
}

/** Returns the entry with its tag revealed, or null if it cannot have that tag. */
function reveal(entry: TaggedEntry, tag: Value): TaggedEntry | null {
  if (!entry.exists) return null
  if (entry.tag !== null) return equal(entry.tag, tag) ? entry : null
  const earlier = entry.issued.find(([, other]) => equal(other, tag))
  if (entry.excluded.some((other) => equal(other, tag)) || (earlier !== undefined && !equal(earlier[0], entry.value))) return null
  return { ...entry, tag, excluded: [], issued: earlier === undefined ? [...entry.issued, [entry.value, tag]] : entry.issued }
}

function get(entry: TaggedEntry, _: never, { output }: Operation): Outcome<TaggedEntry> {
  if (output === undefined) return {}
  const [value, tag] = parseVersioned(output) ?? [null, null]
  if (!entry.exists) return { returns: isMissingResult(output) || (isZeroValue(tag) && isZeroValue(value)) ? output : null }
  const state = isZeroValue(tag) || !equal(value, entry.value) ? null : reveal(entry, tag)
  return state === null ? { returns: () => false, because: 'the key has another value or tag' } : { state }
}

/**
 * Interprets the result of an update to a map with tags. A text that is not a status is the new tag. A number is an HTTP status if tags are
 * texts.
 */
export function parseTaggedResult(operation: Pick<Operation, 'input' | 'output' | 'completion'>): VersionedResult | null {
  const { input, output } = operation
  const expected = parseVersioned(input)?.[1] ?? input
  const isHttpStatus =
    typeof output === 'number' && (typeof expected === 'string' || (typeof expected !== 'number' && /^20[014]$/.test(`${output}`)))
  if (isHttpStatus) return parseVersionedResult({ ...operation, output: String(output) })
  const isTag = typeof output === 'string' && /^(?:W\/)?".*"$|^[\da-f-]{4,}$|^[a-z]?\d+$/i.test(output) && !/^[2-5]\d\d$/.test(output)
  return isTag ? { kind: 'applied', version: output } : parseVersionedResult(operation)
}

/** Returns the entry as it is known to be if the condition holds, or null if it cannot hold. */
function match(entry: TaggedEntry, expected: Value): TaggedEntry | null {
  if (expected === null) return entry
  if (expected === '*' || isZeroValue(expected)) return entry.exists === (expected === '*') ? entry : null
  return reveal(entry, expected)
}

/**
 * Returns the possible outcomes of a conditional put or delete, or the reason why there is none.
 * @param expected a tag; null for no condition; "*" if the key must exist; 0 or "" if it must be missing
 */
function update(
  entry: TaggedEntry,
  expected: Value,
  written: Pick<TaggedEntry, 'exists' | 'value'>,
  operation: Operation,
): Outcome<TaggedEntry>[] | string {
  const result = parseTaggedResult(operation) as VersionedResult
  const outcomes: Outcome<TaggedEntry>[] = []
  const matching = match(entry, expected)
  if (matching !== null && (result.kind === 'applied' || result.kind === 'either')) {
    const next: TaggedEntry = { ...written, tag: null, excluded: [], issued: matching.issued }
    const state = result.kind === 'applied' && result.version !== null && written.exists ? reveal(next, result.version) : next
    if (state !== null) outcomes.push({ state })
  }
  const deletesNothing = !written.exists && !entry.exists
  const mayBeRefused = result.kind === 'missing' ? !entry.exists : result.kind !== 'applied'
  if (mayBeRefused && (matching !== entry || deletesNothing)) {
    const learnsNothing = matching === null || deletesNothing || operation.completion === 'info'
    const state = learnsNothing ? entry : { ...entry, excluded: [...entry.excluded, expected] }
    outcomes.push({ state, completes: operation.completion === 'fail' ? 'fail' : 'ok' })
  }
  if (outcomes.length > 0) return outcomes
  return matching === null
    ? 'the key does not have the expected tag'
    : 'the key has the expected tag, or the new tag belongs to another value'
}

function put(entry: TaggedEntry, input: Value, operation: Operation): Outcome<TaggedEntry>[] | string {
  const [value, expected] = parseVersioned(input) as VersionedValue
  return update(entry, expected, { exists: true, value }, operation)
}

const returns: NonNullable<Signature['returns']> = {
  expected: 'true, false, {etag} with the new tag, or a status such as "precondition failed" (a timeout completes with info)',
  fits: (_, operation) => parseTaggedResult(operation) !== null,
}
const readSignature: Signature = {
  takes: noArgument,
  returns: {
    expected: '[value tag] or {value, etag}, or null for a missing key',
    fits: (output) => isMissingResult(output) || parseVersioned(output) !== null,
  },
}
const putSignature: Signature = {
  takes: { expected: '[value tag] or {value, etag}', fits: (input) => parseVersioned(input) !== null },
  returns,
}
const missingEntry: TaggedEntry = { exists: false, value: null, tag: null, excluded: [], issued: [] }

/**
 * The specification of a map with opaque versions, such as ETags. `put [value tag]` succeeds if the key has that tag, and `get` returns
 * `[value tag]`.
 */
export const taggedKeyValue: Spec<Value> = defineSpec<TaggedEntry>({
  name: 'tagged-key-value',
  about: 'A map with opaque versions such as ETags: get (returns [value tag]), put [value tag], delete tag, each with a key',
  initial: missingEntry,
  operations: {
    get,
    read: get,
    put,
    write: put,
    delete: (entry, input: Value, operation) =>
      update(entry, (parseVersioned(input) ?? [null, input])[1], { exists: false, value: null }, operation),
  },
  signatures: { get: readSignature, read: readSignature, put: putSignature, write: putSignature, delete: { returns } },
  states: {
    expected: '[value, tag], or null for a missing key',
    fits: (state) => state === null || state === '' || isEntry(state) || (isList(state) && state.length === 2),
  },
  normalize: (initial: Value): TaggedEntry => {
    if (!isList(initial)) return isEntry(initial) ? initial : missingEntry
    const [value = null, tag = null] = initial
    return { exists: true, value, tag, excluded: [], issued: tag === null ? [] : [[value, tag]] }
  },
  // Reads are not observers, because they reveal tags.
  results: ['get', 'read', 'put', 'write', 'delete'],
  failuresChange: true,
}) as unknown as Spec<Value>

/**
 * Returns a specification that is equivalent for the linearizations of `operations`, and whose states do not grow with the history. It
 * forgets a tag once all operations that mention it have returned, because those precede every operation called later.
 * @param operations the history of one key
 */
export function forgetSpentTags(operations: readonly Operation[]): Spec {
  const lastReturns = new Map<string, number>()
  for (const operation of operations)
    for (const tag of tagsOf(operation)) lastReturns.set(keyOf(tag), Math.max(operation.return, lastReturns.get(keyOf(tag)) ?? 0))
  const forgetBefore = (state: Value, position: number): Value => {
    const entry = state as TaggedEntry
    const issued = entry.issued.filter(([, tag]) => (lastReturns.get(keyOf(tag)) ?? 0) >= position)
    return issued.length === entry.issued.length ? entry : { ...entry, issued }
  }
  const wrap =
    (apply: Apply): Apply =>
    (state, input, operation) => {
      const result = apply(state, input, operation)
      if (typeof result === 'string') return result
      return [result]
        .flat()
        .map((outcome) => (outcome.state === undefined ? outcome : { ...outcome, state: forgetBefore(outcome.state, operation.call) }))
    }
  return {
    ...taggedKeyValue,
    operations: Object.fromEntries(Object.entries(taggedKeyValue.operations).map(([f, apply]) => [f, wrap(apply)])),
  }
}

/** Returns the values that the operation may reveal as tags, and possibly others. */
function tagsOf(operation: Operation): Value[] {
  const { f, input, output = null } = operation
  if (f === 'get' || f === 'read') return [parseVersioned(output)?.[1] ?? null]
  const result = parseTaggedResult(operation)
  return [parseVersioned(input)?.[1] ?? input, result?.kind === 'applied' ? result.version : null].filter((tag) => tag !== null)
}
