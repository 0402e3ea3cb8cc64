/** A search may run out of memory at any allocation. It must still report its findings so far, with their traces. */

import { afterEach, expect, it, vi } from 'vitest'
import { MemoryGauge } from '../../core/memory-gauge.ts'
import { cell, cells, defineModel, ids } from '../index.ts'
import { withSettings } from '../settings.ts'
import { forceFingerprintIndex, MemoryJournal } from '../testing/memory-journal.ts'
import { createCheck } from '../testing/settings.ts'

const check = createCheck({ reserveBytesMin: Number.NEGATIVE_INFINITY })

function refuseAfter(allocations: number): void {
  let left = allocations
  vi.spyOn(MemoryGauge.prototype, 'freeBytes').mockImplementation((pendingBytes) =>
    pendingBytes !== undefined && left-- <= 0 ? -1 : Number.POSITIVE_INFINITY,
  )
}

afterEach(() => {
  vi.restoreAllMocks()
})

/** Nearly all successors are new, so workers that run ahead fill the index past its resize threshold. */
const words = defineModel({
  name: 'words',
  about: 'Words of four letters, written one letter at a time',
  state: () => ({ letters: cells(4, 0), length: cell(0) }),
  actions: (on) => ({
    write: on.action({
      each: ids(24),
      when: (s) => s.length < 4,
      then: (s, letter) => {
        s.letters[s.length] = letter
        s.length += 1
      },
    }),
  }),
  properties: (is) => ({ begins: is.sometimes((s) => s.length === 1) }),
})

const compiled = { wasmFrom: 100, statesPerList: 0 }
const threaded = { ...compiled, statesPerWorker: 1, threadsMax: 4, roundsMin: 0, isPaced: false, coordinatorExpands: false }

it.each([
  ['in JavaScript', { wasmFrom: Number.POSITIVE_INFINITY }, () => ({})],
  ['by the compiled loop', compiled, () => ({})],
  ['that leaves its states in a journal', { ...compiled, windowStates: 1 }, () => ({ journal: new MemoryJournal(true) })],
  ['that knows them by an index', { ...compiled, ...forceFingerprintIndex }, () => ({ journal: new MemoryJournal(true) })],
  [
    'that does so in JavaScript',
    { ...forceFingerprintIndex, wasmFrom: Number.POSITIVE_INFINITY },
    () => ({ journal: new MemoryJournal(true) }),
  ],
  ['by threads', threaded, () => ({ workers: 4 })],
])('a search %s reports its findings whichever allocation fails', (_, setting, options) => {
  const results = []
  while (results.at(-1)?.limit !== 'states') {
    refuseAfter(results.length)
    results.push(check(words, withSettings(setting, { workers: 1, maxStates: 130_000, ...options() })))
  }
  const cutShort = results.filter(({ limit, distinct }) => limit === 'memory' && distinct > 100)
  expect(cutShort.length).toBeGreaterThan(3)
  for (const { verdict, properties } of cutShort) expect([verdict, properties['begins']?.trace?.steps.length]).toEqual(['inconclusive', 1])
})

it('threads do not overfill the index after a state limit has cut a round short', () => {
  const options = { strategy: 'bfs', maxStates: 700 } as const
  const { distinct } = check(words, options)
  // A thread that finds the index full never returns.
  for (let repetition = 0; repetition < 10; repetition++)
    expect(check(words, withSettings(threaded, { ...options, workers: 4 }))).toMatchObject({ limit: 'states', distinct })
})

it('rejects a resume if the saved states exceed the memory limit', () => {
  const journal = new MemoryJournal(true)
  check(words, withSettings({ checkpointIntervalMs: 0 }, { journal }))
  refuseAfter(0)
  expect(() => check(words, { journal })).toThrow('the states in the checkpoint exceed the memory limit')
})
