import fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { Budget } from '../../core/budget.ts'
import { effort } from '../../core/testing/effort.ts'
import type { Value } from '../../core/value.ts'
import { type Apply, defineSpec, type Operation, type Spec } from '../spec.ts'
import { register } from '../specs/index.ts'
import { isLinearizable } from '../testing/brute-force.ts'
import { histories, prefixAtReturn } from '../testing/histories.ts'
import { parseHistoryLine } from '../testing/recorded.ts'
import { untimed } from '../testing/workloads.ts'
import { verifyOperations } from '../verify.ts'
import { type CrashedPolicy, FirstSearch } from './first-search.ts'
import { cell, findGreatestFrontier, parseRounds, repeat, sampleCellHistories, useCollidingHashes } from './testing/fixtures.ts'
import { statesAfter, witnessError } from './witness.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 2026)
const unlimited = Number.MAX_SAFE_INTEGER

/** Runs the search to its end, and asserts that any order that it finds is a linearization. */
function search(operations: readonly Operation[], spec: Spec = cell, initial: Value = spec.initial, policies?: CrashedPolicy[]) {
  const result = new FirstSearch(operations, spec, initial, new Budget(), policies).run(unlimited)
  if (result?.verdict === 'holds') expect(witnessError(result.order, operations, spec, initial)).toBeNull()
  return result
}

/** Returns the number of calls to the specification with which the search refutes a history. */
function countCalls(operations: readonly Operation[]): number {
  const spies = Object.entries(cell.operations).map(([f, apply]) => [f, vi.fn(apply)] as const)
  expect(search(operations, { ...cell, operations: Object.fromEntries(spies) }, 0, ['all'])?.verdict).toBe('violated')
  return spies.reduce((sum, [, spy]) => sum + spy.mock.calls.length, 0)
}

function defineCell(write: Apply): Spec {
  return defineSpec<Value>({ name: 'cell', initial: null, operations: { ...register.operations, write }, observers: ['read'] })
}

describe('the first search', () => {
  it.each(untimed)('agrees with brute force on a $name, with and without observers', { tags: 'slow' }, (object) => {
    const { spec, initial = spec.initial } = object
    const bare: Spec = { ...spec, observers: new Set(), changesNothing: () => false, failuresChange: true }
    const shape = { processes: 4, ticks: 24, changes: 2, crashes: 7 }
    for (const operations of fc.sample(histories(object, shape), { seed, numRuns: effort(200) })) {
      const expected = isLinearizable(operations, spec, initial) ? 'holds' : 'violated'
      expect([spec, bare].map((one) => search(operations, one, initial)?.verdict)).toEqual([expected, expected])
    }
  })

  it.each([false, true])('gets exactly as far as brute force, by a legal order (colliding hashes: %s)', (collides) => {
    const samples = sampleCellHistories()
    if (collides) useCollidingHashes()
    for (const operations of samples) {
      const result = search(operations)
      const frontier = findGreatestFrontier(operations)
      expect(result?.verdict === 'violated' ? result.failing.return : Number.POSITIVE_INFINITY).toBe(frontier)
      if (result?.verdict !== 'violated') continue
      const returned = operations.filter((operation) => operation.return < frontier)
      expect(witnessError(result.longest, returned, cell, 0)).toBeNull()
      expect(statesAfter(result.longest, cell, 0).map(String)).toContain(result.states[0]?.state)
    }
  })

  it('uses a satisfied operation again if it has to change a later state', () => {
    const events = '0 write 0, 0 ok, 1 write 0, 2 write 1, 2 ok, 2 read, 2 ok 1, 2 read, 2 ok 0, 1 ok'
    expect(search(parseHistoryLine(events))).toMatchObject({ order: [0, 2, 3, 1, 4].map((id) => ({ id })) })
  })

  it('has no limit on the number of pending operations', () => {
    expect(search(parseRounds(repeat(200, 'write #'), 'read = 199'))?.verdict).toBe('holds')
  })

  it.each([
    ['each configuration of concurrent writes once', [repeat(8, 'write #')], 8 * 8 * 2 ** 6],
    ['no permutations of refusals', ['cas [9,9] = false', repeat(12, 'cas [#,0] = false')], 200],
    ['one order of equal crashed updates', repeat(10, 'crashed add 1'), 3 * 11],
    ['no crashed update that changes nothing', repeat(10, 'crashed cas [#,0]'), 15],
    ['no state again with more crashed updates', ['crashed add 1', 'crashed add -1', ...repeat(20, 'write 0')], 9 * 20],
  ])('tries %s', (_, rounds, maxCalls) => {
    expect(countCalls(parseRounds(...rounds, 'read = -9'))).toBeLessThanOrEqual(maxCalls)
  })

  it('visits a state again if it has used fewer crashed updates', () => {
    expect(search(parseRounds('crashed cas [1,2]', 'pick [1,2]', 'read = 2', 'write 1', 'read = 2'))?.verdict).toBe('holds')
  })

  // The amounts are powers of two, so a sum identifies the operations that took effect.
  it.each<[CrashedPolicy, number[]]>([
    ['recent', [0, 4, 8, 12, 16, 20, 24, 28]],
    ['isolated', [0, 1, 2, 4, 8, 12, 16, 20, 24, 28]],
    ['all', [...Array(32).keys()]],
  ])('reaches only the subsets of crashed operations that the policy %s allows', (policy, sums) => {
    const adds = [1, 2, 4, 8, 16].map((amount) => `crashed add ${amount}`)
    const verdictOf = (sum: number) => search(parseRounds(...adds, `read = ${sum}`, 'crashed add 64'), cell, 0, [policy])?.verdict
    expect([...Array(32).keys()].filter((sum) => verdictOf(sum) === 'holds')).toEqual(sums)
    expect(verdictOf(64)).toBe(policy === 'all' ? 'violated' : undefined)
  })

  it('pauses if it runs out of steps, however far it has come, and can be resumed', () => {
    const write = vi.fn((_: Value, value: Value) => ({ state: value }))
    const operations = parseRounds(...repeat(1000, 'write 0'), repeat(10, 'write #'), 'read = 1')
    const paused = new FirstSearch(operations, defineCell(write), null, new Budget())
    expect(paused.run(256)).toBeNull()
    expect(write.mock.calls.length).toBeLessThan(1000 + 1000)
    expect(paused.run(unlimited)?.verdict).toBe('holds')
  })

  it.each([
    ['its dead ends', [repeat(14, 'write #')]],
    ['its stack', repeat(3000, 'write #')],
  ])('gives up if %s would exceed the memory limit', (_, rounds) => {
    const limited = new FirstSearch(parseRounds(...rounds, 'read = -1'), cell, 0, new Budget({ megabytes: 0.25 }))
    expect([limited.run(unlimited), limited.hasGivenUp]).toEqual([null, true])
  })

  it('pauses at the time limit', () => {
    const late = new FirstSearch(parseRounds(...repeat(300, 'write #')), cell, 0, new Budget({ seconds: 0 }))
    expect([late.run(unlimited), late.hasGivenUp]).toEqual([null, false])
  })

  it.each<[string, Apply, string]>([
    ['modifies its state', (state) => ({ state: Object.assign(state ?? {}, { n: 1 }) as Value }), 'must not modify the state'],
    ['returns a state that is not plain data', () => ({ state: Number.NaN }), 'a state of cell is NaN'],
    ['misspells a field', () => ({ state: 1, result: 1 }), 'unknown field "result"'],
  ])('does not hide the error if the specification %s', (_, write, message) => {
    expect(() => verifyOperations(parseRounds(repeat(2, 'write #')), defineCell(write))).toThrow(message)
  })

  it('does not hide the error if an observer changes the state', () => {
    const spec = { ...defineCell(() => ({ state: 1 })), observers: new Set(['write']) }
    expect(() => verifyOperations(parseHistoryLine('0 write 1, 0 ok'), spec)).toThrow('is declared an observer but changes the state')
  })
})

describe('the explanation of a violation', () => {
  const padding = repeat(16, 'read = 0')

  function explain(...rounds: (string | string[])[]) {
    const { decision } = verifyOperations(parseRounds(...padding, ...rounds), cell)
    if (decision.verdict !== 'violated') throw new Error(decision.verdict)
    return { ...decision, core: decision.core.map(({ id }) => id - padding.length) }
  }

  it('has the updates that last made the result possible and impossible', () => {
    expect(explain('add 1', 'add 1', 'write 1', 'add 0', 'add 5', 'add 1', 'read = 1')).toMatchObject({
      core: [2, 4, 6],
      sentence: expect.stringMatching(
        /^no order explains read → 1 .* last possible before add 5 .*: in state 7, it would have returned 7$/,
      ),
    })
  })

  it('has an operation that saw the effect of that update, if the update had not returned', () => {
    expect(explain('write 1', 'crashed write 2', 'add 0', 'read = 2', 'read = 1')).toMatchObject({
      core: [0, 1, 3, 4],
      sentence: expect.stringMatching(/last possible before write 2.*, which read → 2 .* had already followed/),
    })
  })

  it('is minimized if no update made the result impossible before the call', () => {
    expect(explain(['cas [0,1] = true', 'cas [0,2] = true'])).toMatchObject({ isMinimal: true, core: [0, 1] })
  })

  it('has the last update if the result was never possible', () => {
    const { core, isMinimal } = explain('write 1', 'write 2', 'read = 2', 'read = 7')
    expect([core, isMinimal]).toEqual([[1, 3], undefined])
  })

  it('has the failing operation, and a prefix that brute force refutes', () => {
    // The reads of another key make the history too long to be minimized by default.
    const others = parseRounds(...padding).map((operation) => ({ ...operation, key: 'other' }))
    // Few random histories have a stale result, and those of some seeds have none.
    const stale = parseRounds('write 1', 'add 5', 'add 1', 'read = 1')
    let explained = 0
    for (const operations of [stale, ...sampleCellHistories()]) {
      const { decision } = verifyOperations([...operations, ...others], cell)
      if (decision.verdict !== 'violated') continue
      const last = operations.find((operation) => operation.return + 1 === decision.prefix) as Operation
      expect(isLinearizable(prefixAtReturn(operations, last), cell, 0)).toBe(false)
      expect(decision.core.map(({ id }) => id)).toContain(decision.failing?.id)
      if (decision.sentence.includes('last possible')) explained++
    }
    expect(explained).toBeGreaterThan(0)
  })

  it('has a prefix that includes the outcomes of pending updates', () => {
    const events = '0 write 1, 0 ok, 0 write 2, 0 ok, 1 cas [2,1], 0 read, 0 ok 1, 0 write 3, 0 ok, 1 ok false, 0 read, 0 ok 3'
    const { decision } = verifyOperations(parseHistoryLine(`${'0 read, 0 ok 0, '.repeat(16)}${events}`), cell)
    expect(decision).toMatchObject({ failing: { id: 19 }, prefix: 32 + 10 })
  })
})
