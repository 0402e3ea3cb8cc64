/** Classifies and formats MongoDB commands. */

import { formatValue } from '../../../core/text/format-value.ts'
import { collectOperands, createRequest, describeError, describeValue } from '../../scheduler/step-facts.ts'
import type { StepRequest, StepResult } from '../../scheduler/types.ts'
import { type MongoDocument, pick, pickAll } from './messages.ts'

export interface Namespace {
  readonly database: string
  readonly collection: string
}

/** A part of a command that can change documents. */
export interface MongoWrite extends Namespace {
  /** The fields of a `find` command that selects all existing documents that the write can change. */
  readonly query: MongoDocument
  /**
   * The IDs of the documents that the write inserts, other than by upserts. `null` if neither the command nor its reply names all new ones.
   */
  readonly insertedIds: readonly unknown[] | null
}

export interface MongoCommand {
  readonly name: string
  readonly body: MongoDocument
  /** The category of the command. A `schema` command takes an exclusive lock. The effects of an `unknown` one cannot be told. */
  readonly kind: 'session' | 'read' | 'write' | 'schema' | 'end' | 'unknown'
  readonly database: string
  /** The collection that the command accesses, or `undefined` if it can read other collections too. */
  readonly collection: string | undefined
  readonly writes: readonly MongoWrite[]
}

const kinds: readonly (readonly [MongoCommand['kind'], RegExp])[] = [
  ['session', /^(hello|ismaster|ping|buildinfo|saslstart|saslcontinue|authenticate|logout|(start|end|refresh)sessions?|killcursors)$/i],
  ['read', /^(find|getMore|aggregate|count|distinct|explain|list[A-Z]\w+|\w+Stats|\w+Status|getParameter)$/],
  ['write', /^(insert|update|delete|findAndModify|bulkWrite)$/i],
  ['schema', /^(create|createIndexes|drop|dropIndexes|collMod)$/],
  ['end', /^(commit|abort)Transaction$/],
]

/** The fields that a driver adds to the application's command. */
const driverFields = /^(\$.*|lsid|txnNumber|autocommit|startTransaction|(read|write)Concern|api[A-Z].*|recoveryToken|maxTimeMS)$/
/** The fields that would lengthen most lines of a report without explaining a race. */
const minorFields = /^(ordered|cursor|singleBatch|batchSize)$/

export function parseCommand(body: MongoDocument): MongoCommand {
  const [name = ''] = Object.keys(body)
  const database = String(body['$db'])
  const target = body[name === 'getMore' ? 'collection' : name]
  const writes = listWrites(name, body, { database, collection: String(target) })
  const kind = name === 'aggregate' && writes.length > 0 ? 'write' : (kinds.find(([, names]) => names.test(name))?.[0] ?? 'unknown')
  const isJoin = pickAll(body, 'pipeline').some((stage) => /^\$(lookup|graphLookup|unionWith|facet)$/.test(Object.keys(stage)[0] ?? ''))
  return { name, body, kind, database, collection: typeof target === 'string' && !isJoin ? target : undefined, writes }
}

function listWrites(name: string, body: MongoDocument, namespace: Namespace): MongoWrite[] {
  const select = (filter: unknown, { collation }: MongoDocument, target = namespace): MongoWrite => ({
    ...target,
    query: { filter, collation, let: body['let'] },
    insertedIds: [],
  })
  const replaceAll = (target: Namespace): MongoWrite => ({ ...target, query: {}, insertedIds: null })
  const insert = (documents: readonly unknown[], target = namespace): MongoWrite => {
    const ids = documents.map((document) => pick(document, '_id'))
    return ids.includes(undefined) ? replaceAll(target) : { ...target, query: { filter: { _id: { $in: ids } } }, insertedIds: ids }
  }
  switch (name.toLowerCase()) {
    case 'insert':
      return [insert(pickAll(body, 'documents'))]
    case 'update':
    case 'delete':
      return pickAll(body, `${name}s`).map((statement) => select(statement['q'], statement))
    case 'findandmodify':
      return [select(body['query'], body)]
    case 'bulkwrite':
      return pickAll(body, 'ops').map((operation) => {
        const [database = '', ...rest] = String(pick(body, 'nsInfo', String(Object.values(operation)[0]), 'ns')).split('.')
        const target = { database, collection: rest.join('.') }
        if ('insert' in operation) return insert([operation['document']], target)
        return operation['upsert'] ? replaceAll(target) : select(operation['filter'], operation, target)
      })
    case 'drop':
      return [replaceAll(namespace)]
    case 'aggregate': {
      const last = pickAll(body, 'pipeline').at(-1)
      const output = pick(last, '$out') ?? pick(last, '$merge', 'into') ?? pick(last, '$merge')
      const database = String(pick(output, 'db') ?? namespace.database)
      return output === undefined ? [] : [replaceAll({ database, collection: String(pick(output, 'coll') ?? output) })]
    }
    default:
      return []
  }
}

/** Returns whether a command opens a cursor that waits for later writes. */
export function isTailing({ body }: MongoCommand): boolean {
  return body['tailable'] === true || pick(body, 'pipeline', '0', '$changeStream') !== undefined
}

/** Returns whether the reply to a read may combine documents from different moments, because the server yields during a scan. */
export function canTear({ name, body, kind, collection }: MongoCommand, reply: MongoDocument): boolean {
  const hasSnapshot = body['autocommit'] === false || pick(body, 'readConcern', 'level') === 'snapshot'
  if (kind !== 'read' || hasSnapshot || !/^(find|getMore|aggregate|count|distinct)$/.test(name)) return false
  const id = pick(body['filter'] ?? body['query'] ?? pick(body, 'pipeline', '0', '$match'), '_id')
  const isById = id !== undefined && !(id instanceof RegExp) && !Object.keys(id ?? {}).some((field) => field.startsWith('$'))
  const isAnyMatch = body['limit'] === 1 && !body['sort'] && !body['skip'] && pick(reply, 'cursor', 'firstBatch', '0') !== undefined
  return collection === undefined || !(isById || isAnyMatch)
}

/** Returns the fields of a command that do not belong to its session. */
export function omitDriverFields(body: MongoDocument): MongoDocument {
  return Object.fromEntries(Object.entries(body).filter(([field]) => !driverFields.test(field)))
}

/** Returns the fields that a command of the adapter's own needs in order to be accepted like this one. */
export function copyEnvelope({ body, database }: MongoCommand): MongoDocument {
  return { $db: database, apiVersion: body['apiVersion'] }
}

/** Formats a command for reports. An unknown one may contain a password, so only its name is shown. */
export function formatCommand({ name, body, kind }: MongoCommand): string {
  if (kind === 'unknown' || kind === 'end') return name
  if (name === 'getMore') return `${body['collection']}.getMore()`
  const fields = Object.entries(omitDriverFields(body)).filter(([field, value]) => field !== name && !minorFields.test(field) && value)
  const prefix = typeof body[name] === 'string' ? `${body[name]}.` : ''
  const text = `${prefix}${name}(${fields.length === 0 ? '' : formatDocuments(Object.fromEntries(fields))})`
  return body['startTransaction'] ? `startTransaction; ${text}` : text
}

/** Returns what a command asks for, for the log. */
export function describeCommand({ name, body, kind, writes }: MongoCommand): StepRequest {
  const collection = body[name === 'getMore' ? 'collection' : name]
  const isRead = !/^(insert|update|delete|findAndModify|drop)$/i.test(name)
  const end = name === 'commitTransaction' ? 'commit' : 'rollback'
  return {
    ...createRequest('table', typeof collection === 'string' && kind !== 'unknown' ? [collection] : [], isRead),
    control: kind === 'end' ? end : body['startTransaction'] ? 'begin' : undefined,
    isInsert: name === 'insert',
    listOperands: () => {
      const filters = writes.length > 0 ? writes.map(({ query }) => query) : [body['filter'], body['query'], body['pipeline']]
      return {
        ...collectOperands([filters, body['documents'], pickAll(body, 'updates').map(({ u }) => u), name === 'update' || body['update']]),
        keys: collectOperands([filters, body['documents']]).values,
      }
    },
  }
}

export function describeReply(reply: MongoDocument): StepResult {
  const error = findError(reply)
  if (error !== undefined) return describeError(String(error['errmsg']))
  // An upserted document does not count as modified.
  if ('nModified' in reply)
    return {
      result: `${reply['n']} matched, ${reply['nModified']} modified`,
      isEmpty: Number(reply['nModified']) === 0 && !reply['upserted'],
    }
  const results = [pick(reply, 'cursor', 'firstBatch'), pick(reply, 'cursor', 'nextBatch'), reply['value'], reply['values'], reply['n']]
  const result = results.find((value) => value !== undefined)
  if (result === undefined) return {}
  const described = describeValue(result, formatDocuments(result))
  return pick(reply, 'lastErrorObject', 'upserted') === undefined ? described : { ...described, isEmpty: false }
}

/** Returns the first error of a reply, with its `code` and `errmsg`. */
export function findError(reply: MongoDocument): MongoDocument | undefined {
  return reply['ok'] === 0 ? reply : pickAll(reply, 'writeErrors')[0]
}

/**
 * Formats a value of a command or reply for reports. It formats the members one by one, since filters and updates lie deeper than
 * `formatValue` looks.
 */
function formatDocuments(value: unknown): string {
  const isPlain = typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
  const members = isPlain ? Object.entries(value).map(([name, member]) => `${name}: ${formatValue(member)}`) : []
  return (members.length > 0 ? `{ ${members.join(', ')} }` : formatValue(value)).replaceAll('new ObjectId(', 'ObjectId(')
}
