import { expect, it, onTestFinished, vi } from 'vitest'
import { openScope } from '../../core/open-scope.ts'
import { SteppedRun } from '../stepped-run.ts'
import { withSchedulerRuntime } from './runtime.ts'

it('gives virtual time to a run while an earlier user that kept its fake timers is still open', async () => {
  vi.useFakeTimers()
  const earlier = await openScope<void>((body) => withSchedulerRuntime(body, true)).finally(() => vi.useRealTimers())
  onTestFinished(earlier.close)
  const [realSetTimeout, hourMs] = [setTimeout, 3_600_000]
  const delaysMs: number[] = []
  await withSchedulerRuntime(async () => {
    const run = new SteppedRun({ io: {} })
    await run.begin()
    run.enter('client', () => {
      const startMs = Date.now()
      setTimeout(() => delaysMs.push(Date.now() - startMs), hourMs)
    })
    await run.runUntil(() => delaysMs.length > 0, hourMs)
    await run.end(false)
  })
  expect(delaysMs).toEqual([hourMs])
  expect(setTimeout).toBe(realSetTimeout)
})
