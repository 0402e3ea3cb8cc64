/** Tests each complete search alone, on histories that need more than one word of each bitset, pausing after every step. */
import fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Budget } from '../../core/budget.ts'
import { effort } from '../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../core/testing/examples.ts'
import { keyOf, type Value } from '../../core/value.ts'
import type { Operation, Spec } from '../spec.ts'
import { register } from '../specs/register.ts'
import { histories } from '../testing/histories.ts'
import { untimed } from '../testing/workloads.ts'
import { DepthFirstLinearizer } from './depth-first.ts'
import { JustInTimeLinearizer } from './just-in-time.ts'
import { SpecMachine } from './machine.ts'
import { LinearizationTree } from './paths.ts'
import { depthFirstName } from './result.ts'
import { LinearizationSearch, searchOneTurn, statesAt } from './search.ts'
import { statesAfter, witnessError } from './witness.ts'

/** Returns a linearization as indexes of `operations`, or null if there is none. */
type Linearize = (operations: readonly Operation[], spec: Spec, initial: Value) => readonly number[] | null

/** Brute force, made feasible for long histories by visiting each configuration once. */
function hasLinearization(remaining: readonly Operation[], spec: Spec, state: Value, visited = new Set<string>()): boolean {
  const deadline = Math.min(...remaining.map((operation) => operation.return))
  if (deadline === Number.POSITIVE_INFINITY) return true
  const minimal = remaining.filter(({ call }) => call < deadline)
  const key = keyOf([state, minimal.map(({ id }) => id)])
  if (visited.has(key)) return false
  visited.add(key)
  return minimal.some((operation) => {
    const rest = remaining.filter((other) => other !== operation)
    return statesAfter([operation], spec, state).some((next) => hasLinearization(rest, spec, next, visited))
  })
}

const searchDepthFirst: Linearize = (operations, spec, initial) => {
  const machine = new SpecMachine(spec)
  const entries = operations.map((operation) => ({ ...operation, classId: machine.classId(operation) }))
  const search = new DepthFirstLinearizer(machine, entries, [machine.stateId(initial)], 2 ** 26)
  let status = search.run(0)
  while (status === 'paused') status = search.run(0)
  return status === 'holds' ? search.witness() : null
}

const searchJustInTime: Linearize = (operations, spec, initial) => {
  let machine = new SpecMachine(spec)
  const search = new JustInTimeLinearizer(machine, [machine.stateId(initial)], true)
  const events = operations.flatMap((operation, index) =>
    [operation.call, operation.return].filter(Number.isFinite).map((at) => ({ operation, index, at })),
  )
  const padding = operations.filter(({ f }) => spec.observers.has(f))[1]
  const slots: number[] = []
  for (const { operation, index, at } of events.sort((a, b) => a.at - b.at)) {
    if (at % 16 === 15) {
      machine = new SpecMachine(spec)
      search.migrate(machine)
    }
    const classId = machine.classId(operation)
    if (at === operation.return) {
      let status = search.return(slots[index] as number, 0)
      while (status === 'paused') status = search.resume(0)
      if (status === 'stuck') return null
    } else if (Number.isFinite(operation.return)) slots[index] = search.call(index, classId, operation.return)
    else if (!machine.observes(classId)) search.crash(index, classId)
    // Observers that never return constrain nothing, and push later operations into the second word.
    if (at === padding?.call && !machine.definesIsTooLate)
      for (let i = 0; i < 31; i++) search.call(operations.length, classId, Number.POSITIVE_INFINITY)
  }
  return search.longest().filter((index) => index < operations.length)
}

afterEach(() => void vi.restoreAllMocks())

describe.each([
  ['long histories', { processes: 4, ticks: 200, changes: 3, crashes: 41 }],
  ['histories with many crashes', { processes: 4, ticks: 44, changes: 3, crashes: 5 }],
])('on %s', { tags: 'slow' }, (_, shape) => {
  it.each(untimed.filter(({ spec }) => /^(register|cas-register|mutex)$/.test(spec.name)))(
    'all searches agree with brute force for a $name',
    (object) => {
      const { spec, initial = spec.initial } = object
      const verdicts = new Set<boolean>()
      const generated = histories(object, shape)
      const examples = [true, false].flatMap((holds) => findExamples(generated, 1, (one) => hasLinearization(one, spec, initial) === holds))
      for (const operations of fc.sample(generated, withExamples(effort(60), examples))) {
        const holds = hasLinearization(operations, spec, initial)
        verdicts.add(holds)
        expect(searchOneTurn(spec, operations, initial, new Budget())?.verdict).toBe(holds ? 'holds' : 'violated')
        for (const linearize of [searchDepthFirst, searchJustInTime]) {
          const order = linearize(operations, spec, initial)?.map((index) => operations[index] as Operation)
          expect(order !== undefined, linearize.name).toBe(holds)
          if (order !== undefined) expect(witnessError(order, operations, spec, initial), linearize.name).toBeNull()
        }
      }
      expect(verdicts.size).toBe(2)
    },
  )
})

describe('eight concurrent writes before a read', () => {
  const values = [0, 1, 2, 3, 4, 5, 6, 7]
  // Without `access`, no shortcut for registers applies.
  const spec: Spec = { ...register, access: null }

  function createHistory(output: number): Operation[] {
    const common = { key: undefined, completion: 'ok' } as const
    const writes = values.map((id) => ({ ...common, id, process: id, f: 'write', input: id, output: undefined, call: id, return: 8 + id }))
    return [...writes, { ...common, id: 8, process: 0, f: 'read', input: null, output, call: 16, return: 17 }]
  }

  function fillJustInTimeMemory(): void {
    vi.spyOn(JustInTimeLinearizer.prototype, 'return').mockReturnValue('paused')
    vi.spyOn(JustInTimeLinearizer.prototype, 'bytes', 'get').mockReturnValue(Number.POSITIVE_INFINITY)
  }

  it('can leave any of their values until the read returns', () => {
    const states = statesAt(new SpecMachine(spec), createHistory(3), null, [0, 16, 18], new Budget())
    expect([...states.values()].map((possible) => possible.toSorted())).toEqual([[null], values, [3]])
  })

  it('have a valid linearization if the paths are compacted after every return', () => {
    vi.spyOn(LinearizationTree.prototype, 'isFull', 'get').mockReturnValue(true)
    const history = createHistory(3)
    const order = searchJustInTime(history, spec, null)?.map((index) => history[index] as Operation)
    expect(witnessError(order ?? [], history, spec, null)).toBeNull()
  })

  // One turn is too short for all 8! orders, so the refutation needs the visited set.
  it.each([
    [3, { verdict: 'holds' }],
    [9, { verdict: 'violated', failing: { f: 'read' } }],
  ])('of %i are decided depth-first if just-in-time linearization runs out of memory', (output, expected) => {
    fillJustInTimeMemory()
    expect(searchOneTurn(spec, createHistory(output), null, new Budget())).toMatchObject({ ...expected, algorithm: depthFirstName })
  })

  it('are undecided if both searches run out of memory', () => {
    fillJustInTimeMemory()
    vi.spyOn(DepthFirstLinearizer.prototype, 'run').mockReturnValueOnce('full')
    const search = new LinearizationSearch(spec, createHistory(3), null, new Budget())
    expect(search.run()).toBeNull()
    expect(search.exhausted()).toMatchObject({ verdict: 'unknown', limit: 'memory', reached: expect.stringMatching(/^0 of 9 /) })
    expect(search.machine.bytes).toBeGreaterThan(0)
  })
})
