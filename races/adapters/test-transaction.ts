/**
 * Detects calls that share a transaction of the test, as in a suite that rolls back each test. Locks exclude nobody there, each call sees
 * the uncommitted writes of the others, and one error can abort them all. So any outcome of the search may be wrong, and each says so.
 */
import { badOption, isUserError, thrownText } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Run, RunCall } from '../scheduler/run.ts'

const warning =
  "The calls share a transaction that the test began, in which locks and isolation do not separate them, so the outcome may differ from production. Give them a pool, outside the test's transaction."

/** The calls that have used each connection in a run, and whether any has found it in a transaction of the test. */
const usersByRun = new WeakMap<Run, Map<object, { readonly calls: Set<number>; hasTestTransaction: boolean }>>()

/** Records that a call sends a statement on a SQL connection. Background work does not count. */
export function recordStatement({ run, index }: RunCall, connection: object, isInTestTransaction: boolean): void {
  const connections = getOrMake(usersByRun, run, () => new Map())
  const users = getOrMake(connections, connection, () => ({ calls: new Set(), hasTestTransaction: false }))
  if (index >= 0) users.calls.add(index)
  users.hasTestTransaction ||= isInTestTransaction
}

/** The evidence of a shared transaction in one search. It outlasts its run, since the `COMMIT` of a call can end that transaction. */
export class TestTransaction {
  #isShared = false

  /** Takes note of a finished run, and gives it the warning for a pass. */
  add(run: Run): void {
    const connections = [...(usersByRun.get(run)?.values() ?? [])]
    this.#isShared ||= connections.some(({ calls, hasTestTransaction }) => hasTestTransaction && calls.size > 1)
    if (this.#isShared) run.addWarning(warning)
  }

  /** Adds the warning to the race that a search reports, or to its error, unless that is the reason of an abort. */
  async annotate<T>(search: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const found = await search.catch((error: unknown) => {
      const text = thrownText(error)
      if (!this.#isShared || signal?.aborted || text.includes(warning)) throw error
      const message = `${text.replace(/\.$/, '')}. ${warning}`
      throw isUserError(error) ? Object.assign(error, { message }) : Object.assign(badOption(message), { cause: error })
    })
    const { message } = Object(found) as { readonly message?: string }
    return this.#isShared && message !== undefined ? { ...found, message: `${message}\nnote: ${warning}` } : found
  }
}
