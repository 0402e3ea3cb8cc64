import { afterEach, describe, expect, it, vi } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import type { Model } from '../language/model.ts'
import { cells, ids } from '../language/slots.ts'
import { defaultSettings, withSettings } from '../settings.ts'
import { inWebAssembly } from '../testing/settings.ts'
import { MaskedMap } from '../wasm/masked-map.ts'
import { PartsMap } from '../wasm/parts-map.ts'
import { Projections } from './projections.ts'
import { Tier, type TierSubject, Tiers } from './tiers.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

describe('a tier', () => {
  /** Returns a function that makes calls, of which one in `missEvery` would miss the cache, and returns the share of direct ones. */
  function simulate(subject: TierSubject, release: () => void = () => {}) {
    const host = { settings: defaultSettings, memo: { runs: 1e6 }, successors: { hasDirectGroup: false } }
    const tier = new Tier(new Tiers(true, host), subject)
    tier.register({ release })
    const ignore = (): void => {}
    return (calls: number, missEvery: number, areHitsEmpty = false) => {
      let directCalls = 0
      for (let call = 0; call < calls; call++) {
        const lookUp = (): void => {
          if (call % missEvery === 0) tier.countMiss()
          else if (areHitsEmpty) tier.countEmptyHit()
        }
        if (tier.isDirect) {
          tier.countDirect()
          directCalls++
        } else if (tier.isSampleDue()) tier.sample(lookUp, ignore, ignore)
        else lookUp()
      }
      return directCalls / calls
    }
  }

  it('keeps a cache that rarely misses', () => {
    expect(simulate('function')(100_000, 100)).toBe(0)
  })

  it('leaves a cache that always misses within a few hundred calls, and frees its entries', () => {
    const release = vi.fn()
    expect(simulate('function', release)(5000, 1)).toBeGreaterThan(0.9)
    expect(release).toHaveBeenCalledOnce()
  })

  it('leaves a cache that misses half of the time but keeps its entries, unless WebAssembly needs it', () => {
    const release = vi.fn()
    expect(simulate('function', release)(100_000, 2)).toBeGreaterThan(0.9)
    expect(release).not.toHaveBeenCalled()
    expect(simulate('actions')(100_000, 2)).toBe(0)
  })

  it('does not return to a cache that hits only while its action is disabled', () => {
    const run = simulate('actions')
    run(10_000, 1)
    run(200_000, 8, true)
    expect(run(100_000, 8, true)).toBeGreaterThan(0.9)
  })

  it('returns to a cache that starts to hit', () => {
    const run = simulate('function')
    expect(run(10_000, 1)).toBeGreaterThan(0.9)
    run(200_000, 1000)
    expect(run(100_000, 1000)).toBe(0)
  })
})

describe('a tier of a model with plain fields', () => {
  /** Returns the number of lookups after which the cache is left, if the first `n` have `countMisses(n)` misses. */
  function countCachedLookups(countMisses: (lookups: number) => number): number {
    const host = { settings: defaultSettings, memo: { runs: 1e6 }, successors: { hasDirectGroup: true }, plainEvaluator: {} }
    const tier = new Tier(new Tiers(true, host), 'actions')
    const ignore = (): void => {}
    let [lookups, misses] = [0, 0]
    const lookUp = (): void => {
      if (countMisses(++lookups) <= misses) return
      misses++
      tier.countMiss()
    }
    while (lookups < 100_000 && !tier.isDirect)
      if (tier.isSampleDue()) tier.sample(lookUp, ignore, ignore)
      else lookUp()
    return lookups
  }

  it('keeps a cache whose miss rate is high but falls quickly', () => {
    expect(countCachedLookups((n) => 3 * n ** 0.6)).toBe(100_000)
  })

  it('leaves a cache whose miss rate is steady or falls too slowly', () => {
    expect(countCachedLookups((n) => n / 4)).toBeLessThan(1500)
    expect(countCachedLookups((n) => n ** 0.9)).toBeLessThan(1500)
  })

  it('leaves a cache that always misses at its first review', () => {
    expect(countCachedLookups((n) => n)).toBeLessThan(60)
  })
})

describe('the cross-check', () => {
  const counters = (holds: (counts: readonly number[]) => boolean): Model =>
    defineModel({
      name: 'counters',
      about: '',
      state: () => ({ at: cells(4, { n: 0 }) }),
      actions: (on) => ({
        count: on.action({
          each: ids(4),
          when: (s, i) => s.at[i].n < 7,
          then: (s, i) => {
            s.at[i].n += 1
          },
        }),
      }),
      properties: (on) => ({ bounded: on.always((s) => holds([s.at[0].n, s.at[1].n])) }),
    })
  const mismatch = (subject: string): RegExp => new RegExp(`${subject} of model counters: two evaluations of the same state disagree`)

  const compiled = withSettings({ ...inWebAssembly, tier: 'cached', crossCheckInterval: { min: 1, max: 1 } }, {})

  it('accepts a correct search in WebAssembly', { tags: 'slow' }, () => {
    expect(
      check(
        counters(() => true),
        compiled,
      ),
    ).toMatchObject({ verdict: 'holds', distinct: 8 ** 4 })
  })

  it('accepts a search that enters and leaves WebAssembly as its tiers switch', { tags: 'slow' }, () => {
    const model = counters(([first = 0, second = 0]) => first + second < 14)
    const search = (options: object): object => {
      const { distinct, generated, levels, actions, violations } = check(model, { ...options, maxViolations: 99, checkPurity: false })
      return { distinct, generated, levels, actions, violations }
    }
    const alternating = withSettings({ tier: 'alternate', sampleInterval: { min: 6000, max: 6000 } }, compiled)
    expect(search(alternating)).toEqual(search(compiled))
  })

  it.each(['bfs', 'dfs'] as const)('stops %s if the cache confuses two values', (strategy) => {
    const { value } = Projections.prototype
    vi.spyOn(Projections.prototype, 'value').mockImplementation(function (this: Projections, projection, state) {
      return value.call(
        this,
        projection,
        state.map((id) => (id === 5 ? 4 : id)),
      )
    })
    const model = counters(() => true)
    expect(() => check(model, withSettings({ tier: 'cached' }, { strategy }))).toThrow(mismatch('(the successors of a state|action count)'))
  })

  it('stops a search if WebAssembly serves the successors of another state', () => {
    const { set } = MaskedMap.prototype
    let count = 0
    let previous = 0
    vi.spyOn(MaskedMap.prototype, 'set').mockImplementation(function (this: MaskedMap, state, mask, list) {
      set.call(this, state, mask, ++count > 12 ? previous : list)
      if (count <= 12) previous = list
    })
    expect(() =>
      check(
        counters(() => true),
        compiled,
      ),
    ).toThrow(mismatch('the successors of a state'))
  })

  it('stops a search if WebAssembly serves the verdict of another state', () => {
    const { set } = PartsMap.prototype
    vi.spyOn(PartsMap.prototype, 'set').mockImplementation(function (this: PartsMap, state, reads, result) {
      set.call(this, state, reads.slice(0, 1), result)
    })
    const model = counters(([first = 0, second = 0]) => first + second < 12)
    expect(() => check(model, compiled)).toThrow(mismatch('property bounded'))
  })
})
