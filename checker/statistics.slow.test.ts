/** The result fields `ineffective` and `slots` describe the model, so they must not depend on how it is declared or evaluated. */
import { describe, expect, it } from 'vitest'
import { type CheckOptions, type CheckResult, cell, check, defineModel, set } from './index.ts'
import type { Model } from './language/model.ts'
import { type EngineSettings, withSettings } from './settings.ts'
import { checkWithResumes, MemoryJournal } from './testing/memory-journal.ts'
import { inJavaScript, inWebAssembly, machinePerWalk, smallMemory } from './testing/settings.ts'

/** Declares a field as a cell, or leaves it plain. The model's code is the same either way. */
type Declare = <T>(value: T) => T
const asPlainField: Declare = (value) => value
const asCell = cell as unknown as Declare

/**
 * Defines a model whose actions write slots without reading them, so that their cached steps serve both the states that they change and
 * those that they do not. `errors` is 1 only in the last states, so `clear` changes nothing until then.
 */
function defineCounter(declare: Declare): Model {
  return defineModel({
    name: 'counter',
    about: '',
    state: () => ({ count: declare(0), errors: declare(0), retries: declare(0), pair: declare([0, 0]), seen: set<string>() }),
    boundary: (s) => s.count <= 6,
    actions: (on) => ({
      increment: on.action({
        then: (s) => {
          s.count += 1
          if (s.count === 6) s.errors = 1
        },
      }),
      advance: on.action({
        each: [0, 1],
        when: (s, i) => (s.pair[i] as number) < 2,
        then: (s, i) => {
          s.pair[i] = (s.pair[i] as number) + 1
        },
      }),
      clear: on.action({
        then: (s) => {
          s.errors = 0
        },
      }),
      reset: on.action({
        then: (s) => {
          s.retries = 0
        },
      }),
      undo: on.action({
        then: (s) => {
          s.seen.add('x')
          s.seen.delete('x')
        },
      }),
    }),
    properties: (on) => ({ bounded: on.always((s) => s.count <= 7) }),
  })
}

const expected = { ineffective: ['reset', 'undo'], slots: { count: 7, errors: 2, retries: 1, pair: 9, seen: 1 } }

const compiled: Partial<EngineSettings> = { ...inWebAssembly, ...smallMemory, tier: 'cached', roundStates: 3 }
const parallel: Partial<EngineSettings> = { ...compiled, statesPerWorker: 1, threadsMax: 2, roundsMin: 1, isPaced: false }

function statisticsOf({ ineffective, slots }: CheckResult): Pick<CheckResult, 'ineffective' | 'slots'> {
  return { ineffective, slots }
}

describe.each([
  ['plain fields', asPlainField],
  ['cells', asCell],
])('with %s', (_fields, declare) => {
  const model = defineCounter(declare)

  it.each<[string, CheckOptions]>([
    ['with caches', withSettings({ ...inJavaScript, tier: 'cached' }, {})],
    ['without caches', { memoize: false }],
    ['depth-first', { strategy: 'dfs' }],
    ['in WebAssembly', withSettings(compiled, { workers: 1 })],
    ['by random walks', { strategy: 'random', seed: 1, walks: 200, maxDepth: 40 }],
    ['by walks on scratch machines', withSettings(machinePerWalk, { strategy: 'random', seed: 1, walks: 12, maxDepth: 60 })],
  ])('reports the actions that change no state, and the values of the reachable states, when searching %s', (_how, options) => {
    expect(statisticsOf(check(model, options))).toEqual(expected)
  })

  it('reports the same with several threads', () => {
    const result = check(model, withSettings({ ...parallel, coordinatorExpands: false }, { workers: 2 }))
    expect(result).toMatchObject({ ...expected, workers: 2 })
  })

  it('reports the same if states are spilled to disk', () => {
    const options = withSettings({ ...compiled, windowStates: 4 }, { workers: 1, journal: new MemoryJournal(true) })
    expect(statisticsOf(check(model, options))).toEqual(expected)
  })

  it('reports the same after resuming from checkpoints', () => {
    expect(statisticsOf(checkWithResumes(model, {}, [5, 30, 60]))).toEqual(expected)
  })

  it.each([
    ['JavaScript', inJavaScript],
    ['WebAssembly', compiled],
  ])('counts only the steps that %s has taken if a limit ends the search', (_engine, settings) => {
    const ineffectiveAt = (maxDepth: number) => check(model, withSettings(settings, { maxDepth, workers: 1 })).ineffective
    expect([ineffectiveAt(6), ineffectiveAt(7)]).toEqual([['clear', 'reset', 'undo'], expected.ineffective])
  })

  it('counts an action as effective if its only step leaves the boundary', () => {
    const leaving = defineModel({
      name: 'leaving',
      about: '',
      state: () => ({ count: declare(0) }),
      boundary: (s) => s.count === 0,
      actions: (on) => ({
        leave: on.action({
          then: (s) => {
            s.count = 1
          },
        }),
      }),
      properties: () => ({}),
    })
    for (const memoize of [true, false]) expect(statisticsOf(check(leaving, { memoize }))).toEqual({ ineffective: [], slots: { count: 1 } })
  })
})

it('counts the values of every state if the states fill several blocks of the scan', () => {
  const long = defineModel({
    name: 'long',
    about: '',
    state: () => ({ count: cell(0) }),
    boundary: (s) => s.count < 17_000,
    actions: (on) => ({
      increment: on.action({
        then: (s) => {
          s.count += 1
        },
      }),
    }),
    properties: () => ({}),
  })
  expect(check(long, withSettings(inJavaScript, {})).slots).toEqual({ count: 17_000 })
})
