import { describe, expect, it } from 'vitest'
import { check, type Model } from '../../index.ts'
import { compileDefinition } from '../../testing/live-walks.ts'

/** Three counters, each of which goes up to a bound of its own. */
function defineCounters(isBad: string): Model {
  const bound = '{ default: 1, max: 9, isBound: true }'
  return compileDefinition(`constants: { a: ${bound}, b: ${bound}, c: ${bound} },
    state: () => ({ a: 0, b: 0, c: 0 }),
    actions: (on, c) => Object.fromEntries(['a', 'b', 'c'].map((name) =>
      [name, on.action({ when: (s) => s[name] < c[name], then: (s) => { s[name]++ } })])),
    properties: (on) => ({ p: on.always((s) => !(${isBad})) })`)
}

describe('the walks beyond the bounds', () => {
  it.each([
    ['s.a === 2 && s.c === 2', { a: 2, c: 2 }],
    ['s.a + s.b + s.c === 6', { a: 2, b: 2, c: 2 }],
  ])('name exactly the raises that %s needs, with options that reproduce it', (isBad, constants) => {
    const model = defineCounters(isBad)
    const { verdict, beyondBounds } = check(model, { probeBounds: true, checkPurity: false })
    expect([verdict, beyondBounds?.constants]).toEqual(['violated', constants])
    const options = beyondBounds?.options
    expect(options).toEqual({ constants, strategy: 'swarm' })
    expect(check(model, { ...options, checkPurity: false }).verdict).toBe('violated')
  })

  it('add nothing to a violation that one raise shows', () => {
    const { beyondBounds } = check(defineCounters('s.a === 2'), { probeBounds: true, checkPurity: false })
    expect(beyondBounds?.constants).toEqual({ a: 2 })
  })
})
