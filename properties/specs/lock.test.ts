import { expect, it } from 'vitest'
import { fencedLock, type HistoryEvent, verify } from '../index.ts'

it('accepts a paused holder of a fenced lock if the only use has failed', () => {
  const history: HistoryEvent[] = [
    { index: 0, process: 0, type: 'invoke', f: 'acquire', value: null },
    { index: 1, process: 0, type: 'ok', f: 'acquire', value: 33 },
    { index: 2, process: 1, type: 'invoke', f: 'acquire', value: null },
    { index: 3, process: 1, type: 'ok', f: 'acquire', value: 34 },
    { index: 4, process: 0, type: 'invoke', f: 'use', value: 33 },
    { index: 5, process: 0, type: 'fail', f: 'use', value: 33 },
  ]
  expect(verify(history, fencedLock).verdict).toBe('holds')
})
