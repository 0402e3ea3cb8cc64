import { describe, expect, it } from 'vitest'
import type { Completion, EventList } from '../history.ts'
import { casRegister, defineSpec, register, tableOf, transactionsOf, type Value, verify, verifyCounter, verifyIsolation } from '../index.ts'

interface Call {
  readonly f: string
  readonly input?: Value
  readonly type?: Completion
  readonly output?: Value
  readonly key?: Value
  readonly error?: string
  readonly time?: number
}

function createHistory(...calls: readonly (Call | readonly Call[])[]) {
  const events: EventList<Value> = calls.flat().flatMap(({ input = null, type = 'ok', output = input, error, ...call }, process) => [
    { ...call, process, type: 'invoke', value: input },
    { ...call, process, type, value: output, ...(error !== undefined && { error }) },
  ])
  return events.map((event, index) => ({ ...event, index }))
}

const repeat = (count: number, call: Call): Call[] => Array.from({ length: count }, () => call)
const seeding: Call[] = [
  { f: 'write', input: 1 },
  { f: 'read', output: 1 },
]
const listGaps = ({ gaps }: { readonly gaps: readonly { readonly name: string }[] }): string[] => gaps.map(({ name }) => name)

describe('an operation that is never answered', () => {
  const check = (count: number, cas: Partial<Call>) =>
    verify(createHistory(seeding, repeat(count, { f: 'cas', input: [2, 3], ...cas })), casRegister)

  it('is a gap from its tenth call, which shows the commonest error', () => {
    const thrown = { type: 'info', error: 'TypeError: swap is not a function' } as const
    expect(check(9, thrown)).toMatchObject({ verdict: 'holds', warnings: [] })
    expect(check(10, thrown)).toMatchObject({
      verdict: 'unknown',
      gaps: [{ name: 'never-answered:cas', cause: expect.stringContaining(`in 10 calls, was "${thrown.error}"`) }],
    })
    expect(listGaps(check(10, { ...thrown, type: 'fail' }))).toEqual(['never-answered:cas'])
  })

  it('is no gap if it is refused', () => {
    for (const refusal of [{ output: false }, { type: 'fail' }, { type: 'fail', error: 'Error: conflict' }] as const)
      expect(check(10, refusal).verdict).toBe('holds')
  })
})

describe('an outage', () => {
  it('is a gap if it takes nearly all calls, for objects, transactions and workloads', () => {
    expect(verify(createHistory(seeding, repeat(19, { f: 'read', type: 'info' })), register).verdict).toBe('holds')
    const workload = [{ f: 'add', input: 1 }, seeding[1] as Call]
    const transactions = ['w', 'r'].map((step) => ({ f: 'txn', input: [[step, 'x', 1]] }))
    const results = [
      verify(createHistory(seeding, repeat(20, { f: 'read', type: 'info' })), register),
      verifyCounter(createHistory(workload, repeat(20, { f: 'read', type: 'info' }))),
      verifyIsolation(tableOf(transactionsOf(createHistory(transactions, repeat(20, { f: 'txn', input: [], type: 'info' }))))),
    ]
    for (const result of results) expect(listGaps(result)).toEqual(['mostly-unanswered'])
  })

  it('at the end is a gap if it takes nearly all of the time, and otherwise the scope', () => {
    const served = [...seeding, ...repeat(20, { f: 'read', output: 1 })].map((call, time) => ({ ...call, time }))
    const check = (time: number) => verify(createHistory(served, repeat(20, { f: 'read', type: 'info', time })), register)
    expect(listGaps(check(1000))).toEqual(['mostly-unanswered'])
    expect(check(100)).toMatchObject({ verdict: 'holds', untested: [expect.stringContaining('final outage')] })
  })
})

it('reads that miss every updated key are a gap, unless the history is short', () => {
  const check = (count: number, ...others: Call[]) =>
    verify(createHistory(repeat(count, { f: 'write', input: 1, key: 1 }), repeat(count, { f: 'read', key: '1' }), others), register)
  expect(listGaps(check(20))).toEqual(['unread-updates'])
  expect(listGaps(verify(createHistory(repeat(20, { f: 'write', input: 1 })), register))).toEqual(['unread-updates'])
  expect([check(19).verdict, check(20, { f: 'read', key: 1, output: 1 }).verdict]).toEqual(['holds', 'holds'])
})

describe('a refusal that a specification defines', () => {
  const bag = defineSpec({
    name: 'bag',
    initial: 0,
    operations: {
      put: (size) => (size < 2 ? { state: size + 1 } : { completes: 'fail', returns: 'full' }),
      size: (size) => ({ returns: size }),
    },
    observers: ['size'],
  })
  const putUntilRefused = (size: number, output: Value = null) =>
    createHistory(repeat(size, { f: 'put' }), { f: 'put', type: 'fail', output }, { f: 'size', output: size })

  it('is checked by default, even if the history never reaches a state that has it', () => {
    expect(verify(putUntilRefused(2), bag)).toMatchObject({ verdict: 'holds', untested: [] })
    expect(verify(putUntilRefused(1), bag)).toMatchObject({
      verdict: 'violated',
      warnings: [expect.stringContaining('put=did-not-happen')],
    })
    expect(verify(putUntilRefused(1), bag, { reading: { fail: 'did-not-happen' } }).verdict).toBe('holds')
  })

  it('has its result compared', () => {
    expect(verify(putUntilRefused(2, 'full'), bag).verdict).toBe('holds')
    expect(verify(putUntilRefused(2, 'closed'), bag).summary).toMatch(/violated.*closed/)
  })
})
