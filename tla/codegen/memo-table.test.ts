import range from 'lodash/range.js'
import { describe, expect, it } from 'vitest'
import { cacheUsage } from '../../core/cache-usage.ts'
import { hashArgument, MemoTable, memoBits, memoPolicy } from './memo-table.ts'

const { firstPause, trialLength } = memoPolicy

/** Fills a table and completes one trial. With two arguments, a lookup costs two iterations. */
function runTrial(table: MemoTable, hits: number, missCost: number): { readonly isKept: boolean; readonly pause: number } {
  table.allocate()
  table.pause = 0
  table.hits += hits
  for (let i = 0; i < trialLength; i++) table.countMiss(missCost)
  return { isKept: table.entries.length > 0, pause: table.pause }
}

const kept = { isKept: true, pause: 0 }
const paused = (trials: number): object => ({ isKept: false, pause: trials * trialLength })

describe('a memo table', () => {
  it('starts with a pause and without entries, and allocates room for the arguments and the result', () => {
    const table = new MemoTable(2, false)
    expect([table.pause, table.entries]).toEqual([firstPause, []])
    expect(table.allocate()).toBe(table.entries)
    expect([table.entries.length, new Set(table.entries)]).toEqual([3 * 2 ** memoBits, new Set([null])])
  })

  it.each([
    [trialLength, 4, kept],
    [trialLength - 1, 4, paused(8)],
    [2 * trialLength, 3, kept],
    [2 * trialLength - 1, 3, paused(8)],
  ])('stays in use only if %i hits that save %i iterations each pay for the lookups', (hits, missCost, expected) => {
    expect(runTrial(new MemoTable(2, false), hits, missCost)).toEqual(expected)
  })

  it('judges each trial by its own hits and costs', () => {
    const table = new MemoTable(2, false)
    expect(runTrial(table, 100 * trialLength, 100)).toEqual(kept)
    expect(runTrial(table, trialLength, 3)).toEqual(paused(8))
    expect(runTrial(table, trialLength, 4)).toEqual(kept)
  })

  it('doubles its pause with each failed trial, up to a small integer', () => {
    const table = new MemoTable(2, false)
    const trials = range(20).map(() => runTrial(table, 0, 1))
    expect(trials.slice(0, 3)).toEqual([paused(8), paused(16), paused(32)])
    expect(trials.at(-1)?.pause).toBe(2 ** 29)
  })

  it('never pauses if it is permanent', () => {
    const table = new MemoTable(2, true)
    expect(table.pause).toBe(0)
    expect(runTrial(table, 0, 0)).toEqual(kept)
  })

  it('frees its entries once after an eviction, and stays in use', () => {
    const table = new MemoTable(2, true)
    cacheUsage.generation++
    expect([runTrial(table, 0, 0), runTrial(table, 0, 0)]).toEqual([{ isKept: false, pause: 0 }, kept])
  })
})

it.each<[string, unknown[]]>([
  ['integers', range(-20, 20)],
  ['Booleans', [true, false]],
  ['interned and lazy values', [{ id: 1 }, { id: 2 }, {}]],
  ['strings that differ in their length or at either end', ['a', 'b', 'aa', 'ab', 'ba', 'bb', 'aaa', 'n1', 'n2', 'm1']],
])('hashes %s to distinct integers', (_, values) => {
  const hashes = values.map(hashArgument)
  expect(new Set(hashes.filter(Number.isInteger)).size).toBe(values.length)
})
