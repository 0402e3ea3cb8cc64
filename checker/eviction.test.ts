import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { cacheUsage } from '../core/cache-usage.ts'
import { bag, cell, cells, check, defineModel, ids } from './index.ts'
import { partLookupTuning } from './memo/lookup.ts'
import { tierTuning } from './memo/tiers.ts'
import { cacheTuning } from './search/cache-limiter.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { MemoryGauge } from './strategies/memory-gauge.ts'
import { comparableResult } from './testing/memory-journal.ts'
import { setForTest } from './testing/settings.ts'
import { tuning } from './wasm/tuning.ts'

const relay = defineModel({
  name: 'relay',
  about: 'Nodes that pass counters on, with every kind of cached function',
  state: () => ({ node: cells(2, { sent: 0, seen: 0 }), net: bag<number>(), last: cell(0) }),
  actions: (on) => ({
    send: on.action({
      each: ids(2),
      when: (s, i) => (s.node[i]?.sent as number) < 3,
      then: (s, i) => {
        const node = s.node[i] as { sent: number }
        s.net.add(++node.sent)
      },
    }),
    receive: on.action({
      each: ids(2),
      over: (s) => s.net,
      then: (s, i, count) => {
        const node = s.node[i] as { seen: number }
        s.net.remove(count)
        node.seen = Math.max(node.seen, count)
        s.last = count
      },
    }),
  }),
  boundary: (s) => s.net.size <= 2,
  properties: (on) => ({
    apart: on.always('the nodes never both see 3', (s) => s.node.some(({ seen }) => seen < 3)),
    two: on.sometimes('a 2 arrives', (s) => s.last === 2),
    settles: on.eventually('a 3 arrives', (s) => s.last === 3),
  }),
})

function countEvictions(run: () => void): number {
  const { generation } = cacheUsage
  run()
  return cacheUsage.generation - generation
}

describe('evicting the caches', () => {
  it.each<[string, CheckOptions]>([
    ['bfs', {}],
    ['WebAssembly', {}],
    ['dfs', { strategy: 'dfs' }],
    ['random', { strategy: 'random', walks: 30 }],
    ['pct', { strategy: 'pct', walks: 30 }],
  ])('changes no count, verdict or trace in %s', (name, given) => {
    setForTest(tierTuning, { force: 'cached' })
    setForTest(partLookupTuning, { leaves: 4 })
    if (name === 'WebAssembly') setForTest(tuning, { from: 1, statesPerList: 0 })
    const options = { ...given, maxViolations: 1000 }
    const expected = check(relay, options)
    expect(expected.violations.length).toBeGreaterThan(0)
    setForTest(cacheTuning, { bytesMax: 20_000, reviewEvery: 0 })
    const evictions = countEvictions(() => expect(comparableResult(check(relay, options))).toEqual(comparableResult(expected)))
    expect(evictions).toBeGreaterThan(3)
  })

  it('happens only if the caches are larger than the free memory', () => {
    setForTest(tierTuning, { force: 'cached' })
    setForTest(cacheTuning, { bytesMin: 0, shareMin: 0, reviewEvery: 0 })
    const options = { properties: ['two'] }
    expect(countEvictions(() => check(relay, options))).toBe(0)
    const free = vi.spyOn(MemoryGauge.prototype, 'freeBytes').mockReturnValue(50_000)
    onTestFinished(() => free.mockRestore())
    expect(countEvictions(() => expect(check(relay, options)).toMatchObject({ verdict: 'holds', limit: null }))).toBeGreaterThan(0)
  })
})
