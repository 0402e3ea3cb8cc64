/** Runs a workload on concurrent connections. */
import type { Json } from '../core/json.ts'
import type { OperationError } from '../servers/operation-result.ts'
import { awaitResponse } from '../servers/timeout.ts'
import type { DatabaseConnection, ScratchDatabase } from './database.ts'

export const clientCount = 6
/** The longest wait for the reply to a statement. It suffices for a private server on a busy machine. */
const responseTimeoutMs = 60_000

export interface WorkloadContext {
  readonly database: ScratchDatabase
  /** The number of transactions or operations. */
  readonly count: number
  /** Called before each transaction or operation, with the number that have started. Throws if the check is aborted. */
  readonly onStart: (started: number) => void
}

export class StatementError extends Error {
  override readonly name = 'StatementError'
  /** Whether concurrency control refused the statement. */
  readonly isConflict: boolean

  constructor({ message, definite, isUnrelated }: OperationError) {
    super(message)
    this.isConflict = definite && !isUnrelated
  }
}

/** A client that connects when it needs to. */
export class DatabaseClient {
  readonly id: number
  readonly #connect: () => Promise<DatabaseConnection>
  #connection: DatabaseConnection | undefined

  constructor(id: number, connect: () => Promise<DatabaseConnection>) {
    this.id = id
    this.#connect = connect
  }

  /**
   * Runs a statement and returns its result, connecting first if necessary.
   * @throws StatementError, or Error if the server cannot be reached or does not respond
   */
  async send(statement: string): Promise<Json> {
    this.#connection ??= await this.#connect()
    const outcome = await awaitResponse(this.#connection.run(statement), responseTimeoutMs)
    if (outcome.kind === 'error') throw new StatementError(outcome)
    return outcome.kind === 'ok' ? outcome.value : null
  }

  /**
   * Closes the connection, if there is one.
   * @param last a statement to send without waiting for its reply
   */
  async disconnect(last?: string): Promise<void> {
    const connection = this.#connection
    this.#connection = undefined
    if (last !== undefined) void connection?.run(last)
    await connection?.close()
  }
}

/** Calls `use` with a client, and disconnects it afterwards. */
export async function withClient<T>(
  id: number,
  connect: () => Promise<DatabaseConnection>,
  use: (client: DatabaseClient) => Promise<T>,
): Promise<T> {
  const client = new DatabaseClient(id, connect)
  try {
    return await use(client)
  } finally {
    await client.disconnect()
  }
}

/** Calls `perform` with each index below `count`, on whichever client is free. After an error, waits for the other clients and throws it. */
export async function runClients(
  { database, count, onStart }: WorkloadContext,
  perform: (client: DatabaseClient, index: number) => Promise<unknown>,
): Promise<void> {
  const errors: unknown[] = []
  let next = 0
  const work = async (client: DatabaseClient): Promise<void> => {
    while (next < count && errors.length === 0) {
      onStart(next)
      await perform(client, next++)
    }
  }
  const start = (_: unknown, id: number): Promise<unknown> => withClient(id, database.connect, work).catch((error) => errors.push(error))
  await Promise.all(Array.from({ length: clientCount }, start))
  if (errors.length > 0) throw errors[0]
}

/** Returns the values of a reply, row by row. */
export function listValues(reply: Json): Json[] {
  return Array.isArray(reply) ? reply.flatMap(listValues) : [reply]
}
