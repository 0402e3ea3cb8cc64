import { describe, expect, it } from 'vitest'
import { type CheckOptions, check, type Model, type Violation } from '../../checker/index.ts'
import { peterson } from './peterson.ts'
import { tokenRing } from './token-ring.ts'

/** Formats the property's counterexample, with its loop in brackets. */
function lasso(model: Model, property: string, options: CheckOptions): string {
  const { violations } = check(model, { ...options, properties: [property] })
  const { steps, loop } = (violations[0] as Violation).trace
  const labels = steps.map(({ action, args }) => `${action}(${args.join()})`)
  return [...labels.slice(0, loop), `[${labels.slice(loop).join(' ')}]`].join(' ')
}

describe('mutual exclusion', () => {
  it.each([
    [peterson, ['process0GetsIn', 'process1GetsIn']],
    [tokenRing, ['node0GetsIn', 'node1GetsIn', 'node2GetsIn', 'tokenComesRound']],
  ] as const)('is starvation-free under weak fairness, but not without it', (model, properties) => {
    for (const strategy of ['bfs', 'dfs'] as const) {
      const [fair, unfair] = [check(model, { strategy }), check(model, { strategy, fairness: false })]
      for (const name of properties) {
        expect(fair.properties[name]?.verdict).toBe('holds')
        expect(unfair.properties[name]?.verdict).toBe('violated')
      }
      expect(unfair.properties['mutualExclusion']?.verdict).toBe('holds')
    }
  })

  it('without fairness, the counterexample stutters as soon as a process wants to enter', () => {
    expect(lasso(peterson, 'process0GetsIn', { fairness: false })).toBe('raise(0) []')
    expect(lasso(tokenRing, 'node2GetsIn', { fairness: false })).toBe('want(2) []')
  })
})

describe.each(['random', 'pct'] as const)('walks (%s)', (strategy) => {
  const walks = { strategy, walks: 2_000, maxDepth: 40 }

  it.each([
    [peterson, 'turn-before-flag'],
    [tokenRing, 'pass-while-inside'],
  ])('find a violation of mutual exclusion', (model, bug) => {
    expect(check(model, { ...walks, bugs: [bug] }).properties['mutualExclusion']?.verdict).toBe('violated')
  })

  it.each([
    [peterson, 'process0GetsIn'],
    [tokenRing, 'node0GetsIn'],
  ])('are inconclusive about starvation and mutual exclusion in a correct model', { tags: 'slow' }, (model, property) => {
    const { properties } = check(model, walks)
    expect([properties[property]?.verdict, properties['mutualExclusion']?.verdict]).toEqual(['inconclusive', 'inconclusive'])
  })
})

describe('each failed attempt of EWD 123', () => {
  it('flags-only deadlocks with both processes waiting', () => {
    expect(lasso(peterson, 'process0GetsIn', { bugs: ['flags-only'] })).toBe('raise(0) yield(0) raise(1) yield(1) []')
  })

  it('turn-only blocks a process when the other never tries to enter', () => {
    expect(lasso(peterson, 'process0GetsIn', { bugs: ['turn-only'] })).toBe('raise(0) yield(0) []')
  })

  it('after-you livelocks with no process entering', () => {
    expect(lasso(peterson, 'process0GetsIn', { bugs: ['after-you'] })).toBe(
      'raise(0) yield(0) raise(1) yield(1) [withdraw(0) raiseAgain(0)]',
    )
  })
})

describe('the bug token-kept', () => {
  it('lets one node enter repeatedly while the other starves', () => {
    expect(lasso(tokenRing, 'node0GetsIn', { bugs: ['token-kept'] })).toBe('pass(0) want(0) [want(1) enter(1) leave(1)]')
  })
})
