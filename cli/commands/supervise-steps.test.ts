import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { CallAdapter } from '../../traces/fuzz/call-adapter.ts'
import type { RealStep } from '../../traces/replay/adapter.ts'
import type { Io } from '../io.ts'
import { superviseSteps } from './supervise-steps.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it('reports a step that never returns, and abandons it after an interrupt', async () => {
  const [write, exitNow, controller] = [vi.fn(), vi.fn(), new AbortController()]
  const output = { write, isTTY: false, columns: 80 }
  const io: Io = { stdout: output, stderr: output, env: {}, cwd: '.', onInterrupt: () => () => {}, exitNow }
  const calls = new Map([
    ['quick', { do: (): unknown => null, isCompared: false }],
    ['stuck', { do: (): unknown => new Promise(() => {}), isCompared: false }],
  ])
  const adapter = superviseSteps(new CallAdapter('service', { start: () => null, calls }), controller.signal, io)
  const call = (operation: string) => adapter.step({ kind: 'operation', operation, argument: [] } as unknown as RealStep)
  await adapter.setup()
  onTestFinished(() => adapter.teardown())
  await call('quick')
  const failure = call('stuck').catch((error: Error) => error.message)
  await vi.runAllTimersAsync()
  expect(write.mock.calls).toEqual([[expect.stringContaining('step 2 (stuck) has not returned')]])
  expect(exitNow).not.toHaveBeenCalled()
  controller.abort()
  await vi.runAllTimersAsync()
  expect(await failure).toBe('the run was interrupted in step 2 (stuck), which had not returned')
  expect(exitNow).toHaveBeenCalledWith(130)
})
