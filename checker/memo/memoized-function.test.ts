/** Tests which runs of a model function each request causes. memo.test.ts compares the results of whole searches. */
import range from 'lodash/range.js'
import { describe, expect, it, vi } from 'vitest'
import { UserError } from '../../core/errors.ts'
import { polling, recoverLimit } from '../../core/halt.ts'
import type { Json } from '../../core/json.ts'
import { defineModel } from '../define-model.ts'
import { Machine } from '../engine/machine.ts'
import { calls, pickAmongEqual } from '../language/calls/call.ts'
import { program } from '../language/program.ts'
import { cell } from '../language/slots.ts'
import { defaultSettings } from '../settings.ts'
import { takeFailedCall } from './failed-call.ts'
import { type DirectRoute, type MemoContext, MemoizedFunction, MemoPolicy } from './memo.ts'
import { Trie } from './trie.ts'

const instance = program(
  defineModel({ name: 'm', about: '', state: () => ({ v: cell([0]), w: cell(0) }), actions: () => ({}), properties: () => ({}) }),
)

type Run = (s: { readonly v: readonly number[]; readonly w: number }, memo: MemoContext) => unknown

interface Setup {
  readonly context?: Partial<MemoContext>
  readonly policy?: MemoPolicy
  readonly route?: Partial<DirectRoute<unknown>> | null
  readonly tier?: 'cached' | 'direct'
}

/** `takeRuns` returns a letter for each run since its last call: `t` if it was tracked, `w` if it watched for writes, and `d` if it was direct. */
function memoize(run: Run, { context, policy = new MemoPolicy(true), route = {}, tier = 'cached' }: Setup = {}) {
  const machine = new Machine(instance, { checkPurity: false, memoize: true, settings: { ...defaultSettings, tier } })
  const memo = Object.assign(machine.memo, context)
  const runs: string[] = []
  const logged = (): unknown => {
    runs.push(memo.isDirect ? 'd' : memo.tracker.isWatching ? 'w' : 't')
    return run(machine.view as never, memo)
  }
  const direct = route && { tier: memo.tiers.forFunction(), agree: Object.is, ...route }
  return {
    memo,
    f: new MemoizedFunction(memo, policy, 'f', logged, Object.is, direct),
    stateOf: (v: Json, w = 0): Int32Array => machine.encode({ v, w }),
    takeRuns: (): string => runs.splice(0).join(''),
  }
}

const first: Run = (s) => s.v[0]
const checked = { checkPurity: true }
const impure = (text: string): unknown => expect.objectContaining({ code: 'impure', message: expect.stringContaining(text) })

describe('a policy', () => {
  it('samples the first 64 inputs, which are early, and then every 16th', () => {
    const policy = new MemoPolicy(true)
    const inputs = range(1, 100).map((n) => ({ n, isSampled: policy.isSampled(), isEarly: policy.isEarly }))
    expect(inputs.filter(({ isSampled }) => isSampled).map(({ n }) => n)).toEqual([...range(1, 65), 80, 96])
    expect(inputs.filter(({ isEarly }) => isEarly).map(({ n }) => n)).toEqual(range(1, 65))
  })

  it('switches off for good after a period whose own miss rate is too high', () => {
    const policy = new MemoPolicy(true, 0.5, 2)
    const isOn = [1, 100, 101, 104, 105, 107, 500, 1000].map((lookups) => {
      policy.miss(lookups)
      return policy.on
    })
    expect(isOn).toEqual([true, true, true, true, true, false, false, false])
  })
})

describe('a cached function', () => {
  it.each([{}, null])('runs once for the states that agree on what it reads, until it is released, with the route %j', (route) => {
    const { memo, f, stateOf, takeRuns } = memoize(first, { route })
    const states = [stateOf([5, 0]), stateOf([5, 1], 1), stateOf([6, 0]), stateOf([6, 1])]
    for (const _ of range(2)) {
      expect([states.map((state) => f.ask(state)), f.call(stateOf([5, 2]), null)]).toEqual([[5, 5, 6, 6], 5])
      // A sample of the lookups is also run directly.
      expect(takeRuns()).toMatch(/^ttd?$/)
      memo.tiers.release()
    }
    expect([...f.slots]).toEqual([0])
  })

  it('appends the same reads on a miss, on a hit by parts and on a hit by slots', () => {
    const { memo, f, stateOf, takeRuns } = memoize((s) => s.w + (s.v[0] as number))
    const findBy = vi.spyOn(Trie.prototype, 'findBy')
    const answers = [
      [5, 0],
      [5, 1],
      [5, 1],
      [5, 0],
    ].map((v) => {
      const reads = [99]
      return [f.call(stateOf(v, 1), reads), ...reads]
    })
    const lookupsByParts = findBy.mock.calls.length
    findBy.mockRestore()
    expect([answers, takeRuns(), lookupsByParts]).toEqual([range(4).map(() => [6, 99, ...memo.tracker.reads]), 't', 2])
    expect(memo.projections.slotsOf(memo.tracker.reads)).toEqual([1, 0])
  })

  it.each([
    [1, 0],
    [8, 2],
  ])('keeps its front cache only if that hits: each state comes %i times', (repeats, uses) => {
    const { f, stateOf } = memoize(first)
    for (const n of range(2048)) {
      const state = stateOf([0, n])
      for (const _ of range(repeats)) f.call(state, [])
    }
    const spies = [vi.spyOn(Trie.prototype, 'find'), vi.spyOn(Trie.prototype, 'record')]
    const result = f.call(stateOf([0, -1]), [])
    const used = spies.reduce((sum, { mock }) => sum + mock.calls.length, 0)
    for (const spy of spies) spy.mockRestore()
    expect([result, used]).toEqual([0, uses])
  })

  it.each([
    [1, 'tt', 1],
    [3, 't', 2],
  ])('stays cached only if it hits, and otherwise reports whole slots: each input comes %i times', (repeats, runs, readCount) => {
    const { f, stateOf, takeRuns } = memoize(first, { policy: new MemoPolicy(true, 0.75, 4) })
    for (const n of range(8)) for (const _ of range(repeats)) f.call(stateOf([n]), [])
    takeRuns()
    const reads: number[] = []
    expect([f.call(stateOf([9]), []), f.call(stateOf([9]), reads), takeRuns(), reads.length]).toEqual([9, 9, runs, readCount])
  })

  it('tracks a slot as a whole from the run that reads too many of its parts', () => {
    const { f, stateOf, takeRuns } = memoize((s) => (s.v[0] === 0 ? 0 : range(60).reduce((sum, i) => sum + (s.v[i] as number), 0)))
    const lists = [range(60), range(1, 61), range(1, 61), range(60), range(2, 62)]
    expect(lists.map((list) => `${f.ask(stateOf(list))} ${takeRuns()}`)).toEqual(['0 t', '1830 tt', '1830 ', '0 t', '1890 t'])
  })

  it('caches no error, and records the input that caused it', () => {
    const { f, stateOf, takeRuns } = memoize(() => expect.unreachable('boom'))
    const state = stateOf([3], 4)
    for (const _ of range(2)) {
      const ask = vi.fn(() => f.ask(state))
      expect(ask).toThrow(/f threw: .*boom/)
      expect([takeFailedCall(ask.mock.results[0]?.value)?.input, takeRuns()]).toEqual([state, 't'])
    }
  })

  it('names the last misspelt member in an error, or else the last missing one', () => {
    let names: string[] = []
    const { f, stateOf } = memoize((s) => {
      for (const name of names) Reflect.get(s.v, name)
      throw new Error('undefined')
    })
    const failAfter = (...read: string[]) => {
      names = read
      return () => f.ask(stateOf({ term: 0, vote: 0 }))
    }
    expect(failAfter('trem', 'votes', 'x')).toThrow('; v has no "votes"')
    expect(failAfter('x', 'y', 'z')).toThrow('; v has no "z"')
    expect(failAfter()).toThrow(/threw: undefined$/)
  })

  it.each([false, true])('gets real objects from its first run only if the model needs them (needed: %s)', (needsRealObjects) => {
    const { f, stateOf } = memoize(() => [calls.current?.isNative, calls.current?.isCloning], { context: { needsRealObjects } })
    expect(f.ask(stateOf([0]))).toEqual([needsRealObjects, needsRealObjects])
  })

  it.each(['cached', 'direct'] as const)('compares its runs on equal candidates by its route only in a direct run (tier: %s)', (tier) => {
    const pick = (candidates: readonly number[], agree: () => boolean) => () => {
      const run = (): number => pickAmongEqual(candidates, () => new UserError('bad-model', 'ambiguous'))
      const { f, stateOf, takeRuns } = memoize(run, { tier, route: { agree } })
      return `${f.ask(stateOf([0]))} ${takeRuns()}`
    }
    expect(pick([1, 1], () => false)()).toBe(tier === 'direct' ? '1 ddtt' : '1 tt')
    if (tier === 'direct') expect(pick([1, 2], () => true)()).toBe('1 dd')
    else expect(pick([1, 2], () => true)).toThrow('ambiguous')
  })
})

describe('the purity check', () => {
  it.each([true, false])('repeats and watches the first inputs, and repeats a sample of the others, with the cache on: %s', (isOn) => {
    const { f, stateOf, takeRuns } = memoize(first, { context: checked, policy: new MemoPolicy(isOn) })
    const runs = range(1, 82).map((n) => `${f.call(stateOf([n]), []) === n} ${takeRuns()}`)
    expect(runs).toEqual(range(1, 82).map((n) => `true ${n <= 64 ? 'ttw' : n === 80 ? 'tt' : 't'}`))
  })

  /** Returns a policy whose next input is sampled but not early. */
  function createLatePolicy(): MemoPolicy {
    const policy = new MemoPolicy(true)
    for (const _ of range(79)) policy.isSampled()
    return policy
  }

  it('watches the first sampled input of a function, however many inputs its siblings have had', () => {
    const { f, stateOf, takeRuns } = memoize(first, { context: checked, policy: createLatePolicy() })
    expect([f.ask(stateOf([1])), takeRuns()]).toEqual([1, 'ttw'])
  })

  it('watches every input if the model catches errors, and keeps the reads of the run that counts', () => {
    const { f, stateOf, takeRuns } = memoize(first, { context: { hasCatch: true } })
    expect(
      [
        [1, 0],
        [1, 1],
        [2, 0],
      ].map((v) => `${f.ask(stateOf(v))} ${takeRuns()}`),
    ).toEqual(['1 tw', '1 ', '2 tw'])
  })

  it('rejects a function that changes its argument, even if it catches the error', () => {
    const change: Run = (_, { tracker }) => {
      const [argument] = tracker.wrapArguments([Object.freeze({ a: 1 })])
      try {
        Object.assign(argument as object, { a: 2 })
      } catch {}
    }
    const { f, stateOf } = memoize(change, { context: { hasCatch: true } })
    expect(() => f.ask(stateOf([0]))).toThrow(expect.objectContaining({ code: 'bad-operation' }))
  })

  it('allows other reads only in the first run on an early input', () => {
    const askWithExtraReads = (isExtra: (run: number) => boolean, policy = new MemoPolicy(true)) => {
      let run = 0
      const { f, stateOf, takeRuns } = memoize((s) => (isExtra(run++) ? 0 * s.w : 0) + (s.v[0] as number), {
        context: checked,
        policy,
        route: null,
      })
      return range(17).map((n) => `${f.ask(stateOf([n]))} ${takeRuns()}`)
    }
    expect(askWithExtraReads((run) => run === 0)[0]).toBe('0 ttttw')
    expect(askWithExtraReads((run) => run === 3)[1]).toBe('1 ttttw')
    expect(askWithExtraReads((run) => run === 0, createLatePolicy())[0]).toBe('0 ttttw')
    expect(() => askWithExtraReads((run) => run % 2 === 0)).toThrow(impure('f is impure: it read different parts of the same state'))
    expect(() => askWithExtraReads((run) => run === 18, createLatePolicy())).toThrow(impure('it read different parts'))
  })

  it('allows another result only in a first run, and only if it means the same', () => {
    const ask = (results: number[], route: Required<Setup>['route']) => () => {
      const { f, stateOf } = memoize(() => results.shift(), { context: checked, route })
      return f.ask(stateOf([0]))
    }
    const differs = impure('two different results for the same state')
    expect(ask([1, 2, 2, 2], { agree: () => true })()).toBe(2)
    expect(ask([1, 2, 3, 4], { agree: () => true })).toThrow(differs)
    for (const route of [{}, null]) expect(ask([1, 2, 2, 2], route)).toThrow(differs)
  })

  it('rejects a function that reads in another order after the same values, even if the check is off', () => {
    let runs = 0
    const { f, stateOf } = memoize((s) => (runs++ === 0 ? s.w : s.v[0]))
    f.ask(stateOf([0], 0))
    expect(() => f.ask(stateOf([0], 1))).toThrow(impure('f is impure: given the same values, it read a different part'))
  })
})

describe('a direct run', () => {
  const disagreeing: Run = (_, { isDirect }) => isDirect
  const mismatch = impure('f: two evaluations of the same state disagree')

  it('serves every request while the tier is direct or bypassed', () => {
    const direct = memoize(first, { tier: 'direct' })
    expect([[1, 1, 2].map((n) => direct.f.ask(direct.stateOf([n]))), direct.takeRuns(), direct.memo.tiers.work]).toEqual([
      [1, 1, 2],
      'ddd',
      3,
    ])
    const { memo, f, stateOf, takeRuns } = memoize(first)
    expect([memo.tiers.bypass(() => f.ask(stateOf([1]))), f.ask(stateOf([1])), takeRuns()]).toEqual([1, 1, 'dt'])
  })

  it("uses a front end's evaluator, and the tracker if there is no direct access", () => {
    const evaluated = memoize(first, { tier: 'direct', route: { evaluate: () => 'evaluated' } })
    expect([evaluated.f.ask(evaluated.stateOf([1])), evaluated.takeRuns()]).toEqual(['evaluated', ''])
    const { f, stateOf, takeRuns } = memoize(first, { tier: 'direct', context: { direct: null } })
    expect([f.ask(stateOf([1])), takeRuns()]).toEqual([1, 't'])
  })

  it('is compared with a sample of the lookups, sooner if they miss', () => {
    const countUntilMismatch = (inputOf: (n: number) => number): number => {
      const { f, stateOf } = memoize((s, { isDirect }) => (isDirect ? -1 : s.v[0]))
      let n = 0
      expect(() => {
        while (++n < 1000) f.ask(stateOf([inputOf(n)]))
      }).toThrow(mismatch)
      return n
    }
    expect([countUntilMismatch(() => 0), countUntilMismatch((n) => n)]).toEqual([192, 5])
    const { f, stateOf, takeRuns } = memoize(first)
    expect([range(5).map((n) => f.ask(stateOf([n]))), takeRuns()]).toEqual([range(5), 'tttttd'])
  })

  it('is compared with tracked runs on the first inputs and on fewer later ones', () => {
    const { f, stateOf, takeRuns } = memoize(first, { tier: 'direct', context: checked })
    const runs = range(1, 82).map((n) => `${f.ask(stateOf([n])) === n} ${takeRuns()}`)
    expect(runs).toEqual(range(1, 82).map((n) => `true ${n <= 64 ? 'ttwd' : n === 72 || n === 81 ? 'ttd' : 'd'}`))
    const wrong = memoize(disagreeing, { tier: 'direct', context: checked })
    expect(() => wrong.f.ask(wrong.stateOf([0]))).toThrow(mismatch)
  })

  it('is compared on request, if the function has a route', () => {
    const [routed, unrouted] = [memoize(disagreeing), memoize(disagreeing, { route: null })]
    expect(() => routed.f.check(routed.stateOf([0]))).toThrow(mismatch)
    unrouted.f.check(unrouted.stateOf([0]))
    expect(unrouted.takeRuns()).toBe('')
  })

  it.each([
    [0, 8],
    [27, 10],
    [90, 20],
  ])('that fails is repeated with the tracker; after %i successes, %i of 20 are still tried', (successes, tried) => {
    const { f, stateOf, takeRuns } = memoize((s, { isDirect }) => (isDirect && s.w === 1 ? expect.unreachable() : s.w), { tier: 'direct' })
    for (const _ of range(successes)) f.ask(stateOf([0]))
    takeRuns()
    expect(range(20).map(() => f.ask(stateOf([0], 1)))).toEqual(range(20).map(() => 1))
    expect(takeRuns()).toBe('dt'.repeat(tried) + 't'.repeat(20 - tried))
  })

  it('is not repeated if a limit has stopped it', () => {
    const { f, stateOf, takeRuns } = memoize(() => Object.assign(polling, { pending: 'time' }), { tier: 'direct' })
    const ask = vi.fn(() => f.ask(stateOf([0])))
    expect(ask).toThrow('stopping')
    expect([recoverLimit(ask.mock.results[0]?.value), takeRuns()]).toEqual(['time', 'd'])
  })
})
