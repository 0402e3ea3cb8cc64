import { describe, expect, it } from 'vitest'
import { findGenerators, type IntegerSample, isCachedId, isComputedFromId, isIssued } from './id-origin.ts'
import type { RunClock } from './outcome.ts'

type Range = readonly [setupStart: number, setupEnd: number, callStart: number, callEnd: number]

/** Returns the integers at one place of a run, in which the generators have these ranges. */
function createSample(integers: readonly number[], ranges?: Record<string, Range>): IntegerSample {
  const entries = Object.entries(ranges ?? {}).map(
    ([name, [setupStart, setupEnd, callStart, callEnd]]) => [name, { setupStart, setupEnd, callStart, callEnd }] as const,
  )
  return { integers: new Set(integers), clock: { firstMs: 0, lastMs: 0, virtualMs: 0, ...(ranges && { idRanges: new Map(entries) }) } }
}

/** Asks about the first integer of the second run. */
function ask<T>(question: (id: number, clock: RunClock, samples: readonly IntegerSample[]) => T, samples: readonly IntegerSample[]): T {
  const { clock, integers } = samples[1] as IntegerSample
  return question([...integers][0] as number, clock, samples)
}

it('counts an ID as issued within the ranges of setup and of the calls, whose ends are exclusive', () => {
  const range = { setupStart: 1, setupEnd: 3, callStart: 5, callEnd: 7 }
  expect([0, 1, 2, 3, 4, 5, 6, 7].filter((id) => isIssued(id, range))).toEqual([1, 2, 5, 6])
  expect(isIssued(1, undefined)).toBe(false)
})

describe('findGenerators', () => {
  // Both sequences issue 11 to setup and 21 to the calls in the second run, at different positions.
  const first: Record<string, Range> = { users: [1, 4, 4, 7], orders: [1, 4, 4, 7] }
  const second: Record<string, Range> = { users: [10, 13, 20, 23], orders: [9, 12, 21, 24] }

  it.each<[string, number[], number, string[]]>([
    ['an ID of the calls by its position', [5], 21, ['users']],
    ['the first ID of the calls', [4], 21, ['orders']],
    ['an ID of setup by its distance from the end', [2], 11, ['users']],
    ['the last ID of setup', [3], 11, ['orders']],
    ['both generators if their positions fit', [4, 5], 21, ['users', 'orders']],
    ['both generators if the other run has an ID at another position', [99, 6], 21, ['users', 'orders']],
    ['none if the other run has no ID there', [99], 21, []],
    ['none for a number that was skipped', [4, 5, 6], 15, []],
  ])('finds %s', (_, others, id, expected) => {
    expect(ask(findGenerators, [createSample(others, first), createSample([id], second)])).toEqual(expected)
  })

  it('trusts a generator that has skipped nothing only with the IDs of setup', () => {
    const find = (other: number, id: number) =>
      ask(findGenerators, [createSample([other], first), createSample([id], { users: [7, 10, 10, 13] })])
    expect([find(3, 9), find(4, 10)]).toEqual([['users'], []])
  })

  it('ignores a run that has not used the generator, and finds none without ranges', () => {
    expect(ask(findGenerators, [createSample([]), createSample([20], second)])).toEqual(['users'])
    expect(ask(findGenerators, [createSample([4], first), createSample([20])])).toEqual([])
  })
})

describe('isComputedFromId', () => {
  /** The second run skips IDs. The calls get 2, 10 and 12, and setup gets 1, 3 and 11. */
  const ranges: Range[] = [
    [1, 2, 2, 3],
    [3, 4, 10, 11],
    [11, 12, 12, 13],
  ]
  const isComputed = (values: number[], given = ranges) =>
    ask(
      isComputedFromId,
      values.map((value, run) => createSample([value, 7], { unused: [1, 1, 1, 1], orders: given[run] as Range })),
    )

  it.each<[string, number[], boolean]>([
    ["an offset from a call's ID", [1002, 1010, 1012], true],
    ["an offset from setup's ID", [1001, 1003, 1011], true],
    ['a multiple of an ID', [506, 530, 536], true],
    ['an ID and a check digit', [10_027, 10_101, 10_129], true],
    ['an ID and two check digits', [100_297, 101_013, 101_255], true],
    ['an ID and three more digits', [1_002_970, 1_010_130, 1_012_550], false],
    ['a counter that setup does not reset', [1000, 1010, 1020], false],
    ['a number that moves more slowly than the IDs', [1001, 1005, 1006], false],
    ['two runs, which always lie on a line', [1002, 1010], false],
  ])('judges %s', (_, values, expected) => {
    expect(isComputed(values)).toBe(expected)
  })

  it('expects the same number in a run that has not used the generator', () => {
    const samples = [createSample([1002], { orders: [1, 2, 2, 3] }), createSample([1010], { orders: [3, 4, 10, 11] })]
    expect([1010, 1011].map((value) => ask(isComputedFromId, [...samples, createSample([value])]))).toEqual([true, false])
  })

  it('requires a generator that has skipped IDs and moved', () => {
    expect(
      isComputed(
        [1002, 1004, 1006],
        [
          [1, 2, 2, 3],
          [3, 4, 4, 5],
          [5, 6, 6, 7],
        ],
      ),
    ).toBe(false)
    expect(isComputed([1002, 1004, 1006], Array(3).fill([1, 2, 5, 6]))).toBe(false)
    expect(
      ask(
        isComputedFromId,
        [1, 2, 3].map((value) => createSample([value])),
      ),
    ).toBe(false)
  })
})

describe('isCachedId', () => {
  /** The sequence hands a block to the connection in the first and the last run, and rests in between. */
  const blocks: Range[] = [
    [1, 1, 1, 3],
    [3, 3, 3, 3],
    [3, 3, 3, 5],
  ]

  it.each<[string, number[], Range[], boolean]>([
    ['a number that catches up with the sequence', [1, 2, 3], blocks, true],
    ['a number that is ahead of it in its own run', [1, 3, 4], blocks, false],
    ['a number that overtakes it in another run', [3, 2, 3], blocks, false],
    ['a number that never catches up after the rest', [1, 2, 2], blocks, false],
    [
      'a sequence that never rests',
      [1, 2, 3],
      [
        [1, 1, 1, 2],
        [2, 2, 2, 3],
        [3, 3, 3, 4],
      ],
      false,
    ],
  ])('judges %s', (_, ids, ranges, expected) => {
    const samples = ids.map((id, run) => createSample([id, 5], { unused: [0, 0, 0, 0], orders: ranges[run] as Range }))
    expect(ask(isCachedId, samples)).toBe(expected)
  })

  it('takes its own range for that of a run that has not used the generator', () => {
    expect(
      ask(isCachedId, [createSample([1]), createSample([2], { orders: [3, 3, 3, 3] }), createSample([3], { orders: [3, 3, 3, 5] })]),
    ).toBe(true)
  })

  it('is false without ranges', () => {
    expect(ask(isCachedId, [createSample([1]), createSample([2])])).toBe(false)
  })
})
