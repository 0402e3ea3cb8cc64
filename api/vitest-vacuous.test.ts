/** A matcher must not pass, with or without `.not`, when the recorded history cannot show a bug. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { raft } from '../models/index.ts'
import { counter, keyValue, queue, register, type Spec, verify } from '../properties/index.ts'
import { linearizable } from './fast-check.ts'
import { type Recorder, recorder, TimeoutError, transactionRecorder, verifyFile } from './histories.ts'
import './vitest.ts'

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

const throwing = (): never => {
  throw new Error('broken')
}
const hanging = (): Promise<never> => new Promise(() => {})

async function recordUpdateAndRead(update: string, read: string, run: () => unknown): Promise<Recorder> {
  const record = recorder()
  await record.client().call(update, 1, () => {})
  const call = record.client().call(read, null, run)
  if (run !== hanging) await call.catch(() => {})
  return record
}

describe.each([
  ['threw', throwing],
  ['is pending', hanging],
])('if every read %s', (_, run) => {
  it('the matchers for operations fail both ways', async () => {
    const record = await recordUpdateAndRead('write', 'read', run)
    for (const recorded of [record, record.history])
      for (const assertion of [() => expect(recorded), () => expect(recorded).not]) {
        expect(() => assertion().toBeLinearizable(register)).toThrow('No read succeeded')
        expect(() => assertion().toBeSequentiallyConsistent(register)).toThrow('No read succeeded')
        expect(() => assertion().toSatisfy('causal', register)).toThrow('No read succeeded')
      }
    const items = await recordUpdateAndRead('enqueue', 'dequeue', run)
    expect(() => expect(items).toBeLinearizable(queue)).toThrow('No read succeeded')
    expect(verify(record.history, register)).toMatchObject({ verdict: 'unknown', gaps: [{ name: 'no-reads' }] })
  })

  it('the matchers for transactions fail both ways', async () => {
    const record = transactionRecorder()
    await record.run('writer', (t) => t.write('x', 1))
    const reading = record.run('reader', async (t) => t.read('x', await run()))
    if (run !== hanging) await reading.catch(() => {})
    expect(() => expect(record).toBeSerializable()).toThrow('No read succeeded')
    expect(() => expect(record).not.toSatisfyIsolation('read-committed')).toThrow('No read succeeded')
  })
})

it('fails if every write threw, unless a read saw one of them', async () => {
  const recordRead = async (result: number | null): Promise<Recorder> => {
    const record = recorder()
    await expect(record.client().call('write', 1, throwing)).rejects.toThrow('broken')
    await record.client().call('read', null, () => result)
    return record
  }
  const unseen = await recordRead(null)
  expect(() => expect(unseen).toBeLinearizable(register)).toThrow('No update succeeded')
  expect(await recordRead(1)).toBeLinearizable(register)
})

it('accepts false from a delete only if the key was missing', async () => {
  const record = recorder()
  const client = record.client()
  const map = new Map<string, string>()
  const remove = (): Promise<boolean> => client.call('delete', null, () => map.delete('k'), { key: 'k' })
  const put = (): Promise<void> => client.call('put', 'a', () => void map.set('k', 'a'), { key: 'k' })
  for (const step of [remove, put, remove, remove, put]) await step()
  expect(record).toBeLinearizable(keyValue)
  map.clear()
  await remove()
  expect(() => expect(record).toBeLinearizable(keyValue)).toThrow('the values that delete returned')
})

it('a pending call beside a successful read passes with a warning', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  const record = await recordUpdateAndRead('write', 'read', () => 1)
  void record.client().call('write', 2, hanging)
  expect(record).toBeLinearizable(register)
  expect(warn.mock.calls).toEqual([[expect.stringContaining('1 pending call')]])
})

it('an empty log is not explained by a model', () => {
  expect(() => expect([]).toBeExplainedBy(raft)).toThrow('no events')
})

it('a recorded result that equals its argument is real, also in copies and saved files', async () => {
  const record = recorder()
  for (let i = 0; i < 3; i++) await record.client().call('add', 1, () => 1)
  expect(record).not.toBeLinearizable(counter)
  expect(JSON.parse(JSON.stringify(record.history))).not.toBeLinearizable(counter)
  const folder = mkdtempSync(join(tmpdir(), 'vacuous-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const format of ['counterpoint', 'jepsen-edn', 'jepsen-json'] as const) {
    record.save(join(folder, format), format)
    const { results, warnings } = verifyFile(join(folder, format), { spec: counter as unknown as Spec })
    expect([results[0]?.verdict, warnings]).toEqual(['violated', []])
  }
})

describe('a generated property', () => {
  it('fails for a counter that returns its argument', async () => {
    const property = linearizable(counter, { commands: { add: fc.constant(1) }, system: () => ({ add: async (n) => n }) })
    await expect(fc.assert(property)).rejects.toMatchObject({ cause: { message: expect.stringContaining('not linearizable') } })
  })

  it('fails if no read ever succeeds', { tags: 'slow' }, async () => {
    const commands = { read: fc.constant(null), write: fc.nat() }
    const property = linearizable(register, { commands, system: () => ({ read: throwing, write: () => {} }), errors: () => 'info' })
    await expect(fc.assert(property)).rejects.toMatchObject({ cause: { message: expect.stringContaining('No read succeeded') } })
  })
})

describe('under fake timers', () => {
  it('a call times out in real time, and timestamps advance', async () => {
    vi.useFakeTimers()
    const record = recorder({ timeoutMs: 5 })
    await expect(record.client().call('read', null, hanging)).rejects.toThrow(TimeoutError)
    const [call, end] = record.history.map(({ time }) => time as number)
    expect(end).toBeGreaterThan(call as number)
  })

  it('a call times out when fake time is advanced, and timestamps follow it', async () => {
    vi.useFakeTimers()
    const hour = 3_600_000
    const record = recorder({ timeoutMs: hour })
    const failure = expect(record.client().call('read', null, hanging)).rejects.toThrow(TimeoutError)
    await vi.advanceTimersByTimeAsync(hour)
    await failure
    expect(record.history[1]?.time).toBeGreaterThanOrEqual(hour * 1e6)
  })

  it('a generated property runs', async () => {
    vi.useFakeTimers()
    const property = linearizable(counter, { commands: { read: fc.constant(null) }, system: () => ({ read: async () => 0 }) })
    await fc.assert(property, { numRuns: 2 })
    expect(property.tried.programs).toBe(2)
  })
})
