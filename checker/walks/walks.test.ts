/** Tests uniform and PCT walks: reproducibility, reported counts, and PCT's probability bound. */
import { describe, expect, it } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import type { Model } from '../language/model.ts'
import { network } from '../language/network/network.ts'
import { program } from '../language/program.ts'
import { cell, cells, fifo, ids } from '../language/slots.ts'
import type { CheckResult } from '../search/result.ts'
import type { CheckOptions } from '../strategies/check-options.ts'
import { replay } from '../testing/replay.ts'

const wandering: Model = defineModel({
  name: 'wandering',
  about: '',
  state: () => ({ n: cells(3, 0), queue: fifo<number>() }),
  actions: (on) => ({
    up: on.action({
      each: ids(3),
      then: (s, i) => {
        s.n[i] = (s.n[i] + 1) % 7
      },
    }),
    push: on.action({
      each: ids(3),
      when: (s) => s.queue.length < 3,
      then: (s, i) => {
        s.queue.push(i)
      },
    }),
    take: on.action({
      over: (s) => s.queue.front,
      then: (s, i) => {
        s.queue.shift()
        s.n[i as 0] = 0
      },
    }),
  }),
  properties: (on) => ({
    sum: on.always((s) => s.n[0] + s.n[1] + s.n[2] < 13 || 'the sum is 13'),
    steps: on.step('never from 5 to 0', 'n', (before, after) => before !== 5 || after !== 0),
    full: on.sometimes((s) => s.queue.length === 3 && s.n[2] === 6),
  }),
})

const timeless = ({ seconds: _seconds, statesPerSecond: _rate, memoryBytes: _bytes, ...result }: CheckResult): unknown => result

describe.each(['random', 'pct', 'simulate'] as const)('%s', (strategy) => {
  const run = (options: CheckOptions = {}): CheckResult =>
    check(wandering, { strategy, walks: 30, maxDepth: 40, maxViolations: 1e6, ...options })

  it('is deterministic for a seed, which defaults to 1', { tags: 'slow' }, () => {
    expect(timeless(run({ seed: 7 }))).toEqual(timeless(run({ seed: 7 })))
    expect(timeless(run())).toEqual(timeless(run({ seed: 1 })))
    expect(run({ seed: 7 }).seed).toBe(7)
  })

  it('returns the same result with and without memoization', { tags: 'slow' }, () => {
    const { distinct, generated, violations } = run({ seed: 3 })
    expect(run({ seed: 3, memoize: false, checkPurity: false })).toMatchObject({ distinct, generated, violations })
  })

  const paths = (seeds: readonly number[]): Set<string> =>
    new Set(seeds.map((seed) => JSON.stringify(run({ seed }).violations.map(({ trace }) => trace.steps))))

  it('takes different walks for different seeds, including negative ones', { tags: 'slow' }, () => {
    const seeds = [0, 1, 2, 3, -1, -2, 2 ** 31 - 1, -(2 ** 31)]
    expect(paths(seeds).size).toBe(seeds.length)
  })

  it('takes different walks for seeds that differ only above 32 bits', { tags: 'slow' }, () => {
    const seeds = [0, 1, 2 ** 32, 2 ** 32 + 1, 2 ** 40, Number.MAX_SAFE_INTEGER]
    expect(paths(seeds).size).toBe(seeds.length)
  })

  it('returns traces that replay and match their reported depth', { tags: 'slow' }, () => {
    for (let seed = 1; seed <= 4; seed++) {
      const { violations, properties } = run({ seed })
      for (const { trace, depth, message } of [...violations, ...Object.values(properties)]) {
        if (trace === null) continue
        expect(trace).toMatchObject({ strategy, seed })
        expect(trace.steps).toHaveLength((depth ?? 0) - 1)
        const { findings } = replay(program(wandering), trace)
        expect(findings.map((finding) => finding.message)).toContain(message)
      }
    }
  })

  it('reports consistent counts of walks and transitions', { tags: 'slow' }, () => {
    const result = run({ maxViolations: 1e6 })
    expect(result.walks).toBe(30)
    const taken = Object.values(result.actions).reduce((sum, action) => sum + action.taken, 0)
    expect(result.generated).toBe(30 + taken)
    for (const { taken: times, enabled } of Object.values(result.actions)) expect(times).toBeLessThanOrEqual(enabled)
  })

  it('is inconclusive when the walks run out without a witness', () => {
    const result = check(wandering, { strategy, walks: 30, properties: ['full'], maxDepth: 3 })
    expect(result).toMatchObject({ verdict: 'inconclusive', limit: 'walks', properties: { full: { verdict: 'inconclusive' } } })
  })

  it('finds a deadlock', () => {
    const stuck = defineModel({
      name: 'stuck',
      about: '',
      state: () => ({ at: cells(2, 0) }),
      actions: (on) => ({
        lock: on.action({
          each: ids(2),
          when: (s, i) => s.at[i] < 2 && (s.at[i] === 0 || s.at[(1 - i) as 0] === 0),
          then: (s, i) => {
            s.at[i] += 1
          },
        }),
      }),
      properties: () => ({}),
      done: (s) => s.at[0] + s.at[1] > 2,
    })
    expect(check(stuck, { strategy })).toMatchObject({ verdict: 'violated', properties: { noDeadlock: { verdict: 'violated', depth: 3 } } })
  })

  it('never crosses the boundary', () => {
    const result = check(
      defineModel({
        name: 'bounded',
        about: '',
        state: () => ({ n: cell(0) }),
        actions: (on) => ({
          up: on.action({
            then: (s) => {
              s.n += 1
            },
          }),
          down: on.action({
            when: (s) => s.n > 0,
            then: (s) => {
              s.n -= 1
            },
          }),
        }),
        properties: (on) => ({ p: on.always((s) => s.n <= 4) }),
        boundary: (s) => s.n <= 3,
      }),
      { strategy, walks: 20, maxDepth: 50 },
    )
    expect(result).toMatchObject({ verdict: 'inconclusive', limit: 'walks', distinct: strategy === 'simulate' ? 20 * 51 : 4 })
  })
})

describe('uniform walks', () => {
  it('take each enabled transition equally often', () => {
    const dice = defineModel({
      name: 'dice',
      about: '',
      state: () => ({ last: cell(-1) }),
      actions: (on) => ({
        one: on.action({
          then: (s) => {
            s.last = 0
          },
        }),
        others: on.action({
          over: () => ids(5),
          then: (s, i) => {
            s.last = 1 + i
          },
        }),
      }),
      properties: () => ({}),
    })
    const { actions } = check(dice, { strategy: 'random', walks: 600, maxDepth: 10 })
    // 6000 throws; one in six is 1000, with a standard deviation of 29.
    expect(Math.abs((actions['one']?.taken ?? 0) - 1000)).toBeLessThan(5 * 29)
  })
})

/** Returns the fraction of seeds whose single walk finds a violation, and the lowest guaranteed probability per walk. */
function hitRate(model: Model, options: CheckOptions, seeds: number): { rate: number; promised: number } {
  let hits = 0
  let promised = 1
  for (let seed = 1; seed <= seeds; seed++) {
    const result = check(model, { ...options, strategy: 'pct', walks: 1, seed, checkPurity: false })
    if (result.verdict === 'violated') hits++
    promised = Math.min(promised, result.guarantee?.probabilityPerRun ?? 1)
  }
  return { rate: hits / seeds, promised }
}

/** A model of `processes` programs with `length` steps each. The state holds their program counters. */
function programs(processes: number, length: number, bad: (at: readonly number[]) => boolean): Model {
  return defineModel({
    name: 'programs',
    about: '',
    state: () => ({ at: cells(processes, 0) }),
    actions: (on) => ({
      step: on.action({
        each: ids(processes),
        when: (s, i) => s.at[i] < length,
        then: (s, i) => {
          s.at[i] += 1
        },
      }),
    }),
    properties: (on) => ({ p: on.always((s) => !bad(s.at.map((x) => x))) }),
  })
}

describe('the guarantee of pct', () => {
  it('is 1 / (n k^(d-1)) per walk, and compounds over walks', () => {
    const result = check(
      programs(3, 4, () => false),
      { strategy: 'pct', walks: 100, maxDepth: 12, bugDepth: 2 },
    )
    expect(result.guarantee).toMatchObject({ bugDepth: 2, probabilityPerRun: 1 / (3 * 12) })
    expect(result.guarantee?.probability).toBeCloseTo(1 - (1 - 1 / 36) ** 100, 10)
    expect(result.guarantee?.explanation).toContain('1 / (3 x 12^1)')
  })

  // The standard deviation of a rate over 300 runs is at most 2.9%. The seeds are fixed.
  it.each<[string, number, Model, number]>([
    // One process ends before another begins.
    ['depth 1', 1, programs(3, 3, ([a, b]) => a === 3 && b === 0), 9],
    // One runs to its end while another is in the middle.
    ['depth 2', 2, programs(2, 4, ([a, b]) => a === 4 && b === 2), 8],
    // The first process starts, the second finishes, and the third takes a step before the first ends.
    ['depth 3', 3, programs(3, 2, ([a, b, c]) => a === 1 && b === 2 && c === 1), 6],
  ])('holds for a bug of %s', { tags: 'slow' }, (_, bugDepth, model, maxDepth) => {
    const { rate, promised } = hitRate(model, { bugDepth, maxDepth }, 300)
    expect(promised).toBeGreaterThan(0)
    expect(rate).toBeGreaterThanOrEqual(promised - threeDeviations(promised, 200))
  })

  it('holds when messages race', { tags: 'slow' }, () => {
    // Depth 2: the late message must overtake the two before.
    const race = defineModel({
      name: 'race',
      about: '',
      state: () => ({ net: network<number>({ nodes: 3 }), sent: cells(2, 0), got: cell<number[]>([]) }),
      actions: (on) => ({
        send: on.action({
          each: ids(2),
          when: (s, i) => s.sent[i] < 2,
          then: (s, i) => {
            s.sent[i] += 1
            s.net.send(i, 2, 10 * i + s.sent[i])
          },
        }),
        deliver: on.receive('net', {
          then: (s, _to, message) => {
            s.got.push(message)
          },
        }),
      }),
      properties: (on) => ({ p: on.always((s) => s.got[0] !== 12) }),
    })
    const { rate, promised } = hitRate(race, { bugDepth: 2, maxDepth: 8 }, 200)
    expect(rate).toBeGreaterThanOrEqual(promised - threeDeviations(promised, 200))
  })

  it('holds when one process chooses among many actions', { tags: 'slow' }, () => {
    const choosing = defineModel({
      name: 'choosing',
      about: '',
      state: () => ({ chosen: cell(-1) }),
      actions: (on) => ({
        choose: on.action({
          each: ids(1),
          over: () => ids(20),
          when: (s) => s.chosen < 0,
          then: (s, _i, x) => {
            s.chosen = x
          },
        }),
      }),
      properties: (on) => ({ p: on.always((s) => s.chosen !== 7) }),
    })
    const { rate, promised } = hitRate(choosing, { bugDepth: 1, maxDepth: 1 }, 200)
    expect(rate).toBeGreaterThanOrEqual(promised - threeDeviations(promised, 200))
  })

  it('finds an ordering that uniform walks miss', () => {
    // A process must run through all of its 12 steps before the others have done any.
    const model = programs(3, 12, ([a, b, c]) => a === 12 && b === 0 && c === 0)
    const pct = check(model, { strategy: 'pct', walks: 60, maxDepth: 36, bugDepth: 1 })
    expect(pct.verdict).toBe('violated')
    expect(check(model, { strategy: 'random', walks: 60, maxDepth: 36 }).verdict).toBe('inconclusive')
  })
})

describe('pct', () => {
  it('demotes a chain that cycles, so that others make progress', () => {
    const clock = defineModel({
      name: 'clock',
      about: '',
      state: () => ({ hand: cell(0), done: cell(0) }),
      actions: (on) => ({
        tick: on.action({
          then: (s) => {
            s.hand = (s.hand + 1) % 3
          },
        }),
        work: on.action({
          then: (s) => {
            s.done += 1
          },
        }),
      }),
      properties: (on) => ({ p: on.always((s) => s.done < 5) }),
    })
    for (const seed of [1, 2, 3, 4, 5, 6, 7, 8])
      expect(check(clock, { strategy: 'pct', seed, walks: 1, bugDepth: 1, maxDepth: 20 }).verdict).toBe('violated')
  })
})

/** The sampling tolerance for a rate measured over this many runs. */
function threeDeviations(probability: number, runs: number): number {
  return 3 * Math.sqrt((probability * (1 - probability)) / runs)
}
