/**
 * Compares symmetry reduction in WebAssembly, which tries all permutations, with that in JavaScript, which sorts processes.
 *
 * For a longer run: FUZZ_SEED=7 EFFORT=50 npx vitest run checker/reduction/symmetry/compiled.exhaustive.test.ts
 */

import fc from 'fast-check'
import omit from 'lodash/omit.js'
import { afterEach, expect, it, vi } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../../core/testing/examples.ts'
import { check } from '../../check.ts'
import { type CheckResult, cell, cells, defineModel, ids, perId } from '../../index.ts'
import { withSettings } from '../../settings.ts'
import { DiskCanonicalSet } from '../../store/disk-canonical-set.ts'
import { checkWithResumes, comparableResult, forceFingerprintIndex } from '../../testing/memory-journal.ts'
import { randomSymmetricModel } from '../../testing/random-symmetric-model.ts'
import { inJavaScript, inWebAssembly } from '../../testing/settings.ts'
import { WasmExternalSet } from '../../wasm/external-set.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

const options = { symmetry: true, maxViolations: 3, maxStates: 300 }

/** Omits the counts of slot values, which include permuted images that occur in no state. */
const comparable = (result: CheckResult): object => omit(comparableResult(result), 'slots', 'growing')

it.each([
  { ...inWebAssembly, roundStates: 1 },
  { ...inWebAssembly, roundStates: 3, windowStates: 1 },
  { ...inWebAssembly, roundStates: 256, hasSleepSets: false },
  { ...inWebAssembly, wasmFrom: 10, roundStates: 7 },
])('matches JavaScript on random models: from $wasmFrom states, $roundStates per round', (setting) => {
  // The search of a small model can end before WebAssembly takes over.
  const large = findExamples(
    fc.tuple(randomSymmetricModel(false)),
    1,
    ([{ model }]) => (check(model, withSettings(inJavaScript, options)).symmetry?.orbits ?? 0) > 50,
  )
  const expanded = vi.spyOn(WasmExternalSet.prototype, 'reach')
  fc.assert(
    fc.property(randomSymmetricModel(false), ({ model }) => {
      const found = check(model, withSettings(setting, options))
      expect(comparable(found)).toEqual(comparable(check(model, withSettings(inJavaScript, options))))
    }),
    withExamples(effort(15), large),
  )
  expect(expanded).toHaveBeenCalled()
})

it.each([
  ['in the compiled loop', { ...inWebAssembly, wasmFrom: 5, windowStates: 2 }, true],
  ['with forms that are known by an index', { ...inWebAssembly, ...forceFingerprintIndex, wasmFrom: 5 }, true],
  ['in JavaScript', inJavaScript, true],
  ['in JavaScript, with states that stay in the journal', { ...inJavaScript, windowStates: 1 }, true],
  ['with states that are there before the loop takes over', { ...inWebAssembly, wasmFrom: 20, windowStates: 1 }, true],
  ['from a journal that cannot be read again', { ...inWebAssembly, wasmFrom: 5, windowStates: 2 }, false],
])('a resumed symmetric search matches an uninterrupted one: %s', (_, setting, hasStore) => {
  fc.assert(
    fc.property(randomSymmetricModel(false), fc.array(fc.integer({ min: 1, max: 100 }), { maxLength: 3 }), ({ model }, ends) => {
      const found = checkWithResumes(model, withSettings(setting, options), ends, hasStore)
      expect(comparable(found)).toEqual(comparable(check(model, withSettings(inJavaScript, options))))
    }),
    { numRuns: effort(15) },
  )
})

/** A model whose packed states keep widening until they are too wide for WebAssembly. */
const clocks = defineModel({
  name: 'clocks',
  about: 'Processes that pass a token, and note when they had it last',
  state: () => ({ holder: cell(null as number | null), had: cells(3, 0), time: cell(0), copies: cells(9, 0) }),
  symmetry: () => ({ ids: ids(3), in: { holder: 'id', had: perId() } }),
  actions: (on) => ({
    take: on.action({
      each: ids(3),
      when: (s, i) => s.time < 300 && s.holder !== i && s.had.every((had, j) => j === i || had > s.time - 3),
      then: (s, i) => {
        s.holder = i
        s.had[i] = ++s.time
        for (const copy of ids(9)) s.copies[copy] = s.time
      },
    }),
  }),
  properties: (on) => ({ late: on.sometimes('it is late', (s) => s.time === 300) }),
})

it('moves the orbits back to JavaScript when the states become too wide for WebAssembly', () => {
  const handedBack = vi.spyOn(WasmExternalSet.prototype, 'plain')
  const found = check(clocks, withSettings(inWebAssembly, { symmetry: true }))
  expect(handedBack).toHaveBeenCalledOnce()
  expect(found.symmetry?.states).toBe(check(clocks).distinct)
  expect(comparable(found)).toEqual(comparable(check(clocks, withSettings(inJavaScript, { symmetry: true }))))
})

it('keeps the orbits in the journal after the states become too wide for WebAssembly', () => {
  const flushed = vi.spyOn(DiskCanonicalSet.prototype, 'flush')
  const found = checkWithResumes(clocks, withSettings({ ...inWebAssembly, windowStates: 1 }, { symmetry: true }), [], true)
  expect(flushed).toHaveBeenCalled()
  expect(comparable(found)).toEqual(comparable(check(clocks, withSettings(inJavaScript, { symmetry: true }))))
})

it.each(['action take', 'boundary'])('detects that %s is asymmetric when that shows only after WebAssembly has taken over', (what) => {
  const model = defineModel({
    name: 'late',
    about: 'Time passes until one of two processes takes a token',
    state: () => ({ time: cell(0), holder: cell(null as number | null) }),
    symmetry: () => ({ ids: ids(2), in: { holder: 'id' } }),
    boundary: (s) => what !== 'boundary' || s.time < 40 || s.holder !== 0,
    actions: (on) => ({
      tick: on.action({
        when: (s) => s.holder === null,
        then: (s) => {
          s.time = Math.min(40, s.time + 1)
        },
      }),
      take: on.action({
        each: ids(2),
        when: (s, i) => s.holder === null && (what === 'boundary' || s.time < 40 || i === 0),
        then: (s, i) => {
          s.holder = i
        },
      }),
    }),
    properties: (on) => ({ short: on.always('time ends', (s) => s.time <= 40) }),
  })
  const checked = vi.spyOn(WasmExternalSet.prototype, 'checkSymmetry')
  expect(() => check(model, withSettings(inWebAssembly, { symmetry: true }))).toThrow(
    `${what} behaves differently when 0 and 1 are swapped`,
  )
  expect(checked.mock.results.at(-1)?.type).toBe('throw')
})
