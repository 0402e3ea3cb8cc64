/** Tests the walks that accompany the default search of a specification. */
import { describe, expect, it } from 'vitest'
import { type CheckResult, check, type Model } from '../checker/index.ts'
import { withSettings } from '../checker/settings.ts'
import { smallSample } from '../checker/testing/samples.ts'
import { machinePerWalk } from '../checker/testing/settings.ts'
import { eagerWalks } from '../checker/testing/walk-threads.ts'
import { specification } from './testing/specification.ts'

/** After twelve choices, the system can finish only while a lamp that blinks forever is on. */
function defineLamp(fairness: string, property: string, configuration = ''): Model {
  return specification(
    `VARIABLES log, lamp, done
vars == <<log, lamp, done>>
Add == Len(log) < 12 /\\ log' \\in {Append(log, i) : i \\in 1..3} /\\ UNCHANGED <<lamp, done>>
Blink == lamp' = ~lamp /\\ UNCHANGED <<log, done>>
Finish == Len(log) = 12 /\\ lamp /\\ done' = TRUE /\\ UNCHANGED <<log, lamp>>
Spec == log = <<>> /\\ lamp = FALSE /\\ done = FALSE /\\ [][Add \\/ Blink \\/ Finish]_vars /\\ WF_vars(Add) /\\ WF_vars(Blink) /\\ ${fairness}
Live == ${property}
Post == TRUE`,
    `SPECIFICATION Spec PROPERTY Live ${configuration}`,
  )
}

const search = (model: Model, maxStates = 10_000): CheckResult => check(model, withSettings(eagerWalks, { maxStates }))

describe('the default search of a specification', () => {
  it.each([
    ['_vars(Finish)', '<>done'],
    ['_vars(Finish)', 'lamp ~> done'],
    ['_vars(Finish)', '[]<>lamp => <>[]done'],
    ['_done(Finish /\\ lamp)', '<>done'],
  ])('finds a deep loop with WF%s that violates %s, and none with SF', (action, property) => {
    expect(search(defineLamp(`WF${action}`, property), 200_000).violations).toMatchObject([
      { property: 'Live', trace: { strategy: 'swarm' } },
    ])
    const { verdict, swarm } = search(defineLamp(`SF${action}`, property), 3000)
    expect(verdict).toBe('inconclusive')
    expect(swarm?.walks).toBeGreaterThan(0)
  })

  it('takes no walks if a postcondition observes the search', () => {
    expect(search(defineLamp('TRUE', '<>done', 'POSTCONDITION Post'), 500).swarm).toBeUndefined()
  })

  it('takes walks under a view only for a sample', () => {
    const model = defineLamp('SF_vars(Finish)', '<>done', 'VIEW vars')
    expect(search(model, 500).swarm).toBeUndefined()
    expect(check(model, smallSample).swarm?.walks).toBeGreaterThan(0)
  })

  it('accepts no sample whose steps always draw the same random element', () => {
    const model = specification("VARIABLE x\nInit == x = 0\nNext == x' = x + RandomElement(1..5)", 'INIT Init NEXT Next')
    expect(check(model, { ...smallSample, maxDepth: 100_000 })).toMatchObject({
      limit: 'walks',
      sample: { isAccepted: false },
      reason: expect.stringContaining('other draws were not explored'),
    })
  })

  it.each([
    ['SF_vars(Finish) /\\ []<>done', true],
    ['SF_vars(Finish) /\\ <>[]~done', false],
    ["WF_vars(log' = <<>> /\\ UNCHANGED <<lamp, done>>)", false],
  ])('accepts a sample under %s only if some execution is fair', (fairness, isAccepted) => {
    expect(check(defineLamp(fairness, '<>done'), withSettings({ sampleSeconds: 0.2 }, smallSample)).sample).toMatchObject({ isAccepted })
  })

  it('keeps its counts while the walks release their values', () => {
    const model = defineLamp('SF_vars(Finish)', '<>done')
    const { levels, generated } = check(model, { strategy: 'bfs', maxStates: 3000 })
    expect(check(model, withSettings({ ...eagerWalks, ...machinePerWalk }, { maxStates: 3000 }))).toMatchObject({ levels, generated })
  })

  it('reaches its limit on states although a value doubles in the walks', () => {
    const model = specification(
      "VARIABLE log\nInit == log = <<>>\nNext == \\E i \\in 1..3 : log' = Append(log \\o log, i)",
      'INIT Init NEXT Next',
    )
    expect(search(model, 500)).toMatchObject({ limit: 'states', growing: ['log'] })
  })
})
