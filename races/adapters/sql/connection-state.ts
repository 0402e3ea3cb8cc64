/** The scheduling state of one of the application's connections. */
import type { RunCall } from '../../scheduler/run.ts'
import { ConnectionView } from './connection-view.ts'
import type { SqlClient, SqlDatabase, SqlSession, SqlSessionSettings } from './database.ts'
import { createSession } from './dialects.ts'
import { SentNotifications } from './notifications.ts'
import type { SqlDialectName } from './statement.ts'

export interface ConnectionState {
  readonly dialect: SqlDialectName
  readonly client: SqlClient
  readonly session: SqlSession
  readonly database: SqlDatabase
  readonly view: ConnectionView
  readonly notifications: SentNotifications
  /** The cached settings of the SQL session, or `undefined` if they must be read before the next statement. */
  settings: SqlSessionSettings | undefined
  /** Whether the search path can have changed since it was read. One that was read in a transaction can revert at any time. */
  isPathStale: boolean
  /** A promise that settles when the latest unscheduled request has ended. */
  tail: Promise<unknown>
  /** The number of scheduled requests whose replies the application has not received. */
  outstanding: number
  /** The resources that the open transaction has written or locked. */
  readonly held: Set<string>
  /** Whether a call began the open transaction. One that `setup` began is not ours to end. */
  ownsTransaction: boolean
  /** Whether the open transaction is past the point at which it can import a snapshot. */
  hasQueried: boolean
  /** Whether one of the adapter's own queries has run in the open transaction. */
  wasBorrowed: boolean
  /** The call that has begun the open transaction or taken the first session lock. */
  owner: RunCall | undefined
  hasSessionLocks: boolean
  /** Whether a statement of this run can have taken a session lock out of sight, for example in a function. */
  mayHaveSessionLocks: boolean
  hasUncommittedSchema: boolean
}

export function createConnectionState(dialect: SqlDialectName, client: SqlClient, database: SqlDatabase): ConnectionState {
  const session = createSession(dialect, client)
  return {
    dialect,
    client,
    session,
    database,
    view: new ConnectionView(dialect, database, client, session),
    notifications: new SentNotifications(client),
    settings: undefined,
    isPathStale: false,
    tail: Promise.resolve(),
    outstanding: 0,
    held: new Set<string>(),
    ownsTransaction: false,
    hasQueried: false,
    wasBorrowed: false,
    owner: undefined,
    hasSessionLocks: false,
    mayHaveSessionLocks: false,
    hasUncommittedSchema: false,
  }
}
