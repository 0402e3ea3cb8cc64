/**
 * Translates the requests and responses saved by etcd's robustness tests into operations of the `etcd` specification.
 * Source: tests/robustness/model/types.go of etcd.
 */
import { firstWhere } from '../../../core/bisect.ts'
import { isList, isRecord } from '../../../core/value.ts'
import type { Value } from '../../../properties/index.ts'
import { findOutcomeFields, isFailure, type OutcomeField } from '../../../properties/outcome-fields.ts'
import type { ReadNotes } from '../read-notes.ts'

type Fields = { readonly [name: string]: Value }
type Request = readonly [f: string, input: Value]

const requestTypes = ['range', 'txn', 'leaseGrant', 'leaseRevoke', 'defragment', 'compact']
/** The range end with which etcd marks an unbounded range, and its replacement, which sorts after every key. */
const [unboundedEnd, maxKey] = ['\0', '\u{10ffff}']

export function isEtcdRequest(input: Value): input is Fields {
  return isRecord(input) && requestTypes.includes(String(input['Type']))
}

/** Translates a request and its response. Returns null for a defragmentation, which has no visible effect. */
export function readEtcd(input: Fields, output: Value, outcomeFields: readonly OutcomeField[], notes: ReadNotes): PorcupineCall | null {
  const request = requestOf(input)
  notes.limitScope('etcd watches', () => "Watches were not checked: etcd's tests save them in watch.json, which is not read.")
  if (request === null) return null
  const [f, argument] = request
  const response = fieldsOf(output)
  const { Error: error = '', ClientError: clientError = '', Persisted: isPersisted = false, PartialResponse: isPartial = false } = response
  // The tests record this refusal as a definite response.
  if (String(clientError).includes('has been compacted') && (f === 'compact' || requestedRevision(input) > 0))
    return { f, input: argument, output: f === 'compact' ? { succeeded: false } : { compacted: true }, isUnknown: false }
  const reportsFailure = [...outcomeFields, ...findOutcomeFields(response)].some(({ signal }) => isFailure(signal) || signal === 'missing')
  const hasError = (error ?? '') !== '' || (clientError ?? '') !== '' || reportsFailure
  const isUnknown = hasError || !isRecord(output) || isPersisted === true || isPartial === true
  if (isUnknown) notes.limitScope('etcd', () => 'Requests with an error or without a complete response may or may not have taken effect.')
  noteUnknownFields([input, response], notes)
  return { f, input: argument, output: isUnknown ? null : responseOf(f, input, response), isUnknown }
}

/** The fields of a Porcupine operation that `splitReadsAtRevision` uses. `start` is `callTime` as a number. */
interface TimedExchange {
  readonly client: Value
  readonly input: Value
  readonly output: Value
  readonly callTime: Value
  readonly start: number | bigint
}

/**
 * Adds an ordinary range for each successful read at a revision, so that the specification needs no past states.
 *
 * Such a read makes two claims. The requested revision is available, and its header has the current one; `readEtcd` takes both from the
 * original operation. Its keys are those of the requested revision, which holds exactly if an ordinary range could have returned them with
 * that revision at some time before the read ended. The added range therefore starts early and belongs to a separate client. To keep the
 * search small, it starts with the last request that was answered with a lower revision, before which the requested one cannot have existed.
 */
export function splitReadsAtRevision<Exchange extends TimedExchange>(exchanges: readonly Exchange[], notes: ReadNotes): Exchange[] {
  const reads = exchanges.filter(({ input, output }) => requestedRevision(input) > 0 && isRecord(fieldsOf(output)['Range']))
  if (reads.length === 0) return [...exchanges]
  const findLastCallBelow = indexCallsByRevision(exchanges)
  const firstRevision = toNumber(fieldsOf(notes.context.initial)['revision'])
  const added = reads.flatMap((read): Exchange[] => {
    const revision = requestedRevision(read.input)
    if (revision < firstRevision) {
      notes.limitScope('etcd revision', () => `The keys of reads at revisions before the initial one, ${firstRevision}, were not checked.`)
      return []
    }
    // The tests measure time from their start, and other clients' files may have earlier requests than this one.
    const bound = findLastCallBelow(revision) ?? { callTime: 0, start: 0 }
    const { callTime, start } = bound.start < read.start ? bound : read
    const request = fieldsOf(read.input)
    const input = { ...request, Range: { ...fieldsOf(request['Range']), Revision: 0 } }
    const output = { ...fieldsOf(read.output), Revision: revision }
    return [{ ...read, client: `${read.client}@rev${revision}`, input, output, callTime, start }]
  })
  return [...exchanges, ...added]
}

/** Returns a function that finds the last request to start among those that were answered with a revision below the given one. */
function indexCallsByRevision(exchanges: readonly TimedExchange[]): (revision: number) => TimedExchange | undefined {
  const revisionOf = ({ output }: TimedExchange): number => toNumber(fieldsOf(output)['Revision'])
  // Only the revisions of ranges and transactions are checked for linearizability.
  const hasKeys = ({ output }: TimedExchange): boolean => isRecord(fieldsOf(output)['Range'] ?? fieldsOf(output)['Txn'])
  const answered = exchanges.filter((one) => hasKeys(one) && revisionOf(one) > 0).sort((a, b) => revisionOf(a) - revisionOf(b))
  const latest: TimedExchange[] = []
  for (const exchange of answered) {
    const previous = latest.at(-1)
    latest.push(previous !== undefined && previous.start > exchange.start ? previous : exchange)
  }
  return (revision) => latest[firstWhere(0, answered.length, (i) => revisionOf(answered[i] as TimedExchange) >= revision) - 1]
}

/** Returns the revision at which a range reads, or 0 for the current one and for other requests. */
function requestedRevision(input: Value): number {
  return isEtcdRequest(input) && input['Type'] === 'range' ? toNumber(fieldsOf(input['Range'])['Revision']) : 0
}

const knownFields: ReadonlySet<string> = new Set(
  `Type Range Txn LeaseGrant LeaseRevoke Defragment Compact LeaseID Conditions OperationsOnSuccess OperationsOnFailure Put Delete Key Value Hash
  Start End Limit Revision ExpectedRevision ExpectedVersion Error ClientError Persisted PartialResponse Failure Results KVs Count Deleted
  ModRevision Version KeysOnly`.split(/\s+/),
)

function noteUnknownFields(value: Value, notes: ReadNotes): void {
  if (isList(value)) for (const item of value) noteUnknownFields(item, notes)
  else if (isRecord(value))
    for (const [name, field] of Object.entries(value)) {
      if (knownFields.has(name)) noteUnknownFields(field, notes)
      else if (field) notes.ignoreField(name)
    }
}

/** The `Type` of the first step of a transaction that is not a range, a put or a delete; null if there is none. */
export function findUnknownStep(input: Fields): Value | null {
  const { OperationsOnSuccess, OperationsOnFailure } = fieldsOf(input['Txn'])
  const types = [...recordsIn(OperationsOnSuccess), ...recordsIn(OperationsOnFailure)].map(({ Type = '' }) => Type)
  return types.find((type) => !/^(?:range|put|delete)-operation$/.test(String(type))) ?? null
}

function requestOf(input: Fields): Request | null {
  switch (input['Type']) {
    case 'range':
      return ['range', requestedRevision(input) > 0 ? { revision: requestedRevision(input) } : keysOf(fieldsOf(input['Range']))]
    case 'compact':
      return ['compact', toNumber(fieldsOf(input['Compact'])['Revision'])]
    case 'leaseGrant':
      return ['grant', String(fieldsOf(input['LeaseGrant'])['LeaseID'])]
    case 'leaseRevoke':
      return ['revoke', String(fieldsOf(input['LeaseRevoke'])['LeaseID'])]
    case 'txn': {
      const { Conditions, OperationsOnSuccess, OperationsOnFailure } = fieldsOf(input['Txn'])
      const [compare, success, failure] = [
        recordsIn(Conditions).map(comparisonOf),
        recordsIn(OperationsOnSuccess).map(stepOf),
        recordsIn(OperationsOnFailure).map(stepOf),
      ]
      const [only, ...others] = success
      const isPlain = compare.length + others.length + failure.length === 0
      return isPlain && only !== undefined ? only : ['txn', { compare, success, failure }]
    }
    default:
      return null
  }
}

function responseOf(f: string, request: Fields, { Range, Txn, Revision = 0 }: Fields): Value {
  const revision = toNumber(Revision) > 0 ? { revision: Revision } : {}
  // The revision in the response to a compaction is not linearizable.
  if (f === 'compact') return { succeeded: true }
  if (requestedRevision(request) > 0) return { ...revision, compacted: false }
  if (isRecord(Range)) return { ...revision, ...rangeOf(Range, request) }
  const { Failure, Results } = fieldsOf(Txn)
  const steps = recordsIn(fieldsOf(request['Txn'])[Failure === true ? 'OperationsOnFailure' : 'OperationsOnSuccess'])
  const responses = recordsIn(Results).map((result, i) => ({
    ...(isList(result['KVs']) ? rangeOf(result, steps[i] ?? {}) : {}),
    ...(toNumber(result['Deleted']) > 0 ? { deleted: result['Deleted'] as Value } : {}),
  }))
  if (f === 'txn') return { ...revision, succeeded: Failure !== true, responses }
  return { ...revision, ...(f === 'delete' && { deleted: recordsIn(Results)[0]?.['Deleted'] ?? 0 }), ...responses[0] }
}

function comparisonOf({ Key = '', ExpectedRevision = 0, ExpectedVersion = 0 }: Fields): Value {
  return toNumber(ExpectedVersion) > 0 ? [Key, 'version', '=', ExpectedVersion] : [Key, 'mod_revision', '=', ExpectedRevision]
}

function stepOf({ Type, Range, Put, Delete }: Fields): Request {
  if (Type === 'range-operation') return ['range', keysOf(fieldsOf(Range))]
  if (Type === 'delete-operation') return ['delete', fieldsOf(Delete)['Key'] ?? '']
  const { Key = '', Value: value = null, LeaseID = 0 } = fieldsOf(Put)
  return ['put', { key: Key, value: textOf(value), ...(LeaseID === 0 ? {} : { lease: String(LeaseID) }) }]
}

function keysOf({ Start = '', End = '', Limit = 0 }: Fields): Value {
  if (End === '') return Start
  return [Start, End === unboundedEnd ? maxKey : End, ...(Limit === 0 ? [] : [Limit])]
}

function rangeOf({ KVs = null, Count = 0 }: Fields, request: Fields): Fields {
  const isKeysOnly = fieldsOf(request['Range'])['KeysOnly'] === true
  const kvs = recordsIn(KVs).map(({ Key = '', Value: value = null, ModRevision, Version }) => ({
    key: Key,
    ...(isKeysOnly && textOf(value) === '' ? {} : { value: textOf(value) }),
    ...(ModRevision === undefined ? {} : { mod_revision: ModRevision }),
    ...(Version === undefined ? {} : { version: Version }),
  }))
  return { kvs, count: Count }
}

/** Returns the stored text, or its hash if the value was too long to be saved. */
function textOf(value: Value): Value {
  const { Value: text = '', Hash: hash = 0 } = fieldsOf(value)
  return hash === 0 ? text : hash
}

function fieldsOf(value: Value | undefined): Fields {
  return isRecord(value) ? value : {}
}

function recordsIn(value: Value | undefined): Fields[] {
  return isList(value) ? value.map(fieldsOf) : []
}

function toNumber(value: Value | undefined): number {
  return Number(value ?? 0)
}

/** The request and the result of one Porcupine operation. */
export interface PorcupineCall {
  readonly f: string
  readonly key?: Value | undefined
  readonly input: Value
  readonly output: Value
  /** Whether the completion reports what the client really observed of the object; see `HistoryEvent.observed`. */
  readonly observed?: true
  /** Whether the operation is indeterminate: it may or may not have taken effect. */
  readonly isUnknown: boolean
}
