/**
 * Finds the documents that a run changes, without reading whole collections. Before each write, it reads the documents that the write's
 * filter selects. A document that an earlier write has changed is known already, so one that is new here still has its initial content.
 * For the same reason, a read outside the write's transaction misses nothing.
 */
import { sortBy } from '../../../core/collections.ts'
import { thrownText } from '../../../core/errors.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import type { Wire } from '../wire/protocol.ts'
import { copyEnvelope, findError, type MongoCommand, type MongoWrite } from './commands.ts'
import { loadBson, type MongoDocument, pick, pickAll, runCommand } from './messages.ts'

interface TrackedCollection {
  readonly name: string
  readonly collection: string
  readonly envelope: MongoDocument
  /** The connections that have written to the collection. Other connections may have other privileges. */
  readonly wires: Set<Wire>
  /** The documents that may have changed, keyed by the text of their IDs. `initial` is `undefined` if the document did not exist. */
  readonly documents: Map<string, { readonly id: unknown; readonly initial: MongoDocument | undefined }>
  /**
   * Whether `documents` lists every document that the collection had initially. The collection may then have gained documents with any ID.
   */
  isComplete: boolean
  /** Whether the collection may be capped, so that a write can remove any document. It is `undefined` until the first write. */
  mayBeCapped?: boolean
}

/** The number of documents to request in each batch of a cursor. The server also limits a batch to 16 MB. */
const batchSize = 1_000_000

/** Caches the result of `identifyServer` for each connection. */
const serverIds = new WeakMap<Wire, string>()

export class ChangedDocuments {
  readonly #collections: Map<string, TrackedCollection> = new Map()
  /** The writes that the snapshot lacks, as noun phrases. */
  readonly #unseen: Set<string> = new Set()

  /** Calls `send`, which performs a command and resolves to its reply, and notes what the command can have changed. */
  async track(wire: Wire, command: MongoCommand, send: () => Promise<MongoDocument>): Promise<void> {
    const failures: string[] = command.kind === 'unknown' ? [`the effects of the MongoDB command ${command.name}`] : []
    if (command.writes.length > 0 && !serverIds.has(wire)) serverIds.set(wire, await identifyServer(wire, command))
    const targets = command.writes.map((write) => [write, this.#findCollection(wire, command, write)] as const)
    for (const [write, tracked] of targets)
      await saveInitialContents(wire, tracked, write).catch((error: unknown) => failures.push(describeFailure(tracked, error)))
    const reply = await send()
    if (findError(reply) === undefined || Number(reply['n']) > 0) for (const failure of failures) this.#unseen.add(failure)
    const upserted = [...pickAll(reply, 'upserted').map(({ _id }) => _id), pick(reply, 'lastErrorObject', 'upserted')]
    for (const [, tracked] of targets.slice(0, 1)) for (const id of upserted) if (id !== undefined) addDocument(tracked, id, undefined)
  }

  /**
   * Returns, by collection, the documents that are new or have changed, and `{ deleted }` for each that is gone.
   * @param addUnseen receives the writes that cannot be read
   */
  async snapshot(addUnseen: (what: string) => void): Promise<Record<string, unknown>> {
    const changes = new Map<string, Set<MongoDocument>>()
    for (const tracked of sortBy([...this.#collections.values()], ({ name }) => name)) {
      const changed = await listChanges(tracked).catch((error: unknown) => void addUnseen(describeFailure(tracked, error)))
      for (const document of changed ?? []) getOrMake(changes, tracked.name, () => new Set()).add(document)
    }
    for (const failure of this.#unseen) addUnseen(failure)
    return Object.fromEntries(changes)
  }

  #findCollection(wire: Wire, command: MongoCommand, { database, collection }: MongoWrite): TrackedCollection {
    const tracked = getOrMake(this.#collections, JSON.stringify([serverIds.get(wire), database, collection]), () => ({
      name: `collection ${database}.${collection}`,
      collection,
      envelope: { ...copyEnvelope(command), $db: database },
      wires: new Set<Wire>(),
      documents: new Map(),
      isComplete: false,
    }))
    tracked.wires.add(wire)
    return tracked
  }
}

/**
 * Returns a text that all connections to one server share. The address is only a fallback, because a server can have several, and a Unix
 * socket that is older than the search has none.
 */
async function identifyServer(wire: Wire, command: MongoCommand): Promise<string> {
  const hello = await runCommand(wire, { hello: 1, ...copyEnvelope(command) }).catch(() => null)
  return encodeValue(pick(hello, 'topologyVersion', 'processId') ?? wire.address)
}

async function saveInitialContents(wire: Wire, tracked: TrackedCollection, { query, insertedIds }: MongoWrite): Promise<void> {
  if (tracked.isComplete) return
  tracked.mayBeCapped ??= await mayBeCapped(wire, tracked)
  // A write to a capped collection can evict documents that it does not select.
  for (const document of await findAll(wire, tracked, tracked.mayBeCapped ? {} : query)) addDocument(tracked, document['_id'], document)
  for (const id of insertedIds ?? []) addDocument(tracked, id, undefined)
  tracked.isComplete ||= insertedIds === null || tracked.mayBeCapped
}

async function mayBeCapped(wire: Wire, { collection, envelope }: TrackedCollection): Promise<boolean> {
  const reply = await runCommand(wire, { listCollections: 1, filter: { name: collection }, ...envelope })
  return reply['ok'] === 0 || Boolean(pick(reply, 'cursor', 'firstBatch', '0', 'options', 'capped'))
}

function addDocument({ documents }: TrackedCollection, id: unknown, initial: MongoDocument | undefined): void {
  getOrMake(documents, encodeValue(id), () => ({ id, initial }))
}

async function listChanges(tracked: TrackedCollection): Promise<MongoDocument[]> {
  const { documents, isComplete, wires } = tracked
  if (documents.size === 0 && !isComplete) return []
  const query = isComplete ? {} : { filter: { _id: { $in: [...documents.values()].map(({ id }) => id) } } }
  // A new connection is the last resort, since it is not authenticated.
  const wire = [...wires].find(({ isClosed }) => !isClosed) ?? ([...wires][0] as Wire).openSibling()
  const found = await findAll(wire, tracked, query).finally(() => wires.has(wire) || wire.close())
  const current = new Map(found.map((document) => [encodeValue(document['_id']), document]))
  return [
    ...[...current].flatMap(([key, document]) => (encodeValue(document) === encodeValue(documents.get(key)?.initial) ? [] : [document])),
    ...[...documents].flatMap(([key, { initial }]) => (initial === undefined || current.has(key) ? [] : [{ deleted: initial }])),
  ]
}

/**
 * Returns all documents that match a query, reading its cursor to the end.
 * @throws Error if the server refuses the query
 */
async function findAll(wire: Wire, { collection, envelope }: TrackedCollection, query: MongoDocument): Promise<MongoDocument[]> {
  const batches: MongoDocument[][] = []
  for (let command: MongoDocument = { find: collection, ...query }; ; ) {
    const reply = await runCommand(wire, { ...command, batchSize, ...envelope })
    if (reply['ok'] === 0) throw new Error(String(reply['codeName'] ?? reply['errmsg']))
    batches.push(pickAll(reply, 'cursor', batches.length === 0 ? 'firstBatch' : 'nextBatch'))
    if (!pick(reply, 'cursor', 'id')) return batches.flat()
    command = { getMore: pick(reply, 'cursor', 'id'), collection }
  }
}

/** Returns a text that equal values share. The server does not tell `1` from `1n`. */
function encodeValue(value: unknown): string {
  const isNumber = typeof value === 'number' || typeof value === 'bigint'
  return isNumber ? String(value) : Buffer.from(loadBson().serialize({ value })).toString('latin1')
}

function describeFailure({ name }: TrackedCollection, error: unknown): string {
  return `${name} (${thrownText(error)})`
}
