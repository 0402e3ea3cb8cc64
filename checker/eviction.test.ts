import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { cacheUsage } from '../core/cache-usage.ts'
import { MemoryGauge } from '../core/memory-gauge.ts'
import { bag, cell, cells, check, defineModel, ids } from './index.ts'
import { withSettings } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { comparableResult } from './testing/memory-journal.ts'
import { inWebAssembly } from './testing/settings.ts'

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
    ['WebAssembly', withSettings(inWebAssembly, {})],
    ['dfs', { strategy: 'dfs' }],
    ['random', { strategy: 'random', walks: 30 }],
    ['pct', { strategy: 'pct', walks: 30 }],
  ])('changes no count, verdict or trace in %s', { tags: 'slow' }, (_, given) => {
    const options = withSettings({ tier: 'cached', partLookupFrom: 4 }, { ...given, maxViolations: 1000 })
    const expected = check(relay, options)
    expect(expected.violations.length).toBeGreaterThan(0)
    const evicting = withSettings({ cacheBytesMax: 20_000, cacheReviewBytes: 0 }, options)
    const evictions = countEvictions(() => expect(comparableResult(check(relay, evicting))).toEqual(comparableResult(expected)))
    expect(evictions).toBeGreaterThan(3)
  })

  it('happens only if the caches are larger than the free memory', () => {
    const options = withSettings({ tier: 'cached', evictionMin: { bytes: 0, share: 0 }, cacheReviewBytes: 0 }, { properties: ['two'] })
    expect(countEvictions(() => check(relay, options))).toBe(0)
    const free = vi.spyOn(MemoryGauge.prototype, 'freeBytes').mockReturnValue(50_000)
    onTestFinished(() => free.mockRestore())
    expect(countEvictions(() => expect(check(relay, options)).toMatchObject({ verdict: 'holds', limit: null }))).toBeGreaterThan(0)
  })
})
