import { afterEach, expect, it, vi } from 'vitest'
import { cells, check, defineModel, ids } from '../../index.ts'
import { byHalves, KeptSearch } from '../../testing/kept-search.ts'
import { setForTest } from '../../testing/settings.ts'
import { Halves } from './halves.ts'
import { tuning } from './tuning.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

/** Wherever a state is divided, one half tells all of it. */
const mirrored = defineModel({
  name: 'mirrored',
  about: 'Four counters, each with a copy',
  state: () => ({ counters: cells(4, 0), copies: cells(4, 0) }),
  actions: (on) => ({
    count: on.action({
      each: ids(4),
      then: (s, i) => {
        s.counters[i] = (s.counters[i] + 1) % 28
        s.copies[i] = s.counters[i]
      },
    }),
  }),
  properties: (is) => ({ copied: is.always((s) => s.copies[0] === s.counters[0]) }),
})

it.each([
  ['are not used where they save nothing', { halvesShare: tuning.halvesShare }, ['whole']],
  ['get more bits when they need them', {}, ['whole', '19 19', '19 21']],
  ['are given up where there is no room for more', { memory: [26 * 2 ** 20] }, ['whole', '19 19', '19 21', 'whole']],
])('the halves of states %s, and no state is lost or counted twice', (_, setting, ways) => {
  setForTest(tuning, { ...byHalves, halvesFrom: 100_000, windowStates: 2 ** 14, ...setting })
  const use = vi.spyOn(Halves.prototype, 'use')
  const { verdict, distinct, generated } = check(mirrored, { journal: new KeptSearch(true) })
  expect([verdict, distinct, generated]).toEqual(['holds', 28 ** 4, 4 * 28 ** 4 + 1])
  const used = use.mock.calls.map(([bits]) => bits?.join(' ') ?? 'whole')
  expect(used.filter((way, i) => way !== used[i - 1])).toEqual(ways)
})
