import { describe, expect, it } from 'vitest'
import { fencedLock, type HistoryEvent, verify } from '../index.ts'
import { verdictOf } from '../testing/verdict-of.ts'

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

describe('an acquisition of a fenced lock whose token is unknown', () => {
  it.each([
    ['fences off the holder if it crashed', 'holds', '1 acquire, 0 use 33, 0 fail'],
    ['fences off the holder if it returned nothing', 'holds', '1 acquire, 1 ok, 0 use 33, 0 fail'],
    ['fences off the holder after its release', 'holds', '1 acquire, 1 ok, 1 release, 1 ok, 0 use 33, 0 fail'],
    ['may exceed a token that no acquisition returned', 'holds', '1 acquire, 0 use 40, 0 fail'],
    ['does not explain a refusal before its call', 'violated', '0 use 33, 0 fail, 1 acquire'],
    ['does not explain the refusal of a later token', 'violated', '1 acquire, 1 ok, 2 acquire, 2 ok 35, 2 use 35, 2 fail'],
    ['does not excuse the use of an old token', 'violated', '1 acquire, 0 use 33, 0 ok, 2 use 32, 2 ok'],
  ])('%s', (_, verdict, rest) => {
    expect(verdictOf(fencedLock, `0 acquire, 0 ok 33, ${rest}`)).toBe(verdict)
  })
})
