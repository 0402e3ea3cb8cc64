/** Compares symmetry reduction on several workers with that in JavaScript, which sorts processes on one thread. */

import fc from 'fast-check'
import omit from 'lodash/omit.js'
import { afterEach, expect, it, vi } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../../core/testing/examples.ts'
import { check } from '../../check.ts'
import { type CheckResult, cell, cells, defineModel, ids, perId } from '../../index.ts'
import { withSettings } from '../../settings.ts'
import { checkWithResumes, comparableResult } from '../../testing/memory-journal.ts'
import { randomSymmetricModel } from '../../testing/random-symmetric-model.ts'
import { inJavaScript } from '../../testing/settings.ts'
import { SearchWorkerPool } from '../../wasm/worker-pool.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

const inParallel = { wasmFrom: 1, statesPerList: 0, statesPerWorker: 1, roundsMin: 0, roundStates: 3, threadsMax: 2, isPaced: false }

/** Omits the thread count, and the counts of slot values, which include permuted images that occur in no state. */
const comparable = (result: CheckResult): object => omit(comparableResult(result), 'slots', 'growing', 'workers')

/** Four counters, of which the last to be raised is remembered. A flaw makes the model asymmetric once the counters add up to 12. */
function counters(flaw: 'action raise' | 'boundary' | null) {
  const total = (counts: readonly number[]): number => counts.reduce((sum, count) => sum + count, 0)
  return defineModel({
    name: 'counters',
    about: 'Processes raise their counters',
    state: () => ({ count: cells(4, 0), last: cell(null as number | null) }),
    symmetry: () => ({ ids: ids(4), in: { count: perId(), last: 'id' } }),
    boundary: (s) => total([...s.count]) < (flaw === 'boundary' && s.last === 3 ? 13 : 12) + (flaw === 'boundary' ? 0 : 6),
    actions: (on) => ({
      raise: on.action({
        each: ids(4),
        when: (s, i) => (s.count[i] as number) < 6 && (flaw !== 'action raise' || i > 0 || total([...s.count]) < 12),
        then: (s, i) => {
          s.count[i] = (s.count[i] as number) + 1
          s.last = i
        },
      }),
    }),
    properties: (on) => ({ level: on.sometimes('all counters are 4', (s) => s.count.every((count) => count === 4)) }),
  })
}

it('gives the counts and traces of one thread on random models', () => {
  const explored = vi.spyOn(SearchWorkerPool.prototype, 'explore')
  const options = { symmetry: true, maxViolations: 3, maxStates: 300 }
  // The search of a small model can end before the workers start.
  const large = findExamples(
    fc.tuple(randomSymmetricModel(false)),
    1,
    ([{ model }]) => (check(model, withSettings(inJavaScript, options)).symmetry?.orbits ?? 0) > 50,
  )
  fc.assert(
    fc.property(randomSymmetricModel(false), ({ model }) => {
      const found = check(model, withSettings(inParallel, { ...options, workers: 2 }))
      expect(comparable(found)).toEqual(comparable(check(model, withSettings(inJavaScript, options))))
    }),
    withExamples(effort(10), large),
  )
  expect(explored).toHaveBeenCalled()
})

it('covers the unreduced search when a worker expands every round', () => {
  const model = counters(null)
  const found = check(model, withSettings({ ...inParallel, wasmFrom: 100, coordinatorExpands: false }, { symmetry: true, workers: 2 }))
  expect(found.workers).toBe(2)
  expect(comparable(found)).toEqual(comparable(check(model, withSettings(inJavaScript, { symmetry: true }))))
  expect(found.symmetry?.states).toBe(check(model).distinct)
})

it.each(['action raise', 'boundary'] as const)('detects that %s is asymmetric in a state that a worker expanded', (flaw) => {
  const explored = vi.spyOn(SearchWorkerPool.prototype, 'explore')
  const run = () =>
    check(counters(flaw), withSettings({ ...inParallel, wasmFrom: 80, coordinatorExpands: false }, { symmetry: true, workers: 2 }))
  expect(run).toThrow(`${flaw} behaves differently`)
  expect(explored).toHaveBeenCalled()
})

it.each([
  ['stay in shared memory', {}],
  ['spill to the journal', { sharedBytesMax: 8000 }],
])('resumes with the same result if the orbits %s', (_, setting) => {
  const model = counters(null)
  const found = checkWithResumes(
    model,
    withSettings({ ...inParallel, wasmFrom: 100, ...setting }, { symmetry: true, workers: 2 }),
    [150],
    true,
  )
  expect(comparable(found)).toEqual(comparable(check(model, withSettings(inJavaScript, { symmetry: true }))))
})
