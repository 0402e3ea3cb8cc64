/** A simulated bank whose balances repeat, as those of a table without a version column do. */
import type { Transaction, TransactionOperation } from '../table/transaction.ts'

export interface TransferOptions {
  readonly count: number
  readonly accounts?: number
  readonly clients?: number
  /** Each transfer moves between 1 and this much. */
  readonly maxAmount?: number
  readonly seed?: number
  /** `lost-update` commits without validating its reads, and `read-skew` does so only for the audits, which read two accounts. */
  readonly bug?: 'lost-update' | 'read-skew' | undefined
}

/**
 * Returns one insert for each account, and then concurrent transfers and audits. The store validates reads when a transaction commits.
 * Replies are delayed, so transactions end out of commit order.
 */
export function simulateTransfers({ count, accounts = 10, clients = 5, maxAmount = 5, seed = 1, bug }: TransferOptions): Transaction[] {
  let state = seed
  const drawBelow = (bound: number): number => {
    state = (state * 48271) % 2147483647
    return state % bound
  }
  let now = 0
  const rows = Array.from({ length: accounts }, () => ({ balance: 100 }))
  const history = rows.map(
    ({ balance }, key): Transaction => ({
      process: 'setup',
      status: 'committed',
      steps: [{ f: 'write', key, value: balance }],
      began: now++,
      ended: now++,
    }),
  )
  let started = 0

  function* runClient(process: number): Generator<void> {
    while (started++ < count) {
      const began = now++
      const from = drawBelow(accounts)
      const to = (from + 1 + drawBelow(accounts - 1)) % accounts
      const amount = drawBelow(5) === 0 ? 0 : 1 + drawBelow(maxAmount)
      const seen = new Map<number, { balance: number }>()
      for (const key of [from, to]) {
        seen.set(key, rows[key] as { balance: number })
        yield
      }
      const skipsValidation = bug === (amount === 0 ? 'read-skew' : 'lost-update')
      const commits = skipsValidation || [...seen].every(([key, row]) => rows[key] === row)
      const steps = [...seen].map(([key, { balance }]): TransactionOperation => ({ f: 'read', key, value: balance }))
      for (const [key, row] of amount === 0 ? [] : seen) {
        const balance = row.balance + (key === to ? amount : -amount)
        steps.push({ f: 'write', key, value: balance })
        if (commits) rows[key] = { balance }
      }
      yield
      history.push({ process, status: commits ? 'committed' : 'aborted', steps, began, ended: now++ })
    }
  }

  const running = Array.from({ length: clients }, (_, process) => runClient(process))
  while (running.length > 0) {
    const next = drawBelow(running.length)
    if (running[next]?.next().done) running.splice(next, 1)
  }
  return history
}
