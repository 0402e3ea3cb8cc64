import { describe, expect, it } from 'vitest'
import { useSteppingClock } from '../core/testing/clock.ts'
import { type CheckOptions, check, defineModel, explore, type Model } from './index.ts'
import { withSettings } from './settings.ts'

/** Counters that are too many to search, unless `limit` is small. The property fails in a state that only a small limit makes shallow. */
const createGrid = (isBroken = false): Model =>
  defineModel({
    name: 'grid',
    about: '',
    constants: { limit: { default: 5000, isBound: true } },
    bugs: {
      corner: { about: 'The corner is reached', constants: { limit: 2 } },
      wide: { about: 'Its constants are too large too', constants: { limit: 4000 } },
    },
    state: () => ({ at: [0, 0, 0] }),
    actions: (on, c, bug) => ({
      move: on.action({
        each: [0, 1, 2],
        when: (s, i) => (s.at[i] as number) < c.limit - (isBroken || bug('corner') || bug('wide') ? 0 : 1),
        then(s, i) {
          s.at[i] = (s.at[i] as number) + 1
        },
      }),
    }),
    properties: (on, c) => ({ isInside: on.always((s) => s.at.some((n) => n < c.limit)), isFar: on.sometimes((s) => s.at[0] === 3) }),
  })

const limited: CheckOptions = { probeBounds: true, maxStates: 300 }

describe('a check that is too large to finish', () => {
  it("says with which known bugs' constants it has proved the model, and stays inconclusive", () => {
    const result = check(createGrid(), limited)
    expect(result).toMatchObject({ verdict: 'inconclusive', limit: 'states', distinct: check(createGrid(), { maxStates: 300 }).distinct })
    expect(result.summary).toContain('proved with limit=2, the constants of the known bug corner')
    expect(result.summary).toContain('searched only in part with limit=4000, the constants of the known bug wide')
  })

  it('reports a violation with those constants', () => {
    const result = check(createGrid(true), limited)
    expect(result).toMatchObject({ verdict: 'violated', constants: { limit: 2 }, beyondBounds: { within: { limit: 'states' } } })
    expect(result.summary).toContain('the search with the default limit=5000 did not finish')
  })

  it.each([
    [false, true],
    [true, undefined],
  ])('accepts a sample only if they have no violation: %s', { tags: 'slow' }, (isBroken, isAccepted) => {
    const options = withSettings({ sampleSeconds: 0.2 }, { probeBounds: true, requireExhaustive: false })
    expect(check(createGrid(isBroken), options).sample?.isAccepted).toBe(isAccepted)
  })

  it('makes these checks before its time is up, and reports them as progress', { tags: 'slow' }, () => {
    useSteppingClock(20)
    const run = explore(createGrid(), { probeBounds: true, timeMs: 6000 })
    let [step, isReported] = [run.next(), false]
    for (; !step.done; step = run.next()) isReported ||= step.value.scopeProbes?.[0]?.isComplete === true
    expect(isReported).toBe(true)
    expect(step.value).toMatchObject({ verdict: 'inconclusive', limit: 'time' })
    expect(step.value.scopeProbes?.[0]).toEqual({ bugs: ['corner'], constants: { limit: 2 }, isComplete: true })
  })

  it.each<[string, CheckOptions]>([
    ['probes are off', { probeBounds: false }],
    ['the user has set the bound', { constants: { limit: 3000 } }],
    ['the user has limited the depth', { maxDepth: 3 }],
    ['it takes only walks', { strategy: 'swarm' }],
  ])('searches no other constants if %s', (_, options) => {
    expect(check(createGrid(true), { ...limited, ...options })).not.toHaveProperty('scopeProbes')
  })
})
