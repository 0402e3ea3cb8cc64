/**
 * Checks that each known bug declares the smallest constants that reproduce it. Bugs with larger state spaces are left to
 * `npm run bench -- smallest`, which lists its results in bench/smallest.md.
 */
import { describe, expect, it } from 'vitest'
import { models } from './index.ts'
import { correctedStates, smallerConstants } from './testing/smaller-constants.ts'

/** The most states that the corrected model of a tested bug may have. */
const statesMax = 500

const cases = models.flatMap((model) =>
  Object.keys(model.bugs)
    .filter((bug) => correctedStates(model, bug) <= statesMax)
    .map((bug) => ({ model, name: model.name, bug })),
)

describe('no smaller constants', () => {
  it.each(cases)('reproduce the bug $bug of $name', ({ model, bug }) => {
    expect(smallerConstants(model, bug)).toMatchObject({ found: [], undecided: [] })
  })
})
