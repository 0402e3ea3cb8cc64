/** Tests how search.ts divides work, time and memory among the searches, and what it reports. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Budget } from '../../core/budget.ts'
import type { Operation, Spec } from '../spec.ts'
import { counter, register } from '../specs/index.ts'
import { parseHistoryLine } from '../testing/recorded.ts'
import { DepthFirstLinearizer } from './depth-first.ts'
import { FirstSearch } from './first-search.ts'
import { GuidedSearch } from './guided.ts'
import { JustInTimeLinearizer } from './just-in-time.ts'
import { SpecMachine } from './machine.ts'
import type { Refutation } from './result.ts'
import { isRefutedByBounds, LinearizationSearch, searchOneTurn, searchWithOptional, statesAt } from './search.ts'
import { StateBounds } from './state-bounds.ts'
import { annotatedCell, cell, entriesOf, parseRounds, repeat } from './testing/fixtures.ts'

/** A bundled specification without `access`, to which only the searches with interning apply. */
const plainRegister: Spec = { ...register, access: null }
/** Enough operations that a history with one more is not small. */
const padding = repeat(200, 'write 0')
const firstTurn = 2 ** 16

function createSearch(spec: Spec, operations: readonly Operation[], budget: Budget = new Budget()): LinearizationSearch {
  return new LinearizationSearch(spec, operations, 0, budget)
}

/** Makes a search spend all the steps that it is given without progress. Returns a function that lists the steps of each instance. */
function stall(type: typeof JustInTimeLinearizer | typeof DepthFirstLinearizer): () => number[] {
  const instances = new Set<{ steps: number }>()
  function spend(this: { steps: number }, limit: number): 'paused' {
    instances.add(this)
    this.steps += Math.max(1, limit)
    return 'paused'
  }
  if (type === DepthFirstLinearizer) vi.spyOn(DepthFirstLinearizer.prototype, 'run').mockImplementation(spend)
  else vi.spyOn(JustInTimeLinearizer.prototype, 'resume').mockImplementation(spend)
  return () => [...instances].map(({ steps }) => steps)
}

afterEach(() => void vi.restoreAllMocks())

describe('the choice of a search', () => {
  it.each<[string, string, Spec, string[], string]>([
    ['just-in-time linearization', 'a small register history', register, [...padding.slice(1), 'read = 1'], 'violated'],
    ['stale read detection', 'a long register history', register, ['write 1', ...padding, 'read = 1'], 'violated'],
    ['value-guided search', 'a long register history', register, [...padding, 'read = 0'], 'holds'],
    ['just-in-time linearization', 'a small custom history', cell, padding, 'holds'],
    ['just-in-time linearization', 'a long custom history', cell, [...padding, 'add 1'], 'holds'],
    ['just-in-time linearization', 'a long custom history with access', annotatedCell, [...padding, 'add 1'], 'holds'],
    ['just-in-time linearization', 'a long history of a bundled type', plainRegister, [...padding, 'read = 0'], 'holds'],
  ])('is %s for %s', (algorithm, _, spec, rounds, verdict) => {
    const operations = parseRounds(...rounds)
    const evidence = verdict === 'holds' ? { order: operations } : { failing: operations.at(-1) }
    expect(searchOneTurn(spec, operations, 0, new Budget())).toMatchObject({ algorithm, verdict, ...evidence })
  })

  it('falls back on sums and on the state approximation if the complete searches stall', () => {
    stall(JustInTimeLinearizer)
    stall(DepthFirstLinearizer)
    expect(createSearch(counter as unknown as Spec, parseRounds('add 2', 'read = 2')).run()?.verdict).toBe('holds')
    const operations = parseRounds('write 1', 'write 2', 'read = 1')
    const expected = { verdict: 'violated', algorithm: 'state approximation', failing: operations[2], longest: [], states: [] }
    expect(createSearch(plainRegister, operations).run()).toEqual(expected)
  })

  it('prefers recent crashed operations without interning', () => {
    const operations = parseRounds(...padding, 'crashed write 1', 'crashed add 1', 'read = 1')
    expect(createSearch(cell, operations).run()).toMatchObject({ order: operations.toSpliced(200, 1) })
  })

  it('passes each operation to just-in-time linearization once, as either a call or a crash', () => {
    const [call, crash] = [vi.spyOn(JustInTimeLinearizer.prototype, 'call'), vi.spyOn(JustInTimeLinearizer.prototype, 'crash')]
    const operations = parseRounds('read = 0', 'crashed write 1', 'read = 0')
    expect(createSearch(plainRegister, operations).run()).toMatchObject({ order: [operations[0], operations[2]] })
    expect([call, crash].map(({ mock }) => mock.calls.map(([index]) => index))).toEqual([[0, 2], [1]])
  })

  it('simplifies only crashed operations', () => {
    const spec: Spec = { ...cell, simplified: () => (operation) => ({ ...operation, input: -1 }) }
    const search = createSearch(spec, parseRounds(...repeat(5, 'crashed write #'), 'write 7', 'read = 7'))
    expect([search.run()?.verdict, search.machine.classCount]).toEqual(['holds', 3])
  })

  it('stores no state that the specification prunes', () => {
    const search = createSearch({ ...cell, prune: () => (state) => state === 2 }, parseRounds('pick [1,2,3]', 'read = 2'))
    expect([search.run()?.verdict, search.machine.stateCount]).toEqual(['holds', 2])
  })
})

describe('turns', () => {
  it('double up to a limit, and continue the same searches', () => {
    const [justInTime, depthFirst] = [stall(JustInTimeLinearizer), stall(DepthFirstLinearizer)]
    const guided = vi.spyOn(GuidedSearch.prototype, 'run').mockReturnValue(null)
    const bounds = vi.spyOn(StateBounds.prototype, 'run')
    const search = createSearch(register, parseRounds('write 1', 'read = 1'))
    const turns = [1, 2, 4, 8, 16, 32, 64, 64].map((factor) => factor * firstTurn)
    let total = 0
    for (const turn of turns) {
      total += turn
      expect([search.run(), search.exhausted()]).toEqual([null, null])
      // The turn for evidence pauses twice, because the call earned free steps.
      expect([justInTime(), depthFirst()]).toEqual([[2 * 1024 + total], [total]])
    }
    expect(guided.mock.calls.flat()).toEqual(turns.flatMap((turn) => [2 * turn, 2 * turn]))
    expect(bounds.mock.calls.flat()).toEqual(turns.map((turn) => 8 * turn))
    expect(new Set([...guided.mock.contexts, ...bounds.mock.contexts]).size).toBe(2)
  })

  it.each([
    [3, [1, 2]],
    [4, [0.5, 0.5, 1, 1]],
  ])('are shared among the policies for %i crashed operations', (crashes, shares) => {
    stall(JustInTimeLinearizer)
    stall(DepthFirstLinearizer)
    const direct = vi.spyOn(FirstSearch.prototype, 'run').mockReturnValue(null)
    const search = createSearch(cell, parseRounds(...repeat(crashes, 'crashed write #'), 'read = 1'))
    expect([search.run(), search.run()]).toEqual([null, null])
    expect(direct.mock.calls.flat()).toEqual(shares.map((share) => share * firstTurn))
    expect(new Set(direct.mock.contexts).size).toBe(shares.length / 2)
  })

  it('charge a step for every 32 bytes of new states', () => {
    const search = createSearch(plainRegister, parseRounds('write 1'))
    const grow = (): 'paused' => {
      search.machine.bytes += (32 * firstTurn) / 3.5
      return 'paused'
    }
    const justInTime = vi.spyOn(JustInTimeLinearizer.prototype, 'resume').mockImplementation(grow)
    const depthFirst = vi.spyOn(DepthFirstLinearizer.prototype, 'run').mockImplementation(grow)
    // The states count as many small ones, because large ones are processed in smaller portions.
    vi.spyOn(search.machine, 'stateCount', 'get').mockReturnValue(firstTurn)
    search.run()
    expect([justInTime.mock.calls.length, depthFirst.mock.calls.length]).toEqual([4, 4])
  })
})

describe('the time limit', () => {
  it('stops each search at its first pause, and is reported with the progress', () => {
    const depthFirst = stall(DepthFirstLinearizer)
    const search = createSearch(plainRegister, parseRounds(...repeat(1200, 'write 0'), repeat(11, 'write #')), new Budget({ seconds: 0 }))
    expect([search.run(), depthFirst()]).toEqual([null, [4096]])
    expect(search.exhausted()).toEqual({
      verdict: 'unknown',
      algorithm: 'just-in-time linearization and depth-first search',
      limit: 'time',
      reached: expect.stringMatching(/^1,200 of 1,211 completed operations linearized, \d,\d{3} candidate configurations$/),
    })
  })

  it('is checked every 4,096 events if no return pauses', () => {
    stall(DepthFirstLinearizer)
    const operations = parseRounds(...repeat(4100, 'read = 0'))
    const onCheck = vi.fn()
    expect(createSearch(plainRegister, operations, new Budget({}, onCheck)).run()?.verdict).toBe('holds')
    expect(onCheck).toHaveBeenCalledTimes(2)
    const search = createSearch(plainRegister, operations, new Budget({ seconds: 0 }))
    expect([search.run(), search.exhausted()?.reached]).toEqual([null, expect.stringMatching(/^2,048 of 4,100 /)])
  })

  it.each([
    ['every 4,096 steps if states are small', 1, 0, 4096],
    ['after every step if states are large', 2000, 0, 1],
    ['until it passes if states are large', 2000, 0.01, 10],
  ])('is checked %s', (_, length, seconds, steps) => {
    const justInTime = stall(JustInTimeLinearizer)
    const found = statesAt(new SpecMachine(cell), parseRounds('write 1'), 'x'.repeat(length), [1, 2], new Budget({ seconds }))
    expect([[...found.keys()], justInTime()]).toEqual([[1], [steps]])
  })
})

describe('the memory limit', () => {
  const limitTo = (bytes: number): Budget => new Budget({ megabytes: bytes / 2 ** 20 })

  it.each([
    [0, false],
    [1, true],
  ])('gives half to just-in-time linearization and its states: an excess of %i', (excess, isStopped) => {
    const justInTime = stall(JustInTimeLinearizer)
    vi.spyOn(DepthFirstLinearizer.prototype, 'run').mockReturnValue('full')
    const search = createSearch(plainRegister, parseRounds('write 0'), limitTo(2000))
    vi.spyOn(JustInTimeLinearizer.prototype, 'bytes', 'get').mockReturnValue(1000 - search.machine.bytes + excess)
    expect([search.exhausted(), search.run(), search.run()]).toEqual([null, null, null])
    expect([justInTime(), search.exhausted()?.limit]).toEqual(isStopped ? [[4096], 'memory'] : [[4096 + 3 * firstTurn], undefined])
  })

  it.each([1, 2000])('is first checked after 4,096 steps, with a state of length %i', (length) => {
    const justInTime = stall(JustInTimeLinearizer)
    expect([searchOneTurn(plainRegister, parseRounds('write 0'), 'x'.repeat(length), limitTo(200 + 3 * length)), justInTime()]).toEqual([
      null,
      [4096],
    ])
  })

  // An empty visited set takes 5,120 bytes, and the state 0 takes 153.
  it('gives half to the visited set of the depth-first search', () => {
    stall(JustInTimeLinearizer)
    const verdicts = [10_240, 10_239].map((bytes) => createSearch(plainRegister, parseRounds('write 0'), limitTo(bytes)).run()?.verdict)
    expect(verdicts).toEqual(['holds', undefined])
  })

  it.each([
    [153, [firstTurn], undefined],
    [152, [4096], 'memory'],
  ])('of %i bytes stops the depth-first search only if it cannot hold the states', (bytes, steps, limit) => {
    stall(JustInTimeLinearizer)
    const depthFirst = stall(DepthFirstLinearizer)
    const search = createSearch(plainRegister, parseRounds('write 0'), limitTo(bytes))
    expect([search.run(), depthFirst(), search.exhausted()?.limit]).toEqual([null, steps, limit])
  })

  it('stops just-in-time linearization even if no return pauses', () => {
    const search = createSearch(plainRegister, parseRounds(...repeat(1000, 'write #')), limitTo(2000))
    expect([search.run(), search.exhausted()?.limit]).toEqual([null, 'memory'])
  })
})

describe('a refutation', () => {
  it.each([
    ['just-in-time linearization', [], cell],
    ['the depth-first search with interning', [JustInTimeLinearizer], annotatedCell],
    ['the depth-first search without interning', [JustInTimeLinearizer], cell],
  ])('by %s has the first failing return, the order before it and ten states', (_, stalled, spec) => {
    stalled.forEach(stall)
    const operations = parseHistoryLine(`0 pick [${repeat(12, '#0')}], 0 ok, 0 read, 1 read, 2 read, 1 ok -1, 0 ok -2, 2 ok -3`)
    expect(createSearch(spec, operations).run()).toMatchObject({
      verdict: 'violated',
      failing: operations[2],
      longest: [operations[0]],
      states: repeat(10, '#0').map((state) => ({ state, refusal: `it would have returned ${state}` })),
    })
  })

  it.each([
    [1024, repeat(1024, '#').map(Number)],
    [1025, undefined],
  ])('without interning lists up to 1,024 earlier states, given %i', (count, expected) => {
    const refutation = createSearch(cell, parseRounds(...padding, `pick [${repeat(count, '#')}]`, 'read = -1')).run() as Refutation
    const states = refutation.statesAt?.([400, 402], new Budget())
    expect([states?.get(400), states?.get(402)]).toEqual([[0], expected])
  })
})

describe('the searches for minimization', () => {
  it.each([
    [10, 'holds'],
    [11, 'holds'],
    [15, 'holds'],
    [1, 'violated'],
    [16, 'violated'],
  ])('may skip an optional operation and ignore its result, from any start: a read of %i %s', (value, verdict) => {
    const operations = parseRounds('cas [0,1] = false', 'add 10', `read = ${value}`)
    expect(searchWithOptional(new SpecMachine(cell), operations, ({ id }) => id === 0, [0, 5], new Budget())?.verdict).toBe(verdict)
  })

  it('list the states before each position up to a violation, without a limit on returns that do not pause', () => {
    const operations = parseRounds('pick [1,2]', 'read = 2', 'read = 1')
    const found = statesAt(new SpecMachine(cell), operations, 0, [1, 2, 3, 4, 6, 7], new Budget({ seconds: 0 }))
    expect(Object.fromEntries(found)).toEqual({ 1: [0], 2: [1, 2], 3: [1, 2], 4: [2] })
  })

  it.each([
    [2, 1, true],
    [1, 1, false],
    [2, 0, false],
  ])('refute only a violation by bounds, and only in time: a read of %i with %i seconds', (value, seconds, isRefuted) => {
    const machine = new SpecMachine(cell)
    const entries = entriesOf(machine, parseRounds('write 1', `read = ${value}`))
    expect(isRefutedByBounds(machine, entries, 0, new Budget({ seconds }))).toBe(isRefuted)
  })
})
