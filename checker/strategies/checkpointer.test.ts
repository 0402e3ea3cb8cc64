import { describe, expect, it } from 'vitest'
import { check, type Model } from '../index.ts'
import { withSettings } from '../settings.ts'
import { checkWithResumes, comparableResult, MemoryJournal } from '../testing/memory-journal.ts'
import { pinnedModels } from '../testing/pinned-models.ts'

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
