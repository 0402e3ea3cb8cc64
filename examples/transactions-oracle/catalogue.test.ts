import { defineSystem } from 'counterpoint/drivers'
import { expect, it } from 'vitest'
import { Conflict, MvccStore } from './mvcc-store.ts'

const connect = (validatesReads: boolean) =>
  defineSystem({
    model: 'transactions',
    guarantee: 'serializable',
    start: () => new MvccStore({ validatesReads }),
    begin: (store) => store.begin(),
    read: (transaction, key) => transaction.get(key),
    write: (transaction, key, value) => transaction.set(key, String(value)),
    commit: (transaction) => transaction.commit(),
    // Writes are private until the commit.
    rollback: () => {},
    isRefusal: (error) => error instanceof Conflict,
  })

it('has write skew if it does not validate reads', { timeout: 60_000 }, async () => {
  await expect(connect(false).assert()).rejects.toThrow(/✗ write-skew/)
})

it('prevents every known anomaly if it validates reads', { timeout: 60_000 }, () => connect(true).assert())
