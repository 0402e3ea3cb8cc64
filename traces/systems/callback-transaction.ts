/** Drives a transaction of the form `db.transaction(async (tx) => ...)` one statement at a time. */
import { AsyncResource } from 'node:async_hooks'
import { RefusalError, ResultError } from './results.ts'

export interface OpenTransaction {
  /** Runs a statement with the store's own transaction object. */
  execute(statement: (handle: unknown) => unknown): unknown
  commit(): unknown
  rollback(): unknown
}

/**
 * Starts a transaction through the store's callback interface. Resolves once the store has called the body, which then stays pending until
 * the commit or rollback.
 */
export function openCallbackTransaction(run: (body: (handle: unknown) => Promise<void>) => unknown): Promise<OpenTransaction> {
  return new Promise((resolve, reject) => {
    let attempts = 0
    let isBodyPending = true
    const body = (handle: unknown): Promise<void> => {
      if (++attempts > 1) return Promise.reject(new RefusalError('the store asked for a retry'))
      // A store may find its current transaction through an `AsyncLocalStorage`.
      const scope = new AsyncResource('Transaction')
      const pending = new Promise<void>((finish, abort) => {
        resolve({
          execute: (statement) => Promise.race([ended, scope.runInAsyncScope(statement, undefined, handle)]),
          commit: async () => {
            isBodyPending = false
            finish()
            const result = await ended
            return attempts === 1 && result
          },
          rollback: () => {
            if (!isBodyPending) return undefined
            isBodyPending = false
            abort(new RefusalError('the client rolled back'))
            // The store passes the error on, possibly wrapped in one of its own.
            return ended.catch(() => {})
          },
        })
      })
      // A store that ignores the body's promise is reported through `ended`.
      pending.catch(() => {})
      return pending
    }
    const ended = (async (): Promise<unknown> => {
      const result = await run(body)
      if (isBodyPending && result !== false) throw new ResultError(result, 'from "transaction" a promise that waits for the body')
      if (isBodyPending) throw new RefusalError('returned false')
      return result
    })()
    ended.catch(reject)
  })
}
