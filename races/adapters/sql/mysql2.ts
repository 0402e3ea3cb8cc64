/** Controls `mysql2`, and so the query builders and ORMs that use it. Every request passes through a connection's command queue. */

import type { EventEmitter } from 'node:events'
import net from 'node:net'
import { getOrMake } from '../../../core/get-or-make.ts'
import { parseLosslessJson } from '../../../core/lossless-json.ts'
import { findPackageName, listCallerFiles } from '../../../runtime/caller-files.ts'
import type { Patches } from '../../../runtime/patches.ts'
import { runOutside } from '../../scheduler/context.ts'
import type { RunCall } from '../../scheduler/run.ts'
import { describeRowCount, describeValue } from '../../scheduler/step-facts.ts'
import type { StepResult } from '../../scheduler/types.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'
import type { SideConnection, SqlClient } from './database.ts'
import { resetSessionClock, shiftSessionClock } from './mysql-session.ts'
import { bindToCaller, findSqlScheduler, type SqlScheduler } from './sql-scheduler.ts'
import type { ClockShift } from './statement-clock.ts'

type Callback = (error?: unknown, ...results: unknown[]) => void

/**
 * An entry in the command queue of a `mysql2` connection. Its class is `Query`, `Execute`, `Prepare`, `ClientHandshake`, `Quit` and so on.
 */
interface MysqlCommand extends EventEmitter {
  readonly sql?: string
  readonly statement?: { readonly query: string }
  readonly parameters?: unknown
  onResult?: Callback | undefined
}

export interface MysqlConnection extends EventEmitter {
  readonly config: Readonly<Record<'host' | 'port' | 'socketPath', unknown>>
  readonly stream: net.Socket
  readonly threadId: number
  readonly _closing?: boolean
  readonly _fatalError?: unknown
  readonly _protocolError?: unknown
  addCommand(command: MysqlCommand): MysqlCommand
  _addCommandClosedState(command: MysqlCommand): void
  query(options: object | string, callback: Callback): unknown
  execute(...args: unknown[]): unknown
  format(sql: string, values: unknown): string
  end(callback: Callback): void
  release(): void
}

interface MysqlPool {
  getConnection(callback: Callback): void
  releaseConnection(connection: MysqlConnection): void
}

interface MysqlModule {
  readonly Connection: { new (options: { config: object }): MysqlConnection; readonly prototype: MysqlConnection }
  readonly Pool: { readonly prototype: MysqlPool }
}

interface MysqlClient extends SqlClient {
  /** Reads the transaction status from the result of a statement. */
  noteResult(result: unknown): void
}

export function adaptMysql2({ patches, onModule, cancellation }: AdapterEnvironment): AdapterSession {
  const scheduler = findSqlScheduler('mysql', cancellation)
  onModule<MysqlModule>('mysql2', (mysql) => {
    patchConnection(mysql, patches, scheduler)
    patchPool(findOwner(mysql.Pool.prototype, 'getConnection'), patches, scheduler)
    // A connection's constructor opens its socket, which must not count as I/O of the call.
    patches.replace(net, 'connect', (original) => {
      function connect(...args: unknown[]): net.Socket {
        const open = (): net.Socket => Reflect.apply(original, net, args)
        return listCallerFiles(connect, 4).some((file) => findPackageName(file) === 'mysql2') ? runOutside(open) : open()
      }
      return connect
    })
  })
  return scheduler
}

/** Returns the prototype that defines a method. The class hierarchy differs between versions. */
function findOwner<T extends object>(prototype: T, method: keyof T): T {
  return Object.hasOwn(prototype, method) ? prototype : findOwner(Object.getPrototypeOf(prototype) as T, method)
}

function patchConnection({ Connection }: MysqlModule, patches: Patches, scheduler: SqlScheduler): void {
  const prototype = findOwner(Connection.prototype, 'addCommand')
  const { addCommand } = prototype
  const wrappers = new WeakMap<MysqlConnection, MysqlClient>()
  const wrap = (connection: MysqlConnection): MysqlClient => getOrMake(wrappers, connection, () => wrapConnection(connection, Connection))
  /** Holds the `Prepare` command while `execute` runs. That command belongs to the same step as the `Execute` command that follows. */
  let execution: { prepare?: MysqlCommand } | undefined

  /** Sends a command, and resolves to the arguments for its callback. It withholds the event `end`, on which a pool reuses the connection. */
  function perform(connection: MysqlConnection, command: MysqlCommand): Promise<unknown[]> {
    const { onResult, emit } = command
    return new Promise<unknown[]>((resolve, reject) => {
      command.onResult = (error, ...results) => (error ? reject(error) : resolve(results))
      command.emit = (event, ...args) => event === 'end' || emit.call(command, event, ...args)
      if (connection._closing || connection._fatalError) connection._addCommandClosedState(command)
      else addCommand.call(connection, command)
      // This command has no reply.
      if (command.constructor.name === 'CloseStatement') resolve([])
    }).finally(() => void Object.assign(command, { onResult, emit }))
  }

  function schedule(call: RunCall, connection: MysqlConnection, command: MysqlCommand, prepare: MysqlCommand | undefined): void {
    const client = wrap(connection)
    const sql = command.sql ?? command.statement?.query ?? null
    const parameters = Array.isArray(command.parameters) ? [...command.parameters] : undefined
    const emitInCaller = bindToCaller(command.emit.bind(command))
    let isStream = false
    const send = async (shift?: ClockShift): Promise<unknown[]> => {
      if (prepare !== undefined) {
        const results = await perform(connection, prepare)
        prepare.onResult?.(null, ...results)
      }
      // Listeners are added after the command has been queued.
      isStream = command.onResult === undefined && command.listenerCount('result') > 0
      if (isStream) {
        call.run.addUnknownIo('a MySQL result stream')
        command.emit = emitInCaller
        queueShifted(client, shift, () => addCommand.call(connection, command))
        return []
      }
      if (shift !== undefined) await shiftSessionClock(client, shift)
      try {
        const results = await perform(connection, command)
        client.noteResult(results[0])
        return results
      } finally {
        if (shift !== undefined) await resetSessionClock(client)
      }
    }
    const text = (): string => (sql === null ? command.constructor.name : parameters ? connection.format(sql, parameters) : sql)
    const succeed = (results: unknown[]): void => {
      if (isStream) return
      command.emit('end')
      command.onResult?.(null, ...results)
    }
    const fail = (error: unknown): void => {
      if (command.onResult !== undefined) command.onResult(error)
      else if (call.run.phase === 'running') command.emit('error', error)
      command.emit('end')
    }
    // An exception in the callback must be an uncaught exception, as it is with `mysql2`, and not a rejection.
    scheduler.submit(call, client, { sql, text, send, describe }).then(
      (results) => process.nextTick(succeed, results),
      (error: unknown) => process.nextTick(fail, error),
    )
  }

  patches.replace(prototype, 'execute', (execute) => {
    return function executeInOneStep(this: MysqlConnection, ...args) {
      execution = {}
      try {
        return execute.apply(this, args)
      } finally {
        execution = undefined
      }
    }
  })

  patches.replace(prototype, 'addCommand', () => {
    return function scheduleCommand(this: MysqlConnection, command) {
      if (isBypassing) return addCommand.call(this, command)
      const kind = command.constructor.name
      const call = scheduler.findCaller()
      if (kind === 'ClientHandshake') {
        const release = scheduler.hold('a new MySQL connection')
        command.once('end', release).once('error', release)
        this.stream.once('close', release)
        command.emit = bindToCaller(command.emit.bind(command))
      } else if (call === undefined && scheduler.cancellation.barrier !== undefined) {
        void scheduler.cancellation.barrier.then(() => void addCommand.call(this, command))
        return command
      } else if (call === undefined) {
        if (kind !== 'Prepare') scheduler.observe(wrap(this), command.sql ?? command.statement?.query ?? null)
        if (command.onResult !== undefined) {
          const onResult = bindToCaller(command.onResult)
          const release = kind === 'Query' || kind === 'Execute' ? scheduler.trackDirect(command.sql ?? kind) : undefined
          // If its statement cannot be prepared, a command ends without a result.
          if (release !== undefined) command.once('end', release)
          command.onResult = (...results) => {
            release?.()
            onResult(...results)
          }
        }
        const shift = scheduler.shiftDirect(
          wrap(this),
          kind === 'Prepare' ? null : (command.sql ?? command.statement?.query ?? (kind === 'Execute' ? kind : null)),
        )
        return queueShifted(wrap(this), shift, () => addCommand.call(this, command))
      } else {
        if (kind === 'Prepare' && execution !== undefined) execution.prepare = command
        else schedule(call, this, command, execution?.prepare)
        return command
      }
      return addCommand.call(this, command)
    }
  })
}

/** Queues a command between those that set and reset the session's clock. */
function queueShifted(client: SqlClient, shift: ClockShift | undefined, queue: () => MysqlCommand): MysqlCommand {
  if (shift === undefined) return queue()
  void shiftSessionClock(client, shift)
  const command = queue()
  void resetSessionClock(client)
  return command
}

function patchPool(pool: MysqlPool, patches: Patches, scheduler: SqlScheduler): void {
  // The pool's `connection` listeners run only for new connections, so they must not add steps.
  patches.replace(pool, 'getConnection', (getConnection) => {
    return function getForCaller(this: MysqlPool, callback) {
      const bound = bindToCaller((error?: unknown, connection?: unknown) => {
        if (!error) scheduler.trackCheckout(connection as MysqlConnection, () => (connection as MysqlConnection).release())
        callback(error, connection)
      })
      runOutside(() => getConnection.call(this, bound))
    }
  })
  patches.replace(pool, 'releaseConnection', (release) => {
    return function trackRelease(this: MysqlPool, connection) {
      scheduler.trackCheckout(connection)
      release.call(this, connection)
    }
  })
}

const statusFlags = { inTransaction: 1, autocommit: 2 }
/** Overrides the options with which the application may have changed the form of rows. */
const plainRows = { rowsAsArray: false, nestTables: false, supportBigNumbers: true, typeCast: readField }

/** Reads a column without the rounding that `mysql2` applies to JSON, and on request to decimals. */
function readField(
  field: { type: string; extendedFormat?: string; string(encoding: string): string | null },
  next: () => unknown,
): unknown {
  if (field.type.endsWith('DECIMAL')) return field.string('utf8')
  return field.type === 'JSON' || field.extendedFormat === 'json' ? parseLosslessJson(field.string('utf8') ?? 'null') : next()
}

function wrapConnection(connection: MysqlConnection, Connection: MysqlModule['Connection']): MysqlClient {
  const { host, port, socketPath } = connection.config
  let status = statusFlags.autocommit
  const noteResult = (result: unknown): void => {
    const header = [result].flat().findLast((one) => one?.constructor?.name === 'ResultSetHeader') as { serverStatus: number } | undefined
    // A result set has no status. Without autocommit, its statement has begun a transaction.
    status = header?.serverStatus ?? (status & statusFlags.autocommit ? status : status | statusFlags.inTransaction)
  }
  return {
    databaseKey: String(socketPath ?? `${host === 'localhost' ? '127.0.0.1' : host}:${port}`),
    noteResult,
    isInTransaction: () => (status & statusFlags.inTransaction) !== 0,
    isClosed: () => Boolean(connection._closing || connection._fatalError || connection._protocolError),
    isAutocommit: () => (status & statusFlags.autocommit) !== 0,
    get announcedId() {
      return connection.threadId
    },
    async query(sql) {
      const result = await ask(connection, sql)
      if (!Array.isArray(result)) noteResult(result)
      return listRows(result)
    },
    async openSideConnection() {
      // The application may drop its default database.
      const overrides = { pool: undefined, database: undefined, queryFormat: undefined, namedPlaceholders: false, typeCast: true }
      const values = { dateStrings: true }
      const config = Object.assign(Object.create(Object.getPrototypeOf(connection.config)), connection.config, overrides, values)
      return connectOwnConnection(new Connection({ config }))
    },
  }
}

/** Waits until a new connection for the adapter's own queries has logged in. It rejects with the reason if that fails. */
export async function connectOwnConnection(own: MysqlConnection): Promise<SideConnection> {
  // The next query reports a lost connection.
  own.on('error', () => {})
  const close = (): Promise<void> =>
    new Promise<void>((resolve) => bypassPatch(() => own.end(() => resolve()))).then(() => void own.stream.end())
  await ask(own, 'do 0').catch((error: unknown) => {
    own.stream.destroy()
    throw error
  })
  return { query: (sql) => ask(own, sql).then(listRows), isBorrowed: false, close }
}

/** Whether the adapter is queuing a command of its own, which the patch must leave alone. */
let isBypassing = false

function bypassPatch(enqueue: () => unknown): void {
  isBypassing = true
  try {
    enqueue()
  } finally {
    isBypassing = false
  }
}

function ask(connection: MysqlConnection, sql: string): Promise<unknown> {
  const options = { sql, ...plainRows, namedPlaceholders: false }
  return new Promise((resolve, reject) =>
    bypassPatch(() => connection.query(options, (error, result) => (error ? reject(error) : resolve(result)))),
  )
}

function listRows(result: unknown): object[][] {
  return [Array.isArray(result) ? result : []]
}

function describe([result]: unknown[]): StepResult {
  if (Array.isArray(result)) return describeValue(result)
  const { affectedRows = 0, info = '' } = (result ?? {}) as { affectedRows?: number; info?: string }
  return affectedRows > 0 || info !== '' ? describeRowCount(affectedRows) : {}
}
