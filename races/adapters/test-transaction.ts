/**
 * Detects calls that share a transaction of the test, as in a suite that rolls back each test. Locks exclude nobody there, each call sees
 * the uncommitted writes of the others, and one error can abort them all. So any outcome of the search may be wrong, and each says so.
 */

import { badOption, isUserError, thrownText } from '../../core/errors.ts'
import { createGap, describeGap, type Gap } from '../../core/gaps.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Run, RunCall } from '../scheduler/run.ts'

const gap = createGap('one-connection', {
  cause:
    'The calls share a transaction that the test began, in which locks and isolation do not separate them, so the outcome may differ from production.',
  remedy: "Give them a pool, outside the test's transaction.",
})
const explanation = describeGap(gap)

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

  /** The gap, if the calls have shared a transaction in any run so far. It casts doubt on a race as much as on a pass. */
  get gap(): Gap | undefined {
    return this.#isShared ? gap : undefined
  }

  /** Takes note of a finished run, and gives it the gap. */
  add(run: Run): void {
    const connections = [...(usersByRun.get(run)?.values() ?? [])]
    // An error aborts the transaction, so that the statement of the next call may already fail to be prepared.
    const mayHaveAborted = run.serverErrors.length > 0 && run.calls.length > 1
    this.#isShared ||= connections.some(({ calls, hasTestTransaction }) => hasTestTransaction && (calls.size > 1 || mayHaveAborted))
    if (this.#isShared) run.addGap(gap)
  }

  /** Adds the explanation of the gap to the race that a search reports, or to its error, unless that is the reason of an abort. */
  async annotate<T>(search: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const found = await search.catch((error: unknown) => {
      const text = thrownText(error)
      if (!this.#isShared || signal?.aborted || text.includes(gap.cause)) throw error
      const message = `${text.replace(/\.$/, '')}. ${explanation}`
      throw isUserError(error) ? Object.assign(error, { message }) : Object.assign(badOption(message), { cause: error })
    })
    const { message } = Object(found) as { readonly message?: string }
    return this.#isShared && message !== undefined ? { ...found, message: `${message}\nnote: ${explanation}` } : found
  }
}
