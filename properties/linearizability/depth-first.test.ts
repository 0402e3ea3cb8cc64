import { describe, expect, it, vi } from 'vitest'
import type { Value } from '../../core/value.ts'
import type { Operation } from '../spec.ts'
import { parseHistoryLine } from '../testing/recorded.ts'
import { type CrashedPolicy, DepthFirstLinearizer, type DepthFirstOptions } from './depth-first.ts'
import { DirectMachine } from './direct-machine.ts'
import { SpecMachine } from './machine.ts'
import { cell, entriesOf, findGreatestFrontier, parseRounds, repeat, sampleCellHistories, useCollidingHashes } from './testing/fixtures.ts'
import { statesAfter, witnessError } from './witness.ts'

interface Settings extends DepthFirstOptions {
  readonly isDirect?: boolean
  readonly initial?: readonly Value[]
  readonly maxBytes?: number
}

/** More steps than any search in this file needs. */
const maxSteps = 20_000

function createSearch(operations: readonly Operation[], { isDirect, initial = [0], maxBytes = 2 ** 26, ...options }: Settings = {}) {
  const machine = new SpecMachine(cell)
  const direct = new DirectMachine(machine)
  const space = isDirect ? direct : machine
  const start = initial.map((state) => (isDirect ? direct.add(state) : machine.stateId(state)))
  const search = new DepthFirstLinearizer(space, entriesOf(machine, operations), start, maxBytes, options)
  return { search, machine, direct, valuesOf: (states: readonly number[]) => states.map((state) => space.state(state)) }
}

function refute(operations: readonly Operation[], settings?: Settings): ReturnType<typeof createSearch> {
  const created = createSearch(operations, settings)
  expect(created.search.run(maxSteps)).toBe('violated')
  return created
}

describe.each([
  ['with interning', false],
  ['without interning', true],
])('the depth-first search %s', (_, isDirect) => {
  /** Returns the steps that refute concurrent writes. Each write follows the start, and every subset of the others with every last value. */
  const countSteps = (writes: number): number => 2 * (writes + writes * (writes - 1) * 2 ** (writes - 2)) + writes

  it.each([0, 29, 64])('visits each configuration of concurrent writes once, after %i other operations', (before) => {
    const history = parseRounds(...repeat(before, 'write 0'), repeat(7, 'write #'), 'read = -1', ...repeat(2, 'crashed add #'))
    expect(refute(history, { isDirect }).search.steps).toBe(2 * before + countSteps(7))
  })

  it('distinguishes configurations whose hashes collide', () => {
    useCollidingHashes()
    const history = parseRounds(...repeat(62, 'write 0'), repeat(4, 'write #'), 'read = -1')
    expect(refute(history, { isDirect }).search.steps).toBe(2 * 62 + countSteps(4))
  })

  // Considering a completed operation is one step, and taking any operation is another.
  it.each([
    ['one order of equal updates', [repeat(10, 'add 1')], 2 * 10 + 1],
    ['no alternative to a legal observer', [['write 1', 'read = 0']], 3 + 2 + 1],
    ['one order of equal crashed updates', repeat(10, 'crashed add 1'), 10 + 11],
    ['no crashed update that changes nothing', repeat(10, 'crashed add 0'), 1],
    ['no state again with more crashed updates', ['write 0', 'crashed add 1', 'crashed add -1'], 2 + 4 + 3],
  ])('tries %s', (_, rounds, steps) => {
    expect(refute(parseRounds(...rounds, 'read = -9'), { isDirect }).search.steps).toBe(steps)
  })

  it('visits a state again if it has used fewer crashed updates', () => {
    const history = parseRounds('crashed cas [1,2]', 'pick [1,2]', 'read = 2', 'write 1', 'read = 2')
    expect(createSearch(history, { isDirect }).search.run(maxSteps)).toBe('holds')
  })

  it('gets exactly as far as brute force, by a legal order', () => {
    for (const operations of sampleCellHistories()) {
      const { search, valuesOf } = createSearch(operations, { isDirect, prefersRecent: isDirect })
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
    ['the newest crashed update with prefersRecent', eitherCrashed, { prefersRecent: true }, [1, 2]],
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

describe('the policy for crashed operations', () => {
  // The amounts are powers of two, so a sum identifies the operations that took effect. The last one is called after the read.
  const multiples = [0, 4, 8, 12, 16, 20, 24, 28]

  it.each<[CrashedPolicy, number, number[], boolean]>([
    ['recent', 5, multiples, false],
    ['isolated', 5, [1, 2, ...multiples], false],
    ['all', 5, [...Array(32).keys()], true],
    ['recent', 3, [...Array(8).keys()], true],
    ['isolated', 3, [...Array(8).keys()], true],
    ['isolated', 2, [0, 1, 2, 3], true],
  ])('%s reaches only the allowed subsets of %i, and reports whether those are all', (crashed, count, sums, isComplete) => {
    const adds = Array.from({ length: count }, (_, i) => `crashed add ${2 ** i}`)
    for (const before of [[], ['write 0']])
      for (const prefersRecent of [false, true]) {
        const { search, valuesOf } = refute(parseRounds(...before, ...adds, 'read = -1', 'crashed add 64'), { crashed, prefersRecent })
        expect([new Set(valuesOf(search.lastStates)), search.isComplete]).toEqual([new Set(sums), isComplete])
      }
  })

  it('is complete by default', () => {
    expect(refute(parseRounds(...repeat(5, 'crashed add #'), 'read = -1')).search.isComplete).toBe(true)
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

  it('has the states at each position only with keepsStates, and counts their memory', () => {
    const { search, valuesOf } = refute(history, { keepsStates: true })
    expect([2, 3, 4, 5, 6, 8].map((position) => valuesOf(search.statesAt(position)))).toEqual([[0], [1, 1], [2, 1], [2, 1], [12, 11], []])
    const plain = refute(history).search
    expect(plain.statesAt(4)).toEqual([])
    // Six configurations advance the frontier, and each takes three numbers.
    expect(search.bytes - plain.bytes).toBe(6 * 3 * 8)
  })

  it('keeps at most 64 of the last states', () => {
    expect(refute(parseRounds(...repeat(70, 'crashed add 1'), 'read = -1')).search.lastStates).toHaveLength(64)
  })
})

describe('the resources of the depth-first search', () => {
  it('pauses after the step limit, and counts both advancing and backtracking as progress', () => {
    const { search } = createSearch(parseRounds(...repeat(20, 'write #'), 'read = -1'))
    expect([search.run(9), search.steps, search.progress]).toEqual(['paused', 11, 5])
    expect([search.run(9), search.steps, search.progress]).toEqual(['paused', 21, 10])
    expect([search.run(maxSteps), search.progress]).toEqual(['violated', 40])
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

  it('compares no interned states whose hashes differ', () => {
    const { search, machine } = createSearch(parseRounds(`pick [${repeat(300, '#')}]`, 'read = -1'))
    const isSame = vi.spyOn(machine, 'isSame')
    expect(search.run(maxSteps)).toBe('violated')
    expect(isSame).not.toHaveBeenCalled()
  })

  it('hashes expensive states only from the third with the same operations, and then compares few of them', () => {
    const { search, direct } = createSearch(parseRounds(...repeat(40, 'add 1'), `pick [${repeat(50, '#')}]`, 'read = -1'), {
      isDirect: true,
    })
    const [hashOf, isSame] = [vi.spyOn(direct, 'hashOf'), vi.spyOn(direct, 'isSame')]
    search.run(maxSteps)
    expect(hashOf).toHaveBeenCalledTimes(48)
    expect(isSame).toHaveBeenCalledTimes(1 + 2 * 48)
  })

  it('releases only the new states that it has already visited', () => {
    const { search, direct, valuesOf } = createSearch(parseRounds('crashed add 0', ['add 1', 'add 2'], 'read = -1'), { isDirect: true })
    const release = vi.spyOn(direct, 'release').mockReturnValue()
    search.run(maxSteps)
    expect(valuesOf(release.mock.calls.flat())).toEqual([3])
  })
})
