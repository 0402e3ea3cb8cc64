import fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { log, type Operation, register, type Spec, set, verifyOperations } from '../index.ts'
import { levels } from './index.ts'
import { sessionLevels } from './names.ts'
import { withBudget } from './problem.ts'
import { listPredecessors } from './session-order.ts'

const base = { process: 0, key: undefined, f: 'read', input: null, output: null, completion: 'ok' } as const

it('barriers order exactly the calls of a client that do not overlap, with at most three edges per call', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(1), fc.nat(12)), { maxLength: 40, size: 'max' }), (calls) => {
      const operations = calls.map(
        ([process, length], id): Operation => ({ ...base, id, process, call: 2 * id, return: 2 * (id + length) + 1 }),
      )
      const before = listPredecessors(operations)
      expect(before.flat().length).toBeLessThanOrEqual(3 * calls.length)
      for (const { id, process, call } of operations) {
        const ancestors = new Set(before[id])
        for (const node of ancestors) for (const parent of before[node] ?? []) ancestors.add(parent)
        expect(operations.map((other) => ancestors.has(other.id))).toEqual(
          operations.map((other) => other.process === process && other.return < call),
        )
      }
    }),
  )
})

describe.each<[string, unknown, readonly string[]]>([
  ['registers', register, [...sessionLevels, 'causal', 'causal-convergence', 'pram']],
  ['sets', set, sessionLevels],
])('batches of parallel calls on %s', (_, spec, names) => {
  /** Checks four batches that update and read every key in turn, and returns the steps that the check has counted. */
  function countSteps(level: string, width: number): number {
    const operations = Array.from({ length: 4 * width }, (_, id): Operation => {
      const batch = Math.floor(id / width)
      const update = { f: spec === set ? 'add' : 'write', input: batch + 1 }
      const read = { output: spec === set ? [...new Set([1, batch])] : batch }
      return {
        ...base,
        ...(batch % 2 === 0 ? update : read),
        id,
        key: id % width,
        call: id + batch * width,
        return: id + (batch + 1) * width,
      }
    })
    const problem = withBudget({ spec: spec as Spec, initial: (spec as Spec).initial, operations, limits: { megabytes: 8, seconds: 600 } })
    const spend = vi.spyOn(problem.budget, 'spend')
    expect(levels[level]?.decide(problem).verdict).toBe('holds')
    return spend.mock.calls.reduce((sum, [steps]) => sum + steps, 0)
  }

  it.each(names)('cost linear work and little memory under %s', { tags: 'slow' }, (level) => {
    expect(countSteps(level, 600)).toBeLessThanOrEqual(2.1 * countSteps(level, 300))
  })
})

it('a wide batch of reads does not hide reordered appends that only their session orders', () => {
  const operations: Operation[] = [
    { ...base, id: 0, f: 'append', input: 1, output: undefined, call: 0, return: 2, sessionReturn: 0.5 },
    { ...base, id: 1, f: 'append', input: 2, output: undefined, call: 1, return: 3 },
    ...Array.from({ length: 300 }, (_, i) => ({ ...base, id: 2 + i, process: 1, output: [2, 1], call: 4 + i, return: 304 + i })),
  ]
  expect(verifyOperations(operations, log, { level: 'monotonic-writes' }).verdict).toBe('violated')
})

it.each([
  [1, { verdict: 'violated' }],
  [300, { verdict: 'unknown', limit: 'memory' }],
])('a scan of parallel lookups, of which %i are stale, stays within its memory limit', (staleCount, decision) => {
  const createBatch = (batch: number, describe: (i: number) => Partial<Operation>): Operation[] =>
    Array.from({ length: 300 }, (_, i) => ({
      ...base,
      f: 'contains',
      id: 300 * batch + i,
      call: 600 * batch + i,
      return: 600 * batch + 300 + i,
      ...describe(i),
    }))
  const operations = [
    ...createBatch(0, (i) => ({ f: 'add', input: i })),
    ...createBatch(1, (i) => ({ f: 'add', input: 300 + i })),
    ...createBatch(2, (i) => ({ input: 300 + i, output: true })),
    ...createBatch(3, (i) => ({ input: 300 + i, output: i >= staleCount })),
    ...createBatch(4, (i) => ({ input: i, output: i > 0 })),
  ]
  expect(verifyOperations(operations, set, { level: 'monotonic-writes', memoryBytes: 4 * 2 ** 20 }).decision).toMatchObject(decision)
})
