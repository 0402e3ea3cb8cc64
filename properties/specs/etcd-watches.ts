/**
 * Compares etcd's watches with the revisions of a history, without a search. Every change of the store has a revision of its own, which the
 * response states. A watch must deliver exactly the changes of its keys, once each and in order, from its start to its *horizon*: the
 * revision of its last event or progress notification. An update with an unknown outcome may account for any one revision.
 */
import { firstWhere } from '../../core/bisect.ts'
import { pushTo } from '../../core/groups.ts'
import { HistoryError } from '../../core/history-error.ts'
import { equal, isList, isRecord, showValue, type Value } from '../../core/value.ts'
import { operationName, processName } from '../operation-text.ts'
import type { MonitorDecision, Operation, Signature } from '../spec.ts'
import { type EtcdStore, type EtcdTransaction, isWithin, stripKeyword } from './etcd-store.ts'

/** A watch event or an entry of a range, with etcd's field names. An event without a type is a put. */
type Change = { readonly type?: string; readonly key: string; readonly value?: Value; readonly mod_revision: number } & Fields
type Fields = { readonly [field: string]: Value | undefined }

interface Watch {
  readonly operation: Operation
  readonly keys: Value
  readonly events: readonly Change[]
  readonly start: number
  readonly horizon: number
}

/** One way in which an update may have changed the store. A transaction has one for each branch that may have run. */
interface StoreEffect {
  readonly operation: Operation
  /** The revision of the response; undefined if the outcome is unknown. */
  readonly revision: number | undefined
  readonly puts: readonly { readonly key: string; readonly value: Value }[]
  /** The keys that it may have deleted, which are null for a revoked lease, and how many it did delete if the response says. */
  readonly deletes: readonly { readonly keys: Value; readonly count: number | undefined }[]
}

/** An operation's evidence of a change. A range also shows that the key did not change again up to the revision `until`. */
interface Sighting {
  readonly operation: Operation
  readonly change: Change
  readonly until: number
}

interface RevisionIndex {
  /** The effects of acknowledged updates, by the revision of their response. */
  readonly acknowledged: ReadonlyMap<number, readonly StoreEffect[]>
  readonly indeterminate: readonly StoreEffect[]
  /** The changes that updates, ranges and watches have reported, by revision. */
  readonly sightings: ReadonlyMap<number, readonly Sighting[]>
  /** The keys that ranges found missing, each with the range's revision. */
  readonly absences: readonly { readonly operation: Operation; readonly key: string; readonly revision: number }[]
}

/** The end of a sentence about a watch, and the other operations that show the violation. */
type WatchDefect = readonly [problem: string, ...others: Operation[]]

const isRevision = (value: Value | undefined): boolean => Number.isSafeInteger(value)
const hasOnly = (record: Fields, ...names: string[]): boolean => Object.keys(record).every((name) => names.includes(name))

export const watchSignature: Signature = {
  takes: {
    expected: 'a record {key, start_revision}, whose key may be a range [from to]',
    fits: (input) => {
      if (!isRecord(input) || !hasOnly(input, 'key', 'start_revision')) return false
      const { key = null, start_revision: start = 0 } = input
      return isRevision(start) && (isList(key) ? key.length === 2 && key.every((end) => typeof end === 'string') : typeof key === 'string')
    },
  },
  returns: {
    expected: 'a record {events: [{type, key, value, mod_revision}], progress}, whose revisions are numbers',
    fits: (output) => {
      if (!isRecord(output) || !hasOnly(output, 'events', 'progress') || !isRevision(output['progress'] ?? 0)) return false
      const isEvent = (event: Value): boolean =>
        isRecord(event) &&
        typeof event['key'] === 'string' &&
        isRevision(event['mod_revision']) &&
        /^:?(?:put|delete)$/i.test(String(event['type'] ?? 'put'))
      return isList(output['events']) && output['events'].every(isEvent)
    },
  },
}

/** Whether the operation is a watch whose result says anything about the store. */
export function isInformativeWatch({ f, output }: Operation): boolean {
  return f === 'watch' && isRecord(output) && ((output['events'] as readonly Value[]).length > 0 || Number(output['progress']) > 0)
}

/**
 * Returns the violation of the first watch that contradicts the operations on one store, or null.
 * @throws HistoryError `history-operation` if there are watches, and an acknowledged update has no revision
 */
export function compareWatches(operations: readonly Operation[], initial: Value): Extract<MonitorDecision, { verdict: 'violated' }> | null {
  const watches = operations.filter(isInformativeWatch).map(toWatch)
  if (watches.length === 0) return null
  const index = indexRevisions(operations, watches)
  const firstRevision = (initial as EtcdStore).revision + 1
  // A watch's own defects come first, since its events are also evidence against the other watches.
  for (const find of [findDisorder, findInvention, findOmission])
    for (const watch of watches) {
      const [problem, ...others] = find(watch, index, Math.max(watch.start, firstRevision)) ?? []
      if (problem === undefined) continue
      const { operation: failing, keys } = watch
      const sentence = `the watch of ${showValue(keys, 40)} by ${processName(failing.process)} ${problem}`
      const core = [...new Set([failing, ...others])].sort((a, b) => a.call - b.call)
      return { verdict: 'violated', sentence, failing, core }
    }
  return null
}

function toWatch(operation: Operation): Watch {
  const { key: keys, start_revision: stated } = operation.input as { readonly key: Value; readonly start_revision?: number }
  const { events, progress } = operation.output as unknown as { readonly events: readonly Change[]; readonly progress?: number | null }
  const horizon = Math.max(events.at(-1)?.mod_revision ?? 0, progress ?? 0)
  // As in etcd, a start of 0 means the present, and only the first event shows when that was.
  return { operation, keys, events, start: stated || (events[0]?.mod_revision ?? horizon + 1), horizon }
}

function indexRevisions(operations: readonly Operation[], watches: readonly Watch[]): RevisionIndex {
  const acknowledged = new Map<number, StoreEffect[]>()
  const indeterminate: StoreEffect[] = []
  const sightings = new Map<number, Sighting[]>()
  const absences: RevisionIndex['absences'][number][] = []
  const see = (operation: Operation, change: Change, until = change.mod_revision): void => {
    pushTo(sightings, change.mod_revision, { operation, change, until })
  }
  for (const operation of operations) {
    const { f, input, output, completion } = operation
    const response: Fields = isRecord(output) ? output : {}
    const revision = isRevision(response['revision']) ? (response['revision'] as number) : undefined
    if (f === 'range' && isList(response['kvs'])) {
      for (const entry of response['kvs'])
        if (isRecord(entry) && isRevision(entry['mod_revision']) && typeof (entry['key'] ?? input) === 'string')
          see(operation, { key: input, ...entry } as Change, revision)
      if (typeof input === 'string' && response['kvs'].length === 0 && revision !== undefined)
        absences.push({ operation, key: input, revision })
    }
    const effects = completion === 'fail' ? [] : listEffects(operation, response, revision)
    if (completion === 'info') indeterminate.push(...effects)
    if (completion === 'info' || effects.length === 0) continue
    if (revision === undefined) {
      const problem = `${f} returned no revision, which the check of watches needs; record its result as {revision}`
      throw new HistoryError('history-operation', `event ${operation.return}: ${problem}`, operation.return)
    }
    for (const effect of effects) pushTo(acknowledged, revision, effect)
    if (f === 'txn' && response['succeeded'] === undefined) continue
    for (const { puts, deletes } of effects) {
      for (const { key, value } of puts) see(operation, { key, value, mod_revision: revision })
      for (const { keys, count } of deletes)
        if (count && typeof keys === 'string') see(operation, { type: 'delete', key: keys, mod_revision: revision })
    }
  }
  for (const { operation, events } of watches) for (const event of events) see(operation, event)
  return { acknowledged, indeterminate, sightings, absences }
}

function listEffects(operation: Operation, response: Fields, revision: number | undefined): StoreEffect[] {
  const { f, input } = operation
  const { succeeded, responses } = response
  const { success = [], failure = [] }: EtcdTransaction = f === 'txn' ? (input as unknown as EtcdTransaction) : { success: [[f, input]] }
  const branches = f !== 'txn' || succeeded === true ? [success] : succeeded === false ? [failure] : [success, failure]
  return branches.flatMap((requests) => {
    const puts = requests.flatMap(([name, entry]) => (stripKeyword(name) === 'put' ? [entry as StoreEffect['puts'][number]] : []))
    const deletes = requests.flatMap(([name, keys], i) => {
      const own = f !== 'txn' ? response : branches.length === 1 && isList(responses) ? responses[i] : undefined
      const deleted = isRecord(own as Value) ? (own as Fields)['deleted'] : undefined
      const count = typeof deleted === 'number' ? deleted : undefined
      return /^:?(?:delete|revoke)$/.test(name) && count !== 0 ? [{ keys: f === 'revoke' ? null : keys, count }] : []
    })
    return puts.length + deletes.length === 0 ? [] : [{ operation, revision, puts, deletes }]
  })
}

/** Finds an event that the request or the watch's earlier events rule out. */
function findDisorder({ keys, events, start }: Watch): WatchDefect | null {
  const delivered = new Set<string>()
  let previous: Change | undefined
  for (const event of events) {
    const { key, mod_revision: revision } = event
    if (!isWithin(key, keys)) return [`delivered ${describe(event)}, but it does not watch that key`]
    if (delivered.has(`${revision} ${key}`)) return [`repeated an event: it delivered ${describe(event)} twice`]
    if (previous !== undefined && revision < previous.mod_revision)
      return [`reordered events: it delivered ${describe(event)} after revision ${previous.mod_revision}`]
    if (revision < start) return [`delivered ${describe(event)}, but it starts at revision ${start}`]
    delivered.add(`${revision} ${key}`)
    previous = event
  }
  return null
}

/** Finds a revision whose events no update explains. Revisions before `first` predate the history. */
function findInvention(watch: Watch, { acknowledged, indeterminate }: RevisionIndex, first: number): WatchDefect | null {
  const invented = (event: Change, reason: string, ...others: Operation[]): WatchDefect => [
    `invented an event: it delivered ${describe(event)}, but ${reason}`,
    ...others,
  ]
  /** Counts the revisions that only these indeterminate updates explain, by the list of their IDs. */
  const uses = new Map<string, number>()
  for (const [revision, events] of groupEvents(watch)) {
    if (revision < first) continue
    const answered = acknowledged.get(revision) ?? []
    const owner = answered.find((effect) => isCertain(effect))
    let candidates = owner === undefined ? [...answered, ...indeterminate] : [owner]
    for (const event of events) {
      candidates = candidates.filter((effect) => effect.operation.call < watch.operation.return && explains(effect, event))
      if (candidates.length === 0)
        return owner === undefined
          ? invented(event, 'no update can have made that change')
          : invented(event, `that is the revision of ${operationName(owner.operation)}`, owner.operation)
    }
    const isWhole = ({ puts }: StoreEffect): boolean =>
      puts.every(({ key }) => !isWithin(key, watch.keys) || events.some((one) => one.key === key))
    const { operation } = candidates[0] as StoreEffect
    candidates = candidates.filter(isWhole)
    if (candidates.length === 0)
      return [`dropped an event: it delivered only some of the puts of ${operationName(operation)} at revision ${revision}`, operation]
    if (candidates.some((effect) => effect.revision !== undefined)) continue
    const updates = [...new Set(candidates.map(({ operation }) => operation))]
    const ids = updates.map(({ id }) => id).join()
    uses.set(ids, (uses.get(ids) ?? 0) + 1)
    if ((uses.get(ids) as number) > updates.length)
      return invented(events[0] as Change, 'every update that can have made that change has an earlier revision', ...updates.slice(0, 4))
  }
  return null
}

/** Finds a change that the watch lacks, or that another operation has seen differently. */
function findOmission(
  watch: Watch,
  { acknowledged, indeterminate, sightings, absences }: RevisionIndex,
  first: number,
): WatchDefect | null {
  const { keys, horizon } = watch
  const byRevision = groupEvents(watch)
  const byKey = new Map<string, Change[]>()
  for (const event of watch.events) pushTo(byKey, event.key, event)
  const findLatest = (key: string, revision: number): Change | undefined => {
    const events = byKey.get(key) ?? []
    return events[firstWhere(0, events.length, (i) => (events[i] as Change).mod_revision > revision) - 1]
  }
  const dropped = (change: string, by: Operation): WatchDefect => [
    `dropped an event: it reached revision ${horizon} without ${change}, although ${operationName(by)} shows that change`,
    by,
  ]
  for (const [revision, seen] of sightings)
    for (const { operation, change, until } of seen) {
      if (revision > horizon || until < watch.start || !isWithin(change.key, keys)) continue
      const latest = findLatest(change.key, until)
      if (revision >= first && findLatest(change.key, revision)?.mod_revision !== revision) return dropped(describe(change), operation)
      if (latest !== undefined && latest.mod_revision >= revision && !isSameChange(latest, change))
        return [`delivered ${describe(latest)}, which contradicts ${operationName(operation)}`, operation]
    }
  for (const { operation, key, revision } of absences) {
    const latest = revision <= horizon ? findLatest(key, revision) : undefined
    if (latest !== undefined && !isDeletion(latest)) return dropped(`a deletion after ${describe(latest)}`, operation)
  }
  for (const events of byKey.values()) {
    const second = events.find((event, i) => i > 0 && isDeletion(event) && isDeletion(events[i - 1] as Change))
    if (second !== undefined) return [`delivered ${describe(second)}, but no put of that key since its previous deletion`]
  }
  // A revision without an event belongs to an update of other keys. The loop ends when those run out, however great the horizon is.
  let spare = new Set(indeterminate.filter((effect) => mayBeOutside(effect, keys)).map(({ operation }) => operation)).size
  for (let revision = first; revision <= horizon; revision++) {
    const events = byRevision.get(revision) ?? []
    const answered = acknowledged.get(revision) ?? []
    const owner = answered.find((effect) => isCertain(effect))
    for (const { keys: range, count = 0 } of owner?.deletes ?? [])
      if (owner !== undefined && covers(keys, range) && events.filter(isDeletion).length < count)
        return dropped(`all deletions of revision ${revision}`, owner.operation)
    if (events.length > 0 || answered.some((effect) => mayBeOutside(effect, keys)) || spare-- > 0) continue
    return [`dropped an event: it reached revision ${horizon} without revision ${revision}, which no update of other keys can have made`]
  }
  return null
}

function groupEvents({ events }: Watch): Map<number, Change[]> {
  const groups = new Map<number, Change[]>()
  for (const event of events) pushTo(groups, event.mod_revision, event)
  return groups
}

/** Whether the response shows that the effect made its revision. Otherwise it may only repeat the revision of an earlier update. */
function isCertain({ operation: { f, output }, puts, deletes }: StoreEffect): boolean {
  return (f !== 'txn' || (output as Fields)['succeeded'] !== undefined) && (puts.length > 0 || deletes.some(({ count }) => count))
}

function explains({ puts, deletes }: StoreEffect, event: Change): boolean {
  if (isDeletion(event)) return deletes.some(({ keys }) => keys === null || isWithin(event.key, keys))
  return puts.some(({ key, value }) => key === event.key && (event.value === undefined || equal(value, event.value)))
}

/** Whether the effect may have made a revision without changing any of these keys. */
function mayBeOutside({ puts, deletes }: StoreEffect, keys: Value): boolean {
  return puts.length > 0 ? puts.every(({ key }) => !isWithin(key, keys)) : deletes.some((one) => !covers(keys, one.keys))
}

function covers(outer: Value, inner: Value): boolean {
  if (!isList(inner)) return inner !== null && isWithin(inner as string, outer)
  return isList(outer) && String(outer[0]) <= String(inner[0]) && String(inner[1]) <= String(outer[1])
}

function isDeletion({ type = 'put' }: Change): boolean {
  return /delete/i.test(type)
}

/** Compares the fields that both reports have. */
function isSameChange(one: Change, other: Change): boolean {
  if (one.mod_revision !== other.mod_revision || isDeletion(one) !== isDeletion(other)) return false
  const differs = (name: string): boolean => name in one && name in other && !equal(one[name] as Value, other[name] as Value)
  return isDeletion(one) || !['value', 'version', 'create_revision'].some(differs)
}

function describe(change: Change): string {
  const { key, value, mod_revision: revision } = change
  const what = isDeletion(change) ? 'the deletion' : `the put${value === undefined ? '' : ` of ${showValue(value, 30)}`}`
  return `${what} ${isDeletion(change) ? 'of' : 'to'} ${showValue(key, 30)} at revision ${revision}`
}
