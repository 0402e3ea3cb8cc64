/** The interface between a race search and a client library. */

import type { Patches } from '../../runtime/patches.ts'
import type { SearchCancellation } from '../scheduler/cancellation.ts'
import type { Run, RunCall } from '../scheduler/run.ts'
import type { ModuleEntry } from './project-modules.ts'

export interface AdapterEnvironment {
  /** The registry through which the adapter patches functions. The search restores the originals when it ends. */
  readonly patches: Patches
  readonly cancellation: SearchCancellation
  /**
   * Calls `patch` once for each copy of a module that the project uses, now or when it is first seen after a `setup`.
   * @param entry the module's file within its package, such as `lib/client.js`, if it is not the main one; `{ import: file }` for an
   * ES module
   */
  onModule<T>(name: string, patch: (exports: T) => void, entry?: ModuleEntry): void
  /** The longest pause of a call: a key that a call gave a time to live of at most this may expire early. 0 disables early expiry. */
  readonly maxPauseMs: number
}

/** Asks an adapter to fill in `Run.idRanges`. */
export interface IdTracking {
  /** The numbers that generated IDs should avoid. If they are given, the run repeats the previous one, and should avoid its IDs too. */
  readonly avoided: readonly number[] | undefined
}

/** The state of an adapter during one search. Its methods are called outside any call, one at a time. */
export interface AdapterSession {
  /** Called after `setup` and before the calls start. */
  beginRun?(run: Run, ids: IdTracking | undefined): Promise<void>
  /** Called when a crashed attempt has unwound. It must end that attempt's transactions and locks, as a server does when a client dies. */
  endAttempt?(call: RunCall): Promise<void>
  /** Called when the calls have ended, however they did, and before `check`. It must end their open transactions and blocked statements. */
  endRun?(run: Run): Promise<void>
  /**
   * Returns the stored data that the calls can have changed, by names such as `table users` and `key rate:ann`. A `Set` stands for
   * unordered rows or members, and `expiredValue` for a key that is absent because it expired early.
   */
  snapshot?(run: Run): Promise<Readonly<Record<string, unknown>>>
  /** Called before `setup`, to undo what the previous run has left on the servers. */
  restore?(): Promise<void>
  /** Undoes what the last run has left, and closes the adapter's own connections. */
  close?(): Promise<void>
}

/** Patches a client library, so that its requests become operations of the current call (`currentCall`, `scheduleOperation`). */
export type RaceAdapter = (environment: AdapterEnvironment) => AdapterSession

/** The placeholder for an expired value in a snapshot. It matches any value, and also an absent one. */
export const expiredValue = '<expired>'

/** The member of an updated row that holds the row as `setup` left it. */
export const beforeKey = '<before>'
/** The only member of the object that stands for a deleted row. It holds the row as `setup` left it. */
export const deletedKey = '<deleted>'
