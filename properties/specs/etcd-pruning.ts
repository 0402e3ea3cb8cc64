/**
 * Prunes the search over etcd histories. Every update has its own revision, and a read reports each key's creation revision, last
 * modification and version. The responses therefore fix in advance which revisions are taken and the state of most keys at those revisions.
 * The search only has to assign the remaining revisions to indeterminate operations.
 */
import { firstWhere } from '../../core/bisect.ts'
import { pushTo } from '../../core/groups.ts'
import { isList, isRecord, keyOf, type Value } from '../../core/value.ts'
import type { Operation } from '../spec.ts'
import { type EtcdStore, type EtcdTransaction, matchesResponse, type StoredEntry, stripKeyword } from './etcd-store.ts'

/** The observed fields of a key from revision `from` to `until`, inclusive. `entry` is null if the key was absent. */
interface KeyFact {
  readonly from: number
  readonly until: number
  readonly entry: { readonly [field: string]: Value } | null
}

type EtcdCall = readonly [f: string, input: Value]

/** Returns a predicate for the states that can occur in a linearization. */
export function prune(operations: readonly Operation[], initial: EtcdStore): (state: EtcdStore) => boolean {
  const constraints = new RevisionConstraints(operations, initial)
  return (state) => constraints.allows(state)
}

/** The placeholder for written values that were never observed. */
const unobservedValue: Value = { unseen: true }

/**
 * Returns a function that canonicalizes a crashed operation: puts of values that occur in no response or comparison are interchangeable.
 */
export function simplified(operations: readonly Operation[]): (crashed: Operation) => Operation {
  const seen = new Set<string>()
  const see = (value: Value | undefined): void => {
    if (isList(value)) for (const member of value) see(member)
    else if (isRecord(value)) for (const [name, member] of Object.entries(value)) name === 'value' ? seen.add(keyOf(member)) : see(member)
  }
  for (const { f, input, output } of operations) {
    see(output)
    for (const [, field, relation, value] of f === 'txn' ? ((input as unknown as EtcdTransaction).compare ?? []) : []) {
      if (stripKeyword(field) !== 'value') continue
      // An ordering comparison depends on the actual values, so nothing can be replaced.
      if (stripKeyword(relation) !== '=' && stripKeyword(relation) !== '!=') return (crashed) => crashed
      seen.add(keyOf(value))
    }
  }
  if (seen.has(keyOf(unobservedValue))) return (crashed) => crashed
  const plain = ([f, input]: EtcdCall): EtcdCall =>
    stripKeyword(f) === 'put' && isRecord(input) && !seen.has(keyOf(input['value'] ?? null))
      ? [f, { ...input, value: unobservedValue }]
      : [f, input]
  return (crashed) => {
    const { f, input } = crashed
    if (f === 'put') return { ...crashed, input: plain([f, input])[1] }
    if (f !== 'txn') return crashed
    const { success = [], failure = [] } = input as unknown as EtcdTransaction
    return { ...crashed, input: { ...(input as object), success: success.map(plain), failure: failure.map(plain) } as unknown as Value }
  }
}

/**
 * Returns the single request of a transaction's success branch as an unconditional operation. Returns null if the operation is not a
 * transaction, that branch has another number of requests, or the failure branch writes.
 */
export function unconditional(operation: Operation): Operation | null {
  if (operation.f !== 'txn') return null
  const { success: [only, ...others] = [], failure = [] } = operation.input as unknown as EtcdTransaction
  if (only === undefined || others.length > 0 || failure.some(([f]) => stripKeyword(f) !== 'range')) return null
  return { ...operation, f: stripKeyword(only[0]), input: only[1] }
}

/** Whether the response shows that a request changed nothing. */
export function changesNothing({ f, input, output }: Operation): boolean {
  if (!isRecord(output)) return false
  if (f === 'delete') return output['deleted'] === 0
  if (f === 'compact') return output['succeeded'] === false
  return (
    f === 'txn' &&
    typeof output['succeeded'] === 'boolean' &&
    stepsOf(input, output['succeeded']).every(([name]) => stripKeyword(name) === 'range')
  )
}

/** Whether the store is already past the revision of the response. Revisions never decrease. */
export function isTooLate({ revision }: EtcdStore, { output }: Operation): boolean {
  return isRecord(output) && typeof output['revision'] === 'number' && output['revision'] < revision
}

/** The constraints that the responses of a history put on the state at each revision. */
class RevisionConstraints {
  /** Facts by key, then by presence and first revision, so that repeated observations are merged. */
  readonly #factsByStart = new Map<string, Map<string, KeyFact>>()
  /** Facts by key, sorted by their last revision. */
  readonly #facts = new Map<string, readonly KeyFact[]>()
  /** Maps each key to the revisions at which it was certainly written, in ascending order. */
  readonly #writes = new Map<string, number[]>()
  /** The revisions of operations that certainly changed a key, in ascending order. */
  readonly #takenRevisions: readonly number[]
  /** Maps each pair of a key and a value that only one operation writes to its observed `mod_revision`. */
  readonly #revisionOfValue = new Map<string, number>()
  /** An upper bound on how often one operation writes the same key. */
  #maxWritesPerOperation = 1

  constructor(operations: readonly Operation[], initial: EtcdStore) {
    const taken = new Set<number>()
    const writers = new Map(Object.entries(initial.keys).map(([key, { value }]) => [keyOf([key, value]), 1]))
    for (const operation of operations) {
      const puts = putsIn(operation)
      for (const { key, value } of puts) {
        const name = keyOf([key, value])
        writers.set(name, (writers.get(name) ?? 0) + 1)
      }
      if (puts.length > 1) this.#maxWritesPerOperation = Math.max(this.#maxWritesPerOperation, puts.length)
      const { output } = operation
      if (isRecord(output) && typeof output['revision'] === 'number') this.#learnFrom(operation, output, output['revision'], taken)
    }
    this.#takenRevisions = sortAscending(taken)
    for (const writes of this.#writes.values()) writes.sort((a, b) => a - b)
    for (const [key, found] of this.#factsByStart) {
      const facts = [...found.values()].sort((a, b) => a.until - b.until)
      this.#facts.set(key, facts)
      for (const { entry } of facts) {
        if (entry === null || entry['value'] === undefined || typeof entry['mod_revision'] !== 'number') continue
        const name = keyOf([key, entry['value']])
        if (writers.get(name) === 1) this.#revisionOfValue.set(name, entry['mod_revision'])
      }
    }
  }

  allows({ revision, keys }: EtcdStore): boolean {
    for (const [key, entry] of Object.entries(keys)) {
      if (entry.mod_revision !== revision) continue
      const placed = this.#revisionOfValue.get(keyOf([key, entry.value]))
      if (placed !== undefined && placed !== revision) return false
    }
    for (const [key, facts] of this.#facts) {
      const next = facts[firstWhere(0, facts.length, (i) => (facts[i] as KeyFact).until >= revision)]
      if (next !== undefined && !this.#isConsistentWith(next, key, keys[key], revision)) return false
    }
    return true
  }

  /** Whether a key's current entry is consistent with a fact about this or a later revision. */
  #isConsistentWith({ from, entry }: KeyFact, key: string, now: StoredEntry | undefined, revision: number): boolean {
    if (from <= revision) return entry === null ? now === undefined : matchesResponse(entry, now)
    const { create_revision: created, version } = entry ?? {}
    // If the key is created again later, its current entry is unconstrained.
    if (typeof created !== 'number' || created > revision) return true
    if (now?.create_revision !== created) return false
    if (typeof version !== 'number') return true
    const certain = countBetween(this.#writes.get(key) ?? [], revision, from)
    const open = from - revision - countBetween(this.#takenRevisions, revision, from)
    return now.version + certain <= version && version <= now.version + this.#maxWritesPerOperation * (certain + open)
  }

  #learnFrom({ f, input }: Operation, output: { readonly [field: string]: Value }, revision: number, taken: Set<number>): void {
    const { kvs, deleted, succeeded } = output
    if (f === 'range') this.#learnRange(input, kvs, revision)
    if ((f === 'revoke' || f === 'delete') && typeof deleted === 'number' && deleted > 0) taken.add(revision)
    if (f === 'put' || f === 'delete') this.#learnWrites([[f, input]], revision, taken)
    if (f !== 'txn' || typeof succeeded !== 'boolean') return
    const steps = stepsOf(input, succeeded)
    this.#learnReads(input, steps, output, revision)
    this.#learnWrites(steps, revision, taken)
  }

  /** Records the facts that a transaction observed. If it puts, they hold at the revision before its own. */
  #learnReads(
    input: Value,
    steps: readonly EtcdCall[],
    { succeeded, responses }: { readonly [field: string]: Value },
    revision: number,
  ): void {
    const isPutting = steps.some(([name]) => stripKeyword(name) === 'put')
    // A transaction that only deletes may have deleted nothing, so it is unclear whether the revision is its own.
    if (!isPutting && steps.some(([name]) => stripKeyword(name) === 'delete')) return
    const before = isPutting ? revision - 1 : revision
    const { compare = [] } = input as unknown as EtcdTransaction
    for (const [key, field, relation, value] of succeeded ? compare : [])
      if (value === 0 && stripKeyword(relation) === '=' && /^version$|_revision$/.test(stripKeyword(field)))
        this.#learn(key, before, before, null)
    if (isPutting || !isList(responses)) return
    for (const [i, response] of responses.entries())
      if (isRecord(response)) this.#learnRange(steps[i]?.[1] ?? null, response['kvs'], revision)
  }

  /** Records the state in which a request's writes leave their keys. */
  #learnWrites(steps: readonly EtcdCall[], revision: number, taken: Set<number>): void {
    const left = new Map<string, KeyFact['entry']>()
    for (const [name, argument] of steps) {
      if (stripKeyword(name) === 'put' && isRecord(argument))
        left.set(String(argument['key']), { value: argument['value'] ?? null, mod_revision: revision })
      if (stripKeyword(name) !== 'delete') continue
      // A range deletion may affect any key, so record nothing.
      if (isList(argument)) return
      left.set(String(argument), null)
    }
    for (const [key, entry] of left) {
      this.#learn(key, revision, revision, entry)
      if (entry === null) continue
      taken.add(revision)
      pushTo(this.#writes, key, revision)
    }
  }

  #learnRange(keys: Value, kvs: Value | undefined, revision: number): void {
    if (!isList(kvs)) return
    if (!isList(keys) && kvs.length === 0) this.#learn(String(keys), revision, revision, null)
    for (const kv of kvs) {
      if (!isRecord(kv) || typeof kv['mod_revision'] !== 'number') continue
      const { key = null, ...entry } = kv
      if (key !== null) this.#learn(String(key), kv['mod_revision'], revision, entry)
    }
  }

  #learn(key: string, from: number, until: number, entry: KeyFact['entry']): void {
    const facts = this.#factsByStart.get(key) ?? new Map<string, KeyFact>()
    this.#factsByStart.set(key, facts)
    const name = `${entry === null ? 'gone' : 'there'} ${from}`
    const same = facts.get(name)
    facts.set(name, {
      from,
      until: Math.max(until, same?.until ?? until),
      entry: entry && { ...same?.entry, ...entry },
    })
  }
}

/** Counts the elements of an ascending array that are greater than `above` and at most `most`. */
function countBetween(numbers: readonly number[], above: number, most: number): number {
  const after = (bound: number): number => firstWhere(0, numbers.length, (i) => (numbers[i] as number) > bound)
  return after(most) - after(above)
}

function sortAscending(numbers: Iterable<number>): number[] {
  return [...numbers].sort((a, b) => a - b)
}

function stepsOf(input: Value, succeeded: boolean): readonly EtcdCall[] {
  const { success = [], failure = [] } = input as unknown as EtcdTransaction
  return succeeded ? success : failure
}

/** Returns every put that an operation may perform, in either branch. */
function putsIn({ f, input }: Operation): readonly { readonly key: string; readonly value: Value }[] {
  const steps: readonly EtcdCall[] = f === 'txn' ? [...stepsOf(input, true), ...stepsOf(input, false)] : [[f, input]]
  return steps.flatMap(([name, put]) => (stripKeyword(name) === 'put' ? [put as { readonly key: string; readonly value: Value }] : []))
}
