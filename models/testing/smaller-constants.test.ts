/** Tests the search for smaller constants on a model whose minimal constants are known. */
import { describe, expect, it } from 'vitest'
import { cell, defineModel, type Model } from '../../checker/index.ts'
import { smallerConstants } from './smaller-constants.ts'

type Constants = Readonly<Record<string, number | boolean>>

/** A counter that stops at `top`. With the bug it goes one further, unless `top` is 1. */
function counter(constants: Constants): Model {
  return defineModel({
    name: 'counter',
    about: 'A counter that is to stop at the top',
    constants: {
      top: { default: 7, min: 1 },
      most: { default: 9, min: 1, about: 'where it can be at most' },
      unused: 3,
      width: { default: 1, min: 0, about: 'how far it may be moved; 0 for very far' },
      hasRest: false,
    },
    bugs: { 'no-stop': { about: 'It counts one further', violates: 'stops', constants } },
    state: () => ({ count: cell(0), place: cell(0), isResting: cell(false) }),
    actions: (on, c, bug) => ({
      count: on.action({
        when: (s) => s.count < Math.min(c.most, bug('no-stop') && c.top > 1 ? c.top + 1 : c.top),
        then: (s) => {
          s.count += 1
        },
      }),
      move: on.action({
        when: (s) => s.place < (c.width || 9),
        then: (s) => {
          s.place += 1
        },
      }),
      rest: on.action({
        when: () => c.hasRest,
        then: (s) => {
          s.isResting = true
        },
      }),
    }),
    properties: (on, c) => ({
      stops: on.always('it stops', (s) => s.count <= c.top),
      reached: on.sometimes('it gets to the top', (s) => s.count === c.top),
    }),
  })
}

describe('smallerConstants', () => {
  const findSmaller = (constants: Constants): string[] =>
    smallerConstants(counter(constants), 'no-stop').found.map(({ constant, value }) => `${constant}=${value}`)

  it('finds nothing if every single change hides the bug', () => {
    expect(findSmaller({ top: 2, most: 3 })).toEqual([])
  })

  it('finds every lower number that reproduces the bug', () => {
    expect(findSmaller({ top: 4, most: 5 })).toEqual(['top=3', 'top=2'])
    expect(findSmaller({ top: 2, most: 5 })).toEqual(['most=4', 'most=3'])
  })

  it('reports an irrelevant number only if the bug declares it', () => {
    expect(findSmaller({ top: 2, most: 3, unused: 2 })).toEqual(['unused=1', 'unused=0'])
  })

  it('skips a lower value that enlarges the state space', () => {
    expect(smallerConstants(counter({ top: 2, most: 3 }), 'no-stop').tried).not.toContainEqual({ constant: 'width', value: 0 })
  })

  it('skips values at which the correct model does not hold', () => {
    expect(smallerConstants(counter({ top: 2, most: 3 }), 'no-stop').tried).not.toContainEqual({ constant: 'most', value: 1 })
  })

  it('flips a flag only if that removes states', () => {
    expect(findSmaller({ top: 2, most: 3, hasRest: true })).toEqual(['hasRest=false'])
  })

  it('reports a change as undecided when the search reaches a limit', () => {
    const { found, undecided } = smallerConstants(counter({ top: 4, most: 5 }), 'no-stop', { maxStates: 2 })
    expect(found).toEqual([])
    expect(undecided).toContainEqual({ constant: 'top', value: 3 })
  })

  it("throws if the correct model does not hold at the bug's constants", () => {
    expect(() => smallerConstants(counter({ top: 4, most: 3 }), 'no-stop')).toThrow(/does not hold/)
  })
})
