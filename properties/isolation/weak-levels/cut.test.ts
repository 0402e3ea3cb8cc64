import { describe, expect, it } from 'vitest'
import type { Facts } from '../facts.ts'
import { tableOf } from '../table/table-builder.ts'
import type { Transaction, TransactionOperation, TransactionStatus } from '../table/transaction.ts'
import { decideWeak, type WeakDecision } from './weak-levels.ts'

function read(key: string, value: number | number[] | null | undefined): TransactionOperation {
  return { f: 'read', key, value }
}
function write(key: string, value: number): TransactionOperation {
  return { f: 'write', key, value }
}
function append(key: string, value: number): TransactionOperation {
  return { f: 'append', key, value }
}

/** Checks committed transactions. Item cut isolation needs only the table, so the other facts are empty. */
function checkCommitted(...all: readonly (readonly TransactionOperation[])[]): WeakDecision {
  return checkTransactions(all.map((steps) => ({ steps, status: 'committed' })))
}

function checkTransactions(all: readonly Pick<Transaction, 'steps' | 'status'>[]): WeakDecision {
  const table = tableOf(all.map((transaction) => ({ ...transaction, process: null, began: null, ended: null })))
  const happened = Uint8Array.from(all, ({ status }) => (status === 'committed' ? 1 : 0))
  const none = new Int32Array()
  const facts: Facts = {
    table,
    happened,
    slots: 0,
    slotsFrom: new Int32Array(table.keys.length + 1),
    writer: none,
    place: none,
    readsFrom: new Int32Array(table.count + 1),
    readSlot: none,
    readKey: none,
    extra: [],
  }
  return decideWeak(facts, 'item-cut-isolation', 'none')
}

const holds: WeakDecision = { holds: true }

describe('item cut isolation', () => {
  it('is violated when a transaction reads two versions of a register', () => {
    expect(checkCommitted([write('x', 1)], [write('x', 2)], [read('x', 1), read('y', null), read('x', 2)])).toEqual({
      holds: false,
      proof: 'reads',
      transaction: 2,
      key: 0,
      steps: [2, 4],
    })
    expect(checkCommitted([write('x', 1)], [read('x', null), read('x', 1)]).holds).toBe(false)
  })

  it('is violated by reading an intermediate and a final version of one writer', () => {
    expect(checkCommitted([write('x', 1), write('x', 2)], [read('x', 1), read('x', 2)]).holds).toBe(false)
    expect(checkCommitted([append('x', 1), append('x', 2)], [read('x', [1]), read('x', [1, 2])]).holds).toBe(false)
  })

  it('holds when repeated reads are equal or unknown', () => {
    expect(checkCommitted([write('x', 1)], [read('x', 1), read('x', undefined), read('x', 1)])).toEqual(holds)
    expect(checkCommitted([append('x', 1)], [read('x', [1]), read('x', [1])], [read('x', null), read('x', [])])).toEqual(holds)
  })

  it('holds when different transactions read different versions', () => {
    expect(checkCommitted([write('x', 1)], [read('x', null)], [read('x', 1)])).toEqual(holds)
  })

  it("ignores reads of the transaction's own writes", () => {
    expect(checkCommitted([read('x', null), write('x', 1), read('x', 1)])).toEqual(holds)
    expect(checkCommitted([append('x', 1)], [read('x', [1]), append('x', 2), append('x', 3), read('x', [1, 2, 3])])).toEqual(holds)
  })

  it("ignores list reads after the transaction's own appends", () => {
    expect(checkCommitted([append('x', 1)], [read('x', [1]), append('x', 2), read('x', [])])).toEqual(holds)
    expect(checkCommitted([append('x', 1)], [read('x', []), append('x', 2), read('x', [1, 2])])).toEqual(holds)
  })

  it('ignores aborted transactions', () => {
    const steps = [read('x', null), read('x', 1)]
    const status: TransactionStatus = 'aborted'
    expect(
      checkTransactions([
        { steps: [write('x', 1)], status: 'committed' },
        { steps, status },
      ]),
    ).toEqual(holds)
  })
})
