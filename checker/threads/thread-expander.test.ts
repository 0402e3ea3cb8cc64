/** Compares searches whose states are expanded by other threads with those of one thread, and with the reference explorer. */
import fc from 'fast-check'
import pick from 'lodash/pick.js'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../../core/errors.ts'
import { effort } from '../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../core/testing/examples.ts'
import { type CheckOptions, type CheckResult, check, type Model, program } from '../index.ts'
import { traceOfError } from '../search/error-trace.ts'
import { withSettings } from '../settings.ts'
import { type ThreadOptions, withFakeThreads } from '../testing/expansion-threads.ts'
import { checkWithResumes, comparableResult } from '../testing/memory-journal.ts'
import { compile, randomLivenessModel, randomModel } from '../testing/random-model.ts'
import { createNetworkModel } from '../testing/random-network-model.ts'
import { referenceExplore } from '../testing/reference.ts'
import { compileModel } from '../testing/text-model.ts'
import { threadMismatchReason } from './thread-expander.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 2026)
const statesMax = 400
const wholeSpace: CheckOptions = { strategy: 'bfs', maxViolations: Number.POSITIVE_INFINITY, maxStates: statesMax }

const schedules: Record<string, ThreadOptions> = {
  'prompt threads': {},
  'late receipts': { workers: 2, delay: 2 },
  'threads that often start over': { settings: { threadStatesMax: 3 } },
  'verified records': { settings: { threadVerifications: Number.POSITIVE_INFINITY } },
}
const randomSchedule = fc.constantFrom(...Object.values(schedules))

/** Returns what must not depend on the threads, and the whole result unless the check throws a user error. */
function observe(run: () => CheckResult): { readonly outcome: object; readonly result?: CheckResult } {
  try {
    const result = run()
    // The hint `growing` samples all interned values, and those of pruned successors stay in the thread that has computed them.
    return { outcome: { ...comparableResult(result), workers: null, growing: null }, result }
  } catch (error) {
    if (!isUserError(error)) throw error
    return { outcome: { code: error.code, message: error.message, trace: traceOfError(error) } }
  }
}

/**
 * Expects the same outcome with one thread and with several, and returns the latter result unless it is an error.
 * @param load returns a new copy of the model, as a thread would have
 */
function expectSameOutcome(load: () => Model, options: CheckOptions, threads: ThreadOptions = {}): CheckResult | undefined {
  const { outcome, result } = observe(() => check(load(), withFakeThreads(load, options, threads)))
  expect(outcome).toEqual(observe(() => check(load(), withSettings({ tier: 'direct' }, options))).outcome)
  expect(result?.fewerWorkers).not.toBe(threadMismatchReason)
  return result
}

describe('threads change no count, verdict or trace', () => {
  /** Also compares complete searches with the reference explorer, and expects threads to have worked in some searches. */
  function expectSameOutcomes(loaders: fc.Arbitrary<() => Model>, numRuns: number, options = wholeSpace): void {
    let shared = 0
    const property = fc.property(loaders, randomSchedule, (load, threads) => {
      const result = expectSameOutcome(load, options, threads)
      if (result !== undefined && result.workers > 1) shared++
      if (result?.limit !== null || options !== wholeSpace) return
      const counts = ['distinct', 'generated', 'levels', 'terminal', 'outside', 'actions', 'ineffective']
      expect(pick(result, counts)).toEqual(pick(referenceExplore(program(load())), counts))
    })
    const examples = findExamples(fc.tuple(loaders, randomSchedule), Math.floor(numRuns / 10) + 1, ([load, threads]) => {
      const { result } = observe(() => check(load(), withFakeThreads(load, options, threads)))
      return result !== undefined && result.workers > 1
    })
    fc.assert(property, { seed, ...withExamples(numRuns, examples) })
    expect(shared).toBeGreaterThan(numRuns / 10)
  }

  const createLoader = (source: string, load: () => Model) => Object.assign(load, { [fc.toStringMethod]: () => source })

  /** The statements share objects, and store classes and module constants that the initial state does not have. */
  const statement = fc.constantFrom(
    's.list.push({ n: s.steps })',
    's.list.push(s.item)',
    's.list.reverse()',
    's.item = s.list.pop() ?? null',
    's.item = new Box()',
    's.item = choose([A, B])',
    's.item = choose([undefined, NaN, -0, 1n])',
    'if (s.item instanceof Box) s.item.up()',
    's.index.set(choose([0, 1]), s.item)',
    's.index.set(s.list[0], new Set([s.steps]))',
    's.index.delete([...s.index.keys()][0])',
    's.record[choose(["x", "a"])] = s.list.length',
    'delete s.record.m',
  )
  const plainProperty = fc.constantFrom(
    'always((s) => s.list.length + s.index.size < 4)',
    'always((s) => !(s.item instanceof Box && s.list.includes(s.item)))',
    'sometimes((s) => s.item === B && s.steps > 2)',
    `step('', (before, after) => after.steps < 3 || before.list.length <= after.list.length)`,
  )
  const plainModels = fc
    .tuple(fc.array(fc.array(statement, { minLength: 1, maxLength: 2 }), { minLength: 3, maxLength: 4 }), plainProperty)
    .map(([effects, property]) => {
      const actions = effects.map((all) => `{ when: (s) => s.steps < 4, then(s) { s.steps++; ${all.join('; ')} } }`)
      const state = 'steps: 0, item: null, list: [{ n: 0 }], index: new Map(), record: { m: 0 }'
      return createLoader([...actions, property].join('\n'), () => compileModel(state, actions, property))
    })

  it('of random programs with plain state', { tags: 'slow' }, () => {
    expectSameOutcomes(plainModels, effort(60))
  })

  it('of random programs with plain state that stop at their first violation', { tags: 'slow' }, () => {
    expectSameOutcomes(plainModels, effort(40), { strategy: 'bfs', maxStates: statesMax })
  })

  it.for([
    ['safety', randomModel],
    ['liveness', randomLivenessModel],
  ] as const)('of random models with slots and %s properties', { tags: 'slow' }, ([, models]) => {
    const hasFrontier = ({ model }: { readonly model: Model }): boolean =>
      (observe(() => check(model, { ...wholeSpace, maxStates: 12 })).result?.distinct ?? Number.POSITIVE_INFINITY) > 12
    const loaders = models.filter(hasFrontier).map(({ source }) => createLoader(source, () => compile(source)))
    expectSameOutcomes(loaders, effort(40))
  })

  it.for([false, true])('of random protocols, if `reduce` is %s', { tags: 'slow' }, (reduce) => {
    const loaders = fc.nat().map((one) => createLoader(createNetworkModel(one).source, () => createNetworkModel(one).model))
    expectSameOutcomes(loaders, effort(30), reduce ? { ...wholeSpace, reduce } : wholeSpace)
  })
})

/** Three counters that count to 4, which gives 125 states. The members of `parts` replace those of the model. */
const counters = (parts: string = '', effect: string = 's.counts[i].n++'): Model =>
  compile(`defineModel({
    name: 'counters', about: '',
    state: () => ({ counts: [{ n: 0 }, { n: 0 }, { n: 0 }] }),
    actions: (on) => ({ up: on.action({ each: ids(3), fair: 'weak', when: (s, i) => s.counts[i].n < 4, then: (s, i) => { ${effect} } }) }),
    properties: (on) => ({ p: on.always((s) => s.counts[0].n < 5) }),
    ${parts}
  })`)
const withProperty = (property: string): string => `properties: (on) => ({ p: on.${property} })`
const bfs: CheckOptions = { strategy: 'bfs' }

describe.each(Object.entries(schedules))('a search with %s', (_, threads) => {
  it.each<[string, string, Partial<CheckResult>]>([
    ['holds', '', { verdict: 'holds', distinct: 125, terminal: 1 }],
    ['finds a violation', withProperty('always((s) => s.counts.some(({ n }) => n !== 3))'), { verdict: 'violated' }],
    ['finds a witness', withProperty('sometimes((s) => s.counts.every(({ n }) => n >= 3))'), { verdict: 'holds' }],
    [
      'finds a bad step',
      withProperty(`step('', (a, b) => a.counts[0].n < 3 || a.counts[1].n < 3 || b.counts[2].n < 3)`),
      { verdict: 'violated' },
    ],
    ['finds a deadlock', 'done: () => false', { verdict: 'violated', distinct: 125 }],
    ['proves liveness', withProperty(`eventually('ends', (s) => s.counts[2].n === 4)`), { verdict: 'holds' }],
    ['refutes liveness', withProperty(`eventually('ends', (s) => s.counts[2].n === 5)`), { verdict: 'violated' }],
    ['respects a boundary', 'boundary: (s) => s.counts[0].n + s.counts[1].n < 7', { distinct: 110, outside: 20 }],
  ])('%s as one thread does', { tags: 'slow' }, (_, parts, expected) => {
    const result = expectSameOutcome(() => counters(parts), bfs, threads)
    expect(result).toMatchObject(expected)
    expect(result?.workers).toBeGreaterThan(1)
  })

  it('throws the error of a model with the same trace as one thread', { tags: 'slow' }, () => {
    const load = () => counters('', `s.counts[i].n++; if (s.counts.every(({ n }) => n === 3)) throw new Error('thrown')`)
    const options = withFakeThreads(load, bfs, threads)
    expect(expectSameOutcome(load, bfs, threads)).toBeUndefined()
    expect(observe(() => check(load(), options)).outcome).toMatchObject({
      message: expect.stringContaining('thrown'),
      trace: { steps: { length: 8 } },
    })
  })

  it.each([false, true])('resumes from checkpoints with the same result, if spilling is %s', { tags: 'slow' }, (hasStore) => {
    const options = withSettings({ windowStates: 1 }, withFakeThreads(counters, bfs, threads))
    const { outcome, result } = observe(() => checkWithResumes(counters(), options, [25, 50], hasStore))
    expect(outcome).toEqual(observe(() => check(counters(), bfs)).outcome)
    expect(result?.workers).toBeGreaterThan(1)
  })
})

it('the main thread leaves most states to prompt threads', () => {
  const { modelRuns } = check(counters(), withSettings({ tier: 'direct' }, bfs))
  const result = check(counters(), withFakeThreads(counters, bfs, { workers: 2 }))
  expect(result).toMatchObject({ workers: 2, distinct: 125 })
  expect(result.fewerWorkers).toBeUndefined()
  expect(result.modelRuns).toBeLessThan(modelRuns / 2)
})

it('a search finishes alone if its threads never answer', () => {
  const startThread = () => ({ send: () => {}, receive: () => null })
  const result = check(counters(), { ...withFakeThreads(counters, bfs), startThread })
  expect(result).toMatchObject({ verdict: 'holds', distinct: 125, workers: 1, fewerWorkers: expect.any(String) })
})

it.each<[string, () => Model]>([
  ['has other successors', () => counters('', 's.counts[i].n += 2')],
  ['loses successors', () => counters('', '')],
  ['has another boundary', () => counters('boundary: (s) => s.counts[0].n < 3')],
  ['has a weaker property', counters],
])('a search starts again with one thread if the model of the others %s', (_, load) => {
  const own = () => counters(withProperty('always((s) => s.counts.some(({ n }) => n !== 3))'))
  const result = check(own(), withFakeThreads(load, bfs, { settings: { threadVerifications: 256 } }))
  expect(result).toMatchObject({ verdict: 'violated', workers: 1, fewerWorkers: threadMismatchReason })
  expect(comparableResult(result)).toEqual(comparableResult(check(own(), bfs)))
})
