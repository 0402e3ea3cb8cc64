import { describe, expect, it } from 'vitest'
import { check, type Model } from '../index.ts'
import { checkInParts, foundIn, KeptSearch } from '../testing/kept-search.ts'
import { pinnedModels } from '../testing/pinned-models.ts'
import { setForTest } from '../testing/settings.ts'
import { tuning } from '../wasm/tuning.ts'

describe('a search that was ended', () => {
  it.each(Object.entries(pinnedModels))('goes on to the same result where the model %s', (_, model) => {
    const options = { maxViolations: 3 }
    expect(foundIn(checkInParts(model, options, [1, 3, 8]))).toEqual(foundIn(check(model, options)))
  })

  it.each(Object.entries(pinnedModels))('has its states in the journal alone, with the same result, where the model %s', (_, model) => {
    const options = { maxViolations: 3 }
    const expected = foundIn(check(model, options))
    setForTest(tuning, { from: 1, statesPerList: 0, windowStates: 1, roundStates: 3 })
    expect(foundIn(checkInParts(model, options, [1, 8], true))).toEqual(expected)
  })

  it.each(Object.entries(pinnedModels))('has them there without the compiled loop, too, where the model %s', (_, model) => {
    const options = { maxViolations: 3 }
    const expected = foundIn(check(model, options))
    setForTest(tuning, { windowStates: 1 })
    expect(foundIn(checkInParts(model, options, [1, 8], true))).toEqual(expected)
  })

  it('is a breadth-first search', () => {
    const [model] = Object.values(pinnedModels)
    expect(() => check(model as Model, { strategy: 'dfs', journal: new KeptSearch() })).toThrow('only a breadth-first search')
  })
})
