import { expect, it } from 'vitest'
import { type CheckOptions, cells, defineModel, ids, type Model } from './index.ts'
import { withSettings } from './settings.ts'
import { MemoryJournal } from './testing/memory-journal.ts'
import { expectRepeatable } from './testing/repeatable.ts'
import { inWebAssembly } from './testing/settings.ts'

/** Has 625 states. The cache of `raise` mostly hits, and that of `reset` never does. `reset` is never enabled, which causes a warning. */
const counters: Model = defineModel({
  name: 'counters',
  about: 'Four counters',
  state: () => ({ n: cells(4, 0) }),
  actions: (on) => ({
    raise: on.action({
      each: ids(4),
      fair: 'weak',
      when: (s, i) => s.n[i] < 4,
      then: (s, i) => {
        s.n[i] += 1
      },
    }),
    reset: on.action({
      when: (s) => s.n.reduce((sum, n) => sum + n) > 16,
      then: (s) => {
        s.n[0] = 0
      },
    }),
  }),
  properties: (on) => ({
    apart: on.always((s) => s.n.join() !== '3,3,3,3'),
    lateStart: on.step('counter 0 does not move first', (before, after) => after.n[0] === before.n[0] || before.n.some((n) => n > 0)),
    full: on.eventually('counter 0 fills up', (s) => s.n[0] === 4),
  }),
})

const smallMachines = { scratchBytes: 4000, scratchReviewStates: 20, scratchValuesPerState: 0 }
const walks = { walks: 30, properties: ['apart'] }

it.each<[string, () => CheckOptions]>([
  ['bfs', () => ({})],
  ['dfs', () => ({ strategy: 'dfs' })],
  ['WebAssembly', () => withSettings(inWebAssembly, {})],
  ['a search that evicts its caches', () => withSettings({ cacheBytesMax: 20_000, cacheReviewBytes: 15_000 }, {})],
  ['a search that saves checkpoints', () => ({ journal: new MemoryJournal() })],
  [
    'a search that spills its states',
    () => withSettings({ windowStates: 16 }, { journal: new MemoryJournal(true), properties: ['apart'] }),
  ],
  ['random', () => withSettings(smallMachines, { ...walks, strategy: 'random' })],
  ['pct', () => withSettings(smallMachines, { ...walks, strategy: 'pct' })],
  ['simulate', () => withSettings(smallMachines, { ...walks, strategy: 'simulate' })],
])('%s returns the same traces, warnings and counters however fast the clock runs', (_, createOptions) => {
  const { generated } = expectRepeatable(counters, () => ({ ...createOptions(), maxViolations: 99 }))
  expect(generated).toBeGreaterThan(300)
})
