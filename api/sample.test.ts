import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { check } from '../checker/index.ts'
import { counters, smallSample } from '../checker/testing/samples.ts'
import { assertBreaks, assertHolds } from './assert.ts'
import './vitest.ts'

beforeEach(() => void vi.spyOn(console, 'warn').mockImplementation(() => {}))
afterEach(() => void vi.restoreAllMocks())

it('an accepted sample passes the assertions that expect no violation, and prints its extent', () => {
  assertHolds(counters, smallSample)
  expect(console.warn).toHaveBeenCalledWith(expect.stringMatching(/inconclusive.*sample accepted.*walk/))
  expect(counters).not.toBreak('advances', smallSample)
})

it('an accepted sample fails the assertions that expect a violation', () => {
  expect(() => assertBreaks(counters, 'positive', smallSample)).toThrow('sample accepted')
  expect(() => expect(counters).not.toHold(smallSample)).toThrow('sample accepted')
  expect(counters).not.toHold({ ...smallSample, bugs: ['overflow'] })
})

it('a rejected sample fails every matcher, negated or not', () => {
  const options = { ...smallSample, maxStates: 10 }
  for (const subject of [expect(counters), expect(counters).not]) {
    expect(() => subject.toHold(options)).toThrow('sample not accepted')
    expect(() => subject.toBreak('positive', options)).toThrow('sample not accepted')
  }
})

it('an unfinished search suggests a sample', () => {
  expect(() => assertHolds(counters, { maxStates: 10 })).toThrow('requireExhaustive: false')
})

it('a known bug that a sample misses is a gap, which does not just blame the size', () => {
  const options = { ...smallSample, maxDepth: 45, bugs: ['overflow'] }
  const cause = /overflow is switched on, but was not found\. The model may lack a step.*the sample may be too small/
  expect(check(counters, options)).toMatchObject({ sample: { isAccepted: false }, gaps: [{ cause: expect.stringMatching(cause) }] })
  expect(() => assertHolds(counters, options)).toThrow(cause)
  expect(() => expect(counters).toHold(options)).toThrow('accept: ["known-bug-missed:overflow"]')
  assertHolds(counters, { ...options, accept: ['known-bug-missed:overflow'], failOnWarning: true })
  expect(console.warn).toHaveBeenCalledWith(expect.stringContaining('accepted gap: known-bug-missed:overflow'))
})
