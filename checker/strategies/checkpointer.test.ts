import omit from 'lodash/omit.js'
import { describe, expect, it } from 'vitest'
import { type CheckOptions, check, defineModel, ids, type Model, perId, type SymmetrySpec } from '../index.ts'
import type { Journal } from '../search/checkpoint.ts'
import { withSettings } from '../settings.ts'
import { checkWithResumes, comparableResult, MemoryJournal } from '../testing/memory-journal.ts'
import { pinnedModels } from '../testing/pinned-models.ts'
import { createSteppingClock } from '../testing/settings.ts'

describe('a resumed search', () => {
  it.each(Object.entries(pinnedModels))('returns the same result as an uninterrupted one when the model %s', (_, model) => {
    const options = { maxViolations: 3 }
    expect(comparableResult(checkWithResumes(model, options, [1, 3, 8]))).toEqual(comparableResult(check(model, options)))
  })

  it.each(Object.entries(pinnedModels))(
    'returns the same result with states spilled from WebAssembly when the model %s',
    { tags: 'slow' },
    (_, model) => {
      const options = { maxViolations: 3 }
      const expected = comparableResult(check(model, options))
      const spilling = withSettings({ wasmFrom: 1, statesPerList: 0, windowStates: 1, roundStates: 3 }, options)
      expect(comparableResult(checkWithResumes(model, spilling, [1, 8], true))).toEqual(expected)
    },
  )

  it.each(Object.entries(pinnedModels))('returns the same result with states spilled from JavaScript when the model %s', (_, model) => {
    const options = { maxViolations: 3 }
    const expected = comparableResult(check(model, options))
    const spilling = withSettings({ windowStates: 1 }, options)
    expect(comparableResult(checkWithResumes(model, spilling, [1, 8], true))).toEqual(expected)
  })

  it('requires the strategy bfs', () => {
    const [model] = Object.values(pinnedModels)
    expect(() => check(model as Model, { strategy: 'dfs', journal: new MemoryJournal() })).toThrow('require --strategy bfs')
  })
})

/** Four counters in a plain array, which give 256 states. */
const createCounters = (symmetry: SymmetrySpec<{ counts: number[] }> | null = null, onStep = (): void => {}): Model =>
  defineModel({
    name: 'counters',
    about: '',
    state: () => ({ counts: [0, 0, 0, 0] }),
    actions: (on) => ({
      up: on.action({
        each: ids(4),
        when: (s, i) => (s.counts[i] as number) < 3,
        then: (s, i) => {
          onStep()
          s.counts[i] = (s.counts[i] as number) + 1
        },
      }),
    }),
    properties: (on) => ({ low: on.always((s) => (s.counts[0] as number) < 4) }),
    ...(symmetry !== null && { symmetry: () => symmetry }),
  })

describe('a search that stops in the middle of a depth', () => {
  const whole = check(createCounters())

  it.each([false, true])('saves every state that it has found, if spilling is %s', (hasStore) => {
    const journal = new MemoryJournal(hasStore)
    const options = withSettings({ windowStates: 1 }, { strategy: 'bfs', journal })
    for (const maxStates of [80, 85, 90]) {
      const { levels, generated } = check(createCounters(), { ...options, maxStates })
      expect(journal.saved?.checkpoint).toMatchObject({ levels, generated, unexpanded: expect.any(Number) })
      expect(levels).toHaveLength(6)
    }
    expect(comparableResult(check(createCounters(), options))).toEqual(comparableResult(whole))
  })

  it('makes progress in every run that is interrupted', { tags: 'slow' }, () => {
    const journal = new MemoryJournal()
    let steps = 0
    const signal = {
      get aborted() {
        return steps >= 20
      },
    }
    const model = createCounters(null, () => void steps++)
    const options: CheckOptions = withSettings({ clock: createSteppingClock(5) }, { strategy: 'bfs', memoize: false, journal, signal })
    let result = check(model, options)
    let stopsInDepth = 0
    for (; result.limit === 'interrupted'; result = check(model, options)) {
      expect(journal.saved?.checkpoint.generated).toBe(result.generated)
      if (journal.saved?.checkpoint.unexpanded !== undefined) stopsInDepth++
      steps = 0
    }
    expect(stopsInDepth).toBeGreaterThan(3)
    // The signal may have cut short the audit of the last run.
    expect(comparableResult(check(model, { journal }))).toEqual(comparableResult(whole))
  })
})

describe('the values in a checkpoint', () => {
  /** One field holds a large catalogue and a small log, and every step changes the log. */
  const createShop = (products: number): Model =>
    defineModel({
      name: 'shop',
      about: '',
      state: () => ({ db: { products: ids(products).map((id) => ({ title: `product ${id}` })), log: [] as number[] } }),
      actions: (on) => ({ order: on.action({ each: ids(2), when: (s) => s.db.log.length < 5, then: (s, i) => void s.db.log.push(i) }) }),
      properties: (on) => ({ intact: on.always((s) => s.db.products.at(-1)?.title === `product ${products - 1}`) }),
    })

  it('include a part that all states share only once, however often the search resumes', () => {
    const journal = new MemoryJournal()
    for (const maxStates of [5, 20]) check(createShop(50), { strategy: 'bfs', journal, maxStates })
    expect(check(createShop(50), { journal })).toMatchObject({ verdict: 'holds', distinct: 63 })
    const blocks = [...(journal.saved?.states ?? [])]
    expect(JSON.stringify(blocks).match(/"product 7"/g)).toHaveLength(1)
    // A list of the 50 products for each of the 63 states would take 3,150 words.
    expect(blocks.flatMap(({ terms }) => terms?.words ?? []).length).toBeLessThan(1000)
  })

  it.each([false, true])('are spread over several blocks if they are large, and spilling is %s', { tags: 'slow' }, (hasStore) => {
    const model = defineModel({
      name: 'pages',
      about: '',
      state: () => ({ page: '' }),
      actions: (on) => ({
        write: on.action({
          each: ids(6),
          when: (s) => s.page.length < 600_000,
          then: (s, i) => {
            s.page += `${i}`.repeat(300_000)
          },
        }),
      }),
      properties: (on) => ({ short: on.always((s) => s.page.length <= 600_000) }),
    })
    const journal = new MemoryJournal(hasStore)
    const options = withSettings({ windowStates: 1 }, { strategy: 'bfs', journal })
    check(model, { ...options, maxStates: 20 })
    const blocks = [...(journal.saved?.states ?? [])]
    expect(blocks.filter(({ parents }) => parents.length === 0).length).toBeGreaterThan(3)
    for (const block of blocks) expect(JSON.stringify(block).length).toBeLessThan(2_000_000)
    expect(check(model, options)).toMatchObject({ verdict: 'holds', distinct: 43, generated: 43 })
  })
})

describe('a symmetry that the search does not use', () => {
  const symmetric = createCounters({ ids: ids(4), in: { counts: perId() } })
  const unreduced: CheckOptions = { strategy: 'bfs', symmetry: false }

  it('leaves arrays split, so that the cache saves as many calls as without it', () => {
    const { modelRuns, generated } = check(createCounters(), unreduced)
    expect(modelRuns).toBeLessThan(generated)
    expect(check(symmetric, unreduced).modelRuns).toBe(modelRuns)
  })

  it('does not keep a search from resuming', () => {
    expect(comparableResult(checkWithResumes(symmetric, unreduced, [10, 80]))).toEqual(comparableResult(check(symmetric, unreduced)))
  })

  it('keeps arrays whole if the checkpoint is from a version that did', () => {
    // A symmetry of one process merges no states, so a reduced search saves the same states as those versions.
    const model = createCounters({ ids: ids(1), in: {} })
    const [reduced, old, fresh] = [new MemoryJournal(), new MemoryJournal(), new MemoryJournal()]
    check(model, { strategy: 'bfs', symmetry: true, journal: reduced, maxStates: 10 })
    const { states, checkpoint } = reduced.saved as NonNullable<Journal['saved']>
    old.save(states, omit(checkpoint, 'symmetry', 'ignoresSymmetry'))
    check(model, { ...unreduced, journal: old, maxStates: 80 })
    const { distinct, generated, levels, actions } = check(model, { ...unreduced, journal: fresh })
    expect(check(model, { ...unreduced, journal: old })).toMatchObject({ verdict: 'holds', distinct, generated, levels, actions })
    expect([old, fresh].map((journal) => journal.saved?.checkpoint.ignoresSymmetry)).toEqual([false, true])
  })
})
