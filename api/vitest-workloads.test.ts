import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { recorder } from '../histories/recording/recorder.ts'
import type { HistoryEvent, Value } from '../properties/index.ts'
import './vitest.ts'

const folder = mkdtempSync(join(tmpdir(), 'workloads-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** One client reads the accounts, transfers 5 from `a` to `b`, and then reads the balances `after`. */
function banking(after: Value): HistoryEvent<Value>[] {
  const events: readonly [HistoryEvent['type'], string, Value][] = [
    ['invoke', 'read', null],
    ['ok', 'read', { a: 50, b: 50 }],
    ['invoke', 'transfer', { from: 'a', to: 'b', amount: 5 }],
    ['ok', 'transfer', { from: 'a', to: 'b', amount: 5 }],
    ['invoke', 'read', null],
    ['ok', 'read', after],
  ]
  return events.map(([type, f, value], index) => ({ index, process: 0, type, f, value }))
}

function failure(assert: () => unknown): string {
  try {
    assert()
  } catch (error) {
    return (error as Error).message
  }
  throw new Error('the assertion passed')
}

describe('toKeepInvariant', () => {
  it('passes if the invariant holds, and with .not if it is violated', () => {
    expect(banking({ a: 45, b: 55 })).toKeepInvariant('bank')
    expect(banking({ a: 45, b: 50 })).not.toKeepInvariant('bank')
    expect(() => expect([]).toKeepInvariant('counter')).toThrow('no operation completed')
    expect(() => expect([]).not.toKeepInvariant('long-fork')).toThrow('no operation completed')
    expect(() => expect(banking({ a: 45, b: 55 }).slice(2, 4)).toKeepInvariant('bank')).toThrow('no read of the accounts completed')
  })

  it('accepts only the options of the workload', () => {
    expect(banking({ a: -5, b: 105 })).not.toKeepInvariant('bank')
    expect(banking({ a: -5, b: 105 })).toKeepInvariant('bank', { negativeBalances: true })
    expect(banking({ a: 45, b: 55 })).not.toKeepInvariant('bank', { total: 101 })
    // @ts-expect-error: a counter has no accounts that could be overdrawn
    expect(failure(() => expect([]).toKeepInvariant('counter', { negativeBalances: true }))).toContain('unknown option "negativeBalances"')
    // @ts-expect-error: no such workload
    expect(failure(() => expect([]).toKeepInvariant('banc'))).toContain('unknown workload "banc"; did you mean "bank"?')
  })

  it('fails with the finding and its events, and saves the history', () => {
    const save = join(folder, 'bank.edn')
    const message = failure(() => expect(banking({ a: 45, b: 50 })).toKeepInvariant('bank', { save }))
    expect(message).toContain('✗ the bank invariant is violated')
    expect(message.replaceAll(/\s+/g, ' ')).toContain('account a reflects the transfer of 5 from a to b (event 2), but account b does not')
    expect(message).toContain('event 5  process 0 ok read {a: 45, b: 50}')
    expect(message).toContain(`the history was saved to ${save}`)
    expect(existsSync(save)).toBe(true)
    expect(failure(() => expect(banking({ a: 45, b: 55 })).not.toKeepInvariant('bank'))).toContain(
      'expected a history that does not satisfy the bank invariant, but this one does',
    )
  })

  it('identifies events by index when the history is a slice', () => {
    const part = banking({ a: 45, b: 50 }).map((event) => ({ ...event, index: event.index + 1 }))
    const message = failure(() => expect(part).toKeepInvariant('bank'))
    expect(message).toContain('event 6  process 0 ok read {a: 45, b: 50}')
    expect(message).toContain('event 2  process 0 ok read {a: 50, b: 50}')
  })

  it('fails with and without .not if the verdict is unknown', async () => {
    const record = recorder()
    await record.client().call('add', 1, () => null)
    expect(failure(() => expect(record).toKeepInvariant('set'))).toContain('? unknown whether the set invariant holds')
    expect(failure(() => expect(record).not.toKeepInvariant('set'))).toContain('no completed read of a set with 1 acknowledged element')
    await record.client().call('read', null, () => [1])
    expect(record).toKeepInvariant('set')
  })

  it('rejects a value that is not a history', () => {
    expect(failure(() => expect(1).toKeepInvariant('bank'))).toContain('expected a history')
  })
})
