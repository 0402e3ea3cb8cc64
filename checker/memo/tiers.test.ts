import range from 'lodash/range.js'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import type { Model } from '../language/model.ts'
import { cells, ids } from '../language/slots.ts'
import { defaultSettings, type EngineSettings, withSettings } from '../settings.ts'
import { inWebAssembly } from '../testing/settings.ts'
import { MaskedMap } from '../wasm/masked-map.ts'
import { PartsMap } from '../wasm/parts-map.ts'
import { Projections } from './projections.ts'
import { Tier, type TierHost, type TierSubject, Tiers } from './tiers.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

const ignore = (): void => {}

describe('a tier', () => {
  /** Returns a function that makes calls, of which one in `missEvery` would miss the cache, and returns the share of direct ones. */
  function simulate(subject: TierSubject, release: () => void = () => {}) {
    const host = { settings: defaultSettings, memo: { runs: 1e6 }, successors: { hasDirectGroup: false } }
    const tier = new Tier(new Tiers(true, host), subject)
    tier.register({ release })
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

  it('keeps a new cache that hits only while its action is disabled, since it may be warming up', () => {
    expect(simulate('actions')(100_000, 8, true)).toBe(0)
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

describe('the schedule of a tier', () => {
  function createTiers(changes: Partial<TierHost> = {}, settings: Partial<EngineSettings> = {}): Tiers {
    const host = { settings: { ...defaultSettings, ...settings }, memo: { runs: 1e6 }, successors: { hasDirectGroup: false } }
    return new Tiers(true, { ...host, ...changes })
  }

  /** Makes lookups that hit until a sample is due, takes it, and returns their number. */
  function countUntilSample(tier: Tier): number {
    let calls = 1
    while (!tier.isSampleDue()) calls++
    tier.sample(ignore, ignore, ignore)
    return calls
  }

  /** Makes 1,000 lookups with some misses, and takes samples until the first review. Returns whether the tier has left its cache. */
  function review(tier: Tier, misses: number, samples = 16): boolean {
    for (const _ of range(1000)) tier.isSampleDue()
    for (const _ of range(misses)) tier.countMiss()
    for (const _ of range(samples)) tier.sample(ignore, ignore, ignore)
    return tier.isDirect
  }

  function countUntilTrial(tier: Tier): number {
    let calls = 0
    for (; tier.isDirect; calls++) tier.countDirect()
    return calls
  }

  it.each([
    ['function', 1],
    ['step', 1],
    ['actions', 16],
  ] as const)('samples a cache of the kind %s that always hits less and less often, up to a limit', (subject, weight) => {
    const tier = new Tier(createTiers({}, { sampleInterval: { min: 16, max: 64 } }), subject)
    const gaps = range(80).map(() => countUntilSample(tier) / weight)
    expect(gaps).toEqual([1, 2, ...range(14).map(() => 4), ...[16, 64, 256, 256].flatMap((gap) => range(16).map(() => gap))])
  })

  it.each([
    [83, 64],
    [84, 16],
  ])('samples a cache with %i misses in 1,000 lookups every %i lookups', (misses, gap) => {
    const tier = new Tier(createTiers({}, { sampleInterval: { min: 16, max: 16 } }), 'actions')
    review(tier, misses)
    expect(countUntilSample(tier)).toBe(gap)
  })

  const [frontEnd, plain] = [{ evaluator: {} }, { plainEvaluator: {} }]
  const [young, mixed] = [{ memo: { runs: 9999 } }, { successors: { hasDirectGroup: true } }]

  it.each<[TierSubject, Partial<TierHost>, number]>([
    ['function', young, 350],
    ['step', {}, 350],
    ['function', frontEnd, 30],
    ['actions', {}, 600],
    ['actions', { memo: { runs: 10_000 } }, 600],
    ['actions', frontEnd, 150],
    ['actions', young, 750],
    ['actions', { ...young, ...mixed }, 350],
    ['properties', young, 1000],
  ])('keeps a cache of the kind %s on %j up to %i misses in 1,000 lookups', (subject, host, misses) => {
    const isLeft = [misses, Math.min(misses + 1, 1000)].map((count) => review(new Tier(createTiers(host), subject), count))
    expect(isLeft).toEqual([false, misses < 1000])
  })

  it.each<[TierSubject, number]>([
    ['function', 30],
    ['step', 350],
    ['properties', 350],
  ])('gives a cache of the kind %s on plain fields a second period, and then allows %i misses in 1,000', (subject, misses) => {
    const listReviews = (count: number): boolean[] => {
      const tier = new Tier(createTiers({ ...plain, ...mixed }), subject)
      return [review(tier, count, 4), review(tier, count)]
    }
    expect([...listReviews(misses), ...listReviews(misses + 1)]).toEqual([false, false, false, true])
  })

  it('reviews a new tier early once all tiers have taken 64 samples', () => {
    const tiers = createTiers()
    expect(range(4).map(() => review(tiers.forFunction(), 400, 15))).toEqual([false, false, false, false])
    const tier = tiers.forFunction()
    expect([review(tier, 400, 4), countUntilTrial(tier), review(tier, 400, 15)]).toEqual([true, 16 * 12 * 400 * 4, false])
  })

  it('waits longer after each failed trial, up to a limit, and starts again after a successful one', () => {
    const tier = createTiers().forFunction()
    const waits = [400, 400, 400, 400, 0, 400].map((misses) => {
      review(tier, misses)
      return countUntilTrial(tier) / (12 * 400)
    })
    expect(waits).toEqual([16, 32, 64, 64, 0, 16])
  })

  it('counts the lookups that WebAssembly has served in the period', () => {
    const served = { lookups: 5000 }
    const [own, counted] = [createTiers().forFunction(), new Tier(createTiers(), 'function', () => served.lookups)]
    own.lookups += 1000
    served.lookups += 2000
    expect([own, counted].flatMap((tier) => [review(tier, 700), review(tier, 351)])).toEqual([false, true, false, true])
  })

  it('never leaves the cache with the setting cached, and leaves it for three calls after each sample with alternate', () => {
    expect(review(createTiers({}, { tier: 'cached' }).forFunction(), 1000)).toBe(false)
    const tier = createTiers({}, { tier: 'alternate' }).forFunction()
    const release = vi.fn()
    const releases = range(4).map(() => {
      tier.register({ release })
      tier.isSampleDue()
      tier.sample(ignore, ignore, ignore)
      return [countUntilTrial(tier), release.mock.calls.length]
    })
    expect(releases.join(' ')).toBe('3,0 3,2 3,2 3,4')
  })

  it('checks the first 64 direct runs, and then one after each eighth more, up to a limit', () => {
    const tier = createTiers().forFunction()
    const due = range(1, 100_000).filter(() => tier.isCheckDue())
    expect([due.slice(0, 67), (due.at(-1) as number) - (due.at(-2) as number)]).toEqual([[...range(1, 65), 72, 81, 91], 8192])
  })

  it('counts work in direct evaluations, but no model run of a comparison', () => {
    const tiers = createTiers()
    const tier = tiers.forFunction()
    tiers.countTrackedRun()
    tier.countMiss()
    tier.countDirect()
    const compare = vi.fn()
    const evaluate = (): boolean => tiers.bypass(() => tiers.host.memo.runs++) > 0 && tiers.isBypassed
    expect([tier.sample(() => 'cached', evaluate, compare), compare.mock.calls]).toEqual(['cached', [['cached', true]]])
    expect([tiers.work, tiers.host.memo.runs, tiers.isBypassed]).toEqual([12 + 3 + 1, 1e6, false])
  })

  it('shares one trie between the caches of a tier, and frees it with them', () => {
    const tiers = createTiers()
    const [tier, release] = [tiers.forFunction(), vi.fn()]
    const trie = tier.register({ release })
    expect([tier.register({ release }) === trie, tiers.bytes]).toEqual([true, trie.bytes])
    for (const _ of range(2)) tiers.release()
    expect([tiers.bytes, release.mock.calls.length]).toEqual([0, 2])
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
