import { expect, it } from 'vitest'
import { cell, cells, check, defineModel, ids, perId } from '../index.ts'
import { defaultSettings, withSettings } from '../settings.ts'
import { checkWithResumes, comparableResult, MemoryJournal } from '../testing/memory-journal.ts'

/** A model that defeats tree compression, and whose states widen during the search. */
const mirrored = (copies: number, most: number) =>
  defineModel({
    name: 'mirrored',
    about: 'Four counters, each with copies',
    state: () => ({ counters: cells(4 * (1 + copies), 0) }),
    actions: (on) => ({
      count: on.action({
        each: ids(4),
        then: (s, i) => {
          const next = (s.counters[i] + 1) % most
          for (const copy of ids(1 + copies)) s.counters[4 * copy + i] = next
        },
      }),
    }),
    properties: (is) => ({ full: is.sometimes((s) => s.counters[0] === most - 1 && s.counters[1] === most - 1) }),
  })

const smallBuffers = { windowStates: 2 ** 10, paging: { ...defaultSettings.paging, pages: 64 } }
/** The default buffers need two million states to amortize them. */
const counterValues = 38

it.each([
  ['narrow', 0],
  ['wide', 3],
  ['too wide for the compiled loop', 7],
])('uses at most 8 bytes of memory per spilled state when states are %s', (_, copies) => {
  const { verdict, distinct, generated, bytesPerState } = check(mirrored(copies, counterValues), { journal: new MemoryJournal(true) })
  expect([verdict, distinct, generated]).toEqual(['holds', counterValues ** 4, 4 * counterValues ** 4 + 1])
  expect(bytesPerState).toBeLessThanOrEqual(8)
})

it('a resumed search of wide states returns the same counts and trace', () => {
  const model = mirrored(7, 24)
  expect(comparableResult(checkWithResumes(model, {}, [30_000, 200_000], true))).toEqual(comparableResult(check(model)))
})

it('a parallel search spills to disk when it outgrows the shared memory', () => {
  const options = withSettings({ threadsMax: 2, sharedBytesMax: 2 ** 23 }, { workers: 2 })
  const model = mirrored(0, 38)
  const alone = comparableResult(check(model))
  const shared = check(model, { ...options, journal: new MemoryJournal(true) })
  expect(comparableResult(shared)).toEqual({ ...alone, workers: 2 })
  expect(shared.bytesPerState).toBeLessThanOrEqual(8)
  // Interrupt once before the spill and once after it.
  expect(comparableResult(checkWithResumes(model, options, [200_000, 900_000], true))).toEqual(alone)
})

it('uses at most 8 bytes per orbit when there are too many processes for WebAssembly', () => {
  const options = withSettings(smallBuffers, { symmetry: true })
  // An orbit is a multiset of six values, so there are most + 6 choose 6.
  const [most, orbits] = [23, 475_020]
  const model = defineModel({
    name: 'counters',
    about: 'Six counters that are alike',
    state: () => ({ counters: cells(6, 0), sum: cell(0) }),
    symmetry: () => ({ ids: ids(6), in: { counters: perId() } }),
    actions: (on) => ({
      count: on.action({
        each: ids(6),
        when: (s, i) => s.counters[i] < most,
        then: (s, i) => {
          s.counters[i] += 1
          s.sum += 1
        },
      }),
    }),
    properties: (is) => ({ full: is.sometimes((s) => s.sum === 6 * most) }),
  })
  const { symmetry, bytesPerState, properties } = checkWithResumes(model, options, [50_000], true)
  expect(symmetry).toEqual({ orbits, states: (most + 1) ** 6 })
  expect(properties['full']?.trace?.steps).toHaveLength(6 * most)
  expect(bytesPerState).toBeLessThanOrEqual(8)
})
