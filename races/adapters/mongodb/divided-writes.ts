/**
 * Divides the writes that the server does not perform atomically outside a transaction. Other commands can get between the statements of a
 * bulk write, between the documents of one statement, between the search and the insertion of an upsert, and between the pipeline of an
 * aggregation and its output.
 *
 * The server cannot be paused there. So the adapter does the reading itself, and repeats it in the next step. If the result has changed, it
 * sends a command that writes what the first result implies.
 */

import { isDeepStrictEqual } from 'node:util'
import type { StepResult } from '../../scheduler/types.ts'
import { copyEnvelope, describeReply, findError, formatCommand, type MongoCommand, omitDriverFields, parseCommand } from './commands.ts'
import {
  decodeMessage,
  encodeMessage,
  expectsReply,
  loadBson,
  type MongoDocument,
  pick,
  pickAll,
  replaceBody,
  runCommand,
} from './messages.ts'
import type { MongoRequest } from './transactions.ts'

export interface WriteSteps {
  /** Performs a message within the current step, and resolves to the reply. */
  perform(message: Buffer): Promise<Buffer>
  /** Ends the current step with a result for the log, and resolves in the next step. */
  pause(result: StepResult, nextText: string): Promise<void>
  /** Records that other commands could get between parts of the write that ran as one step. */
  reportUndivided(): void
}

/** The most steps into which a bulk write is divided. Every step multiplies the schedules, so the last has all remaining statements. */
const maxParts = 3
/** The same limit for the documents of one statement. */
const maxDocumentParts = 5
/** The limits for the length of a message that is encoded again, and for the output of a pipeline. */
const maxMessageLength = 1_000_000
const maxOutputDocuments = 1000
const duplicateKeyCode = 11000

/** Performs a command in one or more steps, and resolves to its reply. */
export async function performInSteps(request: MongoRequest, steps: WriteSteps): Promise<Buffer> {
  const { bytes, command } = request
  const { name, body, kind, writes } = command
  const isAtomic = isAtomicWrite(command)
  if (kind !== 'write' || body['autocommit'] === false) return steps.perform(bytes)
  const write = new DividedWrite(request, steps)
  const isDivisible = name !== 'bulkWrite' && expectsReply(bytes) && bytes.length <= maxMessageLength
  if (pickAll(body, 'documents').length > 1 || !(isAtomic || isDivisible)) steps.reportUndivided()
  if (isAtomic || !isDivisible) return steps.perform(bytes)
  if (name === 'aggregate') return write.performAggregation()
  return writes.length > 1 ? write.performStatements() : write.performStatement(bytes)
}

/** Returns whether a write has one statement, which selects at most one document and is no upsert. */
export function isAtomicWrite({ name, body, writes }: MongoCommand): boolean {
  const statements = [body, ...['updates', 'deletes', 'ops'].flatMap((field) => pickAll(body, field))]
  return name !== 'aggregate' && writes.length === 1 && !statements.some((statement) => selectsMany(statement) || statement['upsert'])
}

function selectsMany({ multi, limit }: MongoDocument): boolean {
  return Boolean(multi) || Number(limit) === 0
}

class DividedWrite {
  readonly #request: MongoRequest
  readonly #steps: WriteSteps

  constructor(request: MongoRequest, steps: WriteSteps) {
    this.#request = request
    this.#steps = steps
  }

  /** Performs an `update` or a `delete` with several statements. */
  async performStatements(): Promise<Buffer> {
    const { bytes, command } = this.#request
    const body = decodeMessage(bytes, true)
    const field = `${command.name}s`
    const statements = pickAll(body, field)
    const replies: MongoDocument[] = []
    if (statements.length > maxParts) this.#steps.reportUndivided()
    for (let first = 0; first < Math.min(statements.length, maxParts); first++) {
      const part = statements.slice(first, first === maxParts - 1 ? undefined : first + 1)
      // The server recognizes the retry of a statement by its number within the command.
      const stmtIds = 'txnNumber' in body ? part.map((_, i) => first + i) : undefined
      const message = replaceBody(bytes, { ...body, [field]: part, stmtIds })
      const previous = replies.at(-1)
      if (previous !== undefined)
        await this.#steps.pause(describeReply(previous), `continues with ${formatCommand(parseCommand(decodeMessage(message)))}`)
      const replyBytes = await (part.length === 1 ? this.performStatement(message) : this.#steps.perform(message))
      const reply = decodeMessage(replyBytes)
      if (reply['ok'] === 0) return replyBytes
      replies.push(reply)
      if ('writeErrors' in reply && body['ordered'] !== false) break
    }
    return encodeMessage(mergeReplies(replies), bytes)
  }

  /** Performs a `findAndModify`, or an `update` or a `delete` with one statement. */
  async performStatement(message: Buffer): Promise<Buffer> {
    const body = decodeMessage(message, true)
    const [update] = pickAll(body, 'updates')
    const statement = update ?? pickAll(body, 'deletes')[0] ?? body
    const { upsert, multi, collation, q, query = q ?? {} } = statement
    const { collection } = this.#request.command
    const search = { find: collection, filter: query, collation, let: body['let'], limit: 1, singleBatch: true }
    const matches = selectsMany(statement) ? await this.#read({ ...search, limit: maxDocumentParts + 1, projection: { _id: 1 } }) : []
    if (matches === undefined || matches.length > maxDocumentParts) this.#steps.reportUndivided()
    if (matches !== undefined && matches.length > 1) return this.#performByDocument(message, statement, matches)
    const isMissing = async (): Promise<boolean> => (await this.#read(search))?.length === 0
    if (!upsert || !(await isMissing())) return this.#steps.perform(message)
    await this.#steps.pause({ result: 'no match', isEmpty: true }, `inserts into ${collection}, since its upsert found no match`)
    if (await isMissing()) return this.#steps.perform(message)
    // This filter selects nothing, and gives the new document the same fields.
    const filter = { $and: [query, { _id: { $exists: false } }] }
    const reply = await this.#steps.perform(
      replaceBody(message, { ...body, ...(update ? { updates: [{ ...update, q: filter }] } : { query: filter }) }),
    )
    return !multi && (await this.#isRetried(search, findError(decodeMessage(reply)))) ? this.#steps.perform(message) : reply
  }

  /**
   * Performs the only statement of a message on one document in each step. Like the server, it skips a document that no longer matches.
   * The last step takes all other documents that match by then.
   */
  async #performByDocument(message: Buffer, statement: MongoDocument, matches: readonly MongoDocument[]): Promise<Buffer> {
    const body = decodeMessage(message, true)
    const ids = matches.slice(0, Math.min(matches.length, maxDocumentParts) - 1).map(({ _id }) => _id)
    const replies: MongoDocument[] = []
    for (const _id of [...ids.map((id) => ({ $eq: id })), { $nin: ids }]) {
      const previous = replies.at(-1)
      if (previous !== undefined)
        await this.#steps.pause(describeReply(previous), `continues with more of ${this.#request.command.collection}`)
      const part = { ...statement, q: { $and: [statement['q'], { _id }] }, upsert: undefined }
      const replyBytes = await this.#steps.perform(replaceBody(message, { ...body, [`${this.#request.command.name}s`]: [part] }))
      const reply = decodeMessage(replyBytes)
      if (findError(reply) !== undefined) return replyBytes
      replies.push(reply)
    }
    return encodeMessage(mergeReplies(replies), message)
  }

  /** Performs an `aggregate` that ends with `$merge` or `$out`. */
  async performAggregation(): Promise<Buffer> {
    const { bytes, command } = this.#request
    const body = decodeMessage(bytes, true)
    const pipeline = pickAll(body, 'pipeline')
    const query = { ...omitDriverFields(body), pipeline: pipeline.slice(0, -1), cursor: { batchSize: maxOutputDocuments + 1 } }
    const output = await this.#read(query)
    if (output === undefined) {
      this.#steps.reportUndivided()
      return this.#steps.perform(bytes)
    }
    await this.#steps.pause({}, `writes the output of its aggregation to ${command.writes[0]?.collection}`)
    if (isDeepStrictEqual(await this.#read(query), output)) return this.#steps.perform(bytes)
    const stages = [{ $documents: { $literal: output } }, pipeline.at(-1)]
    return this.#steps.perform(replaceBody(bytes, { ...body, aggregate: 1, hint: undefined, pipeline: stages }))
  }

  /** Resolves to the documents of a query, or to `undefined` if it fails or they need more than one batch. */
  async #read(query: MongoDocument): Promise<MongoDocument[] | undefined> {
    const { wire, command } = this.#request
    const reply = await runCommand(wire, { ...query, ...copyEnvelope(command) }, true)
    const id = pick(reply, 'cursor', 'id')
    if (String(id) === '0') return pickAll(reply, 'cursor', 'firstBatch')
    if (id !== undefined) await runCommand(wire, { killCursors: command.body[command.name], cursors: [id], ...copyEnvelope(command) })
    return undefined
  }

  /**
   * Returns whether the server repeats an upsert of one document whose insertion has failed with this error. It does if the filter consists
   * of equalities on exactly the fields of the violated index, and states that index's collation. The collection's default collation does not count.
   * @param search the `find` command for the upsert's filter
   */
  async #isRetried(search: MongoDocument, error: MongoDocument | undefined): Promise<boolean> {
    const fields = listEqualities(search['filter'] as MongoDocument).sort()
    if (error?.['code'] !== duplicateKeyCode || !isDeepStrictEqual(Object.keys(error['keyPattern'] ?? {}).sort(), fields)) return false
    if (search['collation'] === undefined) return error['collation'] === undefined
    // The plan has the collation with all its options.
    const { wire, command } = this.#request
    const plan = pick(await runCommand(wire, { explain: search, verbosity: 'queryPlanner', ...copyEnvelope(command) }), 'queryPlanner')
    return isDeepStrictEqual(pick(plan, 'collation') ?? pick(plan, 'winningPlan', 'shards', '0', 'collation'), error['collation'])
  }
}

/** Returns the fields that a filter compares for equality, as with `$in` of one value, and an empty string for each other condition. */
function listEqualities(filter: MongoDocument): string[] {
  return Object.entries(filter).flatMap(([field, value]) => {
    if (field === '$and') return pickAll(filter, field).flatMap(listEqualities)
    const isEquality = (name: string): boolean =>
      !name.startsWith('$') || name === '$eq' || (name === '$in' && pickAll(value, name).length === 1)
    return [field, ...Object.keys(value ?? {})].every(isEquality) && !(value instanceof loadBson().BSONRegExp) ? field : ''
  })
}

/**
 * Combines the replies to a divided write into the reply to the whole command.
 * @param replies those of the parts of a command, of which only the last can have several statements
 */
function mergeReplies(replies: readonly MongoDocument[]): MongoDocument {
  const merged: Record<string, unknown> = Object.assign({}, ...replies)
  for (const field of ['n', 'nModified']) if (field in merged) merged[field] = replies.reduce((sum, reply) => sum + Number(reply[field]), 0)
  for (const field of ['upserted', 'writeErrors'])
    if (field in merged)
      merged[field] = replies.flatMap((reply, first) =>
        pickAll(reply, field).map((one) => ({ ...one, index: first + Number(one['index']) })),
      )
  return merged
}
