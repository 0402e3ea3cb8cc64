import { describe, expect, it } from 'vitest'
import { resolveLimits, withTimeLeft } from '../core/history-options.ts'
import { type History, LinearizabilityStream, queue, register, tableOf, verify, verifyIsolation } from '../properties/index.ts'
import { runMaelstrom } from './drivers.ts'
import { recorder, transactionRecorder } from './histories.ts'
import { checkRaces, controlled } from './races.ts'

/** Concurrent enqueues and an impossible dequeue: the general search must try every order. */
const crowded: History = [
  ...(['invoke', 'ok'] as const).flatMap((type) => Array.from({ length: 9 }, (_, i) => ({ process: i, type, f: 'enqueue', value: i }))),
  { process: 0, type: 'invoke' as const, f: 'dequeue', value: null },
  { process: 0, type: 'ok' as const, f: 'dequeue', value: 99 },
].map((event, index) => ({ ...event, index }))

const never = (): Promise<never> => new Promise(() => {})

describe('timeMs and memoryBytes', () => {
  it('stop verify', () => {
    const stopped = (limit: object): unknown => verify(crowded, queue, { algorithm: 'general', ...limit }).decision
    expect(stopped({ timeMs: Number.MIN_VALUE })).toMatchObject({ verdict: 'unknown', limit: 'time' })
    expect(stopped({ memoryBytes: 1 })).toMatchObject({ verdict: 'unknown', limit: 'memory' })
  })

  it('are shared by successive checks', () => {
    expect(resolveLimits(withTimeLeft({ timeMs: 3000, memoryBytes: 2 ** 21 }, 1))).toEqual({ seconds: 2, megabytes: 2 })
  })

  it('stop checkRaces', async () => {
    const setup = () => ({ get: controlled(async () => 1) })
    const read = async (store: ReturnType<typeof setup>): Promise<number> => (await store.get()) + (await store.get())
    const { exhausted, notes } = await checkRaces({ setup, calls: { a: read, b: read }, check: () => true, timeMs: Number.MIN_VALUE })
    expect([exhausted, notes.join()]).toEqual([false, expect.stringContaining('raise timeMs')])
  })

  it('end a recorded call or transaction', async () => {
    await expect(recorder({ timeMs: 1 }).client().call('read', null, never)).rejects.toThrow('timed out after 1 ms')
    await expect(recorder({ timeoutMs: 1e6 }).client().call('read', null, never, { timeMs: 2 })).rejects.toThrow('timed out after 2 ms')
    await expect(transactionRecorder({ timeMs: 1 }).run(0, never)).rejects.toThrow('timed out after 1 ms')
  })

  it('must be positive numbers', () => {
    expect(() => verify([], register, { timeMs: Number.NaN })).toThrow('verify: timeMs must be a number greater than 0, not NaN')
  })
})

it.each<readonly [string, () => unknown]>([
  ['verify', () => verify([], register, { limits: { seconds: 1 } } as object)],
  ['verifyIsolation', () => verifyIsolation(tableOf([]), { limits: { megabytes: 1 } } as object)],
  ['LinearizabilityStream', () => new LinearizabilityStream(register, { limits: { seconds: 1 } } as object)],
  ['checkRaces', () => checkRaces({ setup: () => null, calls: { a: () => null }, ...{ seconds: 1 } })],
  ['checkRaces with operations', () => checkRaces({ setup: () => null, operations: { a: () => null }, ...{ seconds: 1 } })],
  ['runMaelstrom', () => runMaelstrom({ bin: process.execPath, workload: 'echo', ...{ timeLimitMs: 2 } })],
])('%s rejects a limit under another name, and names timeMs', async (_, call) => {
  await expect(async () => call()).rejects.toThrow('timeMs')
})

it.each([recorder, transactionRecorder])('a recorder rejects timeMs and timeoutMs if they differ', (create) => {
  expect(() => create({ timeMs: 1, timeoutMs: 2 })).toThrow('set the same limit to different values')
})
