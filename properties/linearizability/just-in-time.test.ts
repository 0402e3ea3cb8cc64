import { afterEach, describe, expect, it, vi } from 'vitest'
import type { Operation, Spec } from '../spec.ts'
import { parseHistoryLine } from '../testing/recorded.ts'
import { ConfigurationSet } from './configuration-set.ts'
import { JustInTimeLinearizer } from './just-in-time.ts'
import { SpecMachine } from './machine.ts'
import { LinearizationTree } from './paths.ts'
import { annotatedCell, cell, findGreatestFrontier, parseRounds, repeat, sampleCellHistories } from './testing/fixtures.ts'
import { witnessError } from './witness.ts'

interface Settings {
  /** The position before which to call 32 reads that are never legal. They push later operations into the second word of each mask. */
  readonly widensAt?: number
  /** Whether to switch before every event to a machine with other IDs. */
  readonly migrates?: boolean
}

const impossibleRead = parseRounds('read = 999')[0] as Operation

/** Processes a history until a return is stuck. `counts` has the number of configurations after each other return. */
function linearize(spec: Spec, operations: readonly Operation[], { widensAt, migrates }: Settings = {}) {
  let machine = new SpecMachine(spec)
  const search = new JustInTimeLinearizer(machine, [machine.stateId(0)], true)
  const events = operations.flatMap((operation) =>
    [operation.call, operation.return].filter(Number.isFinite).map((at) => ({ operation, at })),
  )
  const slots: number[] = []
  const counts: number[] = []
  let frontier = Number.POSITIVE_INFINITY
  for (const { operation, at } of events.sort((a, b) => a.at - b.at)) {
    if (migrates) {
      machine = new SpecMachine(spec)
      machine.stateId(at)
      machine.classId(operation)
      search.migrate(machine)
    }
    if (at === widensAt) for (let i = 0; i < 32; i++) search.call(-1, machine.classId(impossibleRead), Number.POSITIVE_INFINITY)
    const { id, return: end } = operation
    const classId = machine.classId(operation)
    if (at === end) {
      if (search.return(slots[id] as number, Number.POSITIVE_INFINITY) === 'stuck') {
        frontier = at
        break
      }
      counts.push(search.configurations)
    } else if (Number.isFinite(end)) slots[id] = search.call(id, classId, end)
    else if (!machine.observes(classId)) search.crash(id, classId)
  }
  const states = search.possibleStates().map((state) => machine.state(state))
  return { search, counts, frontier, states: states.sort(), order: search.longest().map((id) => operations[id] as Operation) }
}

afterEach(() => void vi.restoreAllMocks())

describe('the prunings of just-in-time linearization', () => {
  const growing: Spec = {
    ...cell,
    isTooLate: (state, { f, input, output }) => Number(state) > Number(f === 'cas' ? (input as number[])[0] : (output ?? Number.NaN)),
  }

  // The counts are exact, because a weaker pruning changes no verdict until a larger history exhausts the budget.
  it.each<[string, Spec, (string | string[])[], counts: number[], steps: number]>([
    ['merge the orders of commuting updates', cell, [['add 1', 'add 2', 'add 4']], [4, 2, 1], 13],
    ['try one order of equal updates', cell, [repeat(4, 'add 1')], [1, 1, 1, 1], 4],
    ['count equal crashed updates', cell, [...repeat(8, 'crashed add 1'), 'read = 8'], [1], 9],
    ['keep the configuration that used the fewest crashed updates', cell, [...repeat(5, 'crashed write #'), 'write 9'], [1], 31],
    ['skip a crashed update that changes nothing', cell, [...repeat(8, 'crashed add 0'), 'add 1'], [1], 2],
    ['linearize observers as soon as they are legal', cell, [['add 1', 'read = 0', ...repeat(3, 'read = 1')]], [1, 1, 1, 1, 1], 6],
    ['free overwritten writes', annotatedCell, [repeat(5, 'write #')], [1, 2, 3, 4, 5], 12],
    [
      'free overwritten writes after another update',
      annotatedCell,
      [['add 1', 'add 1', 'add 1'], repeat(2, 'write #')],
      [1, 1, 1, 1, 2],
      5,
    ],
    [
      'try a write early only for a waiting read',
      annotatedCell,
      [['write 1', 'write 2', 'write 0', 'read = 2', 'read = 0']],
      [2, 3, 3, 3, 3],
      8,
    ],
    ['free writes beside another update', annotatedCell, [['write 1', 'write 2', 'add 4']], [2, 4, 4], 16],
    [
      'spare a crashed write if a comparison does the same',
      annotatedCell,
      ['crashed cas [0,1]', 'crashed write 1', 'crashed cas [5,1]', 'read = 1', 'write 0', 'read = 1'],
      [1, 1, 1],
      8,
    ],
    ['use a crashed write if no comparison applies', annotatedCell, ['crashed write 1', 'crashed cas [5,1]', 'read = 1'], [1], 3],
    ['drop states that are too late for a read', growing, [['add 1', 'add 2', 'read = 2', 'read = 0']], [2, 1, 1, 1], 6],
    ['drop states that are too late for an update', growing, [['add 1', 'add 2', 'cas [2,3]']], [2, 1, 1], 8],
  ])('%s', (_, spec, rounds, counts, steps) => {
    const operations = parseRounds(...rounds)
    for (const migrates of [false, true]) {
      const run = linearize(spec, operations, { migrates })
      expect([run.counts, run.search.steps]).toEqual([counts, steps])
    }
    for (let widensAt = 0; widensAt < 2 * operations.length; widensAt++) {
      const run = linearize(spec, operations, { widensAt })
      expect([run.counts, witnessError(run.order, operations, spec, 0)]).toEqual([counts, null])
    }
  })

  it('take equal updates in order of return', () => {
    const { search, counts } = linearize(cell, parseHistoryLine('0 add 1, 1 add 1, 2 add 1, 3 add 1, 1 ok, 3 ok, 0 ok, 2 ok'))
    expect([search.longest(), counts]).toEqual([
      [1, 3, 0, 2],
      [1, 1, 1, 1],
    ])
  })
})

describe.each([
  ['without', cell],
  ['with', annotatedCell],
])('just-in-time linearization %s blind writes', (_, spec) => {
  function expectLegalOrder(operations: readonly Operation[], { order, frontier }: ReturnType<typeof linearize>): void {
    const returned = operations.filter((operation) => operation.return < frontier)
    expect(witnessError(order, returned, spec, 0)).toBeNull()
  }

  it('gets exactly as far as brute force, by a legal order', () => {
    for (const operations of sampleCellHistories()) {
      const run = linearize(spec, operations)
      expect(run.frontier).toBe(findGreatestFrontier(operations))
      expectLegalOrder(operations, run)
    }
  })

  it('reaches the same states if it widens its masks, migrates and compacts its paths', () => {
    const runs = sampleCellHistories().map((operations) => ({ operations, ...linearize(spec, operations) }))
    vi.spyOn(LinearizationTree.prototype, 'isFull', 'get').mockReturnValue(true)
    for (const [i, { operations, frontier, states }] of runs.entries()) {
      const run = linearize(spec, operations, { widensAt: i % 11, migrates: i % 2 === 0 })
      expect([run.frontier, run.states]).toEqual([frontier, states])
      expectLegalOrder(operations, run)
    }
  })

  it('uses each crashed update at most once, while more classes of them appear', () => {
    const rounds = repeat(9, '#').flatMap((value) => [`crashed write ${value}`, `read = ${value}`])
    for (const again of [1, 2, 4, 8]) {
      const operations = parseRounds(...rounds, `read = ${again}`)
      expect(linearize(spec, operations, { widensAt: 7 }).frontier).toBe(operations.at(-1)?.return)
    }
  })

  it('reports the longest order, and the states from before a return that is stuck', () => {
    const { search, states } = linearize(spec, parseRounds('pick [1,2]', ['read = -1', 'add 2', 'add 4']))
    expect([search.longest(), states, search.peak]).toEqual([[0, 2, 3], [1, 2], 8])
  })
})

describe('JustInTimeLinearizer', () => {
  it('pauses a return after the step limit, and resumes only a paused one', () => {
    const machine = new SpecMachine(cell)
    const search = new JustInTimeLinearizer(
      machine,
      [0, 1, 2, 3, 4].map((state) => machine.stateId(state)),
      false,
    )
    expect(() => search.resume(1)).toThrow('only after a paused return')
    const slot = search.call(0, machine.classId(parseRounds('add 1')[0] as Operation), 1)
    expect([search.return(slot, 1), search.configurations]).toEqual(['paused', 5 + 2])
    expect([search.resume(1), search.configurations]).toEqual(['paused', 5 + 4])
    expect([search.resume(1), search.configurations, search.peak]).toEqual(['done', 5, 10])
    expect(() => search.resume(1)).toThrow('only after a paused return')
  })

  it('reports the first of the longest orders, among at most 1,000 configurations', () => {
    const findLongest = (states: number): number[] =>
      linearize(cell, parseRounds(`pick [${repeat(states, '#')}]`, ['read = -1', 'cas [1,-2]', 'cas [1,-3]'])).search.longest()
    expect([2, 999, 1000].map(findLongest)).toEqual([[0, 2], [0, 2], [0]])
  })

  it('keeps the peak after the configurations have merged', () => {
    expect(linearize(cell, parseRounds('pick [1,2,3]', 'write 1', 'write 2')).search.peak).toBe(4)
  })

  it('reports whether an update has crashed', () => {
    expect(['write 1', 'crashed write 1'].map((text) => linearize(cell, parseRounds(text)).search.hasCrashed)).toEqual([false, true])
  })

  it('reuses slots, and widens its two sets only as needed', () => {
    const countBytes = (words: number, crashed: number): number =>
      2 * new ConfigurationSet(words, crashed).bytes + new LinearizationTree(true).bytes
    const histories = [repeat(40, 'add 1'), [repeat(33, 'add 1')], repeat(4, 'crashed add #'), repeat(5, 'crashed add #')]
    const bytes = histories.map((rounds) => linearize(cell, parseRounds(...rounds)).search.bytes)
    expect(bytes).toEqual([countBytes(1, 0), countBytes(2, 0), countBytes(1, 4), countBytes(1, 8)])
  })

  it('compacts its paths only if their tree is full', () => {
    const history = parseRounds(...repeat(200, 'add 1'))
    const { bytes } = linearize(cell, history).search
    vi.spyOn(LinearizationTree.prototype, 'isFull', 'get').mockReturnValue(true)
    expect(linearize(cell, history).search.bytes).toBeLessThan(bytes)
  })
})
