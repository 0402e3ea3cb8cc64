/** The state of an etcd server, and the types shared by its requests and responses. */
import { equal, isList, isRecord, type Value } from '../../core/value.ts'

/** The entry of a key, with etcd's field names. `lease` is set only if the key has one. */
export type StoredEntry = {
  readonly value: Value
  readonly create_revision: number
  readonly mod_revision: number
  readonly version: number
  readonly lease?: Value
}

export type EtcdStore = {
  readonly revision: number
  readonly keys: { readonly [key: string]: StoredEntry }
  /** The leases that were granted and not revoked. */
  readonly leases: readonly Value[]
  /** The revision of the last compaction, before which nothing can be read. */
  readonly compacted?: number
}

export type Comparison = readonly [key: string, field: string, relation: string, value: Value]

export interface EtcdTransaction {
  readonly compare?: readonly Comparison[]
  readonly success?: readonly (readonly [f: string, input: Value])[]
  readonly failure?: readonly (readonly [f: string, input: Value])[]
}

/** Whether a recorded response matches the expected one. Fields that were not recorded are not compared, except inside a `value`. */
export function matchesResponse(recorded: Value, expected: Value | undefined): boolean {
  if (isList(recorded))
    return isList(expected) && recorded.length === expected.length && recorded.every((one, i) => matchesResponse(one, expected[i]))
  if (isRecord(recorded) && isRecord(expected))
    return Object.entries(recorded).every(([name, value]) =>
      name === 'value' ? equal(value, expected[name] ?? null) : matchesResponse(value, expected[name]),
    )
  return expected !== undefined && equal(recorded, expected)
}

/** Whether a key equals `keys`, or lies in that half-open range. */
export function isWithin(key: string, keys: Value): boolean {
  return isList(keys) ? key >= String(keys[0]) && key < String(keys[1]) : key === keys
}

/** Strips the colon of a keyword, since Jepsen writes names inside transactions as keywords. */
export function stripKeyword(name: Value | undefined): string {
  return String(name).replace(/^:/, '')
}
