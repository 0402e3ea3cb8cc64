/** Key-value stores whose versions count the updates of a key, and whose updates name the version that they expect. */
import { equal, isList, type Value } from '../../core/value.ts'
import { versionOrder } from '../linearizability/procedures/versions.ts'
import { noArgument } from '../signature.ts'
import { defineSpec, type Operation, type Outcome, type Shape, type Signature, type Spec, type SpecDefinition } from '../spec.ts'
import { isMissingResult, isZeroValue, parseVersioned, parseVersionedResult, type VersionedValue } from './versioned-values.ts'

/** The state of one key; null if it is missing. */
type Entry = readonly [value: Value, version: number] | null

function isVersion(version: Value | undefined): boolean {
  return Number.isSafeInteger(version) && Number(version) >= 0
}

/** Returns whether an expected version matches every version, as null and ZooKeeper's -1 do. */
function isUnconditional(expected: Value): boolean {
  return expected === null || expected === -1
}

function isCondition(expected: Value | undefined): boolean {
  return expected !== undefined && (isUnconditional(expected) || isVersion(expected))
}

function expectedOfDelete(input: Value): Value {
  return parseVersioned(input)?.[1] ?? (typeof input === 'object' ? null : input)
}

const updateResult: Shape = {
  expected: 'true, false, the new version, or a status such as OK, ErrVersion, ErrNoKey or ErrMaybe (a timeout completes with info)',
  fits: (_, operation) => parseVersionedResult(operation) !== null,
}
const readSignature: Signature = {
  takes: noArgument,
  returns: {
    expected: '[value version] or {value, version} with an integer version, or null for a missing key',
    fits: (output) => isMissingResult(output) || isVersion(parseVersioned(output)?.[1]),
  },
}
const putSignature: Signature = {
  takes: {
    expected: '[value version] or {value, version} with the integer version that it expects',
    fits: (input) => isCondition(parseVersioned(input)?.[1]),
  },
  returns: updateResult,
}
const deleteSignature: Signature = {
  takes: {
    expected: 'the version that it expects, or nothing',
    fits: (input) => isCondition(input) || isCondition(parseVersioned(input)?.[1]),
  },
  returns: updateResult,
}

/** Returns the `returns` of an outcome: the predicate, or else the usual result, which explains a mismatch better. */
function allow(isAllowed: (output: Value) => boolean, usual: Value, { output }: Operation): Value | typeof isAllowed {
  return output === undefined || isAllowed(output) ? isAllowed : usual
}

function accept(state: Entry, operation: Operation): Outcome<Entry> {
  const isAllowed = (output: Value): boolean => {
    const result = parseVersionedResult({ input: operation.input, output, completion: 'ok' })
    if (result?.kind !== 'applied') return result?.kind === 'either'
    return result.version === null || state === null || result.version === state[1]
  }
  return { state, returns: allow(isAllowed, state === null ? true : { version: state[1] }, operation) }
}

function refuse(entry: Entry, operation: Operation): readonly Outcome<Entry>[] {
  const isAllowed = (output: Value): boolean => {
    const kind = parseVersionedResult({ input: operation.input, output, completion: 'ok' })?.kind
    return kind === 'refused' || kind === 'either' || (kind === 'missing' && entry === null)
  }
  const because = entry === null ? 'the key is missing' : `the version is ${entry[1]}`
  return [
    { returns: allow(isAllowed, false, operation), because },
    { completes: 'fail', because },
  ]
}

function remove(entry: Entry, input: Value, operation: Operation): Outcome<Entry> | readonly Outcome<Entry>[] {
  const expected = expectedOfDelete(input)
  return entry !== null && (isUnconditional(expected) || expected === entry[1]) ? accept(null, operation) : refuse(entry, operation)
}

/**
 * Returns the definition that the specifications of versioned stores share.
 * @param isMissingVersionZero whether a missing key has version 0, so that a put can create it
 */
function defineStore(isMissingVersionZero: boolean): Omit<SpecDefinition<Entry>, 'name'> {
  const get = (entry: Entry, _: never, operation: Operation): Outcome<Entry> => {
    const isAllowed = (output: Value): boolean => {
      const [value, version] = parseVersioned(output) ?? [null, null]
      if (entry !== null) return version === entry[1] && equal(value, entry[0])
      return isMissingResult(output) || (isMissingVersionZero && version === 0 && isZeroValue(value))
    }
    return { returns: allow(isAllowed, entry, operation) }
  }
  const put = (entry: Entry, input: Value, operation: Operation): Outcome<Entry> | readonly Outcome<Entry>[] => {
    const [value, expected] = parseVersioned(input) as VersionedValue
    const version = entry?.[1] ?? 0
    const matches = (entry !== null || isMissingVersionZero) && (isUnconditional(expected) || expected === version)
    return matches ? accept([value, version + 1], operation) : refuse(entry, operation)
  }
  return {
    initial: null,
    operations: { get, read: get, put, write: put, delete: remove },
    signatures: { get: readSignature, read: readSignature, put: putSignature, write: putSignature, delete: deleteSignature },
    states: {
      expected: '[value, version], or null for a missing key',
      fits: (state) => state === null || state === '' || (isList(state) && state.length === 2 && isVersion(state[1])),
    },
    // Porcupine's format starts keys as "".
    normalize: (initial) => (isList(initial) ? initial : null),
    observers: ['get', 'read'],
    results: ['put', 'write', 'delete'],
    changesNothing: (operation) =>
      operation.output !== undefined && /^(?:refused|missing)$/.test(parseVersionedResult(operation)?.kind ?? ''),
  }
}

/**
 * The specification of a map with a version number for each key. `put [value version]` succeeds if the key has that version, and increments
 * it. A missing key has version 0. `get` returns `[value version]`. This is the store of the labs of MIT 6.5840.
 */
export const versionedKeyValue: Spec<Entry> = defineSpec<Entry>({
  ...defineStore(true),
  name: 'versioned-key-value',
  about: 'A map with versions: get (returns [value version]), put [value version], delete version, each with a key',
  monitors: [versionOrder],
})

const znodes = defineStore(false)

/** Like `versionedKeyValue`, but only `create v` creates a key, with version 0. */
export const zookeeper: Spec<Entry> = defineSpec<Entry>({
  ...znodes,
  name: 'zookeeper',
  about: 'The data of znodes: create v, get (returns [value version]), put [value version], delete version, each with a key',
  operations: {
    ...znodes.operations,
    create: (entry, value: Value, operation) => (entry === null ? accept([value, 0], operation) : refuse(entry, operation)),
  },
  signatures: { ...znodes.signatures, create: { returns: updateResult } },
  results: ['put', 'write', 'delete', 'create'],
})
