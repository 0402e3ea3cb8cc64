import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import { crossCheckTuning } from '../engine/cross-check.ts'
import type { Model } from '../language/model.ts'
import { cells, ids } from '../language/slots.ts'
import { setForTest } from '../testing/settings.ts'
import { MaskedMap } from '../wasm/masked-map.ts'
import { PartsMap } from '../wasm/parts-map.ts'
import { tuning } from '../wasm/tuning.ts'
import { Probes } from './projections.ts'
import { Tiers, tierTuning } from './tiers.ts'

function restoreMocksAfterTest(): void {
  onTestFinished(() => {
    vi.restoreAllMocks()
  })
}

describe('a tier', () => {
  interface Costs {
    readonly missEvery: number
    readonly direct: number
  }

  /** Returns a function that makes calls on a simulated clock, where a hit takes 1 and a miss 100, and returns the share of direct ones. */
  function simulate(release: () => void = () => {}): (calls: number, costs: Costs) => number {
    let now = 0
    const { now: realNow } = performance
    performance.now = () => now
    onTestFinished(() => {
      performance.now = realNow
    })
    const tier = new Tiers(true, { memo: { runs: 0 }, successors: { hasDirectGroup: false } }).forFunction()
    tier.register({ release })
    return (calls, { missEvery, direct }) => {
      let directCalls = 0
      for (let call = 0; call < calls; call++) {
        const lookUp = (): void => {
          const start = now
          now += call % missEvery === 0 ? 100 : 1
          if (call % missEvery === 0) tier.recordMiss(start)
        }
        const evaluate = (): void => {
          now += direct
        }
        if (tier.isDirect) {
          const start = tier.beginDirect()
          evaluate()
          tier.endDirect(start)
          directCalls++
        } else if (tier.isSampleDue()) tier.sample(lookUp, evaluate, () => {})
        else lookUp()
      }
      return directCalls / calls
    }
  }

  it('keeps a cache that is faster', () => {
    expect(simulate()(100_000, { missEvery: 100, direct: 20 })).toBe(0)
  })

  it('leaves a cache that always misses within a few hundred calls, and frees its entries', () => {
    const release = vi.fn()
    expect(simulate(release)(5000, { missEvery: 1, direct: 20 })).toBeGreaterThan(0.9)
    expect(release).toHaveBeenCalledOnce()
  })

  it('leaves a cache that mostly hits if direct evaluation is still faster', () => {
    expect(simulate()(100_000, { missEvery: 10, direct: 2 })).toBeGreaterThan(0.9)
  })

  it('returns to a cache that starts to hit', () => {
    const run = simulate()
    expect(run(10_000, { missEvery: 1, direct: 20 })).toBeGreaterThan(0.9)
    run(200_000, { missEvery: 1000, direct: 20 })
    expect(run(100_000, { missEvery: 1000, direct: 20 })).toBe(0)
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

  function useWebAssembly(): void {
    restoreMocksAfterTest()
    setForTest(tierTuning, { force: 'cached' })
    setForTest(tuning, { from: 1, statesPerList: 0 })
    setForTest(crossCheckTuning, { intervalMin: 1, intervalMax: 1 })
  }

  it('accepts a correct search in WebAssembly', () => {
    useWebAssembly()
    expect(check(counters(() => true))).toMatchObject({ verdict: 'holds', distinct: 8 ** 4 })
  })

  it('accepts a search that enters and leaves WebAssembly as its tiers switch', () => {
    useWebAssembly()
    const model = counters(([first = 0, second = 0]) => first + second < 14)
    const search = (): object => {
      const { distinct, generated, levels, actions, violations } = check(model, { maxViolations: 99, checkPurity: false })
      return { distinct, generated, levels, actions, violations }
    }
    const cached = search()
    Object.assign(tierTuning, { force: 'alternate', intervalMin: 6000, intervalMax: 6000 } as const)
    expect(search()).toEqual(cached)
  })

  it.each(['bfs', 'dfs'] as const)('stops %s if the cache confuses two values', (strategy) => {
    restoreMocksAfterTest()
    setForTest(tierTuning, { force: 'cached' })
    const { value } = Probes.prototype
    vi.spyOn(Probes.prototype, 'value').mockImplementation(function (this: Probes, probe, state) {
      return value.call(
        this,
        probe,
        state.map((id) => (id === 5 ? 4 : id)),
      )
    })
    const model = counters(() => true)
    expect(() => check(model, { strategy })).toThrow(mismatch('(the successors of a state|action count)'))
  })

  it('stops a search if WebAssembly serves the successors of another state', () => {
    useWebAssembly()
    const { set } = MaskedMap.prototype
    let count = 0
    let previous = 0
    vi.spyOn(MaskedMap.prototype, 'set').mockImplementation(function (this: MaskedMap, state, mask, list) {
      set.call(this, state, mask, ++count > 12 ? previous : list)
      if (count <= 12) previous = list
    })
    expect(() => check(counters(() => true))).toThrow(mismatch('the successors of a state'))
  })

  it('stops a search if WebAssembly serves the verdict of another state', () => {
    useWebAssembly()
    const { set } = PartsMap.prototype
    vi.spyOn(PartsMap.prototype, 'set').mockImplementation(function (this: PartsMap, state, reads, result) {
      set.call(this, state, reads.slice(0, 1), result)
    })
    const model = counters(([first = 0, second = 0]) => first + second < 12)
    expect(() => check(model)).toThrow(mismatch('property bounded'))
  })
})
