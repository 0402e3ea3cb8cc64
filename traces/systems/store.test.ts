import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import type { IsolationLevel } from '../../properties/index.ts'
import type { SystemSpec } from './contract.ts'
import type { SystemExecution } from './execution.ts'
import type { Observation } from './schedule.ts'
import { createKind } from './schedule-runner.ts'
import { recordCalls, runSchedule } from './testing/calls.ts'
import { connectStore, createLockingStore, createOptimisticStore, type TestStore, type TestTransaction } from './testing/stores.ts'

const store = connectStore(createOptimisticStore)
const locking = (variant = '') => connectStore(() => createLockingStore(variant))
const refuse = () => Promise.reject(new Error('busy'))

/** Observes a run in which x and y exist at the start. */
function observe(calls: string): Observation {
  return createKind(store as SystemSpec).observe({ steps: [], existingKeys: ['x', 'y'] }, {
    calls: recordCalls(calls),
  } as unknown as SystemExecution)
}

const readFinally = (x: number | '', y: number): string => `observer read x =${x}, observer read y =${y}, observer commit`

describe('the isolation of a store', () => {
  const readAfter = (end: string): string => `T1 write x 1, T1 ${end}, T2 read x =1, T2 commit`
  const crossing = 'T1 write x 1, T2 write x 2, T2 write y 2, T1 write y 1, T1 commit, T2 commit'
  const skew = (found: string): string => `T1 scan =${found}, T2 scan =${found}, T1 write p 1, T2 write q 2, T1 commit, T2 commit`
  const inserted = 'T0 write p 5, T0 write q 5, T0 commit'

  it.each<readonly [string, IsolationLevel, string, string]>([
    [
      'a refused commit is an abort, but one with an unknown outcome is not',
      'read-committed',
      readAfter('commit refused'),
      readAfter('commit lost'),
    ],
    ['a rollback is an abort, but a pending commit is not', 'read-committed', readAfter('rollback'), readAfter('commit pending')],
    ['a refused statement aborts its transaction', 'read-committed', readAfter('write y 1 refused'), readAfter('commit')],
    [
      'a refused commit undoes the writes after an ignored refusal',
      'read-committed',
      'T1 write y 1 ! refused, T1 write x 1, T1 commit refused, T2 read x =1, T2 commit',
      'T1 write y 1 ! refused, T1 write x 1, T1 commit, T2 read x =1, T2 commit',
    ],
    [
      'a rollback undoes the writes after an ignored refusal',
      'read-committed',
      'T1 write y 1 ! refused, T1 write x 1, T1 rollback, T2 read x =1, T2 commit',
      'T1 write y 1 ! refused, T1 write x 1, T1 rollback, T2 read x =100, T2 commit',
    ],
    [
      'a write after an ignored refusal is not kept without the earlier ones',
      'read-committed',
      `T1 write x 1, T1 write p 1 ! refused, T1 write y 1, T1 commit, ${readFinally(100, 1)}`,
      `T1 write x 1, T1 write p 1 ! refused, T1 write y 1, T1 commit, ${readFinally(1, 1)}`,
    ],
    [
      'the writes before an ignored refusal are atomic, but need not be committed',
      'read-atomic',
      `T1 write x 1, T1 write y 1, T1 write p 1 ! refused, T1 commit, ${readFinally(1, 100)}`,
      `T1 write x 1, T1 write y 1, T1 write p 1 ! refused, T1 commit, ${readFinally(100, 100)}`,
    ],
    [
      'a rollback undoes the writes before an ignored refusal',
      'read-committed',
      readAfter('write y 1 ! refused, T1 rollback'),
      readAfter('write y 1 ! refused, T1 commit'),
    ],
    [
      'only a committed write must survive',
      'read-uncommitted',
      `T1 write x 1, T1 commit, ${readFinally(100, 100)}`,
      `T1 write x 1, T1 commit lost, T2 write y 2, T3 read x =100, T3 commit, ${readFinally(100, 100)}`,
    ],
    [
      'a deletion is a write that must survive',
      'read-uncommitted',
      `T1 delete x, T1 commit, ${readFinally(100, 100)}`,
      `T1 delete x, T1 commit, ${readFinally('', 100)}`,
    ],
    [
      'two transactions overwrite each other in one order',
      'read-uncommitted',
      `${crossing}, ${readFinally(2, 1)}`,
      `${crossing}, ${readFinally(2, 2)}`,
    ],
    [
      'a final value of an unknown transaction orders no others',
      'read-uncommitted',
      `${crossing}, ${readFinally(1, 2)}`,
      `${crossing}, T3 write x 3, T3 commit pending, ${readFinally(3, 1)}`,
    ],
    ['an existing key vanishes only by a deletion', 'read-committed', 'T1 read x =, T1 commit', 'T1 read p =, T1 commit'],
    ['only an existing key has the initial value', 'read-committed', 'T1 read p =100, T1 commit', 'T1 read x =100, T1 commit'],
    [
      'a scan reads the rows that it did not find',
      'serializable',
      skew('{}'),
      'T1 scan ={}, T1 write p 1, T1 commit, T2 scan ={"p":1}, T2 commit',
    ],
    ['a scan reads only the rows that it found', 'repeatable-read', `${inserted}, ${skew('{"p":5,"q":5}')}`, skew('{}')],
    [
      'a scan may find new rows, but no new values',
      'item-cut-isolation',
      `${inserted}, T1 scan ={"p":5}, T2 write p 2, T2 commit, T1 scan ={"p":2}, T1 commit`,
      'T1 scan ={}, T2 write p 2, T2 commit, T1 scan ={"p":2}, T1 commit',
    ],
    [
      'a transaction lasts from its first call to its last',
      'strict-serializable',
      'T1 write x 1, T1 commit, T2 begin, T2 read x =100, T2 commit',
      'T1 write x 1, T2 begin, T1 commit, T2 read x =100, T2 commit',
    ],
  ])('%s (%s)', (_, level, violated, holds) => {
    expect(observe(violated).findViolation(level)).toContain(`${level} violated`)
    expect(observe(holds).findViolation(level)).toBeNull()
  })

  it('names the transactions that the final reads expose', () => {
    expect(observe(`T1 write y 1, T1 commit, ${readFinally(100, 100)}`).findViolation('read-committed')).toContain(
      'T1 committed a write of y, which is lost',
    )
    expect(observe(`${crossing}, ${readFinally(2, 1)}`).findViolation('read-uncommitted')).toContain(
      'G0: T1 and T2 each overwrote the other',
    )
  })

  it('holds if nothing was committed', () => {
    expect(observe('T1 read x =7, T1 rollback').findViolation('serializable')).toBeNull()
  })

  it('is judged on a history of whole transactions, without the setup and the pauses', () => {
    const { history } = observe(
      'setup write x 100, setup commit, T1 begin, T2 read x =100, - idle, T1 scan ={"q":3}, T1 delete y, T2 read y refused, T1 commit, T3 write x 3',
    )
    const requested = '[["r","p",null],["r","q",null],["w","y","deleted"]]'
    expect(history.map(({ index, process, type, f, value }) => `${index} ${process} ${type} ${f} ${JSON.stringify(value)}`)).toEqual([
      `0 T1 invoke txn ${requested}`,
      '1 T2 invoke txn [["r","x",null]]',
      '2 T2 fail txn [["r","x",null]]',
      '3 T1 ok txn [["r","p",null],["r","q",3],["w","y","deleted"]]',
      '4 T3 invoke txn [["w","x",3]]',
      '5 T3 info txn [["w","x",3]]',
    ])
  })
})

describe('a schedule on a store', () => {
  const writeX = 'T1 begin, T1 write x 1, T1 commit'

  it('runs between the setup of the existing keys and a final read of every key', async () => {
    const steps = 'T1 begin, T1 read y, T1 write p 1, T1 scan, - idle, T1 delete y, T1 commit, T2 begin, T2 write p 2, T2 rollback'
    expect(await runSchedule(store, steps, { existingKeys: ['y'] })).toMatchObject({
      failure: null,
      calls: [
        ...['setup: begin', 'setup: write y := 100', 'setup: commit'],
        ...[
          'T1: begin',
          'T1: read y -> 100',
          'T1: write p := 1',
          'T1: scan p to q -> {"p":1}',
          'time passes',
          'T1: delete y',
          'T1: commit',
        ],
        ...['T2: begin', 'T2: write p := 2', 'T2: rollback'],
        ...['observer: begin', 'observer: read p -> 1', 'observer: read y', 'observer: commit'],
      ],
    })
  })

  it.each([
    ['write x 1', { write: () => false }],
    ['delete x', { delete: () => ({ ok: false }) }],
    ['read x', { read: refuse }],
    ['rollback', {}],
  ])('rolls back once after a refused %s, even if that fails, and drops the rest of the transaction', async (statement, overrides) => {
    let rollbacks = 0
    const start = () => {
      rollbacks = 0
      return createOptimisticStore()
    }
    const rollback = () => Promise.reject(new Error(`rollback ${++rollbacks}`))
    const { calls } = await runSchedule({ ...store, ...overrides, start, rollback }, `T1 begin, T1 ${statement}, T1 scan, T1 commit`)
    expect(calls.filter((call) => call.startsWith('T1'))).toEqual(['T1: begin', expect.stringMatching(/ refused$/)])
    expect(rollbacks).toBe(statement === 'read x' ? 2 : 1)
  })

  it('fails if the store aborts the final read', async () => {
    const { failure } = await runSchedule({ ...store, read: refuse }, writeX)
    expect(failure).toContain('the store aborted the observer transaction')
  })

  it.each(['commit', 'rollback'])('lets a blocked transaction finish its queued statements after the %s of another', async (end) => {
    const base = locking()
    const slow: typeof base = { ...base, write: (tx, key, value) => tx.put(key, value).then(() => sleep(10)) }
    const steps = `T1 begin, T1 write x 1, T2 begin, T2 write x 2, T2 commit, T3 begin, T1 ${end}, T3 commit`
    const { calls } = await runSchedule(slow, steps)
    expect(calls.slice(3, 8)).toEqual(['T2: write x := 2', 'T3: begin', `T1: ${end}`, 'T2: commit', 'T3: commit'])
  })

  it('ends in a deadlock without failing, unless lock timeouts resolve it', async () => {
    const steps = 'T1 begin, T2 begin, T1 write x 1, T2 write y 2, T1 write y 1, T2 write x 2, T1 commit, T2 commit'
    const [stuck, resolved] = [await runSchedule(locking(), steps), await runSchedule(locking('timeout'), steps)]
    expect([stuck.failure, ...stuck.calls.slice(4)]).toEqual([null, 'T1: write y := 1 pending', 'T2: write x := 2 pending'])
    expect([resolved.failure, ...resolved.calls.slice(4, 7)]).toEqual([null, 'T1: write y := 1 refused', 'T2: write x := 2', 'T2: commit'])
  })

  it.each([
    ['a single statement', locking(), 'T1 begin, T1 write x 1, T2 begin, T2 write x 2', 'T2: write x := 2'],
    ['transactions that have not begun', locking('global mutex'), 'T1 begin, T2 begin, T3 begin', 'T2: begin'],
    ['the final read', locking(), 'T1 begin, T1 write x 1', 'observer: read x'],
  ])('fails if the store blocks %s forever', async (_, spec, steps, call) => {
    expect((await runSchedule(spec, steps)).failure).toBe(`"${call}" never returned`)
  })

  it.each([
    ['', 'written'],
    [' &', 'started'],
    [' &1', 'slept'],
  ])('starts the step after "write%s" once the write has %s', async (overlap, expected) => {
    let progress = ''
    let seen = ''
    const write = async (...[tx, key, value]: Parameters<typeof store.write>): Promise<void> => {
      progress = 'started'
      for (let tick = 0; tick < 8; tick++) await Promise.resolve()
      progress = 'yielded'
      await sleep(10)
      progress = 'slept'
      await sleep(10)
      progress = 'written'
      await tx.put(key, value)
    }
    const scan = () => {
      seen = progress
      return []
    }
    await runSchedule({ ...store, write, scan }, `T1 begin, T2 begin, T1 write x 1${overlap}, T2 scan, T1 commit, T2 commit`)
    expect(seen).toBe(expected)
  })

  it('lets background work run in a pause', async () => {
    const start = () => {
      const state = { rounds: 0 }
      setInterval(() => state.rounds++, 1000)
      return state
    }
    const spec = { model: 'transactions', start, begin: (state: object) => state, read: ({ rounds }: { rounds: number }) => rounds + 1 }
    const { calls } = await runSchedule({ ...spec, write: () => {}, commit: () => {} }, 'T1 begin, T1 read x, - idle, T1 read x, T1 commit')
    expect(calls.slice(1, 4)).toEqual(['T1: read x -> 1', 'time passes', 'T1: read x -> 11'])
  })

  it.each<readonly [string, (tx: unknown, first: string, last: string) => unknown, string]>([
    ['a map', (_, first, last) => new Map([first, last].map((key) => [key, '7'])), '{"p":7,"q":7}'],
    [
      'an asynchronous iterable',
      async function* scan() {
        yield ['q', 1n]
      },
      '{"q":1}',
    ],
  ])('accepts a scan that returns %s', async (_, scan, rows) => {
    expect((await runSchedule({ ...store, scan }, 'T1 begin, T1 scan, T1 commit')).calls[1]).toBe(`T1: scan p to q -> ${rows}`)
  })

  it.each([[undefined], [{ p: 1 }], [[1]]])('rejects a scan that returns %j', async (rows) => {
    const { failure } = await runSchedule({ ...store, scan: () => rows }, 'T1 begin, T1 scan')
    expect(failure).toMatch(/^"T1: scan p to q" returned .*; return an iterable of \[key, value\] pairs$/)
  })

  describe('with callback transactions', () => {
    type Body = (tx: TestTransaction) => Promise<void>
    const run = (transaction: (tx: TestTransaction, body: Body) => unknown, steps: string, overrides: object = {}) =>
      runSchedule({ ...store, ...overrides, transaction: async (begin: TestStore, body: Body) => transaction(await begin(), body) }, steps)

    it('commits if the body resolves, and rolls back if it rejects', async () => {
      const errors: unknown[] = []
      const transaction = (tx: TestTransaction, body: Body) =>
        body(tx).then(tx.commit, (error) => {
          errors.push(error.message)
          throw new TypeError('wrapped')
        })
      const { calls, failure } = await run(transaction, `${writeX}, T2 begin, T2 write x 2, T2 rollback`)
      expect([failure, calls[2], calls[5], calls[7]]).toEqual([null, 'T1: commit', 'T2: rollback', 'observer: read x -> 1'])
      expect(errors.at(-1)).toContain('rolled back')
    })

    it.each<readonly [string, (tx: TestTransaction, body: Body) => unknown, string]>([
      ['throws before the body', refuse, 'T1: begin'],
      ['returns false before the body', () => false, 'T1: begin'],
      ['returns false after the body', (tx, body) => body(tx).then(() => false), 'T1: commit'],
      ['retries', (tx, body) => body(tx).then(() => body(tx)), 'T1: commit'],
      ['retries, and swallows the error', (tx, body) => body(tx).then(() => body(tx).catch(() => {})), 'T1: commit'],
    ])('counts a transaction as aborted if it %s', async (_, transaction, call) => {
      expect((await run(transaction, writeX)).calls).toContain(`${call} refused`)
    })

    it('refuses a blocked statement if the store ends the transaction meanwhile', async () => {
      const transaction = (tx: TestTransaction, body: Body) => Promise.race([body(tx), sleep(1000).then(refuse)])
      const { calls } = await run(transaction, writeX, { write: () => new Promise(() => {}) })
      expect(calls[1]).toBe('T1: write x := 1 refused')
    })

    it('fails if the transaction does not wait for its body', async () => {
      const { failure } = await run((tx, body) => void body(tx), writeX)
      expect(failure).toContain('return from "transaction" a promise that waits for the body')
    })
  })
})
