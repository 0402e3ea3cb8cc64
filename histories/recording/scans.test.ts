import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import {
  collectLevelEvidence,
  type IsolationEvidence,
  type IsolationLevel,
  type IsolationOptions,
  type IsolationResult,
  subHistory,
  tableOf,
  transactionsOf,
  verifyIsolation,
} from '../../properties/index.ts'
import { historyKind } from '../reading/history-kind.ts'
import { readTransactions } from '../reading/read-transactions.ts'
import { checkRecordedIsolation } from '../verdicts/isolation.ts'
import { verifyTransactionsFile } from '../verdicts/verify-transactions.ts'
import { transactionRecorder } from './transaction-recorder.ts'

/** Returns the EDN of transactions that run one after another in separate processes. A map is an `init`, and `?` marks a timeout. */
function ednOf(transactions: readonly string[]): Buffer[] {
  return transactions.map((text, process) => {
    const value = text.replace('?', '')
    const [f, body] = value.startsWith('{') ? ['init', value] : ['txn', `[${value}]`]
    const types = ['invoke', text.endsWith('?') ? 'info' : 'ok']
    return Buffer.from(types.map((type) => `{:process ${process}, :type :${type}, :f :${f}, :value ${body}}\n`).join(''))
  })
}

function verify(transactions: readonly string[], level: IsolationLevel, options: IsolationOptions = {}): IsolationResult {
  return verifyIsolation(readTransactions(ednOf(transactions), { file: 'h.edn' }).table, { ...options, levels: [level] })
}

function collectFirstEvidence(result: IsolationResult): IsolationEvidence | null {
  return result.levels.map((level) => collectLevelEvidence(level, result))[0] ?? null
}

/** Returns the name of the proof of a violation, or else the verdict. */
function outcomeOf(result: IsolationResult): string | undefined {
  return collectFirstEvidence(result)?.name ?? result.levels[0]?.verdict
}

const doubleBooking = ['[:rp [:= 7] {}] [:insert 1 7]', '[:rp [:= 7] {}] [:insert 2 7]']

describe('scans in files', () => {
  it.each<[string, readonly string[], Partial<Record<IsolationLevel, string>>]>([
    ['two inserts that miss each other', doubleBooking, { serializable: 'G2', 'update-serializable': 'G2', 'repeatable-read': 'holds' }],
    [
      'write skew on returned rows',
      ['[:w :x 0] [:w :y 0]', '[:rp :true {:x 0, :y 0}] [:delete :x]', '[:rp :true {:x 0, :y 0}] [:delete :y]'],
      { 'repeatable-read': 'write-skew', 'snapshot-isolation': 'holds' },
    ],
    [
      'a row that appears',
      ['[:insert 1 7]', '[:rp :true {}] [:rp :true {1 7}]'],
      { 'read-atomic': 'phantom', 'monotonic-atomic-view': 'holds', 'item-cut-isolation': 'holds', 'repeatable-read': 'holds' },
    ],
    [
      'a row that disappears after it was read',
      ['[:insert 1 7]', '[:delete 1]', '[:rp :true {1 7}] [:rp :true {}]'],
      { 'item-cut-isolation': 'non-repeatable-read', 'repeatable-read': 'non-repeatable-read', 'monotonic-atomic-view': 'holds' },
    ],
    [
      'a scan that misses an insert by a transaction seen before',
      ['[:w :x 1] [:insert :y 7]', '[:r :x 1] [:rp [:= 7] {}]'],
      { 'monotonic-atomic-view': 'monotonic-atomic-view', 'repeatable-read': 'holds' },
    ],
    ['a scan that misses its own insert', ['[:insert 1 7] [:rp :true {}]'], { 'repeatable-read': 'internal' }],
    ['a row that does not match', ['[:insert 1 8]', '[:rp [:= 7] {1 8}]'], { 'read-committed': 'predicate-mismatch' }],
    ['a lost initial row', ['{5 3}', '[:rp [:mod 2 1] {}]'], { 'read-committed': 'missing-row', 'repeatable-read': 'missing-row' }],
    ['a lost initial row in an item read', ['{:x 3}', '[:r :x nil]'], { 'read-committed': 'missing-row' }],
    [
      'deletes that see each other',
      ['{:x 0, :y 0}', '[:delete :x] [:rp :true {}]', '[:delete :y] [:rp :true {}]'],
      { 'read-committed': 'G1c', 'repeatable-read': 'G1c', 'read-uncommitted': 'holds' },
    ],
    ['a delete that timed out', ['[:insert 1 7]', '[:delete 1]?', '[:rp :true {}]'], { 'strict-serializable': 'holds' }],
    [
      'an initial row that stops matching and returns',
      ['{:x 0}', '[:w :x 1]', '[:r :x 1] [:w :x 2]', '[:rp [:mod 2 0] {}] [:r :x 2]'],
      { 'repeatable-read': 'unknown', 'read-committed': 'holds', serializable: 'phantom' },
    ],
  ])('checks %s', (_, transactions, expected) => {
    const levels = Object.keys(expected) as IsolationLevel[]
    expect(Object.fromEntries(levels.map((level) => [level, outcomeOf(verify(transactions, level))]))).toEqual(expected)
  })

  it('finds a phantom among rows whose writes were not recorded', () => {
    const transactions = ['[:rp [:= 7] {}] [:rp [:= 7] {1 7}]']
    expect(outcomeOf(verify(transactions, 'serializable', { neverWritten: 'ignored' }))).toBe('phantom')
    const moved = ['[:r 1 7]', '[:rp [:= 7] {}]', '[:r 1 8] [:w 2 1]']
    expect(outcomeOf(verify(moved, 'strict-serializable', { neverWritten: 'ignored' }))).toBe('holds')
  })

  it('finds one double booking in a long history of bookings and cancellations', { tags: 'slow' }, () => {
    const bookAndCancel = (id: number): string[] => [`[:rp [:= 7] {}] [:insert ${id} 7]`, `[:rp [:= 7] {${id} 7}] [:delete ${id}]`]
    const serial = Array.from({ length: 70 }, (_, i) => bookAndCancel(10 + i)).flat()
    expect(outcomeOf(verify(serial, 'strict-serializable'))).toBe('holds')
    const doubled = [...doubleBooking, '[:rp [:= 7] {1 7, 2 7}] [:delete 1] [:delete 2]', ...serial]
    expect(outcomeOf(verify(doubled, 'serializable'))).toBe('G2')
    expect(outcomeOf(verify(doubled, 'snapshot-isolation'))).toBe('holds')
  })

  it('is unknown if the omitted rows exceed the memory limit', () => {
    expect(verify(doubleBooking, 'repeatable-read', { memoryBytes: 300 }).levels).toMatchObject([
      { verdict: 'unknown', because: { limit: 'memory' } },
    ])
  })

  it('reports no anomaly that rests on a guess of what a scan saw', () => {
    const transactions = ['[:insert 1 7]', '[:rp :true {}] [:w 2 1]', '[:r 1 7] [:r 2 nil] [:delete 1]']
    expect(verify(transactions, 'read-committed', { anomalies: true }).anomalies.map(({ name }) => name)).not.toContain('G2')
  })

  it.each([[doubleBooking], [['{:x 0}', '[:rp [:= 0] {}]']]])('extracts a proof that violates the level on its own: %j', (transactions) => {
    const evidence = collectFirstEvidence(verify(transactions, 'serializable')) as IsolationEvidence
    expect(outcomeOf(verifyIsolation(tableOf(transactionsOf(subHistory(evidence)))))).toBe(evidence.name)
  })

  it.each([
    [['[:rp :true nil]'], 'found the rows null, expected a map'],
    [['[:rp :true [[1 7] [1 7]]]'], 'found the row 1 twice'],
    [['[:rp :true {1 nil}]'], 'with the value null'],
    [['[:rp [:like 1] {}]'], 'found the predicate [:like 1]'],
    [['[:w 1 7] [:w "1" 7]', '[:rp :true {1 7}]'], 'may be any of the keys 1 and "1"'],
    [['[:append 1 7]', '[:rp :true {}]'], 'has a scan, but the history appends to lists'],
    [['{1 1}', '{2 2}'], 'writes the initial rows again'],
  ])('rejects %j', (transactions, message) => {
    expect(() => verify(transactions, 'serializable')).toThrow(message)
  })

  it('rejects an initial value', () => {
    expect(() => readTransactions(ednOf(doubleBooking), { file: 'h.edn', initial: 0 })).toThrow('keys start absent; remove the option')
  })
})

describe('scans in the recorder', () => {
  it.each(['jepsen-edn', 'jepsen-json', 'counterpoint'] as const)('get the same proof after they are saved as %s', (format) => {
    const record = transactionRecorder()
    const setup = record.begin()
    setup.write(['booking', 0], { room: 7, day: 1 })
    setup.commit()
    const both = [record.begin(), record.begin()]
    for (const [i, t] of both.entries()) {
      t.scan(
        ['and', ['key', ['field', 0, ['=', 'booking']]], ['field', 'day', ['<=', 5]]],
        new Map([[['booking', 0], { room: 7, day: 1 }]]),
      )
      t.write(['booking', i + 1], { room: 7, day: 2 })
    }
    for (const t of both) t.commit()
    const aborted = record.begin()
    aborted.scan(true, [])
    aborted.abort()
    const folder = mkdtempSync(join(tmpdir(), 'scans-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const path = join(folder, 'history')
    record.save(path, format)
    const evidence = collectFirstEvidence(verifyIsolation(tableOf(transactionsOf(record.history))))
    expect(evidence?.name).toBe('G2')
    expect(historyKind(path)).toBe('transactions')
    expect(collectFirstEvidence(verifyTransactionsFile(path).result)?.explanation).toEqual(evidence?.explanation)
    expect(checkRecordedIsolation(record, 'repeatable-read')).toMatchObject({
      verdict: 'holds',
      caveats: { gaps: [], untested: [], warnings: [] },
    })
  })

  it('rejects a function as the predicate, and rows that are not pairs', () => {
    const t = transactionRecorder().begin()
    expect(() => t.scan((() => true) as never, [])).toThrow('the predicate of scan is a function')
    expect(() => t.scan(true, [{ id: 1 }] as never)).toThrow('a list of [key value] pairs')
    expect(() => t.scan(true, { rows: [] } as never)).toThrow('expected [key, value] pairs or a Map')
  })
})
