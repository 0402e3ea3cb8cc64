import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { readHistoryFile } from '../histories/reading/read.ts'
import { recorder } from '../histories/recording/recorder.ts'
import { transactionRecorder } from '../histories/recording/transaction-recorder.ts'
import { casRegister, type History, HistoryError, queue, register } from '../properties/index.ts'
import './vitest.ts'

const folder = mkdtempSync(join(tmpdir(), 'matchers-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** A write of 1 that completes, then a read of another process. */
const readAfterWrite = (seen: number | null): History => [
  { index: 0, process: 0, type: 'invoke', f: 'write', value: 1 },
  { index: 1, process: 0, type: 'ok', f: 'write', value: 1 },
  { index: 2, process: 1, type: 'invoke', f: 'read', value: null },
  { index: 3, process: 1, type: 'ok', f: 'read', value: seen },
]

function failure(assert: () => unknown): string {
  try {
    assert()
  } catch (error) {
    return (error as Error).message
  }
  throw new Error('the assertion passed')
}

describe('the history matchers', () => {
  it('distinguish linearizable from non-linearizable histories', () => {
    expect(readAfterWrite(1)).toBeLinearizable(register)
    expect(readAfterWrite(1)).toSatisfy('linearizable', register)
    expect(readAfterWrite(1)).toBeSequentiallyConsistent(register)
    expect(readAfterWrite(null)).not.toBeLinearizable(register)
    expect(readAfterWrite(null)).not.toSatisfy('linearizable', register)
  })

  it('reject an empty recorder, and fail with and without .not on an empty history', () => {
    for (const check of [() => expect([]).toBeLinearizable(register), () => expect([]).not.toBeLinearizable(register)])
      expect(failure(check)).toContain('nothing was checked')
    expect(failure(() => expect([]).toBeSerializable())).toContain('nothing was checked')
    expect(failure(() => expect([]).toKeepInvariant('counter'))).toContain('nothing was checked')
    const message = failure(() => expect(recorder()).toBeLinearizable(register))
    expect(message).toBe('the recorder is empty; run the tested operations through it')
    expect(failure(() => expect(transactionRecorder()).toBeSerializable())).toBe(message)
  })

  it('reject a recorder in which no call succeeded', async () => {
    const calls = recorder()
    const unreachable = new Error('connection refused')
    await expect(calls.client().call('write', 1, () => Promise.reject(unreachable))).rejects.toBe(unreachable)
    await expect(calls.client().call('read', null, () => Promise.reject(unreachable))).rejects.toBe(unreachable)
    const transactions = transactionRecorder({ isAbort: () => true })
    await expect(transactions.run('a', () => Promise.reject(unreachable))).rejects.toBe(unreachable)
    const message = 'was "Error: connection refused"'
    expect(failure(() => expect(calls).toBeLinearizable(register))).toContain(message)
    expect(failure(() => expect(calls).not.toBeLinearizable(register))).toContain(message)
    expect(failure(() => expect(calls).toSatisfy('sequential', register))).toContain(message)
    expect(failure(() => expect(transactions).toBeSerializable())).toContain(message)
    expect(failure(() => expect(transactions).toSatisfyIsolation('read-committed'))).toContain(message)
    expect(failure(() => expect(calls.history).toBeLinearizable(register))).toContain('nothing was checked')
  })

  it('do not save a history over the file that it was read from', () => {
    const path = join(folder, 'own.jsonl')
    const text = readAfterWrite(7)
      .map((event) => JSON.stringify(event))
      .join('\n')
    writeFileSync(path, text)
    symlinkSync('own.jsonl', join(folder, 'link.jsonl'))
    const { history } = readHistoryFile(path)
    for (const save of [path, join(folder, 'link.jsonl')])
      expect(failure(() => expect(history).toBeLinearizable(register, { save }))).toContain(
        `the history was read from ${save}, which is unchanged`,
      )
    expect(readFileSync(path, 'utf8')).toBe(text)
  })

  it('reject unknown options, with a spelling suggestion', () => {
    const events = readAfterWrite(1)
    const options = (given: object) => given as Record<never, never>
    expect(failure(() => expect(events).toBeLinearizable(register, options({ initail: 0 })))).toBe(
      'matcher: unknown option "initail"; did you mean "initial"?',
    )
    expect(failure(() => expect(events).toSatisfy('k-atomic', register, options({ K: 2 })))).toContain('did you mean "k"?')
    expect(failure(() => expect(events).toBeLinearizable(register, options({ timeMS: 1 })))).toContain('did you mean "timeMs"?')
    expect(failure(() => expect(events).toBeLinearizable(register, options({ reading: { fail: 'observe' } })))).toBe(
      'matcher: reading: fail cannot be "observe"; did you mean "observed"?',
    )
    expect(failure(() => expect(transactionRecorder()).toBeSerializable(options({ version: 'sequential' })))).toContain(
      'did you mean "versions"?',
    )
  })

  it('check the level that they are named after', () => {
    // The read belongs to another process, which may lag behind.
    expect(readAfterWrite(null)).toBeSequentiallyConsistent(register, { accept: ['unread-updates'] })
    expect(readAfterWrite(null)).toSatisfy('sequential', register, { accept: ['unread-updates'] })
    expect(readAfterWrite(7)).not.toBeSequentiallyConsistent(register)
    expect(failure(() => expect(readAfterWrite(7)).toSatisfy('sequential', register))).toContain('7')
    // @ts-expect-error: there is no such level
    expect(() => expect(readAfterWrite(1)).toSatisfy('sequentail', register)).toThrow(HistoryError)
  })

  it('fail with and without .not if the level does not apply to the specification', () => {
    const events = readAfterWrite(1).map((event) => ({ ...event, f: event.f === 'write' ? 'enqueue' : 'dequeue' }))
    expect(events).toBeLinearizable(queue)
    failure(() => expect(events).toSatisfy('causal', queue))
    failure(() => expect(events).not.toSatisfy('causal', queue))
  })

  it('accept a recorder in place of its history', async () => {
    const record = recorder()
    const client = record.client()
    await client.call('write', 1, () => null)
    await client.call('read', null, () => null)
    expect(record).not.toBeLinearizable(register)
    expect(record.history.slice(0, 2)).toBeLinearizable(register, { accept: ['unread-updates'] })
  })

  it('fail with the evidence', () => {
    const message = failure(() => expect(readAfterWrite(null)).toBeLinearizable(register))
    expect(message).toMatch(/^✗ /)
    expect(message).toContain('read → null')
    expect(message).toContain('write 1')
    expect(message).not.toContain('\u001b')
    expect(failure(() => expect(readAfterWrite(null)).toSatisfy('linearizable', register))).toContain('read → null')
  })

  it('show a linearization when .not fails', () => {
    const message = failure(() => expect(readAfterWrite(1)).not.toBeLinearizable(register))
    expect(message).toMatch(/^expected a history that does not satisfy linearizable, but this one does\n/)
    expect(message).toMatch(/write 1.*read → 1/)
  })

  it('forward the reading and initial options', () => {
    for (const [seen, reading] of [
      [null, { nil: 'unknown' }],
      [7, { neverWritten: 'ignored' }],
    ] as const) {
      const events = [...readAfterWrite(seen), ...readAfterWrite(1).slice(2)]
      expect(events.map((event, index) => ({ ...event, index }))).toBeLinearizable(register, { reading })
      expect(() => expect(readAfterWrite(seen)).toBeLinearizable(register, { reading })).toThrow('No read succeeded')
    }
    expect(readAfterWrite(1).slice(2)).toBeLinearizable(register, { initial: 1 })
    expect(readAfterWrite(1).slice(2)).toBeLinearizable(register, { reading: { initial: 1 } })
  })

  it('save the history only when they fail', () => {
    const path = (name: string): string => join(folder, name)
    expect(readAfterWrite(1)).toBeLinearizable(register, { save: path('passes.edn') })
    expect(readAfterWrite(null)).not.toBeLinearizable(register, { save: path('passes.edn') })
    expect(existsSync(path('passes.edn'))).toBe(false)
    const message = failure(() => expect(readAfterWrite(null)).toBeLinearizable(register, { save: path('fails.edn') }))
    expect(message).toContain(`the history was saved to ${path('fails.edn')}`)
    expect(readHistoryFile(path('fails.edn')).history).toEqual(readAfterWrite(null))
    failure(() => expect(readAfterWrite(1)).not.toBeLinearizable(register, { save: path('fails.json') }))
    expect(existsSync(path('fails.json'))).toBe(true)
  })

  it('fail with and without .not on an unknown verdict, and name the limit', () => {
    const hard = crowdedQueue(9)
    const limits = { timeMs: Number.MIN_VALUE }
    for (const assert of [
      () => expect(hard).toBeLinearizable(queue, { ...limits, algorithm: 'general' }),
      () => expect(hard).not.toBeLinearizable(queue, { ...limits, algorithm: 'general' }),
    ])
      expect(failure(assert)).toMatch(/stopped by the time limit[\s\S]*hint: raise timeMs/)
  })

  it('reject non-histories, invalid specifications and unknown operations', () => {
    expect(() => expect({}).toBeLinearizable(register)).toThrow('expected a history')
    expect(() => expect([1]).not.toBeLinearizable(register)).toThrow('expected a history')
    expect(() => expect(readAfterWrite(1)).not.toBeLinearizable(queue)).toThrow('queue: unknown operation "write"')
    for (const spec of [undefined, 'register', {}] as never[]) {
      expect(() => expect(readAfterWrite(1)).toBeLinearizable(spec)).toThrow('expected a specification')
      expect(() => expect(readAfterWrite(1)).toSatisfy('linearizable', spec)).toThrow('expected a specification')
    }
  })

  it("preserve vitest's own toSatisfy with a predicate", () => {
    expect(3).toSatisfy((value: number) => value > 2)
    expect(3).not.toSatisfy((value: number) => value > 3)
    expect([3]).toEqual([expect.toSatisfy((value: number) => value > 2)])
    expect(failure(() => expect(3).toSatisfy((value: number) => value > 3, 'be greater than 3'))).toMatch(/be greater than 3[\s\S]*3/)
    expect(failure(() => expect(3).not.toSatisfy((value: number) => value > 2))).toContain('not to satisfy')
  })

  it('reject wrong arguments at compile time', () => {
    const untested = (): void => {
      // @ts-expect-error: a specification is needed
      expect([]).toBeLinearizable()
      // @ts-expect-error: there is no option of this name
      expect([]).toBeLinearizable(register, { saved: 'history.edn' })
      // @ts-expect-error: a register is no name of a level
      expect([]).toSatisfy(register)
      // @ts-expect-error: the level has been said by the name of the matcher
      expect([]).toBeSequentiallyConsistent(casRegister, { level: 'linearizable' })
    }
    expect(untested).toBeTypeOf('function')
  })
})

/** Concurrent enqueues, then concurrent dequeues, one of which returns a value that was never enqueued. */
function crowdedQueue(clients: number): History {
  const each = Array.from({ length: clients }, (_, process) => process)
  return [
    ...each.map((process) => ({ process, type: 'invoke' as const, f: 'enqueue', value: process })),
    ...each.map((process) => ({ process, type: 'ok' as const, f: 'enqueue', value: process })),
    ...each.map((process) => ({ process, type: 'invoke' as const, f: 'dequeue', value: null })),
    ...each.map((process) => ({ process, type: 'ok' as const, f: 'dequeue', value: process === 0 ? clients : process })),
  ].map((event, index) => ({ index, ...event }))
}
