import { describe, expect, it } from 'vitest'
import type { Value } from '../../core/value.ts'
import type { Operation } from '../spec.ts'
import { parseHistoryLine } from '../testing/recorded.ts'
import { DepthFirstLinearizer } from './depth-first.ts'
import { SpecMachine } from './machine.ts'
import { cell, entriesOf, findGreatestFrontier, parseRounds, repeat, sampleCellHistories, useCollidingHashes } from './testing/fixtures.ts'
import { statesAfter, witnessError } from './witness.ts'

interface Settings {
  readonly initial?: readonly Value[]
  readonly maxBytes?: number
}

/** More steps than any search in this file needs. */
const maxSteps = 20_000

function createSearch(operations: readonly Operation[], { initial = [0], maxBytes = 2 ** 26 }: Settings = {}) {
  const machine = new SpecMachine(cell)
  const start = initial.map((state) => machine.stateId(state))
  const search = new DepthFirstLinearizer(machine, entriesOf(machine, operations), start, maxBytes)
  return { search, valuesOf: (states: readonly number[]) => states.map((state) => machine.state(state)) }
}

function refute(operations: readonly Operation[], settings?: Settings): ReturnType<typeof createSearch> {
  const created = createSearch(operations, settings)
  expect(created.search.run(maxSteps)).toBe('violated')
  return created
}

describe('the depth-first search', () => {
  /** Returns the steps that refute concurrent writes. Each write follows the start, and every subset of the others with every last value. */
  const countSteps = (writes: number): number => 2 * (writes + writes * (writes - 1) * 2 ** (writes - 2)) + writes

  it.each([0, 29, 64])('visits each configuration of concurrent writes once, after %i other operations', (before) => {
    const history = parseRounds(...repeat(before, 'write 0'), repeat(7, 'write #'), 'read = -1', ...repeat(2, 'crashed add #'))
    expect(refute(history).search.steps).toBe(2 * before + countSteps(7))
  })

  it('distinguishes configurations whose hashes collide', () => {
    useCollidingHashes()
    const history = parseRounds(...repeat(62, 'write 0'), repeat(4, 'write #'), 'read = -1')
    expect(refute(history).search.steps).toBe(2 * 62 + countSteps(4))
  })

  // Considering a completed operation is one step, and taking any operation is another.
  it.each([
    ['one order of equal updates', [repeat(10, 'add 1')], 2 * 10 + 1],
    ['no alternative to a legal observer', [['write 1', 'read = 0']], 3 + 2 + 1],
    ['one order of equal crashed updates', repeat(10, 'crashed add 1'), 10 + 11],
    ['no crashed update that changes nothing', repeat(10, 'crashed add 0'), 1],
    ['no state again with more crashed updates', ['write 0', 'crashed add 1', 'crashed add -1'], 2 + 4 + 3],
  ])('tries %s', (_, rounds, steps) => {
    expect(refute(parseRounds(...rounds, 'read = -9')).search.steps).toBe(steps)
  })

  it('visits a state again if it has used fewer crashed updates', () => {
    const history = parseRounds('crashed cas [1,2]', 'pick [1,2]', 'read = 2', 'write 1', 'read = 2')
    expect(createSearch(history).search.run(maxSteps)).toBe('holds')
  })

  it('gets exactly as far as brute force, by a legal order', () => {
    for (const operations of sampleCellHistories()) {
      const { search, valuesOf } = createSearch(operations)
      const frontier = findGreatestFrontier(operations)
      expect(search.run(maxSteps)).toBe(Number.isFinite(frontier) ? 'violated' : 'holds')
      const order = search.longest.map((index) => operations[index] as Operation)
      const returned = operations.filter((operation) => operation.return < frontier)
      expect(witnessError(order, returned, cell, 0)).toBeNull()
      expect(statesAfter(order, cell, 0)).toContain(valuesOf(search.lastStates)[0])
    }
  })
})

describe('the order of the depth-first search', () => {
  const eitherCrashed = parseRounds('crashed write 1', 'crashed add 1', 'read = 1')

  it.each<[string, Operation[], Settings, number[]]>([
    ['the update that returns first', parseHistoryLine('0 write 1, 1 write 2, 2 write 3, 1 ok, 2 ok, 0 ok'), {}, [1, 2, 0]],
    ['a completed update to a crashed one', parseRounds('crashed add 1', ['read = 1', 'write 1']), {}, [2, 1]],
    ['the oldest crashed update', eitherCrashed, {}, [0, 2]],
  ])('prefers %s', (_, history, settings, witness) => {
    const { search } = createSearch(history, settings)
    expect([search.run(maxSteps), search.witness()]).toEqual(['holds', witness])
  })

  it('covers every initial state and every outcome once', () => {
    const initial = refute(parseRounds('add 1', 'read = -1'), { initial: [3, 5] })
    expect(initial.valuesOf(initial.search.lastStates)).toEqual([4, 6])
    const { search, valuesOf } = refute(parseRounds('pick [1,2,3]', 'read = -1'))
    expect([valuesOf(search.lastStates), search.steps]).toEqual([[1, 2, 3], 1 + 3 + 3])
  })
})

describe('a depth-first refutation', () => {
  const history = parseRounds(['write 1', 'write 2'], 'add 10', 'read = -1')

  it('has the first longest order, and the states before the failing return', () => {
    const { search, valuesOf } = refute(history)
    expect([search.longest, valuesOf(search.lastStates)]).toEqual([
      [0, 1, 2],
      [12, 11],
    ])
  })

  it('keeps at most 64 of the last states', () => {
    expect(refute(parseRounds(...repeat(70, 'crashed add 1'), 'read = -1')).search.lastStates).toHaveLength(64)
  })
})

describe('the resources of the depth-first search', () => {
  it('pauses after the step limit', () => {
    const { search } = createSearch(parseRounds(...repeat(20, 'write #'), 'read = -1'))
    expect([search.run(9), search.steps]).toEqual(['paused', 11])
    expect([search.run(9), search.steps]).toEqual(['paused', 21])
    expect(search.run(maxSteps)).toBe('violated')
  })

  it('needs a few words for each operation of a sequential history, and stops if they exceed the limit', () => {
    const history = parseRounds(...repeat(2000, 'write 1'), 'read = -1')
    const { bytes } = refute(history).search
    expect(bytes / 2000).toBeGreaterThan(28)
    expect(bytes / 2000).toBeLessThan(64)
    expect([bytes, bytes - 1].map((maxBytes) => createSearch(history, { maxBytes }).search.run(maxSteps))).toEqual(['violated', 'full'])
  })

  it('quadruples its 256 buckets when the configurations outnumber them', () => {
    const countBytes = (length: number): number => refute(parseRounds(...repeat(length, 'write 1'), 'read = -1')).search.bytes
    expect(countBytes(257) - countBytes(256)).toBe(4 * (1024 - 256))
  })
})
